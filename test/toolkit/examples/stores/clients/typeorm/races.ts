import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import type { Pool } from 'pg';
import { DataSource } from 'typeorm';
import { Account, deposit } from './accounts.ts';

function connect(pool: Pool): Promise<DataSource> {
  const driver = {
    // TypeORM calls this with `new`, so it cannot be an arrow function.
    Pool: function () {
      return pool;
    },
  };
  return new DataSource({ type: 'postgres', driver, entities: [Account] }).initialize();
}

const database = scratchDatabase({
  url: process.env['POSTGRES_URL'],
  async schema(pool) {
    const source = await connect(pool);
    await source.synchronize();
    await source.manager.insert(Account, { id: 1, balance: 0 });
  },
});

export const races = defineRunningBinding<DataSource>({
  name: 'typeorm',
  start: async (_constants, _initial, runtime) => connect(await database.pool(runtime)),
  actions: { Deposit: (source, { amount }: { amount: number }) => deposit(source, amount) },
  args: { Deposit: { amount: [1, 2] } },
});
