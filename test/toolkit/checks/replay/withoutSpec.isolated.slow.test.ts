/** Tests bindings whose model is the code's own sequential runs, on a store in memory. */
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import type { SpecFreeBinding } from '../../../../conformance/project/binding/specFreeBinding.ts';
import { replayReportSchema } from '../../../../conformance/results/schemas/replayReport.ts';

class Store {
  readonly data: Record<string, number> = { a: 2, b: 0 };
  readonly rows: object[] = [];
  get = async (key: string) => this.data[key];
  set = async (key: string, value: number) => void (this.data[key] = value);
  delete = async (key: string) => void delete this.data[key];
  add = async (key: string, amount: number) => (this.data[key] = (this.data[key] ?? 0) + amount);
  swap = async (key: string, from: number | undefined, to: number) =>
    this.data[key] === from && (this.data[key] = to) === to;
  insert = async (row: object) => this.rows.push({ ...row, id: this.rows.length + 1 });
}

interface Subject {
  readonly db: Store;
  readonly other: Store;
  readonly direct: Store;
  readonly directOther: Store;
}
type Binding = SpecFreeBinding<Subject>;

async function check(actions: Binding['actions'], fields: object = {}, options: object = {}) {
  const binding: Binding = {
    name: 'service',
    start(_constants, _initial, runtime) {
      const [direct, directOther] = [new Store(), new Store()];
      const [db, other] = [runtime.interleave(direct), runtime.interleave(directOther)];
      return { db, other, direct, directOther };
    },
    actions,
    observe: ({ direct: { data, rows } }) => ({ data, rows }),
    ...fields,
  };
  const { report } = await replayBinding(binding, { steps: 200, gaps: {}, ...options });
  const { verdict, failures, gaps } = replayReportSchema.parse(report);
  return { verdict, report, failure: failures[0], gaps: gaps!.map(({ id }) => id) };
}

const noFaults = { overlap: { faults: 0 } };
const Add = ({ db }: Subject) => db.add('a', 1);
const racyAdd = async ({ db }: Subject) => db.set('a', (await db.get('a'))! + 1);

describe('an action that awaits only a pure function', () => {
  const price = async (count: number) => count * 2;
  const Quote = async () => (await price(3)) + (await price(1));

  it('blocks until it is left out, as its gap advises', async () => {
    const { report } = await check({ Add, Quote }, noFaults);
    const { next } = report.gaps!.find(({ id }) => id === 'wrapped-code')!;
    expect(next).toContain("set `overlap: { except: ['Quote'] }`");
    const { verdict } = await check({ Add, Quote }, { overlap: { faults: 0, except: ['Quote'] } });
    expect(verdict).toBe('ok');
  });
});

describe('a race', () => {
  it(
    'is absent from atomic calls, which pass with a control and the gap of a missing spec',
    { tags: 'full' },
    async () => {
      const { verdict, gaps, report } = await check({ Add });
      expect([verdict, gaps]).toEqual(['ok', ['no-spec', 'no-schedule-bound']]);
      expect(report).toMatchObject({ specFree: true, knownBad: [{ rejected: true }] });
      expect(report.schedules!.shortRaces).toMatchObject({ pairs: 1, isComplete: true });
      expect(report.schedules!.groups).toMatchObject([{ isFinished: true }]);
    },
  );

  it('shows in the state, is saved, and passes once it is fixed', { tags: 'full' }, async () => {
    const save = mkdtempSync(join(tmpdir(), 'bisim-saved-'));
    onTestFinished(() => rmSync(save, { recursive: true }));
    const { failure } = await check({ Add: racyAdd }, {}, { save });
    expect(failure!.differences[0]!.parts).toEqual([{ at: 'data.a', code: '3', model: '4' }]);
    const traces = [failure!.saved];
    expect((await check({ Add: racyAdd }, {}, { traces })).verdict).toBe('violation');
    expect((await check({ Add }, {}, { traces })).verdict).toBe('ok');
  });

  it('shows in later results if no state is observed', async () => {
    const actions = { Add: racyAdd, Get: ({ db }: Subject) => db.get('a') };
    expect((await check(actions, { observe: undefined })).verdict).toBe('violation');
  });

  it('shows in a result although the state is right', async () => {
    const Next = async (s: Subject) => (await Add(s), s.db.get('a'));
    expect((await check({ Next }, noFaults)).failure).toMatchObject({ differences: [] });
  });

  it('is found in the one state that allows it', async () => {
    const Fill = async ({ db }: Subject, { key }: { key: string }) =>
      (await db.get(key))! < 5 && (await db.add(key, 1), true);
    const { failure } = await check({ Fill }, { args: { Fill: { key: ['a'] } } });
    expect(failure!.path).toHaveLength(2);
  });

  it('leaves a stale value in a cache that nothing observes', { tags: 'full' }, async () => {
    const Get = async ({ db, other }: Subject) => {
      const value = (await other.get('cached')) ?? (await db.get('a'))!;
      await other.swap('cached', undefined, value);
      return value;
    };
    const Set = async ({ db, other }: Subject) => (await db.set('a', 7), other.delete('cached'));
    const { failure } = await check({ Get, Set }, noFaults);
    expect(failure!.schedule!.lanes[2]).toEqual({ label: 'Get', result: 'returned 2' });
  });
});

