import { defineRunningBinding } from 'bisim';
import { scratchTables, type ScratchClient } from 'bisim/dynamodb';
import { book, cancel, TableName } from './seats.ts';

const tables = scratchTables({
  tables: [
    {
      TableName,
      KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
    },
  ],
});

export const dynamodb = defineRunningBinding<{ db: ScratchClient }>({
  name: 'dynamodb',
  spec: 'Seat.tla',
  model: 'Seat.cfg',
  deterministic: true,
  overlap: { caller: 'c' },
  start: async (_constants, _initial, runtime) => ({ db: await tables.client(runtime) }),
  actions: {
    Book: ({ db }, { c }: { c: string }) => book(db, c),
    Cancel: ({ db }, { c }: { c: string }) => cancel(db, c),
  },
  async observe({ db }) {
    const { seats = [] } = await db.dump();
    return {
      holder: (seats.find(({ id }) => id === 'seat')?.['holder'] ?? 'nobody') as string,
      tickets: new Set(seats.flatMap(({ client }) => (client ?? []) as string[])),
    };
  },
});
