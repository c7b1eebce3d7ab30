import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import knex from 'knex';
import { up } from '../migrations/001_coupons.js';
import { redeem } from '../src/coupons.js';

const connect = (pool) => knex({ client: 'pg', connectionPool: pool });
const database = scratchDatabase({
  url: process.env.POSTGRES_URL,
  async schema(pool) {
    const db = connect(pool);
    await up(db);
    await db('coupons').insert({ code: 'SPRING', remaining: 1 });
  },
});

export const races = defineRunningBinding({
  name: 'coupons',
  stepMs: 60_000,
  start: async (_constants, _initial, runtime) => ({ db: connect(await database.pool(runtime)) }),
  actions: { Redeem: ({ db }, { code }) => redeem(db, code) },
  args: { Redeem: { code: ['spring', 'winter'] } },
});
