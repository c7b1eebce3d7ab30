/**
 * Tests the starting and stopping of index feeders, the background workers that copy a table's
 * changes to its global indexes.
 */
import { expect, it, vi } from 'vitest';
import { runIndexPropagation } from '../../../src/api/indexes/feeders.ts';
import { stubContext } from './stubContext.ts';

it('an endpoint keeps its feeders running if it cannot list the tables, and stops them all on shutdown', async () => {
  const table = { status: 'ACTIVE', global: [], parts: [{ from: '', group: 1 }] };
  const feeders: AbortSignal[] = [];
  const failures: unknown[] = [];
  let pollCount = 0;
  const context = stubContext({
    tables: {
      all() {
        pollCount += 1;
        return pollCount === 2 ? Promise.reject(new Error('away')) : Promise.resolve([table]);
      },
    },
    items: { groupsOf: () => [1] },
    feed: { run: (_: number, signal: AbortSignal) => feeders.push(signal) },
    clock: {
      after(_: number, run: () => void) {
        const timer = setImmediate(run);
        return { cancel: () => clearImmediate(timer) };
      },
    },
    reportError: (error: unknown) => failures.push(error),
    runInBackground: (work: () => unknown) => void work(),
  });
  const shutdown = new AbortController();
  const propagation = runIndexPropagation(context, shutdown.signal);
  await vi.waitFor(() => expect(pollCount).toBeGreaterThan(4), { timeout: 20_000 });
  expect(feeders.map(({ aborted }) => aborted)).toEqual([false]);
  expect(failures).toEqual([new Error('away')]);
  shutdown.abort();
  await propagation;
  expect(feeders.map(({ aborted }) => aborted)).toEqual([true]);
});
