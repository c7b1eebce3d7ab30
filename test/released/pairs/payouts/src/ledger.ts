import pg from 'pg';

/** The database of the accounting team. */
export const accounting = new pg.Client({ connectionString: process.env['DATABASE_URL'] });

export class Ledger {
  constructor(private readonly client = accounting) {}

  async add(payout: number): Promise<void> {
    await this.client.query('INSERT INTO entries VALUES ($1)', [payout]);
  }

  async count(): Promise<number> {
    return (await this.client.query('SELECT 1 FROM entries')).rows.length;
  }

  async clear(): Promise<void> {
    await this.client.query('DELETE FROM entries');
  }
}
