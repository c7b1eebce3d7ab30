/**
 * Runs a background task periodically for every table.
 *
 * Invariant: every table is eventually visited, however many other tables have unavailable groups
 * or tasks that never finish.
 */
import { sleep } from '../../world/sleep.ts';
import type { Context } from '../context.ts';
import type { Table } from '../table/table.ts';

interface Rounds {
  /** The pause between two rounds. */
  readonly pauseMs: number;
  readonly signal: AbortSignal;
}

const tablesAtOnce = 4;
/**
 * After a table has waited this long for a slot, the running tasks give up their slots but
 * continue.
 */
const waitMsMax = 1_000;

/**
 * Runs rounds until the signal is aborted. Skips a table whose task from an earlier round is still
 * running.
 */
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
