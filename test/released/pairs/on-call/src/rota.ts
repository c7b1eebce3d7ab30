import type { Kysely } from 'kysely';

export type Database = Kysely<{ doctors: { name: string; on_call: boolean } }>;

const minimum = Number(process.env['MIN_ON_CALL'] ?? 3);

export function leave(db: Database, name: string): Promise<boolean> {
  return db.transaction().execute(async (tx) => {
    const all = await tx.selectFrom('doctors').selectAll().orderBy('name').forUpdate().execute();
    const names = all.filter((doctor) => doctor.on_call).map((doctor) => doctor.name);
    if (!names.includes(name) || names.length <= minimum) return false;
    await tx.updateTable('doctors').set({ on_call: false }).where('name', '=', name).execute();
    return true;
  });
}

export async function join(db: Database, name: string): Promise<boolean> {
  const result = await db
    .updateTable('doctors')
    .set({ on_call: true })
    .where('name', '=', name)
    .where('on_call', '=', false)
    .executeTakeFirstOrThrow();
  return result.numUpdatedRows > 0n;
}

export async function onCall(db: Database): Promise<string[]> {
  const rows = await db.selectFrom('doctors').select('name').where('on_call', '=', true).execute();
  return rows.map((row) => row.name);
}
