/** Code that shows each anomaly of PostgreSQL's isolation levels. */
import type { Pool, PoolClient } from 'pg';
import { expect, it } from 'vitest';
import type { ScratchDatabase } from '../../../../../conformance/postgres.ts';
import { isLong } from '../../../../tier.ts';
import { search, transaction, type Actions } from './fixtures.ts';

type Client = Pool | PoolClient;
export const valueOf = async (db: Client, sql: string): Promise<number> =>
  Number((await db.query<[unknown]>({ text: sql, rowMode: 'array' })).rows[0]![0]);
export const read = (db: Client, name: string, lock = ''): Promise<number> =>
  valueOf(db, `SELECT n FROM cells WHERE name = '${name}' ${lock}`);
export const write = async (db: Client, name: string, n: number): Promise<boolean> =>
  (await db.query('UPDATE cells SET n = $2 WHERE name = $1', [name, n])).rowCount === 1;
const readsTwice = (level: string, sql: string): Actions[string] => [
  () => ({}),
  (pool) =>
    transaction(pool, level, async (db) => (await valueOf(db, sql)) === (await valueOf(db, sql))),
];
export const setsOnce = (level: string, lock = ''): Actions[string] => [
  ({ x }) => x === 0 && { x: 1 },
  (pool) =>
    transaction(pool, level, async (db) => (await read(db, 'x', lock)) === 0 && write(db, 'x', 1)),
];

const levels = ['READ UNCOMMITTED', 'READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'];

/** The table "Transaction Isolation Levels" of PostgreSQL's manual, and the lost update. */
const anomalies: [name: string, preventedFrom: number, (level: string) => Actions][] = [
  [
    'dirty read',
    0,
    (level) => ({
      Abort: [
        () => ({}),
        (pool) =>
          transaction(pool, level, (db) => write(db, 'x', 1).then(() => db.query('ROLLBACK'))),
      ],
      Read: [
        () => ({}),
        (pool) => transaction(pool, level, async (db) => (await read(db, 'x')) === 0),
      ],
    }),
  ],
  [
    'nonrepeatable read',
    2,
    (level) => ({
      Write: [() => ({ x: 1 }), (pool) => write(pool, 'x', 1)],
      Read: readsTwice(level, "SELECT n FROM cells WHERE name = 'x'"),
    }),
  ],
  [
    'phantom read',
    2,
    (level) => ({
      Insert: [
        () => ({ z: 1 }),
        (pool) => pool.query("INSERT INTO cells VALUES ('z', 1) ON CONFLICT DO NOTHING"),
      ],
      Read: readsTwice(level, 'SELECT count(*) FROM cells WHERE n > 0'),
    }),
  ],
  ['lost update', 2, (level) => ({ Set: setsOnce(level) })],
  [
    'serialization anomaly (write skew)',
    3,
    (level) => {
      const setIfNone = (name: string): Actions[string] => [
        ({ x, y }) => x + y === 0 && { [name]: 1 },
        (pool) =>
          transaction(
            pool,
            level,
            async (db) =>
              (await valueOf(db, 'SELECT sum(n) FROM cells')) === 0 && write(db, name, 1),
          ),
      ];
      return { X: setIfNone('x'), Y: setIfNone('y') };
    },
  ],
];

/**
 * Tests each anomaly at some levels. Its `boundary` is the strongest level that has it and the weakest
 * that prevents it.
 */
export function testAnomalies(
  database: () => ScratchDatabase,
  at: 'boundary' | 'other levels',
): void {
  for (const [name, preventedFrom, actionsAt] of anomalies) {
    for (const [i, level] of levels.entries()) {
      const isBoundary = i === preventedFrom - 1 || i === preventedFrom;
      if (isBoundary !== (at === 'boundary')) continue;
      const occurs = i < preventedFrom;
      it(`${level} ${occurs ? 'has' : 'has no'} ${name}`, async () => {
        const { verdict, schedules } = await search(
          database(),
          actionsAt(level),
          isLong ? 5_000 : 150,
        );
        expect(verdict).toBe(occurs ? 'violation' : 'ok');
        if (isLong && !occurs)
          expect(schedules!.completed).toContainEqual({ calls: 2, preemptions: 1, faults: 0 });
      });
    }
  }
}