describe('a call that gives up under contention', () => {
  const tryAdd = async ({ db }: Subject) => {
    const value = await db.get('a');
    return db.swap('a', value, value! + 1);
  };
  class Conflict extends Error {}
  const throwing = async (s: Subject) => (await tryAdd(s)) || Promise.reject(new Conflict('lost'));

  it.each([
    [tryAdd, {}, 'forbidden'],
    [tryAdd, { refusals: [false] }, undefined],
    [throwing, { errors: ['other'] }, 'threw'],
    [throwing, { errors: [Conflict] }, undefined],
    [throwing, { errors: [/lost/] }, undefined],
    [
      async (s: Subject) => (await tryAdd(s)) || (await Add(s), false),
      { refusals: [false] },
      'forbidden',
    ],
  ])(
    'must be declared, and have no effect (%#)',
    { tags: 'full' },
    async (action, overlap, kind) => {
      const { verdict, failure } = await check({ action }, { overlap }, { steps: 60 });
      expect([verdict, failure?.kind]).toEqual([kind ? 'violation' : 'ok', kind]);
    },
  );
});

describe('a crash', () => {
  const observe = ({ direct, directOther }: Subject) => ({
    isMarked: direct.data['sent'],
    sent: Object.keys(directOther.data).length,
  });
  const sendWith = (key: () => string) => ({
    async Send({ db, other }: Subject) {
      if ((await db.get('sent')) !== undefined) return;
      await other.set(key(), 1);
      await db.set('sent', 1);
    },
  });
  const alone = { observe, args: { Send: { by: ['ann'] } }, overlap: { caller: 'by' } };

  it('blocks if only the retry completes the call', async () => {
    const { verdict, gaps, report } = await check(
      sendWith(() => 'key'),
      alone,
    );
    expect([verdict, gaps.includes('completed-by-retry')]).toEqual(['unknown', true]);
    const { text } = report.gaps!.find(({ id }) => id === 'completed-by-retry')!;
    expect(text).toMatch(/\nbefore the retry: \w+ is .*\nschedule: Send.*: (fail|crash)/);
  });

  it('fails if the retry uses a new key', async () => {
    const { failure } = await check(sendWith(randomUUID), alone);
    expect(failure!.differences).toMatchObject([{ variable: 'sent', code: '4', model: '3' }]);
  });

  it('fails if the retry is refused as if the work were done, although that is declared', async () => {
    const Book = async ({ db }: Subject) =>
      (await db.swap('seat', undefined, 1)) && db.add('tickets', 1);
    const { verdict } = await check({ Book }, { overlap: { refusals: [false] } });
    expect(verdict).toBe('violation');
  });

  it.each([
    [['a'], 'ok'],
    [['a', 'b'], 'unknown'],
  ])(
    'is judged without its retry if a lock in memory guards %j',
    { tags: 'full' },
    async (keys, expected) => {
      const queues = new WeakMap<Subject, Promise<unknown>>();
      const Locked = (s: Subject) => {
        const write = async () => {
          for (const key of keys) await s.db.set(key, 7);
        };
        return queues.set(s, (queues.get(s) ?? Promise.resolve()).then(write, write)).get(s);
      };
      const accept = {
        'calls-not-overlapped': 'one process',
        'completed-by-retry': 'callers retry',
      };
      const { verdict } = await check({ Locked }, {}, { gaps: { strict: true, accept } });
      expect(verdict).toBe(expected);
    },
  );

  it('blocks if the retry is refused by a lock that never expires', async () => {
    const Locked = async (s: Subject) => {
      if (!(await s.db.swap('lock', undefined, 1))) return 'busy';
      await Add(s);
      return s.db.delete('lock');
    };
    const { verdict, gaps } = await check(
      { Locked },
      { overlap: { refusals: ['busy'] } },
      { steps: 60 },
    );
    expect([verdict, gaps.includes('undeclared-fault')]).toEqual(['unknown', true]);
  });

  it('fails between two writes', async () => {
    const Send = async ({ db }: Subject) => void (await db.add('a', -1), await db.add('b', 1));
    const { failure } = await check({ Send }, { ...alone, observe: (s: Subject) => s.direct.data });
    expect(failure!.schedule!.events.map(({ kind }) => kind)).toContain('crash');
  });
});

