/** Tests global secondary indexes whose partition and sort keys each have several attributes. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

type Json = Readonly<Record<string, unknown>>;

const KeySchema = [
  { AttributeName: 'game', KeyType: 'HASH' },
  { AttributeName: 'year', KeyType: 'HASH' },
  { AttributeName: 'round', KeyType: 'RANGE' },
  { AttributeName: 'points', KeyType: 'RANGE' },
];
const types = { k: 'S', game: 'S', year: 'N', round: 'S', points: 'N' };
const table = {
  TableName: 'matches',
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: Object.entries(types).map(([AttributeName, AttributeType]) => {
    return { AttributeName, AttributeType };
  }),
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  GlobalSecondaryIndexes: [
    { IndexName: 'by-game', KeySchema, Projection: { ProjectionType: 'ALL' } },
  ],
};

let endpoint: StartedEndpoint;
const call = async (operation: string, request: object): Promise<Json> =>
  (await sendRequest(endpoint.url, operation, JSON.stringify(request))).json;

const match = (k: string, game: string, round: string, points: string): object => {
  const texts = { k: { S: k }, game: { S: game }, round: { S: round } };
  return { ...texts, year: { N: '2024' }, points: { N: points } };
};
const items = [
  { k: { S: 'f' }, game: { S: 'chess' }, year: { N: '2024' }, round: { S: 'final' } },
  match('a', 'chess', 'final', '9'),
  match('b', 'chess', 'final', '10'),
  match('c', 'chess', 'final\u0000', '1'),
  match('d', 'chess', 'first', '3'),
  match('e', 'go', 'first', '3'),
];

beforeAll(async () => {
  endpoint = await startedEndpoint();
  expect(await call('CreateTable', table)).toHaveProperty('TableDescription');
  for (const Item of items)
    expect(await call('PutItem', { TableName: 'matches', Item })).toEqual({});
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const values = {
  ':game': { S: 'chess' },
  ':year': { N: '2024' },
  ':round': { S: 'final' },
  ':nine': { N: '9' },
  ':ten': { N: '10' },
  ':fi': { S: 'fi' },
};
const query = (condition: string, extra: object = {}): Promise<Json> =>
  call('Query', {
    TableName: 'matches',
    IndexName: 'by-game',
    KeyConditionExpression: condition,
    ...(condition.includes('#year') && { ExpressionAttributeNames: { '#year': 'year' } }),
    ExpressionAttributeValues: Object.fromEntries(
      Object.entries(values).filter(([name]) => condition.includes(name)),
    ),
    ...extra,
  });
const keysIn = ({ Items }: Json): string =>
  (Items as readonly { readonly k: { readonly S: string } }[]).map(({ k }) => k.S).join('');

/** Polls, because the index lags behind its table and a read may reach a lagging replica. */
const expectEventually = (read: () => Promise<string>, expected: string): Promise<void> =>
  expect.poll(read, { timeout: 20_000 }).toBe(expected);

const partition = 'game = :game AND #year = :year';

it.each([
  ['the partition key, ordered by both sort attributes', partition, 'abcd'],
  ['the first sort attribute', `${partition} AND round = :round`, 'ab'],
  ['a prefix of the first sort attribute', `${partition} AND begins_with(round, :fi)`, 'abcd'],
  ['a range of the first sort attribute', `${partition} AND round > :round`, 'cd'],
  [
    'the first sort attribute and a range of the second',
    `${partition} AND round = :round AND points > :nine`,
    'b',
  ],
  ['both sort attributes', `${partition} AND round = :round AND points = :ten`, 'b'],
  ['conditions in any order', `points <= :nine AND round = :round AND ${partition}`, 'a'],
])('queries by %s', async (_, condition, found) => {
  await expectEventually(async () => keysIn(await query(condition)), found);
  const queryReversed = async (): Promise<string> =>
    keysIn(await query(condition, { ScanIndexForward: false }));
  await expectEventually(queryReversed, [...found].toReversed().join(''));
});

it.each([
  ['that omits part of the partition key', 'game = :game', 'missed key schema element: year'],
  ['with a range of the partition key', 'game = :game AND #year > :year', 'not supported'],
  [
    'that skips a sort attribute',
    `${partition} AND points = :ten`,
    'attributes round must have equality',
  ],
  [
    'with a range before the last attribute',
    `${partition} AND round > :round AND points = :ten`,
    'attributes round must have equality',
  ],
])('rejects a query %s', async (_, condition, message) => {
  const { message: actual } = await query(condition);
  expect(actual).toMatch(/^(Query (key )?condition|RANGE key)/);
  expect(actual).toContain(message);
});

