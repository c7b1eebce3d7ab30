/** Tests the steps inside a store's callbacks and after its faults, and how a race is shown. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import type { SpecFreeBinding } from '../../../../conformance/project/binding/specFreeBinding.ts';

interface Row {
  n: number;
}

/** Checks the actions that `serve` builds on the store that `connect` opens. */
async function check<Store extends object>(
  connect: (row: Row) => Store,
  serve: (store: Store) => () => unknown,
  { overlap = {}, wrap = {}, replay = {} } = {},
) {
  const binding: SpecFreeBinding<{ row: Row; add: () => unknown; get: () => unknown }> = {
    name: 'counter',
    overlap,
    start(_constants, _initial, runtime) {
      const row = { n: 0 };
      const { get } = runtime.interleave(table(row));
      return { row, get, add: serve(runtime.interleave(connect(row), wrap)) };
    },
    actions: { Add: ({ add }) => add(), Get: ({ get }) => get() },
    observe: ({ row }) => ({ ...row }),
  };
  const { report } = await replayBinding(binding, { steps: 400, gaps: {}, ...replay });
  const gaps = report
    .gaps!.filter(({ isNote, accepted }) => !isNote && !accepted)
    // These few steps complete the short races, but not the search of a whole group.
    .filter(({ id, text }) => id !== 'no-schedule-bound' || !text.includes('two and three calls'));
  return { outcome: [report.verdict, ...gaps.map(({ id }) => id)], failure: report.failures[0] };
}

const table = (row: Row) => ({
  get: async (..._request: unknown[]) => row.n,
  set: async (n: number) => void (row.n = n),
  add: async () => void (row.n += 1),
});
type Table = ReturnType<typeof table>;
type Body = (tx: Table) => unknown;
const increment = async (tx: Table) => tx.set((await tx.get()) + 1);
const unisolated = (row: Row) => ({
  ...table(row),
  transaction: async (body: Body) => body(table(row)),
});

/** Runs one transaction at a time, from a queue, and commits as soon as the callback ends. */
function serializing(row: Row) {
  const queue: (() => Promise<void>)[] = [];
  const commit = async (body: Body) => {
    const copy = { ...row };
    await body(table(copy));
    Object.assign(row, copy);
  };
  const drain = async () => {
    for (; queue.length > 0; queue.shift()) await queue[0]!();
  };
  return {
    transaction: (body: Body) =>
      new Promise<void>((resolve, reject) => {
        if (queue.push(() => commit(body).then(resolve, reject)) === 1) void drain();
      }),
  };
}
const inTransaction = (body: Body) => (db: { transaction(body: Body): unknown }) => () =>
  db.transaction((tx) => body(tx));
const overlap = { faults: 0 };

