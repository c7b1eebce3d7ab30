import type { Kysely } from 'kysely';

export type Database = Kysely<{ accounts: { name: string; balance: number } }>;

export function transfer(db: Database, from: string, to: string, amount: number): Promise<void> {
  return db.transaction().execute(async (tx) => {
    for (const name of [from, to].toSorted()) {
      const change = name === from ? -amount : amount;
      await tx
        .updateTable('accounts')
        .set((eb) => ({ balance: eb('balance', '+', change) }))
        .where('name', '=', name)
        .execute();
    }
  });
}
