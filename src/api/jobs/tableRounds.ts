/**
 * What an endpoint does for each table again and again, beside requests. What must hold: every table
 * gets its turn, however many others have groups that are away, or work that never ends.
 */
import { sleep } from '../../world/sleep.ts';
import type { Context } from '../context.ts';
import type { Table } from '../table/table.ts';

interface Rounds {
  /** Between two of them. */
  readonly pauseMs: number;
  readonly signal: AbortSignal;
}

const tablesAtOnce = 4;
/** Work that has kept another table waiting for so long goes on without a place. */
const waitMsMax = 1_000;

/** Until the signal ends it. A table at which the work of an earlier round is still going on is left out. */
export async function forEachTable(
  context: Context,
  { pauseMs, signal }: Rounds,
  work: (table: Table) => Promise<void>,
): Promise<void> {
  const underWay = new Set<string>();
  const placed = new Set<string>();
  let freed = (): void => undefined;
  const untilFree = (): Promise<void> =>
    new Promise((done) => {
      const timer = context.clock.after(waitMsMax, () => {
        placed.clear();
        done();
      });
      freed = () => {
        timer.cancel();
        done();
      };
    });
  const begin = (table: Table): void => {
    underWay.add(table.id);
    placed.add(table.id);
    work(table)
      .catch(context.failed)
      .finally(() => {
        underWay.delete(table.id);
        if (placed.delete(table.id)) freed();
      });
  };
  const round = async (): Promise<void> => {
    for (const table of await context.tables.all()) {
      if (underWay.has(table.id)) continue;
      if (placed.size >= tablesAtOnce) await untilFree();
      if (signal.aborted) return;
      begin(table);
    }
  };
  while (!signal.aborted) {
    await round().catch(context.failed);
    await sleep(context.clock, pauseMs, signal);
  }
}
