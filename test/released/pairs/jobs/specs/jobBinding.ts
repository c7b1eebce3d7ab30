import { defineRunningBinding } from 'bisim';
import { scratchDatabase, type ScratchPool } from 'bisim/postgres';
import { claim, release, schema } from '../src/jobs.ts';

const database = scratchDatabase({
  url: process.env['POSTGRES_URL'],
  schema: `${schema}; INSERT INTO jobs VALUES ('export', NULL)`,
});

export const job = defineRunningBinding<{ pool: ScratchPool }>({
  name: 'job',
  stepMs: 60_000,
  spec: 'specs/Job.tla',
  model: 'specs/Job.cfg',
  deterministic: true,
  overlap: { caller: 'w', recovers: true },
  start: async (_constants, _initial, runtime) => ({ pool: await database.pool(runtime) }),
  actions: {
    Claim: ({ pool }, { w }: { w: string }) => claim(pool, 'export', w),
    Release: ({ pool }, { w }: { w: string }) => release(pool, 'export', w),
  },
  async observe({ pool }) {
    const { rows } = await pool.query('SELECT worker FROM jobs');
    return { worker: rows[0].worker ?? 'none' };
  },
});
