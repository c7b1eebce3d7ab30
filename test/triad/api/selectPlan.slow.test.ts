/**
 * Tests PartiQL SELECT statements that read key ranges: what they return, how they paginate and
 * what they cost. An item's label has two digits, its partition key `p` and its sort key `s`. An
 * expected page is written as `labels:capacity units`.
 */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { Json } from '../../../src/api/errors.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';
import { isLong } from '../../tier.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const numRuns = isLong ? 2_000 : 40;

type Row = Readonly<Record<'p' | 's' | 'x', number>>;
const rows: readonly Row[] = [1, 2].flatMap((p) =>
  [1, 2, 3, 4, 5].map((s) => ({ p, s, x: (p + s) % 3 })),
);
const label = ({ p, s }: Row): number => 10 * p + s;

let endpoint: StartedEndpoint;
const call = async (operation: string, request: Json): Promise<Json> =>
  (await sendRequest(endpoint.url, operation, JSON.stringify(request))).json;

const schema = (...names: readonly string[]): readonly Json[] =>
  names.map((AttributeName, i) => ({ AttributeName, KeyType: i === 0 ? 'HASH' : 'RANGE' }));

interface Page {
  readonly labels: readonly number[];
  readonly units: number;
}

/**
 * Runs `SELECT label FROM ${from}` and follows all pagination tokens. Returns the error message if
 * the statement is rejected.
 */
async function pagesOf(
  from: string,
  Limit?: number,
  start?: string,
): Promise<readonly Page[] | string> {
  const request = {
    Statement: `SELECT label FROM ${from}`,
    ConsistentRead: !from.includes('wide'),
    ReturnConsumedCapacity: 'TOTAL',
    Limit,
  };
  const pages: Page[] = [];
  let NextToken: unknown = start;
  do {
    const page = await call('ExecuteStatement', { ...request, NextToken });
    if ('message' in page) return String(page['message']);
    pages.push({
      labels: (page['Items'] as { label: { N: string } }[]).map((item) => Number(item.label.N)),
      units: (page['ConsumedCapacity'] as { CapacityUnits: number }).CapacityUnits,
    });
    expect(pages.length).toBeLessThanOrEqual(rows.length + 1);
    NextToken = page['NextToken'];
  } while (NextToken !== undefined);
  return pages;
}

