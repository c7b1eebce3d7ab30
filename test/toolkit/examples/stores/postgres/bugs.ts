import type { Pool } from 'pg';
import { transaction } from './seats.ts';

/** Reads the seat without locking it. */
export const racyBook = (pool: Pool, client: string): Promise<boolean> =>
  transaction(pool, async (db) => {
    const free = await db.query('SELECT 1 FROM seat WHERE holder IS NULL');
    if (free.rowCount === 0) return false;
    await db.query('UPDATE seat SET holder = $1', [client]);
    await db.query('INSERT INTO tickets (client) VALUES ($1)', [client]);
    return true;
  });

/** Writes the ticket outside the transaction. */
export async function tornBook(pool: Pool, client: string): Promise<boolean> {
  const seat = await transaction(pool, (db) =>
    db.query('UPDATE seat SET holder = $1 WHERE holder IS NULL', [client]),
  );
  if (seat.rowCount === 0) return false;
  await pool.query('INSERT INTO tickets (client) VALUES ($1)', [client]);
  return true;
}
