/** A bank in a calm region, whose first endpoint is held up at a step of a test's choice. */
import { vi } from 'vitest';
import type { Step } from '../../src/services/transactions/steps.ts';
import { bookedOn, booking, createBank, itemAt } from './bankCalls.ts';
import type { BankItem } from './bankCalls.ts';
import { inCalmRegion } from './calmRegion.ts';
import type { Calm } from './calmRegion.ts';
import type { Answered, SimulatedEndpoint } from './simulatedEndpoint.ts';
import { holdTransactions } from './transactionStep/holdTransactions.ts';

/** Lets a request that is held up go on, and gives its answer. */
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

/** For what specs/transaction/Transaction.tla leaves out: tables that are deleted, or restored. */
export const inBankBeyondSpec = (work: Work) => (): Promise<void> =>
  inCalmRegion(async (calm) => {
    await calm.endpoints.insist('CreateTable', createBank);
    await work(calm);
  });

/** Fails where a step is not one of the spec. */
export const inBank = (work: Work) => async (): Promise<void> => {
  const held = await holdTransactions();
  const [done] = await Promise.allSettled([inBankBeyondSpec(work)()]);
  held.end();
  // It is the cause of whatever else has gone wrong.
  if (held.wrong !== undefined) throw new Error(held.wrong);
  if (done.status === 'rejected') throw done.reason;
};

/** What an audit has found booked on each account, or its error. */
export const bookedIn = ({ error, json }: Answered): unknown =>
  error ?? (json['Responses'] as { Item?: BankItem }[]).map(({ Item }) => bookedOn(Item));

export const booked = async (endpoint: SimulatedEndpoint, request = audit): Promise<unknown> =>
  bookedIn(await endpoint.ask('TransactGetItems', request));

/** Begins a transaction, and holds up its steps of one kind. Its endpoint sweeps no more. */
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

/** The same before it has found its table. */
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
