/** Checks the claims of the schedulers against an independent enumeration of interleavings. */
import { describe, expect, it } from 'vitest';
import { Random } from '../../../../conformance/base/runtime/random.ts';
import { PctScheduler } from '../../../../conformance/checks/code/races/pct.ts';
import {
  noCost,
  RecordingScheduler,
  ReplayScheduler,
  type Scheduler,
} from '../../../../conformance/base/runtime/scheduler.ts';
import { SystematicSearch } from '../../../../conformance/checks/code/races/systematic.ts';

/** Runs threads with the given numbers of steps, and returns the order of their steps. */
function runThreads(scheduler: Scheduler, lengths: Record<string, number>): string {
  let order = '';
  for (;;) {
    const stepsOf = (name: string) => order.split(name).length - 1;
    const ready = Object.keys(lengths).filter((name) => stepsOf(name) < lengths[name]!);
    const current = ready.find((name) => name === order.at(-1));
    const [fallback, ...others] = ready
      .toSorted((a, b) => Number(b === current) - Number(a === current))
      .map((name) => ({
        id: `${name}${stepsOf(name)}`,
        actor: name,
        kind: name,
        rank: 1,
        cost: { ...noCost, preemptions: Number(current !== undefined && name !== current) },
      }));
    const choice = scheduler.pick({ fallback, alternatives: () => others });
    if (choice === undefined) return order;
    order += choice.actor;
  }
}

const permutations = (text: string): string[] =>
  text.length <= 1
    ? [text]
    : [...new Set(text)].flatMap((first) =>
        permutations(text.replace(first, '')).map((rest) => first + rest),
      );

/** A switch is a preemption if the thread before it still has steps. */
const preemptionsOf = (order: string) =>
  order.split('').filter((name, i) => order[i + 1] !== name && order.includes(name, i + 1)).length;

const lengths = { a: 3, b: 2, c: 3 };
const all = permutations('aaabbccc');
const bounds = [0, 1, 2, 3].map((preemptions) => ({ ...noCost, preemptions }));

describe('the systematic search', () => {
  it.each(['bound', 'novelty'] as const)(
    'in order of %s, runs each schedule once, and never claims a bound early',
    { tags: 'slow' },
    (order) => {
      const search = new SystematicSearch({ bounds });
      const seen = new Set<string>();
      for (let scheduler; (scheduler = search.next(order));) {
        const schedule = runThreads(scheduler, lengths);
        search.endRun(true);
        expect(seen.has(schedule)).toBe(false);
        seen.add(schedule);
        const claimed = all.filter((each) => preemptionsOf(each) < search.completedCount);
        expect(claimed.filter((each) => !seen.has(each))).toEqual([]);
      }
      expect(search.completedCount).toBe(bounds.length);
      expect(seen).toEqual(new Set(all.filter((each) => preemptionsOf(each) <= 3)));
    },
  );

  it('reaches a deep checkpoint early, although the way to it has the worst rank', () => {
    const search = new SystematicSearch({ bounds });
    const choice = (id: string, rank: number, leadsTo?: string) =>
      ({ id, actor: id, kind: id, cost: noCost, rank, leadsTo }) as const;
    const detours = Array.from({ length: 50 }, (_, i) => choice(`detour ${i}`, 0));
    for (let runs = 0; runs < 40; runs += 1) {
      const scheduler = search.next('novelty')!;
      for (let depth = 0; ; depth += 1) {
        const alternatives = () => [...detours, choice('deeper', 9, `${depth + 1}`)];
        const point = { fallback: undefined, alternatives, checkpoint: `${depth}` };
        if (scheduler.pick(point)?.id !== 'deeper') break;
      }
      search.endRun(true);
    }
    expect(search.reachedCheckpoints).toContain('9');
  });

  it('gives a call to the same shard, by whichever way its checkpoint was reached', () => {
    const startsVia = (way: string): Set<string> => {
      const starts = new Set<string>();
      const owns = (start: string): boolean => Boolean(starts.add(start));
      const search = new SystematicSearch({ bounds, owns });
      const choice = (id: string) => ({ id, actor: id, kind: id, cost: noCost, rank: 0 });
      for (let scheduler; (scheduler = search.next('bound')); search.endRun(true)) {
        scheduler.pick({ fallback: choice(way), alternatives: () => [] });
        const calls = [choice('Get'), choice('Put')];
        if (scheduler.pick({ fallback: undefined, alternatives: () => calls, checkpoint: 'S' }))
          scheduler.pick({ fallback: choice('read'), alternatives: () => [choice('fail')] });
      }
      return starts;
    };
    expect(startsVia('left')).toEqual(startsVia('right'));
    expect(startsVia('left').size).toBeGreaterThan(2);
  });

  it('does not claim the bound of a run that was interrupted', () => {
    const search = new SystematicSearch({ bounds });
    let runs = 0;
    for (let scheduler; (scheduler = search.next('bound'));) {
      runThreads(scheduler, lengths);
      search.endRun((runs += 1) !== 10);
    }
    expect(search.completedCount).toBe(1);
  });

  it('does not take a run that was interrupted for nondeterminism', () => {
    const search = new SystematicSearch({ bounds });
    runThreads(search.next('bound')!, lengths);
    search.endRun(true);
    search.next('bound');
    search.endRun(false);
    expect(search.nondeterminism).toBeUndefined();
  });

  it('reports the first step that differs between runs, and then claims nothing', () => {
    const search = new SystematicSearch({ bounds });
    let runs = 0;
    for (let scheduler; (scheduler = search.next('bound'));) {
      runThreads(scheduler, (runs += 1) === 1 ? { a: 3, b: 1, c: 1 } : { a: 2, b: 1, c: 1 });
      search.endRun(true);
    }
    expect(search.nondeterminism).toEqual({ after: ['a0', 'a1'], expected: 'a2', found: 'b0' });
    expect(search.completedCount).toBe(0);
  });
});

describe('PCT', () => {
  it('often stalls a thread at one step for all 20 steps of another', { tags: 'slow' }, () => {
    const random = new Random(1);
    const orders = Array.from({ length: 2_000 }, () =>
      runThreads(new PctScheduler(random, 0), { a: 2, b: 20 }),
    );
    // A uniform choice at each step would do this once in two million runs.
    expect(orders.filter((order) => /^ab+a$/.test(order)).length).toBeGreaterThan(2);
  });

  it('makes decisions that repeat its run exactly', () => {
    const random = new Random(2);
    for (let i = 0; i < 100; i += 1) {
      const recorder = new RecordingScheduler(new PctScheduler(random, 0));
      const order = runThreads(recorder, lengths);
      expect(runThreads(new ReplayScheduler(recorder.decisions), lengths)).toBe(order);
    }
  });
});
