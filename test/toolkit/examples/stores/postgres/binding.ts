import { defineRunningBinding } from 'bisim';
import { scratchDatabase, type ScratchPool } from 'bisim/postgres';
import { book, cancel, schema } from './seats.ts';

const database = scratchDatabase({ url: process.env['POSTGRES_URL'], schema });

export const postgres = defineRunningBinding<{ db: ScratchPool }>({
  name: 'postgres',
  spec: 'Seat.tla',
  model: 'Seat.cfg',
  deterministic: true,
  overlap: { caller: 'c' },
  start: async (_constants, _initial, runtime) => ({ db: await database.pool(runtime) }),
  actions: {
    Book: ({ db }, { c }: { c: string }) => book(db, c),
    Cancel: ({ db }, { c }: { c: string }) => cancel(db, c),
  },
  async observe({ db }) {
    const { rows } = await db.query<{ holder: string | null; tickets: string[] }>(
      'SELECT holder, ARRAY(SELECT client FROM tickets) AS tickets FROM seat',
    );
    return { holder: rows[0]!.holder ?? 'nobody', tickets: new Set(rows[0]!.tickets) };
  },
});
