/** The operations of the endpoint benchmark. Items are 1 KB, with ten under each partition key. */
import { randomUUID } from 'node:crypto';

export const keyCount = 10_000;
const itemsInPartition = 10;
const valueBytes = 1_024;

export const table = {
  TableName: 'bench',
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [
    { AttributeName: 'owner', AttributeType: 'S' },
    { AttributeName: 'place', AttributeType: 'N' },
  ],
  KeySchema: [
    { AttributeName: 'owner', KeyType: 'HASH' },
    { AttributeName: 'place', KeyType: 'RANGE' },
  ],
};

export interface Operation {
  readonly name: string;
  readonly request: (key: number) => object;
  /** A shorter response counts as a failure. */
  readonly minResponseBytes: number;
  /**
   * Whether each request may be sent only once. Such requests are generated for consecutive keys.
   */
  readonly isUnique?: boolean;
}

const ownerOf = (key: number): object => ({ S: `owner-${Math.floor(key / itemsInPartition)}` });
const keyOf = (key: number): object => ({
  owner: ownerOf(key),
  place: { N: String(key % itemsInPartition) },
});
const TableName = table.TableName;
const text = 'v'.repeat(valueBytes);
const putRequest = (key: number, hits = 0): object => ({
  TableName,
  Item: { ...keyOf(key), hits: { N: String(hits) }, text: { S: text } },
});
/** A commit skips unchanged items, so each transaction writes a new value of this counter. */
let transactionCount = 0;

export const operations = {
  put: {
    name: 'PutItem',
    request: (key) => putRequest(key),
    minResponseBytes: '{}'.length,
  },
  get: {
    name: 'GetItem',
    request: (key) => ({ TableName, Key: keyOf(key), ConsistentRead: true }),
    minResponseBytes: valueBytes,
  },
  update: {
    name: 'UpdateItem',
    request: (key) => ({
      TableName,
      Key: keyOf(key),
      UpdateExpression: 'SET hits = hits + :one',
      ExpressionAttributeValues: { ':one': { N: '1' } },
    }),
    minResponseBytes: '{}'.length,
  },
  query: {
    name: 'Query',
    request: (key) => ({
      TableName,
      KeyConditionExpression: '#owner = :owner',
      ExpressionAttributeNames: { '#owner': 'owner' },
      ExpressionAttributeValues: { ':owner': ownerOf(key) },
      ConsistentRead: true,
    }),
    minResponseBytes: itemsInPartition * valueBytes,
  },
  transact: {
    name: 'TransactWriteItems',
    request: (key) => {
      transactionCount += 1;
      return {
        // Two partition keys, which usually belong to different groups.
        TransactItems: [key, key + keyCount].map((each) => ({
          Put: putRequest(each, transactionCount),
        })),
        ClientRequestToken: randomUUID(),
      };
    },
    minResponseBytes: '{}'.length,
    isUnique: true,
  },
} as const satisfies Readonly<Record<string, Operation>>;

export type OperationName = keyof typeof operations;
