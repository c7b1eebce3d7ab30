/** Tests that an endpoint schedules backups fairly, even if some of them never finish. */
import { expect, it } from 'vitest';
import { runArchiveJobs } from '../../../src/api/backup/backupJobs.ts';
import { JobQueue } from '../../../src/api/jobs/jobQueue.ts';
import { sleep } from '../../../src/platform/clock.ts';
import { EventQueue } from '../../simulation/events.ts';
import { SimulatedProcess } from '../../simulation/simulatedProcess.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';
import { stubContext } from './stubContext.ts';

const tableWithPendingBackups = (id: string, backups: number) => ({
  id,
  name: id,
  backingUp: Array.from({ length: backups }, (_, i) => {
    return { id: `${id}${i}`, table: { name: id }, point: { table: id } };
  }),
});

it.each(['fail', 'are never archived'])(
  'starts a backup that is queued behind twelve that %s',
  async (outcome) => {
    const events = new EventQueue();
    const clocks = { rate: 1, monotonicLagUs: 0, wallOffsetUs: 0 };
    const { clock } = new SimulatedProcess('here', events, new SeededRandom(1), clocks);
    const { signal } = new AbortController();
    const tables = [tableWithPendingBackups('a', 12)];
    const started: string[] = [];
    // An endpoint claims a job by storing the current time under the job's key.
    const claims = new Map<string, string>();
    const write = async (id: string, texts: AsyncGenerator<string>): Promise<never> => {
      started.push(id);
      // Staggers the failures, so that job slots become free one at a time.
      const failAfterMs = 20_000 + 3_000 * (started.length % 4);
      await (outcome === 'fail' ? sleep(clock, failAfterMs, signal) : texts.next());
      throw new Error('no room');
    };
    const context = stubContext({
      clock,
      nowMs: clock.nowMs,
      reportError: () => undefined,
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
      archive: {
        jobs: new JobQueue(),
        backups: { write },
        history: { hasArchived: async () => false },
      },
    });
    void runArchiveJobs(context, signal);
    // Times are in microseconds. At most four jobs run at once.
    await events.until(10_000_000);
    expect(started).toHaveLength(4);
    tables.push(tableWithPendingBackups('z', 1));
    await events.until(90_000_000);
    expect(started.indexOf('z0')).toBe(12);
  },
);
