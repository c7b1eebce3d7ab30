import { readFileSync } from 'node:fs';
import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import pool from '../db/index.js';
import { subscribe } from '../lib/subscribers.js';

const database = scratchDatabase({
  url: process.env['POSTGRES_URL'],
  schema: readFileSync('db/schema.sql', 'utf8'),
});

export const races = defineRunningBinding({
  name: 'newsletter',
  stepMs: 60_000,
  overlap: { caller: [], recovers: true },
  async start(_constants, _initial, runtime) {
    const scratch = await database.pool(runtime);
    pool.query = scratch.query.bind(scratch);
    pool.connect = scratch.connect.bind(scratch);
    return {};
  },
  actions: { Subscribe: (_app, { email }: { email: string }) => subscribe(email) },
  args: { Subscribe: { email: ['ann@example.com', 'ann'] } },
});
