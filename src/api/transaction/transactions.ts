/**
 * Sets up an endpoint's transaction components. Every endpoint is a coordinator, and also recovers
 * the transactions of failed coordinators.
 */
import { fenceOf, tableOfKey } from '../../services/requests/keyLayout.ts';
import { Coordinator } from '../../services/transactions/coordinator.ts';
import { Ledger } from '../../services/transactions/ledger.ts';
import type { FindLedger } from '../../services/transactions/ledger.ts';
import { Stamps } from '../../services/transactions/stamps.ts';
import { StepClient } from '../../services/transactions/stepClient.ts';
import type { Part, Shape } from '../../services/transactions/steps.ts';
import { Sweep } from '../../services/transactions/sweep.ts';
import { sleep } from '../../world/clock.ts';
import { hasRemains, lastVersion } from '../backup/remains.ts';
import type { Context } from '../context.ts';
import { notOfStrong, notThere } from '../errors.ts';
import { gone } from '../jobs/fence.ts';
import { isStrong } from '../table/replication.ts';
import { indexingOf } from '../indexes/indexing.ts';
import type { Table } from '../table/table.ts';
import { isServed } from '../table/tables.ts';

const sweepMs = 1_000;

/** The table may have changed since the request was admitted. */
function toPrepare(table: Table | undefined): Table {
  if (table === undefined || !isServed(table)) throw notThere();
  if (isStrong(table)) throw notOfStrong('Transactions are');
  return table;
}

export function transactionsOf(
  {
    items,
    tables,
    groups,
    clock,
    nowMs,
  }: Pick<Context, 'items' | 'tables' | 'groups' | 'clock' | 'nowMs'>,
  failed: (error: unknown) => void,
): Context['transactions'] {
  // If tables have no dedicated groups, the ledger is stored in the first shared group.
  const find: FindLedger = (isNeeded) => groups?.ledger(isNeeded) ?? Promise.resolve([1]);
  const tableOf = (part: Part, isStale: boolean): Promise<Table | undefined> =>
    tables.withId(part.table, tableOfKey(part.key), isStale);
  /** Finds a deleted table whose final backup or stream has yet to be archived. */
  const leaving = async (part: Part): Promise<Table | undefined> => {
    const table = await tables.find(part.table);
    if (table?.id !== tableOfKey(part.key) || !hasRemains(table)) return undefined;
    const fence = await items.get(fenceOf(part.key), false, items.groupOf(part.key));
    return Number(fence) === gone ? undefined : { ...table, version: lastVersion(table) };
  };
  const shapeIn = (table: Table, { key }: Part): Shape => ({
    version: table.version ?? 0,
    indexing: indexingOf(table, key, nowMs()),
  });
  const steps = new StepClient(items, clock);
  const ledger = new Ledger(find, steps, clock);
  const coordinator = new Coordinator({
    steps,
    ledger,
    clock,
    stamps: new Stamps(nowMs),
    shapeOf: async (part, isStale) => {
      const table = (await tableOf(part, isStale)) ?? (await leaving(part));
      return table && shapeIn(table, part);
    },
    shapeToPrepare: async (part, isStale) => shapeIn(toPrepare(await tableOf(part, isStale)), part),
  });
  return {
    steps,
    coordinator,
    sweep: new Sweep({ items, steps, ledger, coordinator, clock, failed }),
  };
}

/** Finishes transactions that their coordinator abandoned. */
export async function runTransactionRecovery(
  { transactions, clock }: Context,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    await transactions.sweep.pass();
    await sleep(clock, sweepMs, signal);
  }
}
