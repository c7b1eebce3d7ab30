/** Tests that a renaming of ids keeps what sequential runs show about the fields that hold them. */
import { describe, expect, it } from 'vitest';
import type { SpecFreeBinding } from '../../../../conformance/project/binding/specFreeBinding.ts';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';

type Row = Readonly<Record<string, string | number>>;

class Store {
  readonly counters: Record<string, number> = {};
  readonly tables: Record<string, Set<Row>> = {};
  readonly records: Record<string, Row> = {};
  get = async (key: string) => this.counters[key] ?? 0;
  set = async (key: string, value: number) => void (this.counters[key] = value);
  nextId = async (key: string) => (this.counters[key] = (this.counters[key] ?? 0) + 1);
  find = async (table: string, by: string) =>
    [...(this.tables[table] ?? [])].find((row) => row['by'] === by);
  put = async (key: string, row: Row) => void (this.records[key] = row);
  raise = async (key: string, id: number) =>
    void (this.records[key] = { id: Math.max(id, Number(this.records[key]?.['id'] ?? 0)) });
  add = async (table: string, row: Row) => {
    (this.tables[table] ??= new Set()).add(row);
    return { id: Object.values(row).at(-1) };
  };
}

interface Subject {
  readonly db: Store;
  readonly direct: Store;
  readonly memory: Record<string, number>;
  readonly creations: Record<string, Promise<unknown>>;
}

type Actions = SpecFreeBinding<Subject>['actions'];
type Issue = (db: Store, table: string) => Promise<number>;

async function verdictOf(actions: Actions, args = {}, fixedTables = {}): Promise<string> {
  const binding: SpecFreeBinding<Subject> = {
    name: 'ids',
    overlap: { faults: 0 },
    start(_constants, _initial, runtime) {
      const direct = new Store();
      return { direct, db: runtime.interleave(direct), memory: {}, creations: {} };
    },
    actions,
    args: { ...args },
    observe: ({ direct }) => ({ ...fixedTables, ...direct.tables, ...direct.records }),
  };
  const { report } = await replayBinding(binding, { steps: 300, gaps: {} });
  return report.gaps!.find(({ isFatal }) => isFatal)?.id ?? report.verdict;
}

const ownCounters: Issue = (db, table) => db.nextId(table);
const oneCounter: Issue = (db) => db.nextId('all');
const oneRacyCounter: Issue = async (db) => {
  const id = (await db.get('all')) + 1;
  await db.set('all', id);
  return id;
};

/** Adds one row for each `key`. Later calls wait for the first. */
async function createOnce(
  { db, creations }: Subject,
  table: string,
  makeRow: () => Promise<Row>,
  key = table,
): Promise<void> {
  await (creations[key] ??= makeRow().then((row) => db.add(table, row)));
}

describe.each([
  ['two tables', 'id', 'id'],
  ['two fields with different names', 'orderId', 'refundId'],
  ['an id and a plain number', 'id', 'number'],
])('the ids of %s', (_, orderField, refundField) => {
  function check(issue: Issue): Promise<string> {
    const create = (table: string, field: string) => (subject: Subject) =>
      createOnce(subject, table, async () => ({ [field]: await issue(subject.db, table) }));
    return verdictOf({
      Order: create('orders', orderField),
      Refund: create('refunds', refundField),
    });
  }

  it('block if one sequence gives both the same number', async () => {
    expect(await check(oneRacyCounter)).toBe('excused-difference');
  });

  it('pass if one counter issues them', async () => {
    expect(await check(oneCounter)).toBe('ok');
  });

  it('pass if each has a counter of its own', async () => {
    expect(await check(ownCounters)).toBe('ok');
  });
});

describe.each([
  ['', {}],
  [
    ' beside a table of numbers',
    {
      prices: [
        { id: 1, cents: 500 },
        { id: 2, cents: 900 },
      ],
    },
  ],
])('a reference to a row%s', (_, fixedTables) => {
  type Owner = (subject: Subject, by: string) => Promise<number | undefined>;

  function check(ownerOf: Owner): Promise<string> {
    const actions: Actions = {
      Join: (subject, { by }: { by: string }) =>
        createOnce(
          subject,
          'users',
          async () => ({ by, id: await subject.db.nextId('users') }),
          by,
        ),
      async Claim(subject, { by }: { by: string }) {
        const ownerId = await ownerOf(subject, by);
        if (ownerId !== undefined) await subject.db.put('claim', { by, ownerId });
      },
    };
    const callers = { by: ['ann', 'bob'] };
    return verdictOf(actions, { Join: callers, Claim: callers }, fixedTables);
  }

  const lookUp: Owner = async ({ db }, by) => (await db.find('users', by))?.['id'] as number;

  it('blocks if a race lets it name another row', async () => {
    const throughSharedVariable: Owner = async (subject, by) => {
      const id = await lookUp(subject, by);
      if (id === undefined) return undefined;
      subject.memory['owner'] = id;
      await subject.db.get('audit');
      return subject.memory['owner'];
    };
    expect(await check(throughSharedVariable)).toBe('excused-difference');
  });

  it('passes if it is renamed together with its row', async () => {
    expect(await check(lookUp)).toBe('ok');
  });
});

it('blocks if a reference that only rises names the row of another call', async () => {
  const Publish: Actions[string] = async ({ db, direct }, { by }: { by: string }) => {
    await db.add('posts', { by, id: await db.nextId('posts') });
    await db.get('audit');
    direct.records['featured'] = { by, id: direct.counters['posts']! };
  };
  expect(await verdictOf({ Publish }, { Publish: { by: ['ann', 'bob'] } })).toBe(
    'excused-difference',
  );
});

describe('a number that only rises, in a field called id', () => {
  const check = (Step: Actions[string]): Promise<string> => verdictOf({ Step });

  it('blocks if a race loses an update', async () => {
    const verdict = await check(async ({ db }) => {
      await db.put('last', { id: await oneRacyCounter(db, 'last') });
    });
    expect(verdict).toBe('excused-difference');
  });

  it('blocks if an older id overwrites a newer one', async () => {
    const verdict = await check(async ({ db }) => db.put('last', { id: await db.nextId('last') }));
    expect(verdict).toBe('excused-difference');
  });

  it('blocks if a race loses an update, although a table has the same numbers as ids', async () => {
    const verdict = await check(async ({ db }) => {
      await db.add('posts', { id: await db.nextId('posts') });
      await db.put('last', { id: await oneRacyCounter(db, 'last') });
    });
    expect(verdict).toBe('excused-difference');
  });

  it('passes if the store keeps the highest', async () => {
    expect(await check(async ({ db }) => db.raise('last', await db.nextId('last')))).toBe('ok');
  });
});