it('tolerates generated ids, tokens and times, and says so', { tags: 'full' }, async () => {
  const Order = async ({ db }: Subject, { by }: { by: string }) => {
    const token = randomBytes(8).toString('hex');
    const id = await db.insert({ by, token, key: randomUUID(), at: new Date() });
    return { id, token, text: `order ${id}`, place: await db.add('b', 1) };
  };
  const { verdict, gaps } = await check(
    { Order },
    { ...noFaults, args: { Order: { by: ['x', 'y'] } } },
  );
  expect([verdict, gaps]).toEqual([
    'ok',
    ['no-schedule-bound', 'no-spec', 'generated-values', 'faults-not-injected'],
  ]);
});

describe('a value that only looks generated', () => {
  const token = () => `t0${Math.random().toFixed(12)}`;
  const getOrCreate = (create: () => string) => async (s: Subject) => {
    const known = await s.db.get('key');
    const key = known ?? (create() as unknown as number);
    if (known === undefined) await s.db.set('key', key);
    return key;
  };

  it.each<[string, Binding['actions'][string]]>([
    ['two UUIDs where all callers must get one', getOrCreate(randomUUID)],
    ['two tokens where all callers must get one', getOrCreate(token)],
    [
      'one id for two callers',
      async (s) => {
        const id = (await s.other.get('a'))! + 1;
        return (await s.other.set('a', id), await Add(s), { id });
      },
    ],
    [
      'one invoice number, which equals a serial id, in two rows',
      async ({ db, direct }) => {
        await db.get('a');
        const number = `INV-${direct.rows.length + 1}`;
        await db.insert({ number });
      },
    ],
    [
      'a token where a caller must be refused',
      async ({ db }) => ((await db.get('b')) === 1 ? 'sold out' : (await db.set('b', 1), token())),
    ],
    [
      'an amount with as many digits as a time',
      async (s) => {
        await s.db.set('wei', ((await s.db.get('wei')) ?? 5e12) + 10);
      },
    ],
    [
      'a deadline that each call extends by a day',
      async ({ db }) => db.set('due', ((await db.get('due')) ?? Date.now()) + 86_400_000),
    ],
  ])('is compared: %s', async (_, action) => {
    expect((await check({ action }, noFaults)).verdict).toBe('violation');
  });

  it('is compared: the id of a row that is there from the start', async () => {
    // The first call picks row 1, and only a call that overlaps another picks row 2.
    const Pick = async ({ db }: Subject) => {
      const id = await db.add('b', 1);
      await db.set('picked', Math.min(id, 2));
      await db.add('b', -1);
    };
    const observe = ({ direct }: Subject) => ({
      rows: [1, 2].map((id) => ({ id, isPicked: direct.data['picked'] === id })),
    });
    expect((await check({ Pick }, { ...noFaults, observe })).verdict).toBe('violation');
  });
});

