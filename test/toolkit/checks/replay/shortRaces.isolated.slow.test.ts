/** Tests that the searches for races grow with the features of an application, and say what they left out. */
import { performance } from 'node:perf_hooks';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Runtime } from '../../../../conformance/base/runtime/runtime.ts';
import { mergeScheduleCoverage } from '../../../../conformance/results/replay/scheduleCoverage.ts';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import type { SpecFreeBinding } from '../../../../conformance/project/binding/specFreeBinding.ts';

class Store {
  readonly rows: Record<string, number> = {};
  readonly log: string[] = [];
  get = async (key: string) => this.rows[key] ?? 0;
  /** Every write also appends to the log. */
  add = async (key: string, limit = Infinity) => {
    const count = this.rows[key] ?? 0;
    if (count >= limit) return false;
    this.rows[key] = count + 1;
    this.log.push(`${key} ${count}`);
    return true;
  };
  addBoth = async (...keys: string[]) => {
    for (const key of keys) this.rows[key] = (this.rows[key] ?? 0) + 1;
  };
}

type Subject = {
  readonly db: Store;
  readonly direct: Store;
  readonly runtime: Runtime;
  key?: string;
  pending?: Promise<number> | undefined;
};
type Actions = SpecFreeBinding<Subject>['actions'];

async function check(actions: Actions, steps = 10_000, strict = false) {
  const binding: SpecFreeBinding<Subject> = {
    name: 'application',
    start(_constants, _initial, runtime) {
      const direct = new Store();
      return { direct, runtime, db: runtime.interleave(direct) };
    },
    actions,
    observe: ({ direct: { rows, log } }) => ({ rows, log, logged: log.length }),
  };
  const { report } = await replayBinding(binding, { steps, gaps: { strict } });
  const advice = report.gaps!.map(({ next }) => next);
  return { ...report, advice, gaps: report.gaps!.map(({ id }) => id) };
}

const merged = (length: number, feature: (i: number) => Actions): Actions =>
  Object.fromEntries(Array.from({ length }, (_, i) => Object.entries(feature(i))).flat());

/** Four calls move a document through its stages, and all read one shared row. */
const workflow = (name: string, racyStage?: number): Actions =>
  merged(4, (stage) => ({
    [`${name}Stage${stage}`]: async ({ db }: Subject) => {
      await db.get('settings');
      if ((await db.get(name)) !== stage) return false;
      return db.add(name, stage === racyStage ? Infinity : stage + 1);
    },
  }));
const counter = (i: number): Actions => ({ [`Count${i}`]: ({ db }) => db.add(`counter${i}`) });
const reader = (i: number): Actions => ({ [`Read${i}`]: ({ db }) => db.get(`counter${i}`) });
const limited = (limit: number): Actions => ({
  Pin: async ({ db }) => (await db.get('pins')) < limit && db.add('pins'),
});

describe('the short races', { timeout: 120_000 }, () => {
  it.each([
    ['at the end of a workflow', workflow('Page', 3), merged(4, (i) => workflow(`Post${i}`))],
    ['among reads', workflow('Page', 3), merged(8, (i) => ({ ...counter(i), ...reader(i) }))],
    ['at a limit', limited(5), merged(16, counter)],
  ])(
    'find a race %s beside 16 unrelated calls in six times its steps',
    { tags: 'full' },
    async (_, own, others) => {
      const [alone, beside] = [await check(own), await check({ ...others, ...own })];
      expect([alone.verdict, beside.verdict]).toEqual(['violation', 'violation']);
      expect(beside.steps).toBeLessThanOrEqual(6 * alone.steps);
    },
  );

  it('begin a rival between the parallel requests of a call', async () => {
    const actions: Actions = {
      Both: ({ db }) => Promise.all([db.get('left'), db.get('right')]),
      Move: ({ db }) => db.addBoth('left', 'right'),
    };
    const { verdict } = await check({ ...merged(16, counter), ...actions }, 1_000);
    expect(verdict).toBe('violation');
  });

  it('join the features whose rows a call only reads', { tags: 'full' }, async () => {
    const Award = async ({ db }: Subject) =>
      (await db.get('Page')) === 4 &&
      (await db.get('counter0')) > 0 &&
      (await db.get('awards')) === 0 &&
      db.add('awards');
    const { verdict } = await check({ Award, ...workflow('Page'), ...merged(4, counter) }, 2_000);
    expect(verdict).toBe('violation');
  });

  it(
    'visit the sum of the states of unrelated features, not their product',
    { tags: 'full' },
    async () => {
      const { schedules } = await check({ ...workflow('Page'), ...workflow('Post') }, 2_000);
      expect(schedules!.shortRaces).toMatchObject({ isComplete: true, states: 9 });
      expect(schedules!.shortRaces!.unvisited).toBeUndefined();
    },
  );

  it('name the nearest state that they left out', { tags: 'full' }, async () => {
    const { verdict, gaps, schedules } = await check(limited(100), 2_000, true);
    expect(verdict).toBe('ok');
    expect(gaps).toContain('no-schedule-bound');
    expect(schedules!.shortRaces!.unvisited).toEqual(Array.from({ length: 16 }, () => 'Pin'));
  });

  it(
    'fail a strict project if the budget ends beyond the initial state',
    { tags: 'full' },
    async () => {
      const actions = { ...workflow('Page'), ...counter(0) };
      expect((await check(actions, 250)).verdict).toBe('ok');
      expect((await check(actions, 250, true)).verdict).toBe('unknown');
    },
  );

  it('are unfinished if the steps end before each pair was raced once', async () => {
    const { verdict, gaps } = await check(merged(8, counter), 1);
    expect(verdict).toBe('unknown');
    expect(gaps).toContain('unfinished');
  });
});

