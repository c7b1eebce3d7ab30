/** Tests that a race on an id shows without a spec, whatever the shape of the data. */
import { describe, expect, it } from 'vitest';
import type { SpecFreeBinding } from '../../../../conformance/project/binding/specFreeBinding.ts';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';

interface Row {
  readonly name: string;
  readonly n: number;
  /** From a second counter. */
  readonly m: number;
}

class Store {
  readonly rows: Row[] = [];
  readonly counters = { n: 0, m: 0 };
  next = async (key: 'n' | 'm') => (this.counters[key] += 1);
  max = async () => Math.max(0, ...this.rows.map(({ n }) => n));
  put = async (row: Row) => {
    this.rows.push(row);
    return { id: row.n };
  };
}

type Issue = (db: Store) => Promise<number>;
const racy: Issue = async (db) => (await db.max()) + 1;
const atomic: Issue = (db) => db.next('n');

interface Shape {
  readonly observe?: (rows: readonly Row[]) => unknown;
  readonly reply?: (row: Row) => unknown;
}

/** Each name joins once, through an action of its own. */
async function check(issue: Issue, { observe, reply }: Shape) {
  type Subject = { db: Store; direct: Store; joined: Set<string> };
  const join = (name: string) => async (subject: Subject) => {
    const { db, joined } = subject;
    if (joined.has(name)) return false;
    joined.add(name);
    const row = { name, n: await issue(db), m: await db.next('m') };
    await db.put(row);
    return reply?.(row) ?? true;
  };
  const binding: SpecFreeBinding<Subject> = {
    name: 'users',
    overlap: { faults: 0 },
    start(_constants, _initial, runtime) {
      const direct = new Store();
      return { direct, db: runtime.interleave(direct), joined: new Set() };
    },
    actions: { Ann: join('ann'), Bob: join('bob') },
    args: { Ann: { name: ['ann'] }, Bob: { name: ['bob'] } },
    observe: ({ direct: { rows } }) => ({ data: observe?.(rows) ?? rows.length }),
  };
  const { report } = await replayBinding(binding, { steps: 300, gaps: {} });
  return { verdict: report.verdict, ids: report.gaps!.map(({ id }) => id) };
}

const byName = (rows: readonly Row[], view: (row: Row) => unknown) =>
  Object.fromEntries(rows.map((row) => [row.name, view(row)]));
const keyed = (view: (row: Row) => unknown): Shape => ({ observe: (rows) => byName(rows, view) });
const listed = (view: (row: Row) => object): Shape => ({
  observe: (rows) => new Set(rows.map((row) => ({ name: row.name, ...view(row) }))),
});

describe.each<[string, Shape, 'violation' | 'unknown']>([
  ['an object keyed by name', keyed(({ n }) => ({ id: n })), 'unknown'],
  ['nested rows', keyed(({ name, n }) => ({ [`of ${name}`]: [{ id: n }] })), 'unknown'],
  ['a Map for each name', keyed(({ n }) => new Map([[n, 'row']])), 'unknown'],
  ['a text for each name', keyed(({ n }) => `u-${n}`), 'unknown'],
  ['a field with another name', keyed(({ n }) => ({ userId: n })), 'unknown'],
  ['the results of two actions', { reply: ({ n }) => ({ id: n }) }, 'unknown'],
  [
    'a Map keyed by name',
    { observe: (rows) => new Map(rows.map(({ name, n }) => [name, { id: n }])) },
    'violation',
  ],
  ['ten digits', listed(({ n }) => ({ id: 1e9 + n })), 'violation'],
  ['thirteen digits', listed(({ n }) => ({ id: 1e12 + n })), 'violation'],
  [
    'a text with a time',
    listed(({ n }) => ({ text: `user ${n} at ${new Date().toISOString()}` })),
    'violation',
  ],
  [
    'two counters',
    {
      observe: (rows) => ({
        users: byName(rows, ({ n }) => ({ id: n })),
        carts: byName(rows, ({ m }) => ({ id: m })),
      }),
    },
    'unknown',
  ],
])('ids in %s', (_, shape, verdict) => {
  it('do not pass if two callers can get the same one', async () => {
    const result = await check(racy, shape);
    expect(result.verdict).toBe(verdict);
    expect(result.ids.includes('excused-difference')).toBe(verdict === 'unknown');
  });

  it('pass if a counter issues them', async () => {
    expect((await check(atomic, shape)).verdict).toBe('ok');
  });
});
