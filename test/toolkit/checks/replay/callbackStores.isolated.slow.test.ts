/** Tests races and faults on stores that answer through a callback. */
import { describe, expect, it } from 'vitest';
import type { SpecFreeBinding } from '../../../../conformance/project/binding/specFreeBinding.ts';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';

type Done = (error?: Error | null, value?: number) => void;
type Defer = (reply: () => void) => unknown;

interface Row {
  n: number;
}

const table = (row: Row, defer: Defer, success: Parameters<Done> = [null]) => ({
  get: (done: Done) => defer(() => done(null, row.n)),
  set: (n: number, done: Done) => defer(() => ((row.n = n), done(...success))),
  add: (done: Done) => defer(() => ((row.n += 1), done(...success))),
});
type Table = ReturnType<typeof table>;

async function check<Store extends object>(
  connect: (row: Row) => Store,
  add: (store: Store, done: Done) => void,
  { faults = 1, external = false } = {},
) {
  const binding: SpecFreeBinding<{ row: Row; store: Store }> = {
    name: 'counter',
    overlap: { faults },
    start(_constants, _initial, runtime) {
      const row = { n: 0 };
      return { row, store: runtime.interleave(connect(row), { external }) };
    },
    actions: {
      Add: ({ store }) =>
        new Promise((resolve, reject) => {
          add(store, (error) => (error ? reject(error) : resolve(true)));
        }),
    },
    observe: ({ row }) => ({ ...row }),
  };
  const { report } = await replayBinding(binding, { steps: 150, gaps: {} });
  return { ...report, ids: report.gaps!.map(({ id }) => id) };
}

const atomic = (db: Table, done: Done) => void db.add(done);
const careless = (db: Table, done: Done) => void db.add(() => done());
const racy = (db: Table, done: Done) =>
  void db.get((error, n) => (error ? done(error) : db.set(n! + 1, done)));
/** Corrupts the row after an error. */
const undoing = (db: Table, done: Done) =>
  void db.add((error) => (error ? db.get((_, n) => db.set(n! * 5, () => done(error))) : done()));

const atOnce: Defer = (reply) => reply();
const nextTick: Defer = (reply) => process.nextTick(reply);
const { setImmediate: realImmediate } = globalThis;

describe.each<[string, (row: Row) => Table, boolean?]>([
  ['in the next tick', (row) => table(row, nextTick)],
  ['at once, with a value', (row) => table(row, atOnce, [null, 1])],
  ['without arguments', (row) => table(row, nextTick, [])],
  ['after a timer', (row) => table(row, (reply) => void setTimeout(reply, 1))],
  ['in real time', (row) => table(row, (reply) => void realImmediate(reply)), true],
])('a store that calls back %s', (_, connect, external) => {
  it('lets correct code pass, without a step that was left out', async () => {
    const { verdict, ids } = await check(connect, atomic, { external });
    expect(verdict).toBe('ok');
    expect(ids).not.toContain('unscheduled-step');
  });

  it('fails code that swallows its error', async () => {
    expect((await check(connect, careless, { external })).verdict).toBe('violation');
  });

  it('shows a race', { tags: 'full' }, async () => {
    expect((await check(connect, racy, { external, faults: 0 })).verdict).toBe('violation');
  });
});

describe.each<[string, Defer]>([
  ['at once', atOnce],
  ['and returns a promise', async (reply) => Promise.resolve().then(reply)],
])('a store that calls back %s, as it would call an updater,', (_, defer) => {
  const connect = (row: Row) => table(row, defer);

  it('lets correct code pass, and says that no call failed', async () => {
    const { verdict, ids } = await check(connect, atomic, { faults: 0 });
    expect(verdict).toBe('ok');
    expect(ids).toContain('unscheduled-step');
  });

  it('does not pass code that swallows its error, if faults are asked for', async () => {
    const { verdict, ids } = await check(connect, careless);
    expect(verdict).toBe('unknown');
    expect(ids).toContain('impossible-fault');
  });

  it('does not pass it either if another method can fail', async () => {
    const mixed = (row: Row) => ({ ...connect(row), get: table(row, nextTick).get });
    const add = (db: Table, done: Done) =>
      db.get((error) => (error ? done(error) : careless(db, done)));
    const { verdict, ids } = await check(mixed, add);
    expect(verdict).toBe('unknown');
    expect(ids).toContain('impossible-fault');
  });

  it('shows a race', async () => {
    expect((await check(connect, racy, { faults: 0 })).verdict).toBe('violation');
  });
});

