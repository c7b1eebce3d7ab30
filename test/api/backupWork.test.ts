/** Tests that an endpoint schedules backups fairly, even if some of them never finish. */
import { expect, it } from 'vitest';
import { runArchiveJobs } from '../../src/api/backup/backupWork.ts';
import { JobQueue } from '../../src/api/jobs/jobQueue.ts';
import { sleep } from '../../src/world/clock.ts';
import { Events } from '../simulation/events.ts';
import { ProcessLife } from '../simulation/processLife.ts';
import { SeededRandom } from '../simulation/seededRandom.ts';
import { stubContext } from './stubContext.ts';

const tableOf = (id: string, backups: number) => ({
  id,
  name: id,
  backingUp: Array.from({ length: backups }, (_, i) => {
    return { id: `${id}${i}`, table: { name: id }, point: { table: id } };
  }),
});

it.each(['fail', 'are never archived'])('starts a backup that is queued behind twelve that %s', async (how) => {
  const events = new Events();
  const clocks = { rate: 1, stoodStillUs: 0, setUs: 0 };
  const { clock } = new ProcessLife('here', events, new SeededRandom(1), clocks);
  const { signal } = new AbortController();
  const tables = [tableOf('a', 12)];
  const begun: string[] = [];
  const claims = new Map<string, string>();
  const write = async (id: string, texts: AsyncGenerator<string>): Promise<never> => {
    begun.push(id);
    // Staggers the failures, so that job slots become free one at a time.
    const failsMs = 20_000 + 3_000 * (begun.length % 4);
    await (how === 'fail' ? sleep(clock, failsMs, signal) : texts.next());
    throw new Error('no room');
  };
  const context = stubContext({
    ...{ clock, nowMs: clock.nowMs, failed: () => undefined },
    items: {
      get: async (key: string) => claims.get(key) ?? null,
      change: async (key: string) => (claims.set(key, String(clock.nowMs())), { isDone: true }),
      groupsOf: () => [],
    },
    tables: {
      all: async () => tables,
      readAll: async () => tables,
      find: async (name: string) => tables.find((table) => table.name === name),
    },
    archive: { jobs: new JobQueue(), backups: { write }, history: { reaches: async () => false } },
  });
  void runArchiveJobs(context, signal);
  await events.until(10_000_000);
  expect(begun).toHaveLength(4);
  tables.push(tableOf('z', 1));
  await events.until(90_000_000);
  expect(begun.indexOf('z0')).toBe(12);
});
