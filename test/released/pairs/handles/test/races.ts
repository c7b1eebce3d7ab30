import { defineRunningBinding } from 'bisim';
import { scratchTables } from 'bisim/dynamodb';
import { handler } from '../src/claim.ts';

const tables = scratchTables({
  tables: [
    {
      TableName: 'handles',
      KeySchema: [{ AttributeName: 'handle', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'handle', AttributeType: 'S' }],
    },
  ],
});

export const races = defineRunningBinding({
  name: 'handles',
  stepMs: 60_000,
  async start(_constants, _initial, runtime) {
    await tables.client(runtime);
    return {};
  },
  actions: { Claim: (_app, { userId }: { userId: string }) => handler({ handle: 'ace', userId }) },
  args: { Claim: { userId: ['ann', 'bob'] } },
});