describe('a renaming', () => {
  const byName = { ...noFaults, args: { Join: { by: ['ann', 'bob'] } } };
  type Join = (s: Subject, args: { by: string }) => Promise<unknown>;
  const push = (s: Subject, row: object) => s.other.get('a').then(() => s.direct.rows.push(row));
  const rowsOnly = { observe: ({ direct }: Subject) => ({ rows: direct.rows }) };

  it.each<[string, Join, string]>([
    [
      'may not give two rows one id',
      async (s, { by }) => void (await push(s, { by, id: s.direct.rows.length })),
      'violation',
    ],
    [
      'may not give a caller the UUID of another row',
      async (s, { by }) => {
        const key = randomUUID();
        const previous = s.direct.rows.length;
        await push(s, { by, key });
        await s.db.get('a');
        const [first, second] = s.direct.rows.slice(previous) as { key: string }[];
        return second === undefined ? key : (key === first!.key ? second : first!).key;
      },
      'violation',
    ],
  ])('%s', async (_, Join, verdict) => {
    expect((await check({ Join }, { ...byName, ...rowsOnly })).verdict).toBe(verdict);
  });

  it.each([
    ['may permute the serial ids of a Set', (rows: object[]) => new Set(rows), 'ok'],
    ['may not put the serial ids of an array out of order', (rows: object[]) => rows, 'unknown'],
  ])('%s', async (_, view, verdict) => {
    const Join: Join = async (s, { by }) => {
      await push(s, { by, id: await s.db.add('b', 1) });
    };
    const observe = ({ direct }: Subject) => ({ rows: view(direct.rows) });
    expect((await check({ Join }, { ...byName, observe })).verdict).toBe(verdict);
  });

  it('leaves alone an id that is an argument', async () => {
    // The first call returns success, but the second may write its own name first.
    const Win = async ({ db }: Subject, { user }: { user: number }) => {
      const isFirst = (await db.add('b', 1)) === 1;
      await db.swap('winner', undefined, user);
      return isFirst;
    };
    const observe = ({ direct }: Subject) => ({ winner: { id: direct.data['winner'] ?? null } });
    const fields = { ...noFaults, observe, args: { Win: { user: [1, 2] } } };
    expect((await check({ Win }, fields)).failure!.differences[0]!.variable).toBe('winner');
  });

  it('is in doubt where a field holds equal numbers anyway', async () => {
    const Join: Join = async (s, { by }) => {
      const [order, invoice] = [await s.db.add('b', 1), await s.other.add('b', 1)];
      s.direct.rows.push({ by, type: 'order', id: order }, { by, type: 'invoice', id: invoice });
    };
    const { verdict, gaps } = await check({ Join }, { ...byName, ...rowsOnly }, { steps: 1000 });
    expect(verdict).toBe('unknown');
    expect(gaps).toContain('excused-difference');
  });

  describe('of a list in another order', () => {
    const joining =
      (row: (by: string) => object): Join =>
      async (s, { by }) => {
        const ticket = await s.db.add('b', 1);
        await push(s, row(by));
        return ticket;
      };
    const Join = joining((by) => ({ by }));

    it.each([
      [undefined, 'unknown'],
      [['rows'], 'ok'],
      [[], 'violation'],
    ])('depends on `unordered: %j`', async (unordered, verdict) => {
      const overlap = { faults: 0, unordered };
      expect((await check({ Join }, { ...byName, overlap })).verdict).toBe(verdict);
    });

    it('passes for a Set', async () => {
      const observe = ({ direct }: Subject) => ({ rows: new Set(direct.rows) });
      const keyed = joining((by) => ({ a: randomUUID(), by }));
      expect((await check({ Join: keyed }, { ...byName, observe })).verdict).toBe('ok');
    });

    it('passes if sequential runs differ in it too', async () => {
      const keyed = joining((by) => ({ key: randomUUID(), by }));
      const keyOf = (row: object) => (row as { key: string }).key;
      const observe = ({ direct }: Subject) => ({
        rows: direct.rows.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b))),
      });
      expect((await check({ Join: keyed }, { ...byName, observe })).verdict).toBe('ok');
    });
  });
});

it('compares a result that has only getters', async () => {
  const Book = async ({ db }: Subject) => {
    const isFree = (await db.get('b')) === 0;
    await db.set('b', 1);
    return new Response(null, { status: isFree ? 201 : 409 });
  };
  expect((await check({ Book }, noFaults)).verdict).toBe('violation');
});

it('reads again through an action whose name only suggests a wait', async () => {
  const Put = async (s: Subject) => (await racyAdd({ ...s, db: s.other }), void (await Add(s)));
  const GetTicket = ({ other }: Subject) => other.get('a');
  // The budget allows only the first race.
  expect((await check({ Put, GetTicket }, noFaults, { steps: 1 })).verdict).toBe('violation');
});

it('preempts a long call at its last steps too', { tags: 'full', timeout: 600_000 }, async () => {
  const Long = async (s: Subject) => {
    for (let i = 0; i < 65; i += 1) await s.db.get(`key ${i}`);
    await racyAdd(s);
  };
  expect((await check({ Long }, noFaults, { steps: 400 })).verdict).toBe('violation');
});

it('says that work behind a timer never ran', async () => {
  const Later = async (s: Subject) => {
    await s.db.add('b', 1);
    setTimeout(() => void racyAdd(s), 100);
  };
  expect((await check({ Later }, noFaults, { steps: 20 })).gaps).toContain('unfired-timers');
});

it.each([
  ['do nothing', async ({ db }: Subject) => db.get('a')],
  ['all throw', async (s: Subject) => (await Add(s), Promise.reject(new Error('broken')))],
  ['reach no wrapped store', ({ direct }: Subject) => direct.add('a', 1)],
])('does not pass calls that %s', async (_, action) => {
  const { verdict, gaps } = await check({ action });
  expect([verdict, gaps[0]]).toEqual(['unknown', 'nothing-checked']);
});

it('rejects runs that do not repeat, missing arguments, and modes that need a spec', async () => {
  let calls = 0;
  const Count = async (s: Subject) => (await Add(s), (calls += 1));
  await expect(check({ Count })).rejects.toMatchObject({ code: 'not-repeatable' });
  await expect(check({ Get: ({ db }, key: string) => db.get(key) })).rejects.toMatchObject({
    code: 'binding',
  });
  await expect(check({ Add }, {}, { mode: 'tours' })).rejects.toMatchObject({ code: 'no-spec' });
});
