import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { defineRunningBinding } from 'bisim';
import { scratchTables } from 'bisim/dynamodb';
import { restock } from './dynamoShop.ts';

const tables = scratchTables({
  tables: [
    {
      TableName: 'stock',
      KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
    },
  ],
  items: { stock: [{ id: 'tea', units: 2 }] },
});

export const races = defineRunningBinding<DynamoDBDocument>({
  name: 'shop',
  async start(_constants, _initial, runtime) {
    return DynamoDBDocument.from(await tables.client(runtime));
  },
  actions: { Restock: (db) => restock(db) },
  overlap: { caller: [], faults: 1, recovers: true },
});
