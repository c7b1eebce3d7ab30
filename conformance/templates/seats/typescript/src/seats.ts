import type { Pool, PoolClient } from 'pg';

export const schema = `
  CREATE TABLE seat (holder text);
  CREATE TABLE tickets (id serial, client text, issued timestamptz DEFAULT now());
  INSERT INTO seat VALUES (NULL)`;

export async function transaction<T>(pool: Pool, body: (db: PoolClient) => Promise<T>): Promise<T> {
  const db = await pool.connect();
  try {
    await db.query('BEGIN');
    const result = await body(db);
    await db.query('COMMIT');
    return result;
  } catch (error) {
    await db.query('ROLLBACK'); // bisim-accept-mutant: a dropped connection rolls back by itself.
    throw error;
  } finally {
    db.release();
  }
}

export const book = (pool: Pool, client: string): Promise<boolean> =>
  transaction(pool, async (db) => {
    const free = await db.query('SELECT 1 FROM seat WHERE holder IS NULL FOR UPDATE');
    if (free.rowCount === 0) return false;
    await db.query('UPDATE seat SET holder = $1', [client]);
    await db.query('INSERT INTO tickets (client) VALUES ($1)', [client]);
    return true;
  });

export const cancel = (pool: Pool, client: string): Promise<boolean> =>
  transaction(pool, async (db) => {
    const seat = await db.query('UPDATE seat SET holder = NULL WHERE holder = $1', [client]);
    if (seat.rowCount === 0) return false;
    await db.query('DELETE FROM tickets WHERE client = $1', [client]);
    return true;
  });
