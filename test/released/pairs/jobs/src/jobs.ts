import type { Pool } from 'pg';

export const schema = 'CREATE TABLE jobs (name text PRIMARY KEY, worker text)';

export async function claim(pool: Pool, name: string, worker: string): Promise<boolean> {
  const { rows } = await pool.query('SELECT worker FROM jobs WHERE name = $1', [name]);
  if (rows.length === 0) throw new Error(`There is no job ${name}`);
  if (rows[0].worker !== null) return false;
  const { rowCount } = await pool.query(
    'UPDATE jobs SET worker = $2 WHERE name = $1 AND worker IS NULL',
    [name, worker],
  );
  return rowCount === 1;
}

export async function release(pool: Pool, name: string, worker: string): Promise<boolean> {
  const { rowCount } = await pool.query(
    'UPDATE jobs SET worker = NULL WHERE name = $1 AND worker = $2',
    [name, worker],
  );
  return rowCount === 1;
}
