import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { defineRunningBinding } from 'bisim';
import { add, total } from '../../src/cart.js';
import { tables } from './tables.js';

export const races = defineRunningBinding({
  name: 'carts',
  stepMs: 60_000,
  overlap: { caller: [], faults: 1, recovers: true },
  async start(_constants, _initial, runtime) {
    return DynamoDBDocument.from(await tables.client(runtime));
  },
  actions: { Add: (db) => add(db, 'c1', 'pot', 2_500), Total: (db) => total(db, 'c1') },
});
