/** Tables and builders that the vector index cases share. */
import type { Case, Step } from './case.ts';
import { N } from './builders.ts';

export const index = (IndexName: string, extra: object = {}): object => ({
  IndexName,
  VectorAttribute: { AttributeName: 'v' },
  Projection: { ProjectionType: 'ALL' },
  Dimensions: 2,
  DistanceFunction: 'EUCLIDEAN',
  ...extra,
});
export const searchSchemaElement = (
  AttributeName: string,
  SearchSchemaElementType = 'INLINE_FILTER',
): object => ({
  AttributeName,
  SearchSchemaElementType,
});
export const attributeDefinitions = (...names: string[]): object => ({
  AttributeDefinitions: names.map((AttributeName) => ({ AttributeName, AttributeType: 'S' })),
});
export const table = (
  TableName: string,
  indexes: readonly object[],
  extra: object = {},
): object => ({
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  ...attributeDefinitions('k'),
  ...(indexes.length > 0 && { VectorIndexes: indexes }),
  ...extra,
});
export const createTable = (...args: Parameters<typeof table>): Step => [
  'CreateTable',
  table(...args),
];

export const SearchSchema = [searchSchemaElement('shop', 'HASH'), searchSchemaElement('brand')];
const withProjection = (ProjectionType: string, extra: object = {}): object => ({
  SearchSchema,
  Projection: { ProjectionType, ...extra },
});

/** Each case uses its own value of `shop`, so its searches see only its own items. */
export const sharedVectorTables = [
  table(
    'with-vectors',
    [
      index('euclidean', { SearchSchema }),
      index('cosine', { ...withProjection('KEYS_ONLY'), DistanceFunction: 'COSINE' }),
      index('product', {
        ...withProjection('INCLUDE', { NonKeyAttributes: ['title'] }),
        DistanceFunction: 'DOT_PRODUCT',
      }),
    ],
    {
      ...attributeDefinitions('k', 'id', 'shop', 'brand'),
      KeySchema: [
        { AttributeName: 'k', KeyType: 'HASH' },
        { AttributeName: 'id', KeyType: 'RANGE' },
      ],
    },
  ),
];

export const TableName = 'with-vectors';
export const numbers = (...values: (number | string)[]): object[] =>
  values.map((value) => N(String(value)));
export const vector = (...values: (number | string)[]): object => ({ L: numbers(...values) });
export const singleResult = (Item: object, Score = 0): object => ({
  SearchResults: [{ Item, Score }],
});

const docPage = 'VectorSearchWorkingWith';
/**
 * A case whose last step is repeated until its response matches, because indexes update
 * asynchronously.
 */
export const eventualCase = (title: string, steps: readonly Step[], response: object): Case => {
  return { title, docPage, steps, response, isEventual: true };
};
export const errorCase = (
  title: string,
  steps: readonly Step[],
  message: string,
  name = 'Validation',
): Case => {
  return { title, docPage, steps, expectedError: [`${name}Exception`, message] };
};

export const validationErrorPrefix = '1 validation error detected';
