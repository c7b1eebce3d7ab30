import type { Pool } from 'pg';
import type { Ledger } from './ledger.ts';

export async function send(pool: Pool, ledger: Ledger, id: number): Promise<string> {
  const { rows } = await pool.query('SELECT is_sent FROM payouts WHERE id = $1', [id]);
  if (rows[0].is_sent) return 'already sent';
  const update = 'UPDATE payouts SET is_sent = true WHERE id = $1 AND NOT is_sent';
  if ((await pool.query(update, [id])).rowCount === 0) return 'already sent';
  await ledger.add(id);
  return 'sent';
}
