/** Tests the search of schedules on deterministic code that pauses at the calls to its store. */
import { callbackify } from 'node:util';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { realTimers } from '../../../../conformance/base/runtime/realTimers.ts';
import { outcome } from '../../../../conformance/project/binding/outcome.ts';
import { scheduleCoverageLine } from '../../../../conformance/report/text/scheduleText.ts';
import { isLong } from '../../../tier.ts';
import { failureText } from '../../../../conformance/report/replay/failureText.ts';
import { modelOf, type Row } from './ruleModel.ts';
import { search, Table, type Actions, type Options, type Subject } from './tableSearch.ts';

const failureOf = async (...args: Parameters<typeof search>) => (await search(...args)).failures[0];
const oneFault = { overlap: { faults: 1 } };
const sleep = (ms: number) => new Promise((done) => setTimeout(done, ms));

describe('a job with an owner', () => {
  const model = modelOf(
    { status: 'ready', owner: '' },
    {
      'Claim(w)': (s, w) => s.status === 'ready' && { status: 'running', owner: w },
      Requeue: (s) => s.status === 'running' && { status: 'ready', owner: '' },
      'Complete(w)': (s, w) => s.status === 'running' && s.owner === w && { status: 'done' },
    },
  );
  const jobActions = (isFenced: boolean): Actions => ({
    Claim: ({ db }, w) => db.write({ status: 'running', owner: w }, { status: 'ready' }),
    Requeue: ({ db }) => db.write({ status: 'ready', owner: '' }, { status: 'running' }),
    Complete: async ({ db }, w) =>
      (await db.read()).owner === w &&
      db.write({ status: 'done' }, { status: 'running', ...(isFenced && { owner: w }) }),
  });

  it('fails if a stalled worker completes the job of its successor, and shows the store calls', async () => {
    const { failures } = await search(model, jobActions(false));
    const { schedule, steps } = failures[0]!;
    const { lanes, events } = schedule!;
    expect(lanes.map(({ label }) => label.replace(/\(.*/, ''))).toEqual([
      'Complete',
      'Requeue',
      'Claim',
    ]);
    // The worker may stall before or after the reply to its read.
    const storeCalls = events.filter(
      ({ kind, text }) => kind === 'store' && !text.startsWith('receives'),
    );
    expect(storeCalls.map(({ lane, text }) => `${lane} ${text.slice(0, 4)}`)).toEqual([
      '0 read',
      '1 writ',
      '2 writ',
      '0 writ',
    ]);
    expect(storeCalls[3]).toMatchObject({
      text: "write({ status: 'done' }, { status: 'running' })",
      result: 'true',
      source: expect.stringMatching(/schedules\.isolated\.slow\.test\.ts:\d+$/) as string,
    });
    expect(steps).toBe(5);
  });

  it("shows the statement of a query object, and a source line outside Node's own code", async () => {
    const Claim: Actions[string] = async ({ db, runtime }, w) => {
      const { query } = runtime.interleave({ query: (_config: object) => Promise.resolve() });
      await new Promise((done) => callbackify(query)({ text: '\n  SELECT $1', values: [1] }, done));
      return (await db.read()).status === 'ready' && db.write({ status: 'running', owner: w });
    };
    const failure = await failureOf(model, { ...jobActions(true), Claim });
    expect(failure?.schedule!.events.find(({ kind }) => kind === 'store')).toMatchObject({
      text: "query('SELECT $1', [ 1 ])",
      source: expect.stringMatching(/schedules\.isolated\.slow\.test\.ts:\d+$/) as string,
    });
  });

  it(
    'passes with the owner in the condition, and states the bound that it completed',
    { tags: 'full' },
    async () => {
      const { verdict, schedules } = await search(model, jobActions(true), {
        steps: isLong ? 4_000 : 1_500,
      });
      expect(verdict).toBe('ok');
      expect(schedules).toMatchObject({ states: 5, hasPauses: true, neverOverlapped: [] });
      expect(schedules!.completed).toContainEqual({ calls: 1, preemptions: 0, faults: 1 });
    },
  );

  it('claims no bound if the budget ends first', async () => {
    const { schedules } = await search(model, jobActions(true), { steps: 10 });
    expect(schedules!.completed).toEqual([]);
    expect(scheduleCoverageLine(schedules!)).toContain(
      'not exhaustive: the search reached its limit of 20 calls',
    );
  });

  it('fails in at least one of several shards', async () => {
    const shards = [0, 1, 2].map((index) => ({ index, count: 3 }));
    const results = [];
    for (const shard of shards)
      results.push(await search(model, jobActions(false), { shard, steps: 4_500 }));
    expect(results.map(({ verdict }) => verdict)).toContain('violation');
  });

  it(
    'fails again on the saved schedule, even if a change has renamed the store calls',
    { tags: 'full' },
    async () => {
      const schedules = [(await failureOf(model, jobActions(false)))!.schedule!];
      expect((await search(model, jobActions(false), { schedules })).verdict).toBe('violation');
      expect((await search(model, jobActions(true), { schedules })).verdict).toBe('ok');
      const renamed = JSON.parse(
        JSON.stringify(schedules).replaceAll(/(read|write)#/g, 'old#'),
      ) as typeof schedules;
      expect((await search(model, jobActions(false), { schedules: renamed })).verdict).toBe(
        'violation',
      );
    },
  );

  it('is reported as nondeterministic if state survives from one instance to the next', async () => {
    let calls = 0;
    const Requeue: Actions[string] = async (s, ...rest) => {
      if ((calls += 1) % 3 === 0) await s.db.read();
      return jobActions(true).Requeue!(s, ...rest);
    };
    const { verdict, reason, schedules } = await search(model, { ...jobActions(true), Requeue });
    expect(verdict).toBe('unknown');
    expect(reason).toMatch(/nondeterministic: .* step \d+ was "Requeue: before .*" in one run/);
    expect(schedules!.completed).toEqual([]);
  });
});

describe('the first argument of a call', () => {
  const modelWith = (parameter: string) =>
    modelOf(
      { a: 'open', b: 'open' },
      { [`Ship(${parameter})`]: (s, o) => s[o] === 'open' && { [o]: 'shipped' } },
    );
  const Ship: Actions[string] = async ({ db }, o) =>
    (await db.read())[o] === 'open' && db.write({ [o]: 'shipped' });

  it.each(['o', 'worker'])('may be a caller, whether or not it is called %s', async (name) => {
    const { verdict, gaps } = await search(modelWith(name), { Ship });
    expect(verdict).toBe('ok');
    expect(gaps.map(({ id }) => id)).toContain('undeclared-overlap');
    const overlap = { caller: [] };
    expect((await search(modelWith(name), { Ship }, { overlap })).verdict).toBe('violation');
  });

  it('is a caller if the binding says so, even in strict mode', async () => {
    const overlap = { caller: 'o', strict: true };
    expect((await search(modelWith('o'), { Ship }, { overlap })).verdict).toBe('ok');
    const misspelt = search(modelWith('o'), { Ship }, { overlap: { caller: 'x' } });
    await expect(misspelt).rejects.toThrow('names x');
  });

  it('is not contested if only a guard in the binding checks it', async () => {
    const guarded: Actions[string] = ({ db, table }, o) =>
      table.row[o] === 'open' && db.write({ [o]: 'shipped' });
    expect((await search(modelWith('o'), { Ship: guarded })).verdict).toBe('ok');
  });
});

describe('a payment with an outbox', () => {
  const model = modelOf(
    { paid: false, event: false },
    { Pay: (s) => !s.paid && { paid: true, event: true } },
  );
  const torn: Actions[string] = async ({ db }) =>
    (await db.write({ paid: true }, { paid: false })) && db.write({ event: true });

  it('fails if a fault can separate its two writes, unless faults are off', async () => {
    const failure = await failureOf(model, { Pay: torn }, oneFault);
    expect(failure?.summary).toMatch(/and it took effect only in part$/);
    expect(failureText(failure!)).toContain('faults: 0');
    expect(await failureOf(model, { Pay: torn }, { overlap: { faults: 0 } })).toBeUndefined();
  });

  it('has a gap for a fault that the binding does not declare, unless it is in a saved schedule', async () => {
    const { verdict, gaps, schedules } = await search(model, { Pay: torn }, { steps: 200 });
    expect([verdict, gaps]).toMatchObject(['ok', [{ id: 'undeclared-fault', name: 'Pay' }]]);
    expect(schedules!.completed.filter(({ faults }) => faults > 0)).toEqual([]);
    const failure = await failureOf(model, { Pay: torn }, { overlap: { caller: [] } });
    expect(
      await failureOf(model, { Pay: torn }, { schedules: [failure!.schedule!] }),
    ).toBeDefined();
  });

  it('fails by a race although it also fails by an undeclared fault', async () => {
    const Pay: Actions[string] = async ({ db }) =>
      !(await db.read()).paid && (await db.write({ paid: true })) && db.write({ event: true });
    expect((await failureOf(model, { Pay }))?.summary).toMatch(/^Pay and Pay overlapped/);
  });

  it('fails by a crash even if it retries a failed write', async () => {
    const Pay: Actions[string] = async ({ db }) => {
      if ((await db.read()).paid === true) return false;
      for (const changes of [{ paid: true }, { event: true }] as Row[])
        await db.write(changes).catch(() => db.write(changes));
      return true;
    };
    const alone = modelOf(
      { paid: false, event: false },
      { 'Pay(client)': (s) => !s.paid && { paid: true, event: true } },
      ['a'],
    );
    expect((await failureOf(alone, { Pay }, oneFault))?.summary).toMatch(/^Pay\("a"\) crashed/);
  });

  it('passes with one write, although the injected failure makes it throw', async () => {
    const Pay: Actions[string] = ({ db }) => db.write({ paid: true, event: true }, { paid: false });
    const { verdict, schedules } = await search(model, { Pay });
    expect(verdict).toBe('ok');
    expect(schedules!.completed).toContainEqual({ calls: 2, preemptions: 1, faults: 1 });
  });

  it('fails if it reports success for a write that failed', async () => {
    const Pay: Actions[string] = ({ db }) =>
      db.write({ paid: true, event: true }, { paid: false }).catch(() => true);
    expect((await failureOf(model, { Pay }, oneFault))?.summary).toMatch(
      /^a store call of Pay failed/,
    );
  });

  it('may leave a variable in memory behind after a fault, unless the binding asks for faults', async () => {
    const Pay: Actions[string] = async ({ db, memory }) =>
      (await db.write({ paid: true }, { paid: false })) && (memory.event = true);
    const { verdict, gaps } = await search(model, { Pay });
    expect(verdict).toBe('ok');
    expect(gaps).toMatchObject([{ id: 'unchecked-final-state', name: 'event' }]);
    expect((await search(model, { Pay }, { overlap: { faults: 1 } })).verdict).toBe('violation');
  });
});

describe('a counter', () => {
  const model = modelOf({ n: 0 }, { 'Add(c)': ({ n }) => Number(n) < 3 && { n: Number(n) + 1 } });
  const tryAdd = async ({ db }: Subject) => {
    const n = Number((await db.read()).n);
    return n >= 3 ? 'full' : db.write({ n: n + 1 }, { n });
  };
  const noFaults = { overlap: { faults: 0 } };

  it('may refuse under contention, except in strict mode', async () => {
    const Add: Actions[string] = async (s) => (await tryAdd(s)) === true;
    expect(await failureOf(model, { Add })).toBeUndefined();
    expect((await failureOf(model, { Add }, { overlap: { strict: true } }))?.kind).toBe(
      'forbidden',
    );
  });

  it('may back off and retry, but not retry with a stale value', { tags: 'full' }, async () => {
    const Add: Actions[string] = async (s) => {
      for (;;) {
        const result = await tryAdd(s);
        if (result !== false) return result === true;
        await sleep(10);
      }
    };
    expect(await failureOf(model, { Add })).toBeUndefined();
    const stale: Actions[string] = async ({ db }) => {
      const n = Number((await db.read()).n);
      if (n >= 3) return false;
      return (await db.write({ n: n + 1 }, { n })) || sleep(10).then(() => db.write({ n: n + 1 }));
    };
    expect(failureText((await failureOf(model, { Add: stale }, noFaults))!)).toContain(
      'sleeps for 10 ms',
    );
  });

  it('fails if it retries a write whose reply was lost', async () => {
    const Add: Actions[string] = async (s) => (await tryAdd(s).catch(() => tryAdd(s))) === true;
    expect(failureText((await failureOf(model, { Add }, oneFault))!)).toContain(
      'the reply to write is lost',
    );
  });

  it('fails if its own timeout makes it repeat a write that is only slow', async () => {
    const start: Options['start'] = (_constants, _initial, runtime) => {
      const table = new Table({ n: 0 });
      const add = () =>
        Promise.resolve(
          Number(table.row.n) < 3 && Boolean((table.row.n = Number(table.row.n) + 1)),
        );
      return {
        table,
        db: runtime.interleave({ write: add }) as unknown as Table,
        runtime,
        memory: {},
      };
    };
    const Add: Actions[string] = async ({ db }) => {
      let timer;
      const timeout = new Promise((done) => (timer = setTimeout(done, 50, 'late')));
      const result = await Promise.race([db.write({}), timeout]);
      clearTimeout(timer);
      return result === 'late' ? db.write({}) : result;
    };
    expect((await failureOf(model, { Add }, { start, ...oneFault }))?.summary).toMatch(
      /^a timer of Add/,
    );
  });

  it(
    'passes behind a spin lock, whose holder is paused or fails while others spin',
    { tags: 'full' },
    async () => {
      const Add: Actions[string] = async (s) => {
        s.table.row.locked ??= false;
        while (!(await s.db.write({ locked: true }, { locked: false })));
        const result = await tryAdd(s);
        await s.db.write({ locked: false });
        return result === true;
      };
      expect((await search(model, { Add })).verdict).toBe('ok');
    },
  );

  it('names the calls that spin forever on two locks', { tags: 'full' }, async () => {
    const Add: Actions[string] = async (s, c) => {
      Object.assign(s.table.row, { a: false, b: false }, { ...s.table.row });
      for (const lock of c === 'a' ? ['a', 'b'] : ['b', 'a'])
        while (!(await s.db.write({ [lock]: true }, { [lock]: false })));
      const result = await tryAdd(s);
      await s.db.write({ a: false, b: false });
      return result === true;
    };
    const failure = await failureOf(model, { Add }, { ...noFaults, steps: 600 });
    expect(failure?.summary).toMatch(/Add\("."\) and Add\("."\) wait and never return$/);
  });

  it('names the calls that deadlock on two locks', async () => {
    const locks = new WeakMap<Subject, Map<string, Promise<void>>>();
    const withLock = async (s: Subject, name: string, work: () => Promise<unknown>) => {
      const held = locks.get(s) ?? locks.set(s, new Map()).get(s)!;
      while (held.has(name)) await held.get(name);
      let release!: () => void;
      held.set(name, new Promise((done) => (release = done)));
      return s.db
        .read()
        .then(work)
        .finally(() => (held.delete(name), release()));
    };
    const Add: Actions[string] = (s, c) =>
      withLock(s, c, () =>
        withLock(s, c === 'a' ? 'b' : 'a', async () => (await tryAdd(s)) === true),
      );
    const failure = await failureOf(model, { Add }, { stepMs: 300 });
    expect(failure?.kind).toBe('no-answer');
    expect(failure?.summary).toMatch(/Add\("."\) and Add\("."\) wait and never return$/);
  });

  it('meets a background timer during a store call only if the binding allows that', async () => {
    const start: Options['start'] = (_constants, _initial, runtime) => {
      const table = new Table({ n: 0 });
      const s = { table, db: runtime.interleave(table), runtime, memory: {} as Row };
      // Writes back a cached value that is stale while a call is in progress.
      setInterval(() => (table.row.n = s.memory.cached ?? 0), 1_000);
      return s;
    };
    const single = modelOf({ n: 0 }, { 'Add(client)': ({ n }) => n === 0 && { n: 1 } }, ['a']);
    const Add: Actions[string] = async ({ db, memory }) =>
      (await db.write({ n: 1 }, { n: 0 })) && (memory.cached = 1);
    expect(await failureOf(single, { Add }, { start })).toBeUndefined();
    const failure = await failureOf(single, { Add }, { start, overlap: { timers: true } });
    expect(failureText(failure!)).toContain('stalls for 1000 ms, and a timer fires');
  });
});

it('lets a key expire between two store calls', async () => {
  const model = modelOf(
    { live: false },
    {
      Open: (s) => !s.live && { live: true },
      Touch: (s) => s.live === true && {},
      Expire: (s) => s.live === true && { live: false },
    },
  );
  const failure = await failureOf(model, {
    Open: ({ table }) =>
      !table.row.live &&
      (table.row.live = Boolean(setTimeout(() => (table.row.live = false), 100))),
    Touch: async ({ db }) => (await db.read()).live === true && db.write({ live: true }),
    Expire: ({ table, runtime }) => table.row.live === true && runtime.advance(100),
  });
  expect(failure?.summary).toMatch(/^Touch and Expire overlapped/);
});

it('does not end a tick before the store calls of its timers, if another call begins with it', async () => {
  const model = modelOf(
    { live: false },
    { Open: (s) => !s.live && { live: true }, Tick: () => ({ live: false }) },
  );
  const actions: Actions = {
    Open: async ({ db }) =>
      (await db.write({ live: true }, { live: false })) &&
      Boolean(setTimeout(() => void db.write({ live: false }), 100)),
    Tick: ({ runtime }) => runtime.advance(100),
  };
  expect(await failureOf(model, actions, { overlap: { faults: 0 } })).toBeUndefined();
});

it('reorders the messages of a single call', async () => {
  const model = modelOf({ value: 0 }, { Set: ({ value }) => value === 0 && { value: 2 } });
  const failure = await failureOf(model, {
    Set: ({ table, runtime }) => {
      if (table.row.value !== 0) return false;
      const network = runtime.network<number>({});
      network.listen('replica', (value) => (table.row.value = value));
      for (const value of [1, 2]) network.send('leader', 'replica', value);
      return true;
    },
  });
  expect(failure?.differences).toMatchObject([{ code: '1', model: '2' }]);
  expect(failureText(failure!)).toContain('message from leader to replica arrives');
});

it('searches from every initial state, through choices and outcomes', async () => {
  const model = modelOf([{ stock: 0 }, { stock: 1 }], {
    Sell: ({ stock }) => stock === 1 && { stock: 0 },
    Reject: ({ stock }) => stock === 0 && {},
  });
  const actionsWith = (where: Row): Actions => {
    const order: Actions[string] = async ({ db }) =>
      outcome(
        (await db.read()).stock === 1 && (await db.write({ stock: 0 }, where)) ? 'Sell' : 'Reject',
      );
    return { Sell: order, Reject: order };
  };
  const choices = { Sell: () => ['x', 'y'], Reject: () => ['x', 'y'] };
  expect(await failureOf(model, actionsWith({ stock: 1 }), { choices })).toBeUndefined();
  const failure = await failureOf(model, actionsWith({}), { choices });
  expect(failure?.overlap?.calls.map(({ result }) => result)).toEqual([
    'taken as Sell',
    'taken as Sell',
  ]);
});

describe('the choices of an action', () => {
  const model = modelOf(
    { a: 0, b: 0 },
    { 'Take(w)': (s, w) => s.a === 0 && s.b === 0 && { [w]: 1 } },
  );
  const actionsWith = (where: Row): Actions => ({
    Take: async ({ db }, w) =>
      Object.values(await db.read()).every((n) => n === 0) && db.write({ [w]: 1 }, where),
  });
  const [racy, correct] = [actionsWith({}), actionsWith({ a: 0, b: 0 })];

  it('are shared by two calls, whose failure is a violation if the binding names its callers', async () => {
    const choices = { Take: () => ['job'] };
    const { verdict, gaps } = await search(model, racy, { choices });
    expect(verdict).toBe('ok');
    expect(gaps).toContainEqual(expect.objectContaining({ id: 'undeclared-overlap' }));
    const overlap = { caller: 'w' };
    expect((await search(model, racy, { choices, overlap })).verdict).toBe('violation');
  });

  it('are told apart even if they print alike', async () => {
    const callbacks = [1, 2].map((n) => () => n);
    const choices = { Take: () => callbacks };
    expect((await search(model, racy, { choices })).verdict).toBe('violation');
  });

  it('may hold identifiers that differ from one instance to the next', async () => {
    let id = 0;
    const choices = { Take: () => [{ id: (id += 1) }, { id: (id += 1) }] };
    const { verdict, schedules } = await search(model, correct, { choices });
    expect([verdict, schedules!.notExhaustive]).toEqual(['ok', undefined]);
  });
});

it('does not take a call that writes many rows for one that is blocked', async () => {
  const model = modelOf({ owner: '' }, { 'Claim(w)': (s, w) => s.owner === '' && { owner: w } });
  const Claim: Actions[string] = async ({ db }, w) => {
    if ((await db.read()).owner !== '') return false;
    for (let i = 0; i < 20; i += 1) await db.write({ [`part${i}`]: w });
    return db.write({ owner: w });
  };
  expect((await search(model, { Claim }, { steps: 400 })).verdict).toBe('violation');
});

it('loses the reply to a stalled call while another call is paused', async () => {
  const model = modelOf({ n: 0 }, { Put: () => ({}), Get: () => ({}) });
  let hasSeenLoss = false;
  const actions: Actions = {
    async Put({ db, memory, table }) {
      await db.write({ isPut: true }).catch(() => {
        hasSeenLoss ||= table.row.isPut === true && memory.isBetweenReads === true;
      });
    },
    async Get({ db, memory }) {
      memory.isBetweenReads = (await db.read()).isPut === true;
      await db.read().finally(() => (memory.isBetweenReads = false));
    },
  };
  const decisions = [
    { take: 'Put' },
    { take: 'Get', insteadOf: 'Put: after write#1' },
    { take: 'Put: after write#1: fail', insteadOf: 'Get: before read#2' },
  ];
  await search(model, actions, { schedules: [{ seed: 1, decisions }] });
  expect(hasSeenLoss).toBe(true);
});

it('leaves time for overlapping calls if the code is slow in real time', async () => {
  const model = modelOf({ n: 0 }, { 'Add(c)': ({ n }) => ({ n: (Number(n) + 1) % 3 }) });
  const Add: Actions[string] = async ({ table }) => {
    const n = Number(table.row.n);
    await sleep(25);
    table.row.n = (n + 1) % 3;
  };
  const start = () => ({ table: new Table({ n: 0 }), memory: {} }) as Subject;
  const options = { start, deterministic: false, steps: 10_000, budgetMs: 3_000 };
  expect((await search(model, { Add }, options)).verdict).toBe('violation');
});

it('blocks if a call that has to wait holds up one that the model enables', async () => {
  const model = modelOf(
    { holder: '' },
    {
      'Lock(c)': ({ holder }, c) => holder === '' && { holder: c },
      Ping: () => ({}),
    },
  );
  const never = new Promise(() => undefined);
  const gapsOf = async (holdsUpOthers: boolean) => {
    const actions: Actions = {
      async Lock({ db, memory }, c) {
        if ((await db.read()).holder !== '') return false;
        if (await db.write({ holder: c }, { holder: '' })) return true;
        memory.isWaiting = holdsUpOthers;
        return never;
      },
      Ping: ({ db, memory }) => (memory.isWaiting ? never : db.read()),
    };
    const overlap = { caller: 'c', faults: 0 };
    const { verdict, gaps } = await search(model, actions, { overlap });
    expect(verdict).toBe('ok');
    return gaps.map(({ id }) => id);
  };
  expect(await gapsOf(false)).not.toContain('excused-error');
  expect(await gapsOf(true)).toContain('excused-error');
});

describe('a binding that expects no faults', () => {
  const model = modelOf({ n: 0 }, { 'Set(client)': () => ({ n: 1 }) }, ['a']);
  const pending = new WeakMap<Subject, Promise<unknown>>();

  it('may await its calls in `observe`', async () => {
    const Set: Actions[string] = (s) => pending.set(s, s.db.write({ n: 1 })).get(s);
    const observe = async (s: Subject) => (await pending.get(s), { n: s.table.row.n! });
    const { verdict, gaps } = await search(model, { Set }, { observe, steps: 100 });
    expect(verdict).toBe('ok');
    expect(gaps.map(({ id }) => id)).toContain('unchecked-final-state');
  });

  it('waits `stepMs` only once for a `stop` that hangs after a fault', async () => {
    const Set: Actions[string] = async ({ db, memory }) => {
      memory.open = Number(memory.open ?? 0) + 1;
      await db.write({ n: 1 });
      memory.open -= 1;
    };
    const stepMs = 1_000;
    const timers = vi.spyOn(realTimers, 'setTimeout');
    onTestFinished(() => timers.mockRestore());
    const waitsMs: number[] = [];
    const stop = ({ memory }: Subject) => {
      if (!memory.open) return undefined;
      // A shorter wait has a timer of its own, which starts as soon as `stop` has returned.
      timers.mockClear();
      queueMicrotask(() => waitsMs.push(timers.mock.calls[0]?.[1] ?? stepMs));
      return new Promise<void>(() => undefined);
    };
    expect((await search(model, { Set }, { stop, stepMs, steps: 300 })).verdict).toBe('ok');
    expect(waitsMs.length).toBeGreaterThan(8);
    expect(waitsMs.filter((ms) => ms >= stepMs)).toHaveLength(1);
  });
});
