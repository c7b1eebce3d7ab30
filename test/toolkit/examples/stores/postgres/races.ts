import { defineRunningBinding } from 'bisim';
import { scratchDatabase, type ScratchPool } from 'bisim/postgres';
import { book, cancel, schema } from './seats.ts';

const database = scratchDatabase({ url: process.env['POSTGRES_URL'], schema });

export const races = defineRunningBinding<{ db: ScratchPool }>({
  name: 'races',
  start: async (_constants, _initial, runtime) => ({ db: await database.pool(runtime) }),
  actions: {
    Book: ({ db }, { c }: { c: string }) => book(db, c),
    Cancel: ({ db }, { c }: { c: string }) => cancel(db, c),
  },
  args: { Book: { c: ['ann', 'bob'] }, Cancel: { c: ['ann', 'bob'] } },
});