describe("a store's callback", () => {
  it('loses an update unless the store isolates it', { tags: 'full' }, async () => {
    expect((await check(unisolated, inTransaction(increment))).failure!.kind).toBe('forbidden');
    expect((await check(serializing, inTransaction(increment))).outcome).toEqual(['ok']);
    const shared = await check(serializing, (db) => () => db.transaction(increment));
    expect(shared.outcome).toEqual(['ok']);
  });

  it('is not blamed for a fake that has only a mutex', async () => {
    const locking = (row: Row) => {
      let free: Promise<unknown> = Promise.resolve();
      return {
        transaction: (body: Body) => (free = free.catch(() => 0).then(() => body(table(row)))),
      };
    };
    const twice = inTransaction(async (tx) => (await tx.add(), tx.add()));
    const { outcome } = await check(locking, twice);
    expect(new Set(outcome)).toEqual(new Set(['unknown', 'weak-fake']));
    const atomic = await check(locking, twice, { wrap: { callbacks: false } });
    expect(atomic.outcome).toEqual(['ok', 'unscheduled-step']);
    const declared = await check(locking, twice, { wrap: { callbacks: true } });
    expect(declared.failure!.kind).toBe('forbidden');
    expect((await check(unisolated, twice)).failure!.text).toContain('{ callbacks: false }');
  });

  it('is a gap inside options, as is a cursor', { tags: 'full' }, async () => {
    const connect = (row: Row) => ({
      run: async ({ body }: { body: Body }) => body(table(row)),
      scan: async () => ({
        async *[Symbol.asyncIterator]() {
          yield table(row);
        },
      }),
    });
    const { outcome } = await check(connect, (db) => () => db.run({ body: increment }));
    expect(outcome).toContain('unscheduled-step');
    const scanned = await check(connect, (db) => async () => {
      for await (const each of await db.scan()) await increment(each);
    });
    expect(scanned.outcome).toContain('unscheduled-step');
  });

  it.each<Body>([(tx) => void tx.add(), async (tx) => void tx.add()])(
    'commits a statement that it does not await (%#)',
    { tags: 'full' },
    async (body) => {
      const rows: Row[] = [];
      const connect = (row: Row) => (rows.push(row), serializing(row));
      const { failure } = await check(connect, (db) => () => db.transaction(body), { overlap });
      expect([failure, rows.some(({ n }) => n > 0)]).toEqual([undefined, true]);
    },
  );

  it.each([
    [{ callbacks: false }, 'unscheduled-step'],
    [{ handles: false }, 'unscheduled-step'],
    [{ external: true }, 'unscheduled-step'],
    [{ external: true, callbacks: true }, 'violation'],
  ])('with %j gives %s', { tags: 'full' }, async (wrap, expected) => {
    const { outcome } = await check(unisolated, inTransaction(increment), { wrap });
    expect(outcome).toContain(expected);
  });

  it('leaves the other steps of a saved schedule their names', { tags: 'full' }, async () => {
    const serve = (db: ReturnType<typeof unisolated>) => async () => (
      await db.transaction(async (tx) => tx.get()),
      increment(db)
    );
    const save = mkdtempSync(join(tmpdir(), 'bisim-saved-'));
    onTestFinished(() => rmSync(save, { recursive: true }));
    const before = await check(unisolated, serve, { wrap: { callbacks: false }, replay: { save } });
    const { decisions } = before.failure!.schedule!;
    const traces = [before.failure!.saved];
    const { failure } = await check(unisolated, serve, { replay: { traces } });
    expect(failure!.schedule!.decisions).toEqual(decisions);
  });

  it.each([true, false])('may be a tag with lazy queries, or the store may: %s', async (begins) => {
    const tag = (row: Row) => (_text: TemplateStringsArray, value?: number) => ({
      // oxlint-disable-next-line unicorn/no-thenable -- as in postgres.js
      then: (resolve: (n: number) => void) => resolve((row.n = value ?? row.n)),
    });
    const add = async (sql: ReturnType<typeof tag>) => sql`SET n = ${(await sql`GET n`) + 1}`;
    const { failure } = await check(
      (row) => Object.assign(tag(row), { begin: (body: typeof add) => body(tag(row)) }),
      (sql) => () => (begins ? sql.begin(add) : add(sql)),
    );
    expect(failure!.text).toContain("('SET n = $1', [ 1 ])");
  });
});

