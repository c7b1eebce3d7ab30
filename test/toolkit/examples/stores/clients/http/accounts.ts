import pg from 'pg';

export const pool: pg.Pool = new pg.Pool({ connectionString: process.env['DATABASE_URL'] });

export async function deposit(amount: number): Promise<{ balance: number }> {
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    const { rows } = await client.query<{ balance: number }>(
      'SELECT balance FROM account WHERE id = 1 FOR UPDATE',
    );
    const balance = rows[0]!.balance + amount;
    await client.query('UPDATE account SET balance = $1 WHERE id = 1', [balance]);
    await client.query('COMMIT');
    return { balance };
  } catch (error) {
    await client.query('ROLLBACK');
    throw error;
  } finally {
    client.release();
  }
}
