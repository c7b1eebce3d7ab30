/** Cases for defining, describing and deleting vector indexes. */
import { expect } from 'vitest';
import type { Case, Step } from './case.ts';
import { invalidValuesPrefix, S } from './builders.ts';
import {
  attributeDefinitions,
  searchSchemaElement,
  eventualCase,
  index,
  validationErrorPrefix,
  createTable,
  numbers,
  singleResult,
  errorCase,
  SearchSchema,
  TableName,
  vector,
} from './vectorBuilders.ts';

const provisioned = {
  BillingMode: 'PROVISIONED',
  ProvisionedThroughput: { ReadCapacityUnits: 1, WriteCapacityUnits: 1 },
};
const onDemandOnly = `${invalidValuesPrefix}Vector indexes are only supported for PAY_PER_REQUEST tables`;
const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `name${i}`);
const updateIndexes = (name: string, ...VectorIndexUpdates: object[]): Step => [
  'UpdateTable',
  { TableName: name, VectorIndexUpdates },
];
const invalidTableCase = (
  title: string,
  indexes: readonly object[],
  settings: object = {},
  message = invalidValuesPrefix,
): Case => errorCase(title, [createTable('no-vectors', indexes, settings)], message);

export const vectorIndexes: readonly Case[] = [
  {
    title: 'VectorIndexes: The vector indexes, if any, on the table.',
    docPage: 'API_TableDescription',
    steps: [['DescribeTable', { TableName }]],
    partialResponse: {
      Table: expect.toSatisfy(
        (description: object) => !('GlobalSecondaryIndexes' in description),
      ) as unknown,
    },
  },
  {
    title: 'Contains the current state and configuration of a vector index',
    docPage: 'API_VectorIndexDescription',
    steps: [
      createTable(
        'vectors1',
        [index('one', { SearchSchema })],
        attributeDefinitions('k', 'shop', 'brand'),
      ),
    ],
    partialResponse: {
      TableDescription: {
        ...attributeDefinitions('brand', 'k', 'shop'),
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
  invalidTableCase(
    'a vector index requires an on-demand table',
    [index('one')],
    provisioned,
    onDemandOnly,
  ),
  errorCase(
    'a table with a vector index cannot switch to provisioned',
    [['UpdateTable', { TableName, ...provisioned }]],
    onDemandOnly,
  ),
  invalidTableCase(
    'a table has at most 5 vector indexes',
    names(6).map((name) => index(name)),
  ),
  invalidTableCase('a vector index has at most 4,096 dimensions', [
    index('one', { Dimensions: 4_097 }),
  ]),
  invalidTableCase(
    'Dimensions: Minimum value of 1.',
    [index('one', { Dimensions: 0 })],
    {},
    validationErrorPrefix,
  ),
  invalidTableCase('IndexName: Must be unique within the table.', [index('one'), index('one')]),
  invalidTableCase('indexes on one attribute must all use the same number of dimensions', [
    index('one'),
    index('two', { Dimensions: 3 }),
  ]),
  invalidTableCase('the vector attribute cannot be a key attribute', [
    index('one', { VectorAttribute: { AttributeName: 'k' } }),
  ]),
  invalidTableCase(
    'search schema attributes must be in AttributeDefinitions',
    [index('one', { SearchSchema })],
    {},
    `${invalidValuesPrefix}One element in SearchSchema is not defined in attribute definitions`,
  ),
  invalidTableCase(
    'a search schema has at most one HASH element',
    [
      index('one', {
        SearchSchema: [searchSchemaElement('k', 'HASH'), searchSchemaElement('g', 'HASH')],
      }),
    ],
    attributeDefinitions('k', 'g'),
  ),
  invalidTableCase(
    'a search schema has at most 18 inline filters',
    [index('one', { SearchSchema: names(19).map((name) => searchSchemaElement(name)) })],
    attributeDefinitions('k', ...names(19)),
  ),
  invalidTableCase(
    'the vector attribute counts towards the limit on projected attributes',
    names(5).map((name) =>
      index(name, { Projection: { ProjectionType: 'INCLUDE', NonKeyAttributes: names(20) } }),
    ),
  ),
  errorCase(
    'You can add or remove one vector index for each UpdateTable operation.',
    [updateIndexes('plain', { Create: index('one') }, { Create: index('two') })],
    'Subscriber limit exceeded: Only 1 online index',
    'LimitExceeded',
  ),
  errorCase(
    'deleting a nonexistent vector index fails',
    [updateIndexes(TableName, { Delete: { IndexName: 'none' } })],
    '',
    'ResourceNotFound',
  ),
  errorCase(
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
  eventualCase(
    'a vector index added later is backfilled with the existing items',
    [
      createTable('vectors2', []),
      ['PutItem', { TableName: 'vectors2', Item: { k: S('a'), v: vector(1, 2) } }],
      ['PutItem', { TableName: 'vectors2', Item: { k: S('b'), v: vector(1) } }],
      updateIndexes('vectors2', { Create: index('one') }),
      [
        'SearchVectors',
        { TableName: 'vectors2', IndexName: 'one', SearchVector: numbers(1, 0), TopK: 5 },
      ],
    ],
    singleResult({ k: S('a') }, 2),
  ),
];
