import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import { schema } from '../schema.ts';
import { pool } from './accounts.ts';
import { app } from './fastifyApp.ts';

const database = scratchDatabase({ url: process.env['POSTGRES_URL'], schema });

export const races = defineRunningBinding({
  name: 'fastify',
  overlap: {
    refusals: [
      (result: { status: number }, afterFault: boolean) => afterFault && result.status === 500,
    ],
  },
  async start(_constants, _initial, runtime) {
    const scratch = await database.pool(runtime);
    pool.query = scratch.query.bind(scratch);
    pool.connect = scratch.connect.bind(scratch);
    await app.ready();
    return {};
  },
  actions: {
    async Deposit(_subject, payload: { amount: number }) {
      const reply = await app.inject({ method: 'POST', url: '/deposits', payload });
      return { status: reply.statusCode, body: reply.body };
    },
  },
  args: { Deposit: { amount: [1, 2] } },
});
