import { readFile } from 'node:fs/promises';
import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import { Kysely, PostgresDialect } from 'kysely';
import { transfer, type Database } from '../src/transfer.ts';

const database = scratchDatabase({
  url: process.env['POSTGRES_URL'],
  schema: await readFile(new URL('../db/schema.sql', import.meta.url), 'utf8'),
  ignore: ['accounts.updated_at'],
});

export const races = defineRunningBinding<{ db: Database }>({
  name: 'transfers',
  stepMs: 60_000,
  overlap: { caller: [], recovers: true },
  async start(_constants, _initial, runtime) {
    const pool = await database.pool(runtime);
    return { db: new Kysely({ dialect: new PostgresDialect({ pool }) }) };
  },
  actions: {
    Save: ({ db }) => transfer(db, 'cash', 'savings', 5),
    Draw: ({ db }) => transfer(db, 'savings', 'cash', 5),
  },
});
