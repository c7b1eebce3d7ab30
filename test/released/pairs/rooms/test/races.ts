import { readFileSync } from 'node:fs';
import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import { book } from '@/bookings';
import { pool } from '@/db';

const database = scratchDatabase({
  url: process.env['POSTGRES_URL'],
  schema: readFileSync('drizzle/0000_bookings.sql', 'utf8'),
});

export const races = defineRunningBinding({
  name: 'bookings',
  stepMs: 60_000,
  overlap: { caller: [], faults: 0, errors: ['40001'] },
  async start(_constants, _initial, runtime) {
    const scratch = await database.pool(runtime);
    pool.query = scratch.query.bind(scratch);
    pool.connect = scratch.connect.bind(scratch);
    return {};
  },
  actions: { Book: (_app, { hour }: { hour: number }) => book(hour, hour + 2) },
  args: { Book: { hour: [9, 10] } },
});
