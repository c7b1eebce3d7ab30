/** Tests `forEachTable`, which runs a background task for every table in repeated rounds. */
import { expect, it } from 'vitest';
import { forEachTable } from '../../../src/api/jobs/tableRounds.ts';
import { EventQueue } from '../../simulation/events.ts';
import { SimulatedProcess } from '../../simulation/simulatedProcess.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';
import { stubContext } from './stubContext.ts';

/**
 * Runs for `seconds` of simulated time. Returns the tables whose tasks started, in order, and the
 * number of failed tasks.
 */
async function runRounds(
  ids: readonly string[],
  seconds: number,
): Promise<readonly [readonly string[], number]> {
  const events = new EventQueue();
  const clocks = { rate: 1, monotonicLagUs: 0, wallOffsetUs: 0 };
  const { clock } = new SimulatedProcess('here', events, new SeededRandom(1), clocks);
  const [visited, failures]: [string[], unknown[]] = [[], []];
  const context = stubContext({
    clock,
    tables: { all: async () => ids.map((id) => ({ id })) },
    reportError: (error: unknown) => failures.push(error),
  });
  const rounds = { pauseMs: 1_000, signal: new AbortController().signal };
  void forEachTable(context, rounds, async ({ id }) => {
    visited.push(id);
    if (id === 'failing') throw new Error('away');
    if (id.startsWith('endless')) await new Promise(() => undefined);
  });
  await events.until(seconds * 1_000_000);
  return [visited, failures.length];
}

it('visits every table even if one task fails and another never finishes', async () => {
  const ids = ['failing', 'endless', 'a', 'b', 'c', 'd'];
  expect(await runRounds(ids, 1.5)).toEqual([[...ids, ...ids.filter((id) => id !== 'endless')], 2]);
});

it('starts at most four tasks per second while they all hang, and afterwards visits the other tables in every round', async () => {
  const stuckTables = Array.from({ length: 9 }, (_, i) => `endless ${i}`);
  expect(await runRounds([...stuckTables, 'a'], 1.5)).toEqual([stuckTables.slice(0, 8), 0]);
  expect(await runRounds([...stuckTables, 'a'], 3.5)).toEqual([[...stuckTables, 'a', 'a'], 0]);
});
