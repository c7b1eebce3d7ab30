/** Cases for vector searches, and for writes to a table with vector indexes. */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalidValuesPrefix, N, S } from './builders.ts';
import {
  eventualCase,
  validationErrorPrefix,
  numbers,
  singleResult,
  errorCase,
  TableName,
  vector,
} from './vectorBuilders.ts';

const keyOf = (id: string): object => ({ ...key, id: S(id) });
const itemOf = (id: string, extra: object = {}): object => ({
  ...keyOf(id),
  shop: key.k,
  ...extra,
});
const put = (id: string, v: object, extra: object = {}, request: object = {}): Step => [
  'PutItem',
  { TableName, Item: itemOf(id, { v, ...extra }), ...request },
];
const update = (id: string, UpdateExpression: string, extra: object = {}): Step => [
  'UpdateItem',
  { TableName, Key: keyOf(id), UpdateExpression, ...extra },
];
const withValue = (value: object): object => ({ ExpressionAttributeValues: { ':a': value } });
const search = (extra: object = {}): Step => [
  'SearchVectors',
  {
    TableName,
    IndexName: 'euclidean',
    SearchVector: numbers(1, 0),
    TopK: 10,
    SearchConditionExpression: 'shop = :a',
    ...withValue(key.k),
    ...extra,
  },
];
const searchIds = (IndexName: string, extra: object = {}): Step =>
  search({ IndexName, ProjectionExpression: 'id', ...extra });
const scores = (scoresById: Readonly<Record<string, number>>): object => ({
  SearchResults: Object.entries(scoresById).map(([id, Score]) => ({ Item: { id: S(id) }, Score })),
});

const putThreeItems = [
  put('far', vector(10, 0)),
  put('back', vector(-1, 0)),
  put('up', vector(1, 0.75)),
];
const putTwoItems = [put('a', vector(1, 0)), put('b', vector(2, 0), { brand: S('x') })];
const putWithTitle = put('a', vector(1, 0), { title: S('t'), price: N('1'), brand: S('x') });

const searches: readonly Case[] = [
  eventualCase(
    'EUCLIDEAN - Returns the items with the k smallest scores.',
    [...putThreeItems, searchIds('euclidean')],
    scores({ up: 0.75, back: 2, far: 9 }),
  ),
  eventualCase(
    'COSINE - Scores range from 0 (identical) to 2 (opposite).',
    [putThreeItems[0]!, putThreeItems[1]!, put('up', vector(0, 3)), searchIds('cosine')],
    scores({ far: 0, up: 1, back: 2 }),
  ),
  eventualCase(
    'DOT_PRODUCT - Returns the items with the k highest scores.',
    [...putThreeItems, searchIds('product')],
    scores({ far: 10, up: 1, back: -1 }),
  ),
  eventualCase(
    'TopK: The number of most similar results to return.',
    [...putThreeItems, searchIds('euclidean', { TopK: 2 })],
    scores({ up: 0.75, back: 2 }),
  ),
  eventualCase('a search without matching items returns no results', [search()], {
    SearchResults: [],
  }),
  eventualCase(
    'a result omits the vector unless the search projects it',
    [putWithTitle, search()],
    singleResult(itemOf('a', { title: S('t'), price: N('1'), brand: S('x') })),
  ),
  eventualCase(
    'KEYS_ONLY projects the keys and the search schema attributes',
    [putWithTitle, search({ IndexName: 'cosine' })],
    singleResult(itemOf('a', { brand: S('x') })),
  ),
  eventualCase(
    'Only attributes projected into the vector index can be retrieved.',
    [putWithTitle, search({ IndexName: 'product', ProjectionExpression: 'title, price' })],
    singleResult({ title: S('t') }, 1),
  ),
  eventualCase(
    'Higher-precision values are accepted but lose precision when replicated to the index.',
    [
      put('a', vector(16_777_217, '0.1000000001')),
      search({ IndexName: 'product', ProjectionExpression: 'v' }),
    ],
    singleResult({ v: vector(16_777_216, 0.1) }, 16_777_216),
  ),
  eventualCase(
    'the table stores a vector at full precision',
    [put('a', vector(1, '0.1000000001')), ['GetItem', { TableName, Key: keyOf('a') }]],
    { Item: itemOf('a', { v: vector(1, '0.1000000001') }) },
  ),
  eventualCase(
    'Inline filters are optional in the SearchConditionExpression.',
    [...putTwoItems, searchIds('euclidean')],
    scores({ a: 0, b: 1 }),
  ),
  eventualCase(
    'a filter is applied before TopK',
    [
      ...putTwoItems,
      searchIds('euclidean', {
        TopK: 1,
        SearchConditionExpression: 'brand = :b AND shop = :a',
        ExpressionAttributeValues: { ':a': key.k, ':b': S('x') },
      }),
    ],
    scores({ b: 1 }),
  ),
  eventualCase(
    'updating a vector updates its index entry',
    [...putTwoItems, update('a', 'SET v[0] = :a', withValue(N('5'))), searchIds('euclidean')],
    scores({ b: 1, a: 4 }),
  ),
  ...['REMOVE v', 'REMOVE shop'].map((expression) =>
    eventualCase(
      `an item leaves the index after ${expression}`,
      [...putTwoItems, update('a', expression), searchIds('euclidean')],
      scores({ b: 1 }),
    ),
  ),
  eventualCase(
    'a deleted item leaves the index',
    [...putTwoItems, ['DeleteItem', { TableName, Key: keyOf('a') }], searchIds('euclidean')],
    scores({ b: 1 }),
  ),
  eventualCase(
    'items written by a transaction are indexed',
    [
      ['TransactWriteItems', { TransactItems: putTwoItems.map(([, Put]) => ({ Put })) }],
      searchIds('euclidean'),
    ],
    scores({ a: 0, b: 1 }),
  ),
];

