/** Cases for vector searches, and for writes to a table with vector indexes. */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalid, N, S } from './parts.ts';
import { finds, listed, numbers, only, refuses, TableName, vector } from './vectorParts.ts';

const keyOf = (id: string): object => ({ ...key, id: S(id) });
const itemOf = (id: string, more: object = {}): object => ({ ...keyOf(id), shop: key.k, ...more });
const put = (id: string, v: object, more: object = {}, request: object = {}): Step => [
  'PutItem',
  { TableName, Item: itemOf(id, { v, ...more }), ...request },
];
const update = (id: string, UpdateExpression: string, more: object = {}): Step => [
  'UpdateItem',
  { TableName, Key: keyOf(id), UpdateExpression, ...more },
];
const setting = (value: object): object => ({ ExpressionAttributeValues: { ':a': value } });
const search = (more: object = {}): Step => [
  'SearchVectors',
  {
    TableName,
    IndexName: 'euclidean',
    SearchVector: numbers(1, 0),
    TopK: 10,
    SearchConditionExpression: 'shop = :a',
    ...setting(key.k),
    ...more,
  },
];
const ids = (IndexName: string, more: object = {}): Step =>
  search({ IndexName, ProjectionExpression: 'id', ...more });
const scores = (all: Readonly<Record<string, number>>): object => ({
  SearchResults: Object.entries(all).map(([id, Score]) => ({ Item: { id: S(id) }, Score })),
});

const three = [put('far', vector(10, 0)), put('back', vector(-1, 0)), put('up', vector(1, 0.75))];
const two = [put('a', vector(1, 0)), put('b', vector(2, 0), { brand: S('x') })];
const titled = put('a', vector(1, 0), { title: S('t'), price: N('1'), brand: S('x') });

const searches: readonly Case[] = [
  finds(
    'EUCLIDEAN - Returns the items with the k smallest scores.',
    [...three, ids('euclidean')],
    scores({ up: 0.75, back: 2, far: 9 }),
  ),
  finds(
    'COSINE - Scores range from 0 (identical) to 2 (opposite).',
    [three[0]!, three[1]!, put('up', vector(0, 3)), ids('cosine')],
    scores({ far: 0, up: 1, back: 2 }),
  ),
  finds(
    'DOT_PRODUCT - Returns the items with the k highest scores.',
    [...three, ids('product')],
    scores({ far: 10, up: 1, back: -1 }),
  ),
  finds(
    'TopK: The number of most similar results to return.',
    [...three, ids('euclidean', { TopK: 2 })],
    scores({ up: 0.75, back: 2 }),
  ),
  finds('a search without matching items returns no results', [search()], { SearchResults: [] }),
  finds(
    'a result omits the vector unless the search projects it',
    [titled, search()],
    only(itemOf('a', { title: S('t'), price: N('1'), brand: S('x') })),
  ),
  finds(
    'KEYS_ONLY projects the keys and the search schema attributes',
    [titled, search({ IndexName: 'cosine' })],
    only(itemOf('a', { brand: S('x') })),
  ),
  finds(
    'Only attributes projected into the vector index can be retrieved.',
    [titled, search({ IndexName: 'product', ProjectionExpression: 'title, price' })],
    only({ title: S('t') }, 1),
  ),
  finds(
    'Higher-precision values are accepted but lose precision when replicated to the index.',
    [
      put('a', vector(16_777_217, '0.1000000001')),
      search({ IndexName: 'product', ProjectionExpression: 'v' }),
    ],
    only({ v: vector(16_777_216, 0.1) }, 16_777_216),
  ),
  finds(
    'the table stores a vector at full precision',
    [put('a', vector(1, '0.1000000001')), ['GetItem', { TableName, Key: keyOf('a') }]],
    { Item: itemOf('a', { v: vector(1, '0.1000000001') }) },
  ),
  finds(
    'Inline filters are optional in the SearchConditionExpression.',
    [...two, ids('euclidean')],
    scores({ a: 0, b: 1 }),
  ),
  finds(
    'a filter is applied before TopK',
    [
      ...two,
      ids('euclidean', {
        TopK: 1,
        SearchConditionExpression: 'brand = :b AND shop = :a',
        ExpressionAttributeValues: { ':a': key.k, ':b': S('x') },
      }),
    ],
    scores({ b: 1 }),
  ),
  finds(
    'updating a vector updates its index entry',
    [...two, update('a', 'SET v[0] = :a', setting(N('5'))), ids('euclidean')],
    scores({ b: 1, a: 4 }),
  ),
  ...['REMOVE v', 'REMOVE shop'].map((expression) =>
    finds(
      `an item leaves the index after ${expression}`,
      [...two, update('a', expression), ids('euclidean')],
      scores({ b: 1 }),
    ),
  ),
  finds(
    'a deleted item leaves the index',
    [...two, ['DeleteItem', { TableName, Key: keyOf('a') }], ids('euclidean')],
    scores({ b: 1 }),
  ),
  finds(
    'items written by a transaction are indexed',
    [['TransactWriteItems', { TransactItems: two.map(([, Put]) => ({ Put })) }], ids('euclidean')],
    scores({ a: 0, b: 1 }),
  ),
];

const condition = (SearchConditionExpression: string): Step =>
  search({ SearchConditionExpression });
const ofCondition = 'Invalid SearchConditionExpression: ';

