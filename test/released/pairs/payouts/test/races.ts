import { defineRunningBinding } from 'bisim';
import { scratchDatabase, type ScratchPool } from 'bisim/postgres';
import { accounting, Ledger } from '../src/ledger.ts';
import { send } from '../src/payouts.ts';

const database = scratchDatabase({
  url: process.env['POSTGRES_URL'],
  schema: `CREATE TABLE payouts (id integer PRIMARY KEY, is_sent boolean NOT NULL);
    INSERT INTO payouts VALUES (1, false)`,
});

await accounting.connect();

export const races = defineRunningBinding<{ pool: ScratchPool; ledger: Ledger }>({
  name: 'payouts',
  stepMs: 60_000,
  overlap: { caller: [], faults: 0 },
  async start(_constants, _initial, runtime) {
    await runtime
      .interleave(accounting, { external: true })
      .query('CREATE TEMPORARY TABLE IF NOT EXISTS entries (payout integer)');
    const ledger = runtime.interleave(new Ledger(), { external: true });
    await ledger.clear();
    return { pool: await database.pool(runtime), ledger };
  },
  actions: { Send: ({ pool, ledger }) => send(pool, ledger, 1) },
  observe: async ({ ledger }) => ({ entries: await ledger.count() }),
  close: () => accounting.end(),
});
