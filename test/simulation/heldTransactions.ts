/**
 * Test helpers that run a bank in a fault-free region, and pause its first endpoint at a chosen
 * step of a transaction.
 */
import { vi } from 'vitest';
import type { Step } from '../../src/services/transactions/steps.ts';
import { bookedOn, booking, createBank, itemAt } from './bankCalls.ts';
import type { BankItem } from './bankCalls.ts';
import { inCalmRegion } from './calmRegion.ts';
import type { Calm } from './calmRegion.ts';
import type { Answered, SimulatedEndpoint } from './simulatedEndpoint.ts';
import { holdTransactions } from './transactionStep/holdTransactions.ts';

/** Resumes a paused request, and returns its response. */
export type GoOn = () => Promise<Answered>;

export const transferOf = (from: string, to: string) => ({
  TransactItems: [{ Update: booking(from, 1, -5) }, { Update: booking(to, 1, 5) }],
  ClientRequestToken: `${from} to ${to}`,
});
export const auditOf = (...accounts: readonly string[]): object => ({
  TransactItems: accounts.map((k) => ({ Get: itemAt(k) })),
});
export const transfer = transferOf('a', 'b');
export const audit = auditOf('a', 'b');

type Work = (calm: Calm) => Promise<void>;

/**
 * Runs a test without checking its steps. Use it for what specs/transaction/Transaction.tla omits:
 * deleted and restored tables.
 */
export const inBankBeyondSpec = (work: Work) => (): Promise<void> =>
  inCalmRegion(async (calm) => {
    await calm.endpoints.insist('CreateTable', createBank);
    await work(calm);
  });

/** Runs a test, and fails it if the spec does not allow one of its transaction steps. */
export const inBank = (work: Work) => async (): Promise<void> => {
  const held = await holdTransactions();
  const [done] = await Promise.allSettled([inBankBeyondSpec(work)()]);
  held.end();
  // A rejected step is reported first, because it is the cause of any other failure.
  if (held.wrong !== undefined) throw new Error(held.wrong);
  if (done.status === 'rejected') throw done.reason;
};

/** Returns the booking ids of each account in an audit's response, or its error. */
export const bookedIn = ({ error, json }: Answered): unknown =>
  error ?? (json['Responses'] as { Item?: BankItem }[]).map(({ Item }) => bookedOn(Item));

export const booked = async (endpoint: SimulatedEndpoint, request = audit): Promise<unknown> =>
  bookedIn(await endpoint.ask('TransactGetItems', request));

/**
 * Starts a transaction, and pauses its steps of one kind. The endpoint's sweeper is disabled from
 * then on.
 */
export async function heldAt(
  kind: Step['is'],
  { first, seconds }: Calm,
  request: object = transfer,
): Promise<GoOn> {
  const { steps, sweep } = first.context.transactions;
  const ask = steps.ask.bind(steps);
  const held: (() => void)[] = [];
  vi.spyOn(sweep, 'pass').mockResolvedValue();
  const spy = vi.spyOn(steps, 'ask').mockImplementation(async (step, group) => {
    if (step.is === kind) await new Promise<void>((goOn) => held.push(goOn));
    return ask(step, group);
  });
  const isRead = kind === 'read' || kind === 'confirm';
  const answered = first.ask(isRead ? 'TransactGetItems' : 'TransactWriteItems', request);
  while (held.length === 0) await seconds(0.01);
  spy.mockRestore();
  return () => {
    for (const goOn of held) goOn();
    return answered;
  };
}

/** Starts a transaction, and pauses it before it has looked up its table. */
export async function heldAtTable({ first, seconds }: Calm, request: object): Promise<GoOn> {
  const { tables } = first.context;
  const get = tables.get.bind(tables);
  const held: (() => void)[] = [];
  vi.spyOn(tables, 'get').mockImplementationOnce(async (name) => {
    await new Promise<void>((goOn) => held.push(goOn));
    return get(name);
  });
  const answered = first.ask('TransactWriteItems', request);
  while (held.length === 0) await seconds(0.01);
  return () => {
    for (const goOn of held) goOn();
    return answered;
  };
}
