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

  it('block if another action is refused for ever, unless the binding allows that', async () => {
    const lock = modelOf(
      { on: false },
      { Set: (s) => !s.on && { on: true }, Clear: (s) => s.on === true && { on: false } },
    );
    const actions: Actions = {
      Set: async (s) => (await set(s)) && (s.memory.hasToken = true),
      Clear: ({ db, memory }) => memory.hasToken === true && db.write({ on: false }, { on: true }),
    };
    const gapsWith = async (overlap: object) => {
      const { gaps } = await search(lock, actions, { steps: 100, overlap });
      return gaps.filter(({ id }) => id.endsWith('-fault'));
    };
    expect(await gapsWith({ caller: [] })).toMatchObject([{ id: 'undeclared-fault' }]);
    expect(await gapsWith({ caller: [], recovers: false })).toMatchObject([
      { id: 'excused-after-fault', accepted: 'the binding has `overlap.recovers: false`' },
    ]);
  });

  describe('that fail for a while', () => {
    const counter = modelOf({ n: 0 }, { Add: (s) => ({ n: (Number(s.n) + 1) % 4 }) });
    const add = async ({ db, table }: Subject, amount: number) => {
      await db.read();
      table.row.n = (Number(table.row.n) + amount) % 4;
      return true;
    };
    type Call = (s: Subject) => Promise<boolean>;
    /** For a minute after a fault, calls do `meanwhile`. From then on, they do `later`. */
    const gapsOf = async (meanwhile: Call, later: Call, overlap = {}) => {
      const Add = async (s: Subject) => {
        if (s.memory.until !== undefined)
          return Date.now() < Number(s.memory.until) ? meanwhile(s) : later(s);
        return add(s, 1).catch((error: unknown) => {
          s.memory.until = Date.now() + 60_000;
          throw error;
        });
      };
      const options = { steps: 100, overlap: { caller: [], ...overlap } };
      const { gaps } = await search(counter, { Add }, options);
      return gaps.map(({ id }) => id).filter((id) => id.endsWith('-fault'));
    };
    const refuse = async () => false;
    const addAndThrow = (s: Subject) => add(s, 2).then(() => Promise.reject(new Error('broken')));

    it('are excused if they have no effect, and then work as usual', async () => {
      expect(await gapsOf(refuse, (s) => add(s, 1))).toEqual(['excused-after-fault']);
    });

    it.each([{}, { recovers: false }])('block if they change the state: %j', async (overlap) => {
      expect(await gapsOf(addAndThrow, (s) => add(s, 1), overlap)).toEqual(['undeclared-fault']);
    });

    it('block if the later success has a wrong effect', async () => {
      expect(await gapsOf(refuse, (s) => add(s, 2))).toEqual(['undeclared-fault']);
    });

    it('block if they return late with a wrong effect', async () => {
      const poll = async (s: Subject) => {
        while (Date.now() < Number(s.memory.until)) await s.db.read().then(() => sleep(50));
        return add(s, 2);
      };
      expect(await gapsOf(poll, (s) => add(s, 1))).toContain('undeclared-fault');
    });
  });

  it('may recover late although time has changed the state of the model', async () => {
    const lease = modelOf(
      { isOld: false, on: false },
      { Set: (s) => ({ ...s, on: true }), Tick: (s) => ({ ...s, isOld: true }) },
    );
    const Set = async (s: Subject) => {
      if (Date.now() < Number(s.memory.until ?? 0)) return false;
      return s.db.write({ on: true }).catch((error: unknown) => {
        s.memory.until = Date.now() + 60_000;
        throw error;
      });
    };
    const Tick = ({ runtime }: Subject) => runtime.advance(1_000);
    const { gaps } = await search(
      lease,
      { Set, Tick },
      {
        steps: 100,
        overlap: { caller: [], waits: ['Tick'] },
        observe: ({ table, memory }) => {
          const isOld = Date.now() > Number((memory.startedAt ??= Date.now()));
          return { isOld, on: table.row.on! };
        },
      },
    );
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
