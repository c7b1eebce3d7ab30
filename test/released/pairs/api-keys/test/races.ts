import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { defineRunningBinding } from 'bisim';
import { scratchTables } from 'bisim/dynamodb';
import table from '../infra/table.json';
import { Keys } from '../src/keys';

const tables = scratchTables({
  tables: [table],
  items: { keys: [{ pk: 'k1', status: 'active' }] },
});

export const races = defineRunningBinding<Keys>({
  name: 'keys',
  stepMs: 60_000,
  async start(_constants, _initial, runtime) {
    return new Keys(DynamoDBDocument.from(await tables.client(runtime)));
  },
  actions: {
    Revoke: (keys) => keys.revoke('k1'),
    Authorize: (keys) => keys.authorize('k1'),
  },
});
