import { readdirSync, readFileSync } from 'node:fs';
import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import { pool } from '../src/db.ts';
import { withdraw } from '../src/wallet.ts';

const migrations = new URL('../migrations/', import.meta.url);
const database = scratchDatabase({
  url: process.env['POSTGRES_URL'],
  async schema(scratch) {
    for (const file of readdirSync(migrations).toSorted()) {
      await scratch.query(readFileSync(new URL(file, migrations), 'utf8'));
    }
    await scratch.query("INSERT INTO wallets VALUES ('ann', 100)");
  },
});

export const races = defineRunningBinding({
  name: 'wallet',
  stepMs: 60_000,
  async start(_constants, _initial, runtime) {
    const scratch = await database.pool(runtime);
    pool.query = scratch.query.bind(scratch);
    pool.connect = scratch.connect.bind(scratch);
    return {};
  },
  actions: { Withdraw: (_app, { cents }: { cents: number }) => withdraw('ann', cents) },
  args: { Withdraw: { cents: [60] } },
});
