import { defineRunningBinding } from 'bisim';
import { scratchTables } from 'bisim/dynamodb';
import addTag from '@functions/addTag';
import { TableName } from '@libs';

const tables = scratchTables({
  tables: [
    {
      TableName,
      KeySchema: [{ AttributeName: 'path', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'path', AttributeType: 'S' }],
    },
  ],
  items: { [TableName]: [{ path: 'plan', tags: [], revision: 1 }] },
});

export const races = defineRunningBinding({
  name: 'documents',
  stepMs: 60_000,
  overlap: { caller: [], faults: 1, recovers: true },
  async start(_constants, _initial, runtime) {
    await tables.client(runtime);
    return {};
  },
  actions: { AddTag: (_app, { tag }: { tag: string }) => addTag('plan', tag) },
  args: { AddTag: { tag: ['draft', 'urgent'] } },
});
