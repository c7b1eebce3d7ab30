/**
 * The tables that all API test cases share, and cases for creating, deleting and listing tables.
 * Most titles are quotations from AWS's documentation.
 */
import type { Case } from './case.ts';

const table = (name: string, keys: Readonly<Record<string, string>>): object => ({
  TableName: name,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: Object.entries(keys).map(([AttributeName, AttributeType]) => {
    return { AttributeName, AttributeType };
  }),
  KeySchema: Object.keys(keys).map((AttributeName, i) => {
    return { AttributeName, KeyType: i === 0 ? 'HASH' : 'RANGE' };
  }),
});

export const sharedTables = [
  table('plain', { k: 'S' }),
  table('numbers', { k: 'S', n: 'N' }),
  table('texts', { k: 'S', s: 'S' }),
  table('bytes', { k: 'S', b: 'B' }),
  /** Large items get their own table, so that they do not fill the result pages of other cases. */
  table('with-large', { k: 'S', n: 'N' }),
];

const proto = '__proto__';
const protoItem = { [proto]: { S: 'x' } };

export const tables: readonly Case[] = [
  {
    title: 'Table names and index names must be between 3 and 255 characters long',
    docPage: 'HowItWorks.NamingRulesDataTypes',
    steps: [['CreateTable', table('ab', { k: 'S' })]],
    expectedError: [
      'ValidationException',
      "1 validation error detected: Value 'ab' at 'tableName' failed to satisfy constraint: Member must have length greater than or equal to 3",
    ],
  },
  {
    title: 'In an AWS account, table names must be unique within each Region.',
    docPage: 'API_CreateTable',
    steps: [['CreateTable', table('plain', { k: 'S' })]],
    expectedError: ['ResourceInUseException', 'Table already exists: plain'],
  },
  {
    title: 'Each primary key attribute must be defined as type string, number, or binary.',
    docPage: 'HowItWorks.NamingRulesDataTypes',
    steps: [['CreateTable', table('other', { k: 'SS' })]],
    expectedError: ['ValidationException', "1 validation error detected: Value 'SS' at"],
  },
  {
    title: 'If the specified table does not exist, DynamoDB returns a ResourceNotFoundException.',
    docPage: 'API_DeleteTable',
    steps: [['DeleteTable', { TableName: 'constructor' }]],
    expectedError: [
      'ResourceNotFoundException',
      'Requested resource not found: Table: constructor',
    ],
  },
  {
    title:
      'Table names can contain a-z, A-Z, 0-9, _ (underscore): including names that are special in JavaScript',
    docPage: 'HowItWorks.NamingRulesDataTypes',
    steps: [
      ['CreateTable', table(proto, { [proto]: 'S' })],
      ['BatchWriteItem', { RequestItems: { [proto]: [{ PutRequest: { Item: protoItem } }] } }],
      ['BatchGetItem', { RequestItems: { [proto]: { Keys: [protoItem], ConsistentRead: true } } }],
    ],
    response: { Responses: { [proto]: [protoItem] }, UnprocessedKeys: {} },
  },
  {
    title: 'ExclusiveStartTableName: The first table name that this operation will evaluate.',
    docPage: 'API_ListTables',
    steps: [['ListTables', { ExclusiveStartTableName: 'bytes', Limit: 2 }]],
    response: { TableNames: ['numbers', 'plain'], LastEvaluatedTableName: 'plain' },
  },
];