async function readAllPages(): Promise<string> {
  let [found, start] = ['', undefined as unknown];
  do {
    const page = await query(partition, {
      Limit: 1,
      ...(start !== undefined && { ExclusiveStartKey: start }),
    });
    found += keysIn(page);
    start = page['LastEvaluatedKey'];
  } while (start !== undefined);
  return found;
}

it('resumes from the end of a page', () => expectEventually(readAllPages, 'abcd'));

it('omits an item that lacks one of the key attributes', async () => {
  const scan = { TableName: 'matches', IndexName: 'by-game' };
  const scanAllKeys = async (): Promise<string> =>
    [...keysIn(await call('Scan', scan))].sort().join('');
  await expectEventually(scanAllKeys, 'abcde');
});

it('describes the key schema as it was defined', async () => {
  const { Table } = await call('DescribeTable', { TableName: 'matches' });
  expect(Table).toMatchObject({ GlobalSecondaryIndexes: [{ IndexName: 'by-game', KeySchema }] });
});

it('reads the index with PartiQL', async () => {
  const Statement = `SELECT * FROM matches."by-game" WHERE game = 'chess' AND round = 'first'`;
  await expectEventually(async () => keysIn(await call('ExecuteStatement', { Statement })), 'd');
});

it('orders PartiQL results within a partition of the index', async () => {
  const where = `game = 'chess' AND "year" = 2024 AND round = 'final' AND points > 1`;
  const Statement = `SELECT * FROM matches."by-game" WHERE ${where} ORDER BY points DESC`;
  await expectEventually(async () => keysIn(await call('ExecuteStatement', { Statement })), 'ba');
});

it.each([
  ['a table', { ...table, TableName: 'other', KeySchema, GlobalSecondaryIndexes: undefined }],
  [
    'an index with a sort attribute before a partition attribute',
    {
      ...table,
      TableName: 'other',
      GlobalSecondaryIndexes: [
        {
          IndexName: 'wrong',
          KeySchema: [0, 2, 1, 3].map((i) => KeySchema[i]),
          Projection: { ProjectionType: 'ALL' },
        },
      ],
    },
  ],
])('rejects multi-attribute keys for %s', async (_, request) => {
  expect(String((await call('CreateTable', request))['__type'])).toContain('ValidationException');
});

it('resumes from the end of a page when all keys have the maximum length', async () => {
  const TableName = 'long';
  const names = ['a', 'b', 'c', 'd'];
  const B = (byte: number): object => ({ B: Buffer.alloc(1_024, byte).toString('base64') });
  // NUL takes the most space in an encoded key.
  const S = '\0'.repeat(1_024);
  const range = names.map((AttributeName) => ({ AttributeName, KeyType: 'RANGE' }));
  const hash = { AttributeName: 'k', KeyType: 'HASH' };
  const created = await call('CreateTable', {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: ['k', 's', ...names].map((AttributeName) => {
      return { AttributeName, AttributeType: names.includes(AttributeName) ? 'S' : 'B' };
    }),
    KeySchema: [hash, { AttributeName: 's', KeyType: 'RANGE' }],
    GlobalSecondaryIndexes: [
      { IndexName: 'by-all', KeySchema: [hash, ...range], Projection: { ProjectionType: 'ALL' } },
    ],
  });
  expect(created).toHaveProperty('TableDescription');
  const sortAttributes = Object.fromEntries(names.map((name) => [name, { S }]));
  for (const byte of [253, 254, 255])
    expect(
      await call('PutItem', { TableName, Item: { k: B(1), s: B(byte), ...sortAttributes } }),
    ).toEqual({});
  const pageCounts = async (): Promise<readonly unknown[]> => {
    const found: unknown[] = [];
    let start: object = {};
    for (;;) {
      const page = await call('Scan', { TableName, IndexName: 'by-all', Limit: 1, ...start });
      found.push(page['Count'] ?? page);
      const { LastEvaluatedKey: last } = page;
      if (last === undefined) return found;
      start = { ExclusiveStartKey: last };
    }
  };
  await expect.poll(pageCounts, { timeout: 20_000 }).toEqual([1, 1, 1, 0]);
});
