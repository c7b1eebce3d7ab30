import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import { Kysely, PostgresDialect } from 'kysely';
import { join, leave, onCall, type Database } from '../src/rota.ts';

const database = scratchDatabase({
  url: process.env['POSTGRES_URL'],
  schema: `
    CREATE TABLE doctors (name text PRIMARY KEY, on_call boolean NOT NULL);
    INSERT INTO doctors VALUES ('ann', true), ('bob', true);`,
});

export const rota = defineRunningBinding<{ db: Database }>({
  name: 'rota',
  stepMs: 60_000,
  spec: 'specs/Rota.tla',
  model: 'specs/Rota.cfg',
  deterministic: true,
  overlap: { caller: 'd' },
  async start(_constants, _initial, runtime) {
    const pool = await database.pool(runtime);
    return { db: new Kysely({ dialect: new PostgresDialect({ pool }) }) };
  },
  actions: {
    Leave: ({ db }, { d }: { d: string }) => leave(db, d),
    Join: ({ db }, { d }: { d: string }) => join(db, d),
  },
  observe: async ({ db }) => ({ onCall: new Set(await onCall(db)) }),
});
