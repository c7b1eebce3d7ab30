/** The tables that all cases share, and cases for creating, deleting and listing tables. */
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
    says: 'Table names and index names must be between 3 and 255 characters long',
    page: 'HowItWorks.NamingRulesDataTypes',
    steps: [['CreateTable', table('ab', { k: 'S' })]],
    refused: [
      'ValidationException',
      "1 validation error detected: Value 'ab' at 'tableName' failed to satisfy constraint: Member must have length greater than or equal to 3",
    ],
  },
  {
    says: 'In an AWS account, table names must be unique within each Region.',
    page: 'API_CreateTable',
    steps: [['CreateTable', table('plain', { k: 'S' })]],
    refused: ['ResourceInUseException', 'Table already exists: plain'],
  },
  {
    says: 'Each primary key attribute must be defined as type string, number, or binary.',
    page: 'HowItWorks.NamingRulesDataTypes',
    steps: [['CreateTable', table('other', { k: 'SS' })]],
    refused: ['ValidationException', "1 validation error detected: Value 'SS' at"],
  },
  {
    says: 'If the specified table does not exist, DynamoDB returns a ResourceNotFoundException.',
    page: 'API_DeleteTable',
    steps: [['DeleteTable', { TableName: 'constructor' }]],
    refused: ['ResourceNotFoundException', 'Requested resource not found: Table: constructor'],
  },
  {
    says: 'Table names can contain a-z, A-Z, 0-9, _ (underscore): including names that are special in JavaScript',
    page: 'HowItWorks.NamingRulesDataTypes',
    steps: [
      ['CreateTable', table(proto, { [proto]: 'S' })],
      ['BatchWriteItem', { RequestItems: { [proto]: [{ PutRequest: { Item: protoItem } }] } }],
      ['BatchGetItem', { RequestItems: { [proto]: { Keys: [protoItem], ConsistentRead: true } } }],
    ],
    response: { Responses: { [proto]: [protoItem] }, UnprocessedKeys: {} },
  },
  {
    says: 'ExclusiveStartTableName: The first table name that this operation will evaluate.',
    page: 'API_ListTables',
    steps: [['ListTables', { ExclusiveStartTableName: 'bytes', Limit: 2 }]],
    response: { TableNames: ['numbers', 'plain'], LastEvaluatedTableName: 'plain' },
  },
];
