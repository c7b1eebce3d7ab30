/**
 * Finds races without a spec: every schedule must end like some sequential run of the same calls.
 * Start here for your own service. A bug that also occurs sequentially needs seatsBinding.ts.
 */
import { defineRunningBinding } from 'bisim';
import { scratchDatabase, type ScratchPool } from 'bisim/postgres';
import { book, cancel, schema } from '../src/seats.ts';

const database = scratchDatabase({ url: process.env['POSTGRES_URL'], schema });

export const races = defineRunningBinding<{ pool: ScratchPool }>({
  name: 'races',
  // Any two calls may overlap. On a scratch database any statement may fail, and the code must recover.
  overlap: { caller: [], recovers: true },
  start: async (_constants, _initial, runtime) => ({ pool: await database.pool(runtime) }),
  actions: {
    Book: ({ pool }, { c }: { c: string }) => book(pool, c),
    Cancel: ({ pool }, { c }: { c: string }) => cancel(pool, c),
  },
  args: { Book: { c: ['ann', 'bob'] }, Cancel: { c: ['ann', 'bob'] } },
});