describe('the search of each group', { timeout: 120_000 }, () => {
  const load = (key: string): Actions => ({
    [`Load_${key}`]: async (subject) => {
      subject.key = key;
      await subject.db.get('settings');
      return subject.db.get(subject.key);
    },
  });
  const sharedRead: Actions = {
    Read: (subject) =>
      (subject.pending ??= subject.db.get('counter0').finally(() => (subject.pending = undefined))),
  };
  const tornRead: Actions = {
    Both: async ({ db }) => [await db.get('counter0'), await db.get('counter1')],
  };
  const discount: Actions = {
    async Ticket({ db }) {
      const sold = await db.get('sold');
      await db.add('sold');
      return sold < 4 ? 50 : 80;
    },
  };

  it.each([
    ['at a limit that only a number shows', discount, 2],
    ['through a field in memory', { ...load('counter0'), ...load('counter1') }, 2],
    ['with a request that two calls share', sharedRead, 3],
    ['between a reader and the writers of two groups', tornRead, 3],
  ])('finds a race %s beside unrelated calls', { tags: 'full' }, async (_, own, calls) => {
    const { verdict, failures } = await check({ ...merged(6, counter), ...own }, 2_000);
    expect(verdict).toBe('violation');
    expect(failures[0]!.schedule!.lanes.length).toBeGreaterThanOrEqual(calls);
  });

  it('finds a race at a limit that is too far for the short races', async () => {
    expect((await check(limited(14), 100)).verdict).toBe('violation');
  });

  it('finds a race in a state that only a wait leads to', async () => {
    const opensAtMs = Date.parse('2030-01-01T00:01Z');
    const actions: Actions = {
      Wait: ({ runtime }) => runtime.advance(60_000),
      async Ticket({ db }) {
        const isOpen = Date.now() >= opensAtMs;
        const isFirst = (await db.get('sold')) === 0;
        await db.add('sold', 1);
        return isOpen && isFirst ? 50 : 80;
      },
    };
    const { failures } = await check(actions, 80);
    expect(failures[0]?.path).toMatchObject([{ action: 'Wait' }]);
  });

  it('ends before the time limit, and leaves its groups unfinished', async () => {
    const now = performance.now.bind(performance);
    let skippedMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
    onTestFinished(() => clock.mockRestore());
    const Count = ({ db }: Subject) => {
      // The default limit is ten minutes.
      skippedMs = 550_000;
      return db.add('count', 1);
    };
    const late = await check({ Count }, 70);
    expect(late).toMatchObject({ verdict: 'ok', schedules: { groups: [{ isFinished: false }] } });
    expect(late.schedules!.limit?.unit).toBe('second');
    expect(late.advice).toContainEqual(expect.stringMatching(/--timeout \d{4}/));
    expect((await check({ Count }, 200)).schedules!.groups).toMatchObject([{ isFinished: true }]);
  });

  it('is finished only if it is in every shard', async () => {
    const searched = (await check(counter(0), 200)).schedules!;
    const { groups, ...skipped } = searched;
    expect(groups).toMatchObject([{ isFinished: true }]);
    expect(mergeScheduleCoverage(searched, skipped).groups).toMatchObject([{ isFinished: false }]);
    expect(mergeScheduleCoverage(skipped, searched).groups).toMatchObject([{ isFinished: false }]);
  });

  it('names an unfinished group, which fails a strict project', { tags: 'full' }, async () => {
    const actions = { ...workflow('Page'), ...reader(0) };
    const { verdict, schedules } = await check(actions, 800);
    expect(verdict).toBe('ok');
    expect(schedules!.groups).toMatchObject([
      { calls: Object.keys(workflow('Page')), isFinished: false },
      { calls: ['Read0'], isFinished: true },
    ]);
    expect((await check(actions, 800, true)).verdict).toBe('unknown');
  });
});

it('does not miss a pair that `overlap.caller` forbids', async () => {
  const binding: SpecFreeBinding<Store> = {
    name: 'oneCaller',
    start: (_constants, _initial, runtime) => runtime.interleave(new Store()),
    actions: { Add: (db) => db.add('count'), Read: (db) => db.get('count') },
    args: { Add: { user: ['ann'] } },
    overlap: { caller: 'user' },
  };
  const { report } = await replayBinding(binding, { steps: 100, gaps: {} });
  expect(report.schedules!.neverOverlapped).toEqual(['Add || Add']);
  expect(report.gaps!.map(({ id }) => id)).not.toContain('pair-not-overlapped');
});