const condition = (SearchConditionExpression: string): Step =>
  search({ SearchConditionExpression });
const invalidConditionPrefix = 'Invalid SearchConditionExpression: ';

const invalidSearches: readonly Case[] = [
  errorCase(
    'TopK is at most 100',
    [search({ TopK: 101 })],
    "Provided TopK value '101' is out of valid range. The value must be between 1 and 100 inclusive",
  ),
  errorCase('TopK: Minimum value of 1.', [search({ TopK: 0 })], validationErrorPrefix),
  errorCase(
    'SearchVector: Minimum number of 1 item.',
    [search({ SearchVector: [] })],
    validationErrorPrefix,
  ),
  errorCase(
    'The number of dimensions must match',
    [search({ SearchVector: numbers(1, 2, 3) })],
    'Input search vector dimension 3 does not match vector index dimension 2',
  ),
  ...[S('1'), N('1e39'), vector(1, 2)].map((invalidValue) =>
    errorCase(
      `Each element is a 32-bit floating point number, not ${JSON.stringify(invalidValue)}`,
      [search({ SearchVector: [N('1'), invalidValue] })],
      'Search vector contains invalid values',
    ),
  ),
  errorCase(
    'a search must specify the HASH attribute',
    [search({ SearchConditionExpression: undefined, ExpressionAttributeValues: undefined })],
    'SearchConditionExpression must be provided when SearchSchema has a HASH key',
  ),
  errorCase(
    'an inline filter does not replace the HASH condition',
    [condition('brand = :a')],
    'SearchConditionExpression',
  ),
  ...['shop <> :a', 'shop < :a', 'shop IN (:a)', 'shop = :a AND brand >= :a'].map((text) =>
    errorCase(
      `only the equality operator is allowed: ${text}`,
      [condition(text)],
      `${invalidConditionPrefix}Invalid comparator used in SearchConditionExpression`,
    ),
  ),
  ...['shop = :a OR brand = :a', 'NOT shop = :a', 'shop.x = :a', 'shop = :a AND shop = :a'].map(
    (text) =>
      errorCase(`rejects the search condition: ${text}`, [condition(text)], invalidConditionPrefix),
  ),
  errorCase(
    'a condition can only use attributes from the search schema',
    [condition('shop = :a AND title = :a')],
    'SearchConditionExpression must not contain',
  ),
  errorCase(
    'a condition value must have the type of its attribute',
    [search(withValue(N('1')))],
    invalidValuesPrefix,
  ),
  errorCase(
    'rejects a nonexistent index',
    [search({ IndexName: 'none' })],
    'The table does not have the specified index: none',
  ),
  errorCase('rejects a nonexistent table', [search({ TableName: 'none' })], '', 'ResourceNotFound'),
  errorCase(
    'Vector indexes do not support Query',
    [
      [
        'Query',
        {
          TableName,
          IndexName: 'cosine',
          KeyConditionExpression: 'shop = :a',
          ...withValue(key.k),
        },
      ],
    ],
    'Query operation not supported on this index type.',
  ),
  errorCase(
    'Vector indexes do not support Scan',
    [['Scan', { TableName, IndexName: 'cosine' }]],
    'Scan operation not supported on this index type.',
  ),
  errorCase(
    'Vector indexes are not accessible through PartiQL.',
    [['ExecuteStatement', { Statement: `SELECT * FROM "${TableName}"."cosine"` }]],
    '',
  ),
];