beforeAll(async () => {
  endpoint = await startedEndpoint();
  const Projection = { ProjectionType: 'ALL' };
  await call('CreateTable', {
    TableName: 'grid',
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [...'psx'].map((AttributeName) => ({
      AttributeName,
      AttributeType: 'N',
    })),
    KeySchema: schema('p', 's'),
    LocalSecondaryIndexes: [{ IndexName: 'byX', KeySchema: schema('p', 'x'), Projection }],
    GlobalSecondaryIndexes: [{ IndexName: 'wide', KeySchema: schema('p', 'x', 's'), Projection }],
  });
  for (const row of rows) {
    const item = JSON.stringify({ ...row, label: label(row) }).replaceAll('"', "'");
    await call('ExecuteStatement', { Statement: `INSERT INTO grid VALUE ${item}` });
  }
  const scan = (): Promise<Json> => call('Scan', { TableName: 'grid', IndexName: 'wide' });
  await vi.waitFor(async () => expect(await scan()).toHaveProperty('Count', rows.length), 30_000);
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

it.each([
  ['p = 1 AND s IN [5, 3]', 2, '13,15:2'],
  ['p = 1 AND (s = 1 OR s = 9)', 1, '11:1 :1'],
  ['p IN [2, 1] AND s IN [1, 2]', undefined, '11,12,21,22:4'],
  ['p = 1 AND s = 5 OR p = 2 AND s <= 1', 1, '15:1 21:1'],
  ['p = 1 AND s < 2', 1, '11:1 :1'],
  // The second page reads the rest of the open range, and then the key.
  ['p = 1 AND (s > 4 OR s = 4) ORDER BY s DESC', 1, '15:1 14:2'],
  ['p = 1 AND (x = 0 OR x = 1)', undefined, '12,13,15:1'],
  ['p IN [1, 2] AND p = 2 AND s = 1', 1, '21:1'],
])('reads WHERE %s with Limit %s as pages %s', async (where, limit, expected) => {
  const pages = (await pagesOf(`grid WHERE ${where}`, limit)) as readonly Page[];
  expect(pages.map(({ labels, units }) => `${labels.join()}:${units}`).join(' ')).toBe(expected);
});

const numberList = (from: number, length: number): string =>
  JSON.stringify(Array.from({ length }, (_, i) => from + i));

async function labelsOf(where: string, token?: string): Promise<string> {
  const pages = await pagesOf(`grid WHERE ${where}`, 3, token);
  return typeof pages === 'string' ? pages : pages.flatMap(({ labels }) => labels).join();
}

it.each([
  ['100 sort keys', `p = 1 AND s IN ${numberList(4, 100)}`, '14,15'],
  ['5,000 keys', `p IN ${numberList(1, 50)} AND s IN ${numberList(5, 100)}`, '15,25'],
  ['2^60 branches', `p = 1${' AND (s = 1 OR s = 2)'.repeat(60)}`, '11,12'],
  ['an alternative of another type', "p = 1 AND s IN [1, 'a']", '11'],
  ['a sort key or a filter', 'p = 1 AND (s = 1 OR x = 0)', '11,12,15'],
  ['two filters on one partition', 'p = 1 AND x = 0 OR p = 1 AND x = 1', '12,13,15'],
])('accepts %s', async (_, where, expected) => {
  expect(await labelsOf(where)).toBe(expected);
});

it.each([
  ['between ranges', 'p = 1 AND s IN [1, 4]', '{"p":{"N":"1"},"s":{"N":"2"}}', '14'],
  ['after the last range', 'p IN [1, 2] AND s = 1', '{"p":{"N":"1"},"s":{"N":"1"}}', '21'],
  [
    'after ten excluded keys',
    `p IN ${numberList(-9, 12)} AND p IN [1, 2] AND s = 1`,
    '[10,null]',
    '11,21',
  ],
  [
    'in an excluded key',
    'p IN [1, 2] AND p IN [2, 3] AND s = 1',
    '{"p":{"N":"1"},"s":{"N":"1"}}',
    '21',
  ],
])(
  'resumes from a token of an earlier release that points %s',
  async (_, where, token, expected) => {
    expect(await labelsOf(where, Buffer.from(token).toString('base64url'))).toBe(expected);
  },
);

it.each([
  ['p = 1 AND (s >= 2 OR s <= 2)', 'Overlapping conditions'],
  ['p IN [1, 1.0]', 'Overlapping conditions'],
  ['p = 1 OR p = 1 AND s = 2', 'Overlapping conditions'],
  [`p IN ${numberList(1, 51)}`, 'Too many decomposed read operations'],
  ["p = 1 AND s > 'a'", "Key attribute's data type should match"],
  ['p = true', 'Key value must be of type S, N, or B'],
])('rejects invalid key conditions (%#)', async (where, message) => {
  expect(await pagesOf(`grid WHERE ${where}`)).toContain(message);
});

it.each(["p = 'a' AND (s >= 1 AND s <= 2)", "p = 1 AND s >= 'a' AND s <= 'b'"])(
  'finds nothing for a key of the wrong type if the clause cannot run as a Query: %s',
  async (where) => {
    expect(await pagesOf(`grid WHERE ${where}`)).toMatchObject([{ labels: [] }]);
  },
);

type Clause = readonly [text: string, holds: (row: Row) => boolean];

const comparison = fc
  .tuple(fc.constantFrom('s', 's', 'x', 'p'), fc.nat(5))
  .chain(([name, n]) =>
    fc.constantFrom<Clause>(
      [`${name} = ${n}`, (row) => row[name] === n],
      [`${name} < ${n}`, (row) => row[name] < n],
      [`${n} < ${name}`, (row) => row[name] > n],
      [`NOT ${name} >= ${n}`, (row) => row[name] < n],
      [`${name} IN [${n + 2}, ${n}]`, (row) => row[name] === n || row[name] === n + 2],
      [`${name} BETWEEN ${n} AND ${n + 1}`, (row) => row[name] >= n && row[name] <= n + 1],
    ),
  );

function clauses(depth: number): fc.Arbitrary<Clause> {
  if (depth === 0) return comparison;
  const joined = fc
    .tuple(clauses(depth - 1), clauses(depth - 1))
    .chain(([[a, firstHolds], [b, secondHolds]]) =>
      fc.constantFrom<Clause>(
        [`(${a} AND ${b})`, (row) => firstHolds(row) && secondHolds(row)],
        [`(${a} OR ${b})`, (row) => firstHolds(row) || secondHolds(row)],
      ),
    );
  return fc.oneof(comparison, joined, joined);
}

it.each([
  ['grid', 's'],
  ['grid.byX', 'x'],
  ['grid.wide', 'x'],
] as const)(
  'returns each matching item of %s once and in order',
  { tags: 'full' },
  async (from, sort) => {
    const property = fc.property(
      clauses(2),
      fc.integer({ min: 1, max: 4 }),
      fc.boolean(),
      async ([where, holds], limit, isReverse) => {
        const order = `ORDER BY p, ${sort} ${isReverse ? 'DESC' : 'ASC'}`;
        const pages = await pagesOf(`${from} WHERE p IN [2, 1] AND ${where} ${order}`, limit);
        if (typeof pages === 'string') expect(pages).toMatch(/^Overlapping/);
        fc.pre(typeof pages !== 'string');
        const expected = rows
          .filter(holds)
          .sort((a, b) => a.p - b.p || (a[sort] - b[sort] || a.s - b.s) * (isReverse ? -1 : 1));
        expect(pages.flatMap(({ labels }) => labels)).toEqual(expected.map(label));
      },
    );
    await fc.assert(property, { seed, numRuns });
  },
);
