/** Cases for defining, describing and deleting vector indexes. */
import { expect } from 'vitest';
import type { Case, Step } from './case.ts';
import { invalid, S } from './parts.ts';
import {
  defined,
  element,
  finds,
  index,
  listed,
  make,
  numbers,
  only,
  refuses,
  SearchSchema,
  TableName,
  vector,
} from './vectorParts.ts';

const provisioned = {
  BillingMode: 'PROVISIONED',
  ProvisionedThroughput: { ReadCapacityUnits: 1, WriteCapacityUnits: 1 },
};
const onDemandOnly = `${invalid}Vector indexes are only supported for PAY_PER_REQUEST tables`;
const many = (count: number): string[] => Array.from({ length: count }, (_, i) => `name${i}`);
const change = (name: string, ...VectorIndexUpdates: object[]): Step => [
  'UpdateTable',
  { TableName: name, VectorIndexUpdates },
];
const wrongTable = (
  says: string,
  all: readonly object[],
  more: object = {},
  message = invalid,
): Case => refuses(says, [make('no-vectors', all, more)], message);

export const vectorIndexes: readonly Case[] = [
  {
    says: 'VectorIndexes: The vector indexes, if any, on the table.',
    page: 'API_TableDescription',
    steps: [['DescribeTable', { TableName }]],
    part: {
      Table: expect.toSatisfy((told: object) => !('GlobalSecondaryIndexes' in told)) as unknown,
    },
  },
  {
    says: 'Contains the current state and configuration of a vector index',
    page: 'API_VectorIndexDescription',
    steps: [make('vectors1', [index('one', { SearchSchema })], defined('k', 'shop', 'brand'))],
    part: {
      TableDescription: {
        ...defined('brand', 'k', 'shop'),
        VectorIndexes: [
          {
            ...index('one', { SearchSchema }),
            IndexStatus: 'CREATING',
            IndexSizeBytes: 0,
            ItemCount: 0,
            IndexArn: expect.stringMatching(/:table\/vectors1\/index\/one$/) as unknown,
          },
        ],
      },
    },
  },
  wrongTable('a vector index requires an on-demand table', [index('one')], provisioned, onDemandOnly),
  refuses(
    'a table with a vector index cannot switch to provisioned',
    [['UpdateTable', { TableName, ...provisioned }]],
    onDemandOnly,
  ),
  wrongTable(
    'a table has at most 5 vector indexes',
    many(6).map((name) => index(name)),
  ),
  wrongTable('a vector index has at most 4,096 dimensions', [index('one', { Dimensions: 4_097 })]),
  wrongTable('Dimensions: Minimum value of 1.', [index('one', { Dimensions: 0 })], {}, listed),
  wrongTable('IndexName: Must be unique within the table.', [index('one'), index('one')]),
  wrongTable('indexes on one attribute must all use the same number of dimensions', [
    index('one'),
    index('two', { Dimensions: 3 }),
  ]),
  wrongTable('the vector attribute cannot be a key attribute', [index('one', { VectorAttribute: { AttributeName: 'k' } })]),
  wrongTable(
    'search schema attributes must be in AttributeDefinitions',
    [index('one', { SearchSchema })],
    {},
    `${invalid}One element in SearchSchema is not defined in attribute definitions`,
  ),
  wrongTable(
    'a search schema has at most one HASH element',
    [index('one', { SearchSchema: [element('k', 'HASH'), element('g', 'HASH')] })],
    defined('k', 'g'),
  ),
  wrongTable(
    'a search schema has at most 18 inline filters',
    [index('one', { SearchSchema: many(19).map((name) => element(name)) })],
    defined('k', ...many(19)),
  ),
  wrongTable(
    'the vector attribute counts towards the limit on projected attributes',
    many(5).map((name) =>
      index(name, { Projection: { ProjectionType: 'INCLUDE', NonKeyAttributes: many(20) } }),
    ),
  ),
  refuses(
    'You can add or remove one vector index for each UpdateTable operation.',
    [change('plain', { Create: index('one') }, { Create: index('two') })],
    'Subscriber limit exceeded: Only 1 online index',
    'LimitExceeded',
  ),
  refuses(
    'deleting a nonexistent vector index fails',
    [change(TableName, { Delete: { IndexName: 'none' } })],
    '',
    'ResourceNotFound',
  ),
  refuses(
    'GlobalSecondaryIndexUpdates cannot delete a vector index',
    [
      [
        'UpdateTable',
        { TableName, GlobalSecondaryIndexUpdates: [{ Delete: { IndexName: 'cosine' } }] },
      ],
    ],
    '',
    'ResourceNotFound',
  ),
  finds(
    'a vector index added later is backfilled with the existing items',
    [
      make('vectors2', []),
      ['PutItem', { TableName: 'vectors2', Item: { k: S('a'), v: vector(1, 2) } }],
      ['PutItem', { TableName: 'vectors2', Item: { k: S('b'), v: vector(1) } }],
      change('vectors2', { Create: index('one') }),
      [
        'SearchVectors',
        { TableName: 'vectors2', IndexName: 'one', SearchVector: numbers(1, 0), TopK: 5 },
      ],
    ],
    only({ k: S('a') }, 2),
  ),
];