const wrongSize = `${invalidValuesPrefix}Invalid size for parameter v, Expected: 2, Actual: 1. IndexName: cosine`;
const returnIndexCapacity = { ReturnConsumedCapacity: 'INDEXES' };
const minimumCharge = { VectorWriteRequestBytes: 1_024 };
const consumedCapacity = (extra: object = {}): object => ({
  ConsumedCapacity: { TableName, CapacityUnits: 1, ...extra },
});

const writes: readonly Case[] = [
  errorCase('a put must match the dimensions of the index', [put('a', vector(1))], wrongSize),
  errorCase(
    'an update must match the dimensions of the index',
    [putTwoItems[0]!, update('a', 'REMOVE v[0]')],
    wrongSize,
  ),
  errorCase(
    'a batch write must match the dimensions of the index',
    [
      [
        'BatchWriteItem',
        {
          RequestItems: { [TableName]: [{ PutRequest: { Item: itemOf('a', { v: vector(1) }) } }] },
        },
      ],
    ],
    wrongSize,
  ),
  ...[S('1'), { NS: ['1', '2'] }, { L: [N('1'), S('2')] }].map((invalidValue) =>
    errorCase(
      `The vector attribute must be a list of numbers, not ${JSON.stringify(invalidValue)}`,
      [put('a', invalidValue)],
      `${invalidValuesPrefix}Invalid type for parameter v`,
    ),
  ),
  errorCase('Vector values must fit in f32.', [put('a', vector(1, '1e39'))], invalidValuesPrefix),
  ...[{ shop: N('1') }, { brand: N('1') }, { shop: S('') }].map((invalidValue) =>
    errorCase(
      `search schema attributes must be valid for their defined type, not ${JSON.stringify(invalidValue)}`,
      [put('a', vector(1, 0), invalidValue)],
      'One or more parameter values',
    ),
  ),
  eventualCase(
    'a write reports VectorWriteRequestBytes for each affected vector index',
    [put('a', vector(1, 0), {}, returnIndexCapacity)],
    consumedCapacity({
      Table: { CapacityUnits: 1 },
      VectorIndexes: { euclidean: minimumCharge, cosine: minimumCharge, product: minimumCharge },
    }),
  ),
  eventualCase(
    'an index that an update does not affect consumes no capacity',
    [
      putTwoItems[0]!,
      update('a', 'SET price = :a', { ...withValue(N('1')), ...returnIndexCapacity }),
    ],
    consumedCapacity({ Table: { CapacityUnits: 1 }, VectorIndexes: { euclidean: minimumCharge } }),
  ),
  eventualCase(
    'TOTAL does not report vector capacity',
    [put('a', vector(1, 0), {}, { ReturnConsumedCapacity: 'TOTAL' })],
    consumedCapacity(),
  ),
  eventualCase('a search consumes at least 1 KB', [search({ ReturnConsumedCapacity: 'TOTAL' })], {
    SearchResults: [],
    ConsumedCapacity: { VectorSearchRequestBytes: 1_024 },
  }),
];

export const vectorSearches: readonly Case[] = [...searches, ...invalidSearches, ...writes];
