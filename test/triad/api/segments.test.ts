/** Tests parallel scans, in which each client reads one segment. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

type Json = Readonly<Record<string, unknown>>;

const TableName = 'wide';
const keySchemaWith = (sort: string): object[] => [
  { AttributeName: 'k', KeyType: 'HASH' },
  { AttributeName: sort, KeyType: 'RANGE' },
];
const table = {
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  KeySchema: keySchemaWith('s'),
  AttributeDefinitions: ['k', 's', 't'].map((AttributeName) => {
    return { AttributeName, AttributeType: 'S' };
  }),
  LocalSecondaryIndexes: [
    { IndexName: 'by-t', KeySchema: keySchemaWith('t'), Projection: { ProjectionType: 'ALL' } },
  ],
};
const names = Array.from({ length: 75 }, (_, i) => `name ${i}`);

let endpoint: StartedEndpoint;
const call = async (operation: string, request: object): Promise<Json> =>
  (await sendRequest(endpoint.url, operation, JSON.stringify({ TableName, ...request }))).json;

beforeAll(async () => {
  endpoint = await startedEndpoint();
  await call('CreateTable', table);
  const s = { S: 'x' };
  await Promise.all(names.map((S) => call('PutItem', { Item: { k: { S }, s, t: s } })));
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

/** Follows all pages, and returns the partition keys. */
async function scan(request: object): Promise<readonly string[]> {
  const found: string[] = [];
  let start: object = {};
  for (;;) {
    const page = await call('Scan', { ConsistentRead: true, Limit: 4, ...request, ...start });
    for (const { k } of page['Items'] as readonly { readonly k: { readonly S: string } }[])
      found.push(k.S);
    const { LastEvaluatedKey: last } = page;
    if (last === undefined) return found;
    start = { ExclusiveStartKey: last };
  }
}

it.each([
  ['a table', 1, {}],
  ['a table', 3, {}],
  ['a table', 8, {}],
  ['a local index', 5, { IndexName: 'by-t' }],
])('a parallel scan divides the items of %s among %i segments', async (_, TotalSegments, extra) => {
  const segments = await Promise.all(
    Array.from({ length: TotalSegments }, (_each, Segment) =>
      scan({ Segment, TotalSegments, ...extra }),
    ),
  );
  expect(segments.flat().sort()).toEqual(names.toSorted());
  for (const each of segments)
    expect(each.length).toBeGreaterThan(names.length / TotalSegments / 3);
});

it('a segment rejects a start key from another segment', async () => {
  const firstSegment = { Segment: 0, TotalSegments: 2, ConsistentRead: true };
  const { LastEvaluatedKey } = await call('Scan', { ...firstSegment, Limit: 1 });
  const startKey = { ExclusiveStartKey: LastEvaluatedKey };
  expect(await call('Scan', { ...firstSegment, ...startKey })).not.toHaveProperty('__type');
  const { message } = await call('Scan', { Segment: 1, TotalSegments: 2, ...startKey });
  expect(message).toMatch(/^The provided starting key is invalid: Invalid ExclusiveStartKey/);
});

it('a segment is empty if there are far more segments than items', async () => {
  const last = { Segment: 999_999, TotalSegments: 1_000_000 };
  expect(await call('Scan', last)).toEqual({ Items: [], Count: 0, ScannedCount: 0 });
});
