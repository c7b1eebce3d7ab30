/** Tests whether code with a spec must serve again after an injected fault. */
import { describe, expect, it } from 'vitest';
import { modelOf } from './ruleModel.ts';
import { search, type Actions, type Subject } from './tableSearch.ts';

const sleep = (ms: number) => new Promise((done) => setTimeout(done, ms));

describe('the calls after a fault', () => {
  const model = modelOf({ on: false }, { Set: (s) => !s.on && { on: true } });
  const set = ({ db }: Subject) => db.write({ on: true }, { on: false });
  const outcomeOf = async (Set: Actions[string], overlap = {}) => {
    const options = { steps: 100, overlap: { caller: [], ...overlap } };
    const { verdict, gaps } = await search(model, { Set }, options);
    return gaps.find(({ id }) => id.endsWith('-fault'))?.id ?? verdict;
  };

  it.each([{}, { faults: 1 }])('break a promise if a flag stays set: %j', async (overlap) => {
    const Set = async (s: Subject) => {
      if (s.memory.isBusy) return false;
      s.memory.isBusy = true;
      return set(s).then((isSet) => ((s.memory.isBusy = false), isSet));
    };
    expect(await outcomeOf(Set, { ...overlap, recovers: true })).toBe('violation');
  });

  it('block if a guard of the binding, or a lock in the store, refuses them for ever', async () => {
    const guarded = (s: Subject) => !s.memory.wasCalled && (s.memory.wasCalled = true) && set(s);
    const locked = async (s: Subject) => {
      s.table.row.lock ??= false;
      const unlock = () => s.db.write({ lock: false });
      return (await s.db.write({ lock: true }, { lock: false })) && set(s).finally(unlock);
    };
    for (const Set of [guarded, locked]) expect(await outcomeOf(Set)).toBe('undeclared-fault');
  });

  it('are excused if the binding lacks the lost result of another action', async () => {
    const lock = modelOf(
      { on: false },
      { Set: (s) => !s.on && { on: true }, Clear: (s) => s.on === true && { on: false } },
    );
    const actions: Actions = {
      Set: async (s) => (await set(s)) && (s.memory.hasToken = true),
      Clear: ({ db, memory }) => memory.hasToken === true && db.write({ on: false }, { on: true }),
    };
    const { gaps } = await search(lock, actions, { steps: 100, overlap: { caller: [] } });
    expect(gaps.filter(({ id }) => id.endsWith('-fault'))).toMatchObject([
      { id: 'excused-after-fault' },
    ]);
  });

  describe('on a lock in the store', () => {
    const lock = async ({ db, table }: Subject, leaseMs: number) => {
      const until = (table.row.until ??= 0);
      return Number(until) <= Date.now() && db.write({ until: Date.now() + leaseMs }, { until });
    };
    const setAndUnlock = (s: Subject) => set(s).finally(() => s.db.write({ until: 0 }));
    const refusing = (leaseMs: number) => async (s: Subject) =>
      (await s.db.read(), await lock(s, leaseMs)) && setAndUnlock(s);
    const polling = (leaseMs: number) => async (s: Subject) => {
      while (!(await s.db.read(), await lock(s, leaseMs))) await sleep(50);
      return setAndUnlock(s);
    };

    it.each([
      ['refuse', refusing],
      ['wait', polling],
    ])('may %s until it expires, but not for ever', async (_, withLease) => {
      expect(await outcomeOf(withLease(60_000))).toBe('excused-after-fault');
      expect(await outcomeOf(withLease(1e12))).toBe('undeclared-fault');
    });
  });

  it('may follow a declared result that reports the fault', async () => {
    const Set = (s: Subject) => set(s).catch(() => 500);
    expect(await outcomeOf(Set)).toBe('violation');
    expect(await outcomeOf(Set, { refusals: [500] })).toBe('ok');
  });
});
