/** Ten queries outside a transaction, which two callers send at once. `$caller` is the caller's name. */
export interface RacedStatement {
  readonly name: string;
  readonly isSafe: boolean;
  readonly sql: string;
}

export const rowsSql = `DELETE FROM jobs; DELETE FROM tags; DELETE FROM counters;
  INSERT INTO jobs VALUES (1, NULL), (2, NULL); INSERT INTO counters VALUES ('hits', 0)`;

export const schema: string = `CREATE TABLE jobs (id int PRIMARY KEY, owner text);
  CREATE TABLE tags (name text);
  CREATE TABLE counters (name text PRIMARY KEY, n int);
  CREATE FUNCTION bump() RETURNS int LANGUAGE plpgsql AS $$ DECLARE old int; BEGIN
    SELECT n INTO old FROM counters; UPDATE counters SET n = old + 1; RETURN old; END $$;
  CREATE FUNCTION bump_locked() RETURNS int LANGUAGE plpgsql AS $$ DECLARE old int; BEGIN
    SELECT n INTO old FROM counters FOR UPDATE; UPDATE counters SET n = old + 1; RETURN old; END $$;
  ${rowsSql}`;

const freeJob = 'SELECT id FROM jobs WHERE owner IS NULL ORDER BY id LIMIT 1';
const addTag = "INSERT INTO tags SELECT 'new' WHERE NOT EXISTS (TABLE tags)";

export const statements: readonly RacedStatement[] = [
  {
    name: 'a claim by a subquery',
    isSafe: false,
    sql: `UPDATE jobs SET owner = $caller WHERE id = (${freeJob}) RETURNING id`,
  },
  {
    name: 'a claim with SKIP LOCKED',
    isSafe: true,
    sql: `UPDATE jobs SET owner = $caller WHERE id = (${freeJob} FOR UPDATE SKIP LOCKED) RETURNING id`,
  },
  { name: 'INSERT WHERE NOT EXISTS', isSafe: false, sql: addTag },
  {
    name: 'an upsert',
    isSafe: true,
    sql: "INSERT INTO counters VALUES ('new', 1) ON CONFLICT (name) DO UPDATE SET n = counters.n + 1 RETURNING n",
  },
  {
    name: 'get-or-create in a CTE',
    isSafe: false,
    sql: `WITH made AS (INSERT INTO counters VALUES ('new', 1) ON CONFLICT DO NOTHING RETURNING n)
      TABLE made UNION ALL SELECT n FROM counters WHERE name = 'new'`,
  },
  {
    name: 'a conditional UPDATE',
    isSafe: true,
    sql: 'UPDATE jobs SET owner = $caller WHERE id = 1 AND owner IS NULL',
  },
  { name: 'a function that reads and writes', isSafe: false, sql: 'SELECT bump()' },
  { name: 'a function with FOR UPDATE', isSafe: true, sql: 'SELECT bump_locked()' },
  {
    name: 'two statements in one query',
    isSafe: false,
    sql: `${addTag}; SELECT count(*) FROM tags`,
  },
  {
    name: 'two statements under an advisory lock',
    isSafe: true,
    sql: `SELECT pg_advisory_xact_lock(1); ${addTag}`,
  },
];

interface Result {
  readonly rowCount: number | null;
  readonly rows: unknown[];
}

/** Returns the count and the rows of each result. */
export async function send(
  client: { query(text: string, values: string[]): Promise<Result> },
  sql: string,
  caller: string,
): Promise<Result[]> {
  const values = sql.includes('$caller') ? [caller] : [];
  const results = [
    await client.query(
      sql.replace('$caller', () => '$1'),
      values,
    ),
  ].flat();
  return results.map(({ rowCount, rows }) => ({ rowCount, rows }));
}
