import { transaction } from './db.ts';

export function withdraw(owner: string, cents: number): Promise<string> {
  return transaction(async (client) => {
    const { rows } = await client.query('SELECT cents FROM wallets WHERE owner = $1 FOR UPDATE', [
      owner,
    ]);
    const left = rows[0].cents - cents;
    if (left < 0) return 'insufficient funds';
    await client.query('UPDATE wallets SET cents = $2 WHERE owner = $1', [owner, left]);
    await client.query('INSERT INTO payouts (owner, cents) VALUES ($1, $2)', [owner, cents]);
    return 'paid';
  });
}
