/** Tables and builders that the vector index cases share. */
import type { Case, Step } from './case.ts';
import { N } from './parts.ts';

export const index = (IndexName: string, more: object = {}): object => ({
  IndexName,
  VectorAttribute: { AttributeName: 'v' },
  Projection: { ProjectionType: 'ALL' },
  Dimensions: 2,
  DistanceFunction: 'EUCLIDEAN',
  ...more,
});
export const element = (
  AttributeName: string,
  SearchSchemaElementType = 'INLINE_FILTER',
): object => ({
  AttributeName,
  SearchSchemaElementType,
});
export const defined = (...names: string[]): object => ({
  AttributeDefinitions: names.map((AttributeName) => ({ AttributeName, AttributeType: 'S' })),
});
export const table = (
  TableName: string,
  indexes: readonly object[],
  more: object = {},
): object => ({
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  ...defined('k'),
  ...(indexes.length > 0 && { VectorIndexes: indexes }),
  ...more,
});
export const make = (...given: Parameters<typeof table>): Step => ['CreateTable', table(...given)];

export const SearchSchema = [element('shop', 'HASH'), element('brand')];
const projecting = (ProjectionType: string, more: object = {}): object => ({
  SearchSchema,
  Projection: { ProjectionType, ...more },
});

/** Each case uses its own value of `shop`, so its searches see only its own items. */
export const sharedVectors = [
  table(
    'with-vectors',
    [
      index('euclidean', { SearchSchema }),
      index('cosine', { ...projecting('KEYS_ONLY'), DistanceFunction: 'COSINE' }),
      index('product', {
        ...projecting('INCLUDE', { NonKeyAttributes: ['title'] }),
        DistanceFunction: 'DOT_PRODUCT',
      }),
    ],
    {
      ...defined('k', 'id', 'shop', 'brand'),
      KeySchema: [
        { AttributeName: 'k', KeyType: 'HASH' },
        { AttributeName: 'id', KeyType: 'RANGE' },
      ],
    },
  ),
];

export const TableName = 'with-vectors';
export const numbers = (...all: (number | string)[]): object[] =>
  all.map((each) => N(String(each)));
export const vector = (...all: (number | string)[]): object => ({ L: numbers(...all) });
export const only = (Item: object, Score = 0): object => ({ SearchResults: [{ Item, Score }] });

const page = 'VectorSearchWorkingWith';
export const finds = (says: string, steps: readonly Step[], answer: object): Case => {
  return { says, page, steps, answer, isEventual: true };
};
export const refuses = (
  says: string,
  steps: readonly Step[],
  message: string,
  name = 'Validation',
): Case => {
  return { says, page, steps, refused: [`${name}Exception`, message] };
};

export const listed = '1 validation error detected';
