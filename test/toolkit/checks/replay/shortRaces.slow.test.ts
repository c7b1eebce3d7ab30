/** Tests that the short races grow with the features of an application, and say what they left out. */
import { describe, expect, it } from 'vitest';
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
}

type Subject = { readonly db: Store; readonly direct: Store };
type Actions = SpecFreeBinding<Subject>['actions'];

async function check(actions: Actions, steps = 10_000, strict: boolean | '0.4' = false) {
  const binding: SpecFreeBinding<Subject> = {
    name: 'application',
    start(_constants, _initial, runtime) {
      const direct = new Store();
      return { direct, db: runtime.interleave(direct) };
    },
    actions,
    observe: ({ direct: { rows, log } }) => ({ rows, log, logged: log.length }),
  };
  const { report } = await replayBinding(binding, { steps, gaps: { strict } });
  return { ...report, gaps: report.gaps!.map(({ id }) => id) };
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
  ])('find a race %s beside 16 unrelated calls in six times its steps', async (_, own, others) => {
    const [alone, beside] = [await check(own), await check({ ...others, ...own })];
    expect([alone.verdict, beside.verdict]).toEqual(['violation', 'violation']);
    expect(beside.steps).toBeLessThanOrEqual(6 * alone.steps);
  });

  it('join the features whose rows a call only reads', async () => {
    const Award = async ({ db }: Subject) =>
      (await db.get('Page')) === 4 &&
      (await db.get('counter0')) > 0 &&
      (await db.get('awards')) === 0 &&
      db.add('awards');
    const { verdict } = await check({ Award, ...workflow('Page'), ...merged(4, counter) }, 2_000);
    expect(verdict).toBe('violation');
  });

  it('visit the sum of the states of unrelated features, not their product', async () => {
    const { gaps, schedules } = await check({ ...workflow('Page'), ...workflow('Post') }, 2_000);
    expect(schedules!.shortRaces).toMatchObject({ isComplete: true, states: 9 });
    expect(gaps).not.toContain('unvisited-states');
  });

  it('name the nearest state that they left out', async () => {
    const { verdict, gaps, schedules } = await check(limited(100), 600, '0.4');
    expect(verdict).toBe('ok');
    expect(gaps).toContain('unvisited-states');
    expect(schedules!.shortRaces!.unvisited).toEqual(Array.from({ length: 16 }, () => 'Pin'));
  });

  it('fail only the strictness of 0.4 if the budget ends beyond the initial state', async () => {
    const actions = { ...workflow('Page'), ...counter(0) };
    expect((await check(actions, 250, true)).verdict).toBe('ok');
    expect((await check(actions, 250, '0.4')).verdict).toBe('unknown');
  });

  it('run a race even if learning the groups spends the budget', async () => {
    const { verdict, gaps } = await check(merged(8, counter), 1);
    expect(verdict).toBe('ok');
    expect(gaps).toContain('short-races-unfinished');
  });
});
