/**
 * Test helpers that run the bank workload's table in a fault-free region, and pause its first
 * endpoint at a chosen step of a transaction. A booking is one change to an account, and an audit
 * reads several accounts in one transaction.
 */
import { vi } from 'vitest';
import type { Step } from '../../src/services/transactions/steps.ts';
import { bookingIdsOf, booking, createBank, itemAt } from './bankRequests.ts';
import type { BankItem } from './bankRequests.ts';
import { withRegionFixture } from './calmRegion.ts';
import type { RegionFixture } from './calmRegion.ts';
import type { EndpointResponse, SimulatedEndpoint } from './simulatedEndpoint.ts';
import { checkTransactions } from './transactionStep/checkTransactions.ts';

/** Resumes a paused request, and returns its response. */
export type Resume = () => Promise<EndpointResponse>;

export const transferOf = (from: string, to: string) => ({
  TransactItems: [{ Update: booking(from, 1, -5) }, { Update: booking(to, 1, 5) }],
  ClientRequestToken: `${from} to ${to}`,
});
export const auditOf = (...accounts: readonly string[]): object => ({
  TransactItems: accounts.map((k) => ({ Get: itemAt(k) })),
});
export const transfer = transferOf('a', 'b');
export const audit = auditOf('a', 'b');

type Work = (fixture: RegionFixture) => Promise<void>;

/**
 * Runs a test without checking its steps. Use it for features that
 * specs/transaction/Transaction.tla does not model: deleted and restored tables.
 */
export const withBankTableNoSpecCheck = (work: Work) => (): Promise<void> =>
  withRegionFixture(async (fixture) => {
    await fixture.endpoints.askUntilDone('CreateTable', createBank);
    await work(fixture);
  });

/** Runs a test, and fails it if the spec does not allow one of its transaction steps. */
export const withBankTable = (work: Work) => async (): Promise<void> => {
  const checker = await checkTransactions();
  const [outcome] = await Promise.allSettled([withBankTableNoSpecCheck(work)()]);
  checker.end();
  // A rejected step is reported first, because it is the cause of any other failure.
  if (checker.failure !== undefined) throw new Error(checker.failure);
  if (outcome.status === 'rejected') throw outcome.reason;
};

/** Returns the booking ids of each account in an audit's response, or its error. */
export const bookingsIn = ({ error, json }: EndpointResponse): unknown =>
  error ?? (json['Responses'] as { Item?: BankItem }[]).map(({ Item }) => bookingIdsOf(Item));

export const readBookings = async (
  endpoint: SimulatedEndpoint,
  request = audit,
): Promise<unknown> => bookingsIn(await endpoint.ask('TransactGetItems', request));

/**
 * Starts a transaction, and pauses its steps of one kind. The endpoint's sweeper, which recovers
 * abandoned transactions, is disabled from then on.
 */
export async function pauseAtStep(
  kind: Step['kind'],
  { first, seconds }: RegionFixture,
  request: object = transfer,
): Promise<Resume> {
  const { steps, sweep } = first.context.transactions;
  const ask = steps.ask.bind(steps);
  const resumeCallbacks: (() => void)[] = [];
  vi.spyOn(sweep, 'pass').mockResolvedValue();
  const spy = vi.spyOn(steps, 'ask').mockImplementation(async (step, group) => {
    if (step.kind === kind) await new Promise<void>((resume) => resumeCallbacks.push(resume));
    return ask(step, group);
  });
  const isRead = kind === 'read' || kind === 'confirm';
  const response = first.ask(isRead ? 'TransactGetItems' : 'TransactWriteItems', request);
  while (resumeCallbacks.length === 0) await seconds(0.01);
  spy.mockRestore();
  return () => {
    for (const resume of resumeCallbacks) resume();
    return response;
  };
}

/** Starts a transaction, and pauses it before it has looked up its table. */
export async function pauseAtTableLookup(
  { first, seconds }: RegionFixture,
  request: object,
): Promise<Resume> {
  const { tables } = first.context;
  const get = tables.get.bind(tables);
  const resumeCallbacks: (() => void)[] = [];
  vi.spyOn(tables, 'get').mockImplementationOnce(async (name) => {
    await new Promise<void>((resume) => resumeCallbacks.push(resume));
    return get(name);
  });
  const response = first.ask('TransactWriteItems', request);
  while (resumeCallbacks.length === 0) await seconds(0.01);
  return () => {
    for (const resume of resumeCallbacks) resume();
    return response;
  };
}