const refusedSearches: readonly Case[] = [
  refuses(
    'TopK is at most 100',
    [search({ TopK: 101 })],
    "Provided TopK value '101' is out of valid range. The value must be between 1 and 100 inclusive",
  ),
  refuses('TopK: Minimum value of 1.', [search({ TopK: 0 })], listed),
  refuses('SearchVector: Minimum number of 1 item.', [search({ SearchVector: [] })], listed),
  refuses(
    'The number of dimensions must match',
    [search({ SearchVector: numbers(1, 2, 3) })],
    'Input search vector dimension 3 does not match vector index dimension 2',
  ),
  ...[S('1'), N('1e39'), vector(1, 2)].map((wrong) =>
    refuses(
      `Each element is a 32-bit floating point number, not ${JSON.stringify(wrong)}`,
      [search({ SearchVector: [N('1'), wrong] })],
      'Search vector contains invalid values',
    ),
  ),
  refuses(
    'a search must specify the HASH attribute',
    [search({ SearchConditionExpression: undefined, ExpressionAttributeValues: undefined })],
    'SearchConditionExpression must be provided when SearchSchema has a HASH key',
  ),
  refuses(
    'an inline filter does not replace the HASH condition',
    [condition('brand = :a')],
    'SearchConditionExpression',
  ),
  ...['shop <> :a', 'shop < :a', 'shop IN (:a)', 'shop = :a AND brand >= :a'].map((text) =>
    refuses(
      `only the equality operator is allowed: ${text}`,
      [condition(text)],
      `${ofCondition}Invalid comparator used in SearchConditionExpression`,
    ),
  ),
  ...['shop = :a OR brand = :a', 'NOT shop = :a', 'shop.x = :a', 'shop = :a AND shop = :a'].map(
    (text) => refuses(`rejects the search condition: ${text}`, [condition(text)], ofCondition),
  ),
  refuses(
    'a condition can only use attributes from the search schema',
    [condition('shop = :a AND title = :a')],
    'SearchConditionExpression must not contain',
  ),
  refuses('a condition value must have the type of its attribute', [search(setting(N('1')))], invalid),
  refuses(
    'rejects a nonexistent index',
    [search({ IndexName: 'none' })],
    'The table does not have the specified index: none',
  ),
  refuses('rejects a nonexistent table', [search({ TableName: 'none' })], '', 'ResourceNotFound'),
  refuses(
    'Vector indexes do not support Query',
    [
      [
        'Query',
        { TableName, IndexName: 'cosine', KeyConditionExpression: 'shop = :a', ...setting(key.k) },
      ],
    ],
    'Query operation not supported on this index type.',
  ),
  refuses(
    'Vector indexes do not support Scan',
    [['Scan', { TableName, IndexName: 'cosine' }]],
    'Scan operation not supported on this index type.',
  ),
  refuses(
    'Vector indexes are not accessible through PartiQL.',
    [['ExecuteStatement', { Statement: `SELECT * FROM "${TableName}"."cosine"` }]],
    '',
  ),
];

const wrongSize = `${invalid}Invalid size for parameter v, Expected: 2, Actual: 1. IndexName: cosine`;
const indexes = { ReturnConsumedCapacity: 'INDEXES' };
const least = { VectorWriteRequestBytes: 1_024 };
const units = (more: object = {}): object => ({
  ConsumedCapacity: { TableName, CapacityUnits: 1, ...more },
});

const writes: readonly Case[] = [
  refuses('a put must match the dimensions of the index', [put('a', vector(1))], wrongSize),
  refuses('an update must match the dimensions of the index', [two[0]!, update('a', 'REMOVE v[0]')], wrongSize),
  refuses(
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
  ...[S('1'), { NS: ['1', '2'] }, { L: [N('1'), S('2')] }].map((wrong) =>
    refuses(
      `The vector attribute must be a list of numbers, not ${JSON.stringify(wrong)}`,
      [put('a', wrong)],
      `${invalid}Invalid type for parameter v`,
    ),
  ),
  refuses('Vector values must fit in f32.', [put('a', vector(1, '1e39'))], invalid),
  ...[{ shop: N('1') }, { brand: N('1') }, { shop: S('') }].map((wrong) =>
    refuses(
      `search schema attributes must be valid for their defined type, not ${JSON.stringify(wrong)}`,
      [put('a', vector(1, 0), wrong)],
      'One or more parameter values',
    ),
  ),
  finds(
    'a write reports VectorWriteRequestBytes for each affected vector index',
    [put('a', vector(1, 0), {}, indexes)],
    units({
      Table: { CapacityUnits: 1 },
      VectorIndexes: { euclidean: least, cosine: least, product: least },
    }),
  ),
  finds(
    'an index that an update does not affect consumes no capacity',
    [two[0]!, update('a', 'SET price = :a', { ...setting(N('1')), ...indexes })],
    units({ Table: { CapacityUnits: 1 }, VectorIndexes: { euclidean: least } }),
  ),
  finds(
    'TOTAL does not report vector capacity',
    [put('a', vector(1, 0), {}, { ReturnConsumedCapacity: 'TOTAL' })],
    units(),
  ),
  finds('a search consumes at least 1 KB', [search({ ReturnConsumedCapacity: 'TOTAL' })], {
    SearchResults: [],
    ConsumedCapacity: { VectorSearchRequestBytes: 1_024 },
  }),
];

export const vectorSearches: readonly Case[] = [...searches, ...refusedSearches, ...writes];