describe('after a fault', () => {
  const answering = (blockedMs: number) => (db: Table) => {
    let blockedUntil = 0;
    const fail = () => ((blockedUntil = Date.now() + blockedMs), 500);
    return async () => (Date.now() < blockedUntil ? 500 : db.add().then(() => 204, fail));
  };
  const declared = { overlap: { refusals: [500], recovers: true } };

  it('a result that reports it must be declared', { tags: 'full' }, async () => {
    expect((await check(table, answering(0))).failure!.text).toContain('overlap: { refusals: [');
    expect((await check(table, answering(0), declared)).outcome).toEqual(['ok']);
  });

  it('that result may persist for a while, but not for ever', { tags: 'full' }, async () => {
    const { outcome } = await check(table, answering(30_000), declared);
    expect(new Set(outcome)).toEqual(new Set(['ok', 'excused-after-fault']));
    const { failure } = await check(table, answering(Infinity), declared);
    expect(failure!.summary).toContain('Add no longer reaches the store');
  });

  describe('a call that succeeds a day later', () => {
    type Call = (db: Table) => Promise<unknown>;
    const add: Call = (db) => db.add().then(() => ({ at: new Date() }));
    const refuse: Call = async () => 500;
    const readAndRefuse: Call = (db) =>
      db.get().then(
        () => 500,
        () => 500,
      );
    /** For a minute after a fault, calls do `meanwhile`. From then on, they do `later`. */
    const recovering = (meanwhile: Call, later: Call) => (db: Table) => {
      let blockedUntil: number | undefined;
      return () => {
        if (blockedUntil !== undefined) return (Date.now() < blockedUntil ? meanwhile : later)(db);
        return add(db).catch(() => {
          blockedUntil = Date.now() + 60_000;
          return 500;
        });
      };
    };

    describe.each([
      ['without its store', refuse],
      ['after a read', readAndRefuse],
    ])('and was refused %s', (_, meanwhile) => {
      it.each<[string, Call, string]>([
        ['its usual result', add, 'ok'],
        ['another result', (db) => db.add().then(() => ({ at: null })), 'unknown'],
        ['another effect', (db) => db.add().then(() => add(db)), 'unknown'],
      ])('with %s', async (_, later, verdict) => {
        const options = { ...declared, replay: { steps: 60 } };
        const { outcome } = await check(table, recovering(meanwhile, later), options);
        expect(outcome[0]).toBe(verdict);
        expect(outcome.includes('undeclared-fault')).toBe(verdict === 'unknown');
      });
    });
  });

  it(
    'a result can be declared for faults alone, and a lock left in the store blocks',
    { tags: 'full' },
    async () => {
      const connect = (row: Row) => {
        let isLocked = false;
        return { ...table(row), lock: async (on: boolean) => isLocked !== (isLocked = on) };
      };
      const serve = (db: ReturnType<typeof connect>) => async () =>
        (await db.lock(true)) ? (await db.add(), db.lock(false)) : 500;
      expect((await check(connect, serve, declared)).outcome).toContain('undeclared-fault');
      const refusals = [(result: unknown, afterFault: boolean) => afterFault && result === 500];
      expect((await check(table, answering(0), { overlap: { refusals } })).outcome).toEqual(['ok']);
      const { failure } = await check(connect, serve, { overlap: { refusals } });
      expect(failure!.summary).toContain('overlapped, and Add returned 500');
    },
  );

  describe.each(['refuses', 'waits'])('a retry that %s until a lock expires', (reaction) => {
    const connect = (row: Row) => {
      let until = 0;
      const lock = async () => until <= Date.now() && (until = Date.now() + 60_000) > 0;
      const bill = async () => void Reflect.set(row, 'bills', (Reflect.get(row, 'bills') ?? 0) + 1);
      return { ...table(row), bill, lock, unlock: async () => void (until = 0) };
    };
    const outcomeOf = async (isAtomic: boolean) => {
      const serve = (db: ReturnType<typeof connect>) => async () => {
        while (!(await db.lock())) {
          if (reaction === 'refuses') return 'busy';
          await new Promise((resolve) => setTimeout(resolve, 50));
        }
        if (!isAtomic) await db.bill();
        await db.add();
        return db.unlock();
      };
      return (await check(connect, serve, { overlap: { faults: 1, refusals: ['busy'] } })).outcome;
    };

    it('does not hide half-done work', async () => {
      expect(await outcomeOf(false)).toContain('undeclared-fault');
    });

    it('passes if the call is atomic', async () => {
      expect((await outcomeOf(true))[0]).toBe('ok');
    });
  });

  it('a lock in memory must be free', async () => {
    const serve = (db: Table) => {
      let free = Promise.resolve();
      return () => {
        const added = free.then(() => db.add());
        free = new Promise((release) => void added.then(release, () => undefined));
        return added;
      };
    };
    expect((await check(table, serve)).outcome).toContain('undeclared-fault');
    const { failure } = await check(table, serve, { overlap: { recovers: true } });
    expect(failure!.kind).toBe('no-answer');
  });
});

describe('the schedule of a race', () => {
  it('has conditions and parameters, and marks the wrong call instead of the last', async () => {
    const columns = Array.from({ length: 40 }, (_, i) => `"t"."c${i}" AS "t_c${i}"`).join(', ');
    const { failure } = await check(
      (row) => ({ ...table(row), send: async (n: number) => ({ $metadata: {}, n: (row.n = n) }) }),
      (db) => async () =>
        db.send((await db.get({ text: `SELECT ${columns} FROM t WHERE k = $1` }, ['x'])) + 1),
    );
    const { events, lanes, wrongAt } = failure!.schedule!;
    expect(failure!.text).toContain(`"t_c0", … FROM t WHERE k = $1', [ 'x' ])`);
    expect(failure!.text).toContain('send(1) -> { n: 1 }');
    expect([events[wrongAt!]!.lane, lanes.length]).toEqual([0, 2]);
    expect(failure!.text).toMatch(/Add: returned .* <- differs/);
  });

  it('has the line of a store call that is made from a queue', async () => {
    const later = (call: () => Promise<number>) => Promise.resolve().then(call);
    const { failure } = await check(table, (db) => () => later(db.get).then((n) => db.set(n + 1)));
    expect(failure!.schedule!.events[1]!.source).toContain('unseenSteps.isolated.slow.test.ts:');
  });
});
