/** Maps the actions of specs/Seat.tla to the functions of src/seats.ts. */
import { defineRunningBinding } from 'bisim';
import { scratchDatabase, type ScratchPool } from 'bisim/postgres';
import { book, cancel, schema } from '../src/seats.ts';

// Bisim creates a database on this server, resets it for each run, and drops it afterwards.
const database = scratchDatabase({ url: process.env['POSTGRES_URL'], schema });

export const seats = defineRunningBinding<{ pool: ScratchPool }>({
  name: 'seats',
  spec: 'specs/Seat.tla',
  model: 'specs/Seat.cfg',
  deterministic: true,
  overlap: {
    caller: 'c', // Each client makes one call at a time. The calls of different clients overlap.
    recovers: true, // After a store call has failed, the code must serve the next call.
  },
  // Bisim can pause a call at each statement, run other calls, or drop the connection.
  start: async (_constants, _initial, runtime) => ({ pool: await database.pool(runtime) }),
  // An action returns false if the code refuses it.
  actions: {
    Book: ({ pool }, { c }: { c: string }) => book(pool, c),
    Cancel: ({ pool }, { c }: { c: string }) => cancel(pool, c),
  },
  async observe({ pool }) {
    const { rows } = await pool.query<{ holder: string | null; tickets: string[] }>(
      'SELECT holder, ARRAY(SELECT client FROM tickets) AS tickets FROM seat',
    );
    return { holder: rows[0]!.holder ?? 'nobody', tickets: new Set(rows[0]!.tickets) };
  },
});