describe('an updater that gets null first', () => {
  type Updater = (n: number | null) => number;
  const increment: Updater = (n) => (n ?? 0) + 1;
  const apply = (row: Row, next: Updater) => {
    row.n = next(row.n || null);
    if (!Number.isInteger(row.n)) throw new Error('the updater gave no number');
  };

  it.each<[string, (row: Row) => (next: Updater) => unknown]>([
    ['async', (row) => async (next) => apply(row, next)],
    ['returns a promise', (row) => (next) => Promise.resolve().then(() => apply(row, next))],
    ['synchronous', (row) => (next) => apply(row, next)],
  ])('runs at once if its call is awaited later: %s', async (_, updateOf) => {
    const connect = (row: Row) => ({ update: updateOf(row), note: async () => {} });
    const add = (db: ReturnType<typeof connect>, done: Done) => {
      const updated = db.update(increment);
      void db.note().then(async () => (await updated, done()));
    };
    const { verdict, ids } = await check(connect, add, { faults: 0 });
    expect(verdict).toBe('ok');
    expect(ids).not.toContain('unscheduled-step');
  });

  it('runs at once although an earlier one has returned nothing', async () => {
    const written = new Set<unknown>();
    const connect = (row: Row) => ({
      update: (next: (n: null) => unknown) => void written.add(next(null)),
      add: async () => void (row.n += 1),
    });
    const add = (db: ReturnType<typeof connect>, done: Done) => {
      db.update(() => undefined);
      db.update(increment);
      void db.add().then(() => done());
    };
    await check(connect, add, { faults: 0 });
    expect([...written]).toEqual([undefined, 1]);
  });

  it('runs at once if its call is never awaited', async () => {
    const connect = (row: Row) => ({
      update: (next: Updater) => apply(row, next),
      flush: async () => {},
    });
    const add = (db: ReturnType<typeof connect>, done: Done) => {
      db.update(increment);
      void db.flush().then(() => done());
    };
    expect((await check(connect, add, { faults: 0 })).verdict).toBe('ok');
  });
});

it.each([
  ['while it subscribes', true],
  ['by a later write', false],
])('gives no fault to a listener that is called with null %s', async (_, isEager) => {
  type Listener = (value: unknown) => void;
  const connect = (row: Row) => {
    const listeners: Listener[] = [];
    return {
      subscribe(listener: Listener) {
        listeners.push(listener);
        if (isEager) listener(null);
      },
      async add() {
        row.n += 1;
        for (const listener of listeners.splice(0)) listener(null);
      },
    };
  };
  const heard = new Set<unknown>();
  const add = (db: ReturnType<typeof connect>, done: Done) => {
    db.subscribe((value) => void heard.add(value));
    db.add().then(() => done(), done);
  };
  expect((await check(connect, add)).verdict).toBe('ok');
  expect([...heard]).toEqual([null]);
});

describe('the callback of a handle', () => {
  const pool = (row: Row) => ({
    connect: (done: (error: Error | null, client: Table) => void) =>
      nextTick(() => done(null, table(row, nextTick))),
  });
  const connected = (add: typeof atomic) => (db: ReturnType<typeof pool>, done: Done) =>
    void db.connect((error, client) => (error ? done(error) : add(client, done)));

  it.each([
    ['atomic', atomic, 'ok'],
    ['racy', racy, 'violation'],
    ['undoing', undoing, 'violation'],
  ])('is a step: %s code', async (_, add, verdict) => {
    expect((await check(pool, connected(add))).verdict).toBe(verdict);
  });
});

it('claims no fault for a store call that outlives its action', async () => {
  const promising = (row: Row) => ({ add: async () => void (row.n += 1) });
  const { ids, schedules } = await check(promising, (db, done) => (void db.add(), done()));
  expect(ids).toContain('impossible-fault');
  expect(schedules!.completed.filter(({ faults }) => faults > 0)).toEqual([]);
});

describe('a callback that takes no error', () => {
  const valuesOnly = (row: Row) => ({
    add: (done: (n: number) => void) => nextTick(() => done((row.n += 1))),
  });
  const add = (db: ReturnType<typeof valuesOnly>, done: Done) => void db.add(() => done());

  it('gets no fault, and none is claimed', async () => {
    const { verdict, ids, schedules } = await check(valuesOnly, add);
    expect(verdict).toBe('unknown');
    expect(ids).toContain('impossible-fault');
    expect(schedules!.completed.filter(({ faults }) => faults > 0)).toEqual([]);
  });

  it('passes if no fault is asked for', async () => {
    expect((await check(valuesOnly, add, { faults: 0 })).verdict).toBe('ok');
  });

  it('runs at once if the code awaits its store call, whatever it is given', async () => {
    const updating = (row: Row) => ({
      update: (next: (n: number | null) => number) => void (row.n = next(row.n || null)),
    });
    const { verdict } = await check(updating, (db, done) => {
      Promise.resolve(db.update((n) => (n ?? 0) + 1)).then(() => done(), done);
    });
    expect(verdict).toBe('ok');
  });
});
