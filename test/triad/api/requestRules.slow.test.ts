/** Validation rules that span several operations, checked on each of them with the exact message. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Json } from '../../../src/api/errors.ts';
import type { Step } from './cases/case.ts';
import { sharedGlobalIndexTables } from './cases/indexReads.ts';
import { legacyCondition, N, one, S } from './cases/builders.ts';
import * as vectors from './cases/vectorBuilders.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const validationErrorPrefix = '1 validation error detected: ';
const malformedPrefix = "Statement wasn't well formed, can't be processed: ";
const TableName = 'rules';
const Key = { k: S('a'), s: S('b') };
const byKey = "WHERE k = 'a' AND s = 'b'";
const polling = { timeout: 30_000 };

let endpoint: StartedEndpoint;
const call = async ([operation, request]: Step): Promise<Json> =>
  (await sendRequest(endpoint.url, operation, JSON.stringify(request))).json;

/** Returns 'ok', or the message of a ValidationException. */
async function validationResultOf(step: Step): Promise<unknown> {
  const { __type, message } = await call(step);
  if (__type === undefined) return 'ok';
  expect(__type).toMatch(/#ValidationException$/);
  return message;
}

const sql = (Statement: string, Parameters?: readonly object[]): Step => [
  'ExecuteStatement',
  { Statement, Parameters, ConsistentRead: true },
];
const update = (UpdateExpression: string, value: object): Step => [
  'UpdateItem',
  { TableName, Key, UpdateExpression, ExpressionAttributeValues: { ':v': value } },
];
const transact = (action: object): Step => ['TransactWriteItems', { TransactItems: [action] }];
const nestedLists = (count: number): object =>
  count === 0 ? one : { L: [nestedLists(count - 1)] };

beforeAll(async () => {
  endpoint = await startedEndpoint();
  const multiKeyIndex = {
    IndexName: 'wide',
    KeySchema: [...'gts'].map((AttributeName, i) => ({
      AttributeName,
      KeyType: i === 0 ? 'HASH' : 'RANGE',
    })),
    Projection: { ProjectionType: 'KEYS_ONLY' },
  };
  await call([
    'CreateTable',
    { ...sharedGlobalIndexTables[0], TableName, GlobalSecondaryIndexes: [multiKeyIndex] },
  ]);
  const Item = { ...Key, g: S('g'), t: S('t'), n: one, yes: { BOOL: true }, m: { M: {} } };
  expect(await validationResultOf(['PutItem', { TableName, Item }])).toBe('ok');
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

function requestsUsingValue(value: object, id: string): readonly Step[] {
  const Item = { ...Key, k: S('values'), value };
  const operands = { TableName, ExpressionAttributeValues: { ':v': value } };
  return [
    ['PutItem', { TableName, Item }],
    update('SET a = :v', value),
    ['UpdateItem', { TableName, Key, AttributeUpdates: { a: { Value: value } } }],
    ['DeleteItem', { ...operands, Key: { ...Key, k: S('none') }, ConditionExpression: 'a <> :v' }],
    ['BatchWriteItem', { RequestItems: { [TableName]: [{ PutRequest: { Item } }] } }],
    transact({ Put: { TableName, Item } }),
    ['Scan', { ...operands, FilterExpression: 'a = :v' }],
    sql(`INSERT INTO rules VALUE {'k': 'values', 's': '${id}', 'a': ?}`, [value]),
    sql(`UPDATE rules SET a = ? ${byKey}`, [value]),
  ];
}

it.each([
  ['lists that are nested too deeply', 'Nesting Levels', nestedLists(31), nestedLists(32)],
  ['too large an exponent', 'Number overflow', N('0e125'), N('0e126')],
  [
    'too small a number in a set',
    'Number underflow',
    { NS: ['-0E-130', '1E-130'] },
    { NS: ['1E-131'] },
  ],
  ['too small an exponent', 'Number underflow', N('0e-130'), N('0e-131')],
])('rejects %s at the same limit in every operation', async (_title, message, valid, invalid) => {
  for (const step of requestsUsingValue(valid, JSON.stringify(valid).slice(0, 20)))
    expect(await validationResultOf(step), step[0]).toBe('ok');
  for (const step of requestsUsingValue(invalid, message)) {
    const text = String(await validationResultOf(step));
    expect(text, step[0]).toContain(message);
    expect(text.startsWith(validationErrorPrefix), step[0]).toBe(
      /^(Put|Update|Delete)Item$/.test(step[0]),
    );
  }
});

it.each([
  ['2e126', 'larger than supported range under root'],
  ['[1, -1e-131]', 'smaller than supported range under root'],
  ['1'.repeat(39), 'significant digits in a Number under root'],
])('locates the invalid number literal %s in a statement', async (literal, ending) => {
  expect(
    await validationResultOf(sql(`SELECT k FROM rules ${byKey} AND n = ${literal}`)),
  ).toContain(ending);
  expect(await validationResultOf(sql(`UPDATE rules SET n = ${literal} ${byKey}`))).toContain(
    ending,
  );
});

it('rejects two conditions on one key', async () => {
  const KeyConditionExpression = 'k = :v AND s > :v AND s < :v';
  const ExpressionAttributeValues = { ':v': S('a') };
  expect(
    await validationResultOf([
      'Query',
      { TableName, KeyConditionExpression, ExpressionAttributeValues },
    ]),
  ).toMatch(/^Invalid KeyConditionExpression: KeyConditionExpressions must only contain one/);
});

it.each([
  ['ListStreams', 'ExclusiveStartStreamArn'],
  ['ListBackups', 'ExclusiveStartBackupArn'],
])('%s rejects a start that is not an ARN of the right kind', async (operation, parameter) => {
  for (const start of ['q'.repeat(50), 'arn:aws:dynamodb:local:000000000000:table/rules'])
    expect(await validationResultOf([operation, { [parameter]: start }])).toBe(
      `Invalid ${parameter}`,
    );
});

it('neither offers nor accepts a start key for a query of a table without a sort key', async () => {
  const [table, Item] = [{ TableName: 'unsorted' }, { k: S('a') }];
  await call([
    'CreateTable',
    {
      ...table,
      BillingMode: 'PAY_PER_REQUEST',
      KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    },
  ]);
  await expect.poll(() => call(['PutItem', { ...table, Item }]), polling).toEqual({});
  const query = {
    ...table,
    KeyConditionExpression: 'k = :k',
    ExpressionAttributeValues: { ':k': Item.k },
    ConsistentRead: true,
    Limit: 1,
  };
  expect(await call(['Query', query])).toEqual({ Count: 1, ScannedCount: 1, Items: [Item] });
  expect(await validationResultOf(['Query', { ...query, ExclusiveStartKey: Item }])).toBe(
    'The query can return at most one row and cannot be restarted',
  );
});

const nestedCondition = (depth: number): string =>
  `${'NOT ('.repeat(depth)}k <> s${')'.repeat(depth)}`;
const conditional = (ConditionExpression: string): object => ({
  TableName,
  Key,
  ConditionExpression,
});
const emptyExpressionMessage = 'Invalid ConditionExpression: The expression can not be empty;';
const tooManyOperatorsMessage = 'The expression contains too many operators; operator count: 301';
const itemTooLargeMessage = 'Item size to update has exceeded the maximum allowed size';
const misusedFunctionMessage =
  'The function is not allowed to be used this way in an expression; function: list_append';
const needsIndexMessage =
  'ALL_PROJECTED_ATTRIBUTES can be used only when Querying using an IndexName';
const overHalfItemLimit = S('x'.repeat(210_000));
const equalTo = (text: string): object => legacyCondition('EQ', S(text));
const query = (extra: object): Step => [
  'Query',
  { TableName, KeyConditions: { k: equalTo('a') }, ...extra },
];
const StreamArn = 'arn:aws:dynamodb:local:000000000000:table/rules/stream/label';
const limitExceededMessage = (limit: number): string =>
  `${validationErrorPrefix}Value '${limit + 1}' at 'limit' failed to satisfy constraint: Member must have value less than or equal to ${limit}`;

it.each<readonly [string, string, Step]>([
  [
    'rejects an empty condition in PutItem',
    validationErrorPrefix + emptyExpressionMessage,
    ['PutItem', { ...conditional(''), Item: Key }],
  ],
  [
    'rejects an empty condition in UpdateItem',
    validationErrorPrefix + emptyExpressionMessage,
    ['UpdateItem', conditional('')],
  ],
  [
    'rejects an empty condition in DeleteItem',
    validationErrorPrefix + emptyExpressionMessage,
    ['DeleteItem', conditional('')],
  ],
  [
    'rejects an empty condition in a transaction',
    emptyExpressionMessage,
    transact({ Delete: conditional('') }),
  ],
  [
    'rejects a Query for projected attributes without an index',
    validationErrorPrefix + needsIndexMessage,
    query({ Select: 'ALL_PROJECTED_ATTRIBUTES' }),
  ],
  [
    'rejects a Scan for projected attributes without an index',
    needsIndexMessage,
    ['Scan', { TableName, Select: 'ALL_PROJECTED_ATTRIBUTES' }],
  ],
  [
    'rejects a PutItem of an oversized item',
    'Item size has exceeded the maximum allowed size',
    ['PutItem', { TableName, Item: { ...Key, a: overHalfItemLimit, b: overHalfItemLimit } }],
  ],
  [
    'rejects an attribute value without a type',
    'Supplied AttributeValue is empty, must contain exactly one of the supported datatypes',
    ['PutItem', { TableName, Item: { a: {} } }],
  ],
  [
    'accepts a deeply nested condition within the operator limit',
    'ok',
    ['UpdateItem', conditional(nestedCondition(298))],
  ],
  [
    'accepts a deeply nested PartiQL condition within the operator limit',
    'ok',
    sql(`UPDATE rules SET n = 1 ${byKey} AND ${nestedCondition(294)}`),
  ],
  [
    'rejects a condition with too many operators',
    `${validationErrorPrefix}Invalid ConditionExpression: ${tooManyOperatorsMessage}`,
    ['UpdateItem', conditional(nestedCondition(600))],
  ],
  [
    'rejects a PartiQL condition with too many operators',
    tooManyOperatorsMessage,
    sql(`SELECT * FROM rules WHERE ${nestedCondition(300)}`),
  ],
  [
    'rejects a nested list_append in an update expression',
    `${validationErrorPrefix}Invalid UpdateExpression: ${misusedFunctionMessage}`,
    update('SET a = list_append(:v, list_append(:v, :v))', nestedLists(1)),
  ],
  [
    'rejects a nested list_append in PartiQL',
    misusedFunctionMessage,
    sql(`UPDATE rules SET a = list_append(list_append(a, [1]), [2]) ${byKey}`),
  ],
  [
    'rejects an update that makes the item too large',
    itemTooLargeMessage,
    update('SET n = if_not_exists(n, :v), m = if_not_exists(m, :v)', overHalfItemLimit),
  ],
  [
    'rejects a PartiQL update that makes the item too large',
    itemTooLargeMessage,
    sql(`UPDATE rules SET a = ?, b = ? ${byKey} AND n = 0`, [overHalfItemLimit, overHalfItemLimit]),
  ],
  [
    'accepts an update that nests a value up to the depth limit',
    'ok',
    update('SET m.a = :v', nestedLists(30)),
  ],
  [
    'rejects an update that nests a value beyond the depth limit',
    'Nesting Levels have exceeded supported limits: Attributes in the item have nested levels beyond supported limit',
    update('SET m.a = :v', nestedLists(31)),
  ],
  [
    'accepts KeyConditions on three key attributes of an index',
    'ok',
    query({
      IndexName: 'wide',
      KeyConditions: { g: equalTo('g'), t: equalTo('t'), s: equalTo('b') },
    }),
  ],
  [
    'rejects a start key of the wrong type',
    'The provided key element does not match the schema',
    query({ ExclusiveStartKey: { ...Key, s: one } }),
  ],
  [
    'rejects a Query with a Limit of 0',
    `${validationErrorPrefix}Value at 'Limit' failed to satisfy constraint: Member must have value greater than or equal to 1`,
    query({ Limit: 0 }),
  ],
  [
    'rejects a ListStreams Limit above 100',
    limitExceededMessage(100),
    ['ListStreams', { Limit: 101 }],
  ],
  [
    'rejects a DescribeStream Limit above 100',
    limitExceededMessage(100),
    ['DescribeStream', { StreamArn, Limit: 101 }],
  ],
  [
    'rejects a GetRecords Limit above 1,000',
    limitExceededMessage(1_000),
    ['GetRecords', { ShardIterator: 'x', Limit: 1_001 }],
  ],
  [
    'rejects a shard filter without a shard id',
    `${validationErrorPrefix}Value null at 'shardFilter.shardId' failed to satisfy constraint: Member must not be null`,
    ['DescribeStream', { StreamArn, ShardFilter: { Type: 'CHILD_SHARDS' } }],
  ],
  [
    'rejects a vector index that projects an attribute twice',
    'One or more parameter values were invalid: Duplicate element in NonKeyAttributes: a',
    vectors.createTable('twice', [
      vectors.index('index', {
        Projection: { ProjectionType: 'INCLUDE', NonKeyAttributes: ['a', 'a'] },
      }),
    ]),
  ],
  [
    'rejects an EXISTS without a condition beyond the key',
    'EXISTS() must contain a single item read with additional condition',
    [
      'ExecuteTransaction',
      { TransactStatements: [{ Statement: `EXISTS(SELECT * FROM rules ${byKey})` }] },
    ],
  ],
])('%s', async (_title, expected, step) => {
  expect(await validationResultOf(step)).toBe(expected);
});

it.each(['local', 'wide'])(
  'scans index %s as if unprojected attributes were missing',
  async (IndexName) => {
    const scan = (FilterExpression: string): Promise<Json> =>
      call(['Scan', { TableName, IndexName, FilterExpression }]);
    await expect.poll(() => scan('attribute_not_exists(n)'), polling).toHaveProperty('Count', 1);
    expect(await scan('attribute_exists(n)')).toMatchObject({ Count: 0, ScannedCount: 1 });
  },
);

describe('PartiQL', () => {
  it.each([
    ['yes IS BOOL AND n IS NUMERIC AND m IS TUPLE AND m IS STRUCT AND n IS NOT BLOB', 1],
    ['n IS NUMBER AND m IS MAP AND n IS NOT BINARY', 1],
    ["s > '' AND s IN ['', 'b']", 1],
    ['attribute_exists(n) = true', 1],
    ['false = attribute_exists(n)', 0],
    ["begins_with(s, 'x') <> true", 1],
    ["contains(s, 'b') = yes", 1],
    ['attribute_exists(x) = attribute_exists(y)', 1],
    ['attribute_exists(x) = y', 0],
    ['attribute_exists(n) IN [1, false]', 0],
  ])('evaluates %s', async (condition, count) => {
    const { Items } = await call(sql(`SELECT k FROM rules ${byKey} AND ${condition}`));
    expect(Items).toHaveLength(count);
  });

  it('updates with FROM first, binding parameters in the order written', async () => {
    const statement = "FROM rules WHERE k = ? AND s = 'b' SET z = ? RETURNING MODIFIED NEW *";
    expect(await call(sql(statement, [Key.k, one]))).toEqual({ Items: [{ z: one }] });
  });

  it.each([
    ['SELECT m."level" FROM rules', 'ok'],
    ['SELECT m.level FROM rules', `${malformedPrefix}Invalid path dot component`],
    ['SELECT * FROM rules WHERE m.order = 1', `${malformedPrefix}Invalid path dot component`],
    ['SELECT * FROM rules WHERE n IS ODD', `${malformedPrefix}Expected type name`],
    [`FROM rules ${byKey}`, `${malformedPrefix}Expected data manipulation`],
    ['SELECT k AS x FROM rules', 'Aliasing is not supported'],
    [`DELETE FROM rules r ${byKey}`, 'Aliasing is not supported'],
    ['SELECT max(n) FROM rules', 'Unexpected path component at 1:8:3'],
    ['SELECT * FROM rules\nWHERE odd(n)', 'Unrecognized function: odd at 2:7:3'],
    ['SELECT * FROM rules.""', 'Path component cannot be an empty string'],
    ['SELECT * FROM rules.wide.x', 'A path may contain at most 2 components in the FROM clause'],
    ['SELECT * FROM rules.other', 'The table does not have the specified index'],
    [
      'SELECT * FROM rules.wide',
      'Strongly consistent read is not supported on Global Secondary Indexes',
    ],
    ['SELECT * FROM rules WHERE n = <<>>', 'Empty bags are not supported'],
    [
      `UPDATE rules SET n = set_add(n, 1) ${byKey}`,
      'The second argument to SET_ADD must be a value with type SET at 1:30:1',
    ],
    [
      `DELETE FROM rules ${byKey} RETURNING ALL NEW *`,
      'Invalid returning clause: RETURNING ALL NEW *. Only RETURNING ALL OLD * is allowed in DELETE statements.',
    ],
  ])('responds to %s', async (statement, expected) => {
    expect(await validationResultOf(sql(statement))).toBe(expected);
  });
});

it('filters a vector search by the order of numbers, but not of strings', async () => {
  const SearchSchema = [vectors.searchSchemaElement('n'), vectors.searchSchemaElement('t')];
  const AttributeDefinitions = [...'knt'].map((AttributeName) => ({
    AttributeName,
    AttributeType: AttributeName === 'n' ? 'N' : 'S',
  }));
  await call(
    vectors.createTable('shop', [vectors.index('near', { SearchSchema })], {
      AttributeDefinitions,
    }),
  );
  for (const n of [5, 10])
    await call(sql(`INSERT INTO shop VALUE {'k': '${n}', 'n': ${n}, 'v': [0, 0]}`));
  const search = (SearchConditionExpression: string, value: object): Step => [
    'SearchVectors',
    {
      TableName: 'shop',
      IndexName: 'near',
      SearchVector: vectors.numbers(0, 0),
      TopK: 5,
      ProjectionExpression: 'k',
      SearchConditionExpression,
      ExpressionAttributeValues: { ':v': value },
    },
  ];
  await expect
    .poll(() => call(search('n >= :v', N('5'))), polling)
    .toHaveProperty('SearchResults.length', 2);
  expect(await call(search('n < :v', N('10')))).toEqual(vectors.singleResult({ k: S('5') }));
  expect(await call(search(':v < n', N('5')))).toEqual(vectors.singleResult({ k: S('10') }));
  expect(await validationResultOf(search('t < :v', S('a')))).toContain(
    'only on Number (N) attributes',
  );
});
