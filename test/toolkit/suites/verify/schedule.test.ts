/** Tests the scheduler of `verify` in virtual time, in which each job takes its estimate. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { nextTurn } from '../../../../conformance/base/runtime/realTimers.ts';
import { capacityOf } from '../../../../conformance/suites/verify/capacity.ts';
import { Scheduler, type Job } from '../../../../conformance/suites/verify/schedule.ts';

const jobOf = (id: string, fields: Partial<Job> = {}): Job => ({
  id,
  rank: 0,
  seconds: 1,
  memoryMb: 1,
  ...fields,
});

const jobsOf = (count: number, name: string, fields?: Partial<Job>) =>
  Array.from({ length: count }, (_, index) => jobOf(`${name} ${index}`, fields));

/** Returns the jobs in the order in which they started, with their times. */
async function simulate(jobs: Job[], threads: number, memoryMb = Infinity) {
  const scheduler = new Scheduler({ threads, memoryMb });
  const { signal } = new AbortController();
  const spans: (Job & { start: number; end: number; finish: () => void })[] = [];
  let now = 0;
  const occupy = (job: Job) =>
    new Promise<void>((finish) => {
      spans.push({ ...job, start: now, end: now + job.seconds, finish });
    });
  const running = () => spans.filter(({ end }) => end > now);
  for (const job of jobs) void scheduler.run(job, signal, () => occupy(job));
  for (;;) {
    await nextTurn();
    await nextTurn();
    if (running().length === 0) return { spans, end: now };
    now = Math.min(...running().map(({ end }) => end));
    for (const span of spans) if (span.end === now) span.finish();
  }
}

describe('the scheduler', () => {
  it('runs every job once, within its dependencies, its resource, the threads and the memory', async () => {
    const fields = fc.record({
      rank: fc.nat(2),
      seconds: fc.integer({ min: 1, max: 9 }),
      memoryMb: fc.integer({ min: 1, max: 12 }),
      earlier: fc.array(fc.nat(9), { maxLength: 2 }),
      kind: fc.constantFrom({}, { exclusiveResource: 'server' }, { series: 'harness' }),
    });
    const property = fc.property(
      fc.array(fields, { maxLength: 10 }),
      fc.integer({ min: 1, max: 4 }),
      async (entries, threads) => {
        const jobs = entries.map(({ earlier, kind, ...rest }, index) => {
          const after = earlier.filter((other) => other < index).map(String);
          return jobOf(String(index), { ...rest, ...kind, after });
        });
        const { spans } = await simulate(jobs, threads, 10);
        expect(spans.map(({ id }) => id).sort()).toEqual(jobs.map(({ id }) => id));
        for (const { start, after } of spans) {
          expect(spans.filter(({ id, end }) => after!.includes(id) && end > start)).toEqual([]);
          const running = spans.filter((span) => span.start <= start && start < span.end);
          expect(running.length).toBeLessThanOrEqual(threads);
          expect(running.filter((span) => span.exclusiveResource).length).toBeLessThanOrEqual(1);
          const memoryMb = running.reduce((sum, span) => sum + span.memoryMb, 0);
          expect(running.length === 1 || memoryMb <= 10).toBe(true);
        }
      },
    );
    await fc.assert(property);
  });

  it('keeps to the ranks while it can, but starts a long chain early enough not to end alone', async () => {
    const model = jobOf('model', { rank: 1, seconds: 2 });
    const mutants = jobOf('mutants', { rank: 1, seconds: 8, after: ['model'] });
    const { spans, end } = await simulate([...jobsOf(50, 'short'), model, mutants], 2);
    expect(spans.find(({ id }) => id === 'model')!.start).toBeGreaterThan(10);
    expect(end).toBe(30);
  });

  it('gives a series half of the threads at once, and the others when they have nothing to do', async () => {
    const steps = jobsOf(20, 'seed', { rank: 1, series: 'harness' });
    const { spans } = await simulate([...jobsOf(4, 'model'), ...steps], 8);
    const stepsAt = (time: number) => spans.filter((span) => span.series && span.start === time);
    expect([0, 1, 2].map((time) => stepsAt(time).length)).toEqual([4, 8, 8]);
  });

  it('starts urgent jobs before any series, which gets the threads that they leave', async () => {
    const steps = jobsOf(4, 'seed', { series: 'harness' });
    const { spans } = await simulate(
      [...steps, ...jobsOf(3, 'quick', { rank: 1, isUrgent: true })],
      2,
    );
    const early = spans.filter(({ start }) => start < 2);
    expect(early.map(({ id }) => id)).toEqual(['quick 0', 'quick 1', 'quick 2', 'seed 0']);
  });

  it('starts no job after an abort, and goes past one that failed', async () => {
    const scheduler = new Scheduler({ threads: 1, memoryMb: 1 });
    const controller = new AbortController();
    const { signal } = controller;
    const outcomes = await Promise.allSettled([
      scheduler.run(jobOf('fails'), signal, () => Promise.reject(new Error('broken'))),
      scheduler.run(jobOf('aborts', { after: ['fails'] }), signal, async () => controller.abort()),
      scheduler.run(jobOf('late'), signal, () => Promise.resolve()),
    ]);
    expect(outcomes.map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'rejected']);
  });
});

it.each([
  [2, 24, 0, 2],
  [8, 16, 0, 8],
  [8, 4, 0, 3],
  [8, 1, 0, 1],
  [192, 768, 0, 64],
  [2, 4, 8, 8],
])('on %i cores and %i GB, parallel %i gives %i threads', (cores, gigabytes, parallel, threads) => {
  expect(capacityOf({ cores, memoryBytes: gigabytes * 2 ** 30 }, parallel).threads).toBe(threads);
});
