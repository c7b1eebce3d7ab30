/**
 * Tests of the item client against a region: updates that the leader evaluates, and ordered range
 * reads. A write returns whether it was applied (`isDone`), and the item against which it was
 * evaluated (`seen`). A "blind" write omits that item, because its caller does not need it. A range
 * read's `isCut` means that more items may follow.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { encodeChange } from '../../../../src/item/change.ts';
import { Expressions } from '../../../../src/item/expressions/expressions.ts';
import { attributesToJson, parseAttributeMap } from '../../../../src/item/json.ts';
import { decodeStoredItem } from '../../../../src/item/storedText.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../../src/services/local/inProcessRegion.ts';
import { connect } from '../../../../src/services/requests/client.ts';
import type { Client } from '../../../../src/services/requests/client.ts';
import { ItemClient } from '../../../../src/services/requests/itemClient.ts';
import { partitionPrefix } from '../../../../src/services/requests/keyLayout.ts';

const groups = 3;
const testTimeoutMs = 120_000;
let folder: string;
let region: Awaited<ReturnType<typeof startInProcessRegion>>;
let client: Client;
let items: ItemClient;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'triad-items-'));
  const [controlPort = 0] = await freePorts(1, '127.0.0.1');
  const logger = pino({ level: 'silent' });
  region = await startInProcessRegion({ folder, groups, inMemory: false, controlPort, logger });
  client = connect(region.region.nodes, groups, { timeoutMs: testTimeoutMs });
  items = new ItemClient(client, groups);
}, testTimeoutMs);

afterAll(async () => {
  client.close();
  await region.close();
  await rm(folder, { recursive: true });
}, testTimeoutMs);

const prefix = partitionPrefix('a-table-of-tests', 'one');
const put = (n: number): string =>
  encodeChange({
    kind: 'put',
    item: parseAttributeMap({ n: { N: String(n) } }),
    values: new Map(),
  });
const numberIn = (stored: string): unknown => attributesToJson(decodeStoredItem(stored))['n'];

it(
  'applies concurrent increments one after another, without losing any',
  { timeout: testTimeoutMs },
  async () => {
    const values = parseAttributeMap({ ':one': { N: '1' } });
    const update = new Expressions(new Map(), values).update('ADD n :one');
    const change = encodeChange({ kind: 'update', key: new Map(), update, values });
    const key = `${prefix}counter`;
    const results = await Promise.all(Array.from({ length: 50 }, () => items.change(key, change)));
    // A retry whose first response was lost does not return the previous item.
    const previousItems = results.flatMap(({ seen }) => (seen === undefined ? [] : [seen]));
    const previousValues = previousItems.map((text) =>
      text === null ? 0 : Number(decodeStoredItem(text).get('n')?.value),
    );
    expect(new Set(previousValues).size).toBe(previousValues.length);
    expect(Math.max(...previousValues)).toBeLessThan(50);
    expect(numberIn((await items.get(key, false))!)).toEqual({ N: '50' });
  },
);

it(
  'rejects a write whose condition is false, and returns the current item',
  { timeout: testTimeoutMs },
  async () => {
    const condition = new Expressions(new Map(), new Map()).condition(
      'ConditionExpression',
      'attribute_not_exists(n)',
    );
    const change = encodeChange({
      kind: 'put',
      item: parseAttributeMap({ n: { N: '1' } }),
      condition,
      values: new Map(),
    });
    const key = `${prefix}once`;
    expect(await items.change(key, change)).toEqual({ isDone: true, seen: null });
    const { isDone, seen } = await items.change(key, change);
    expect([isDone, numberIn(seen!)]).toEqual([false, { N: '1' }]);
  },
);

it(
  'returns the previous item to a blind write only if its condition fails',
  { timeout: testTimeoutMs },
  async () => {
    const blind = { isBlind: true };
    const key = `${prefix}blind`;
    const values = parseAttributeMap({ ':one': { N: '1' } });
    const expressions = new Expressions(new Map(), values);
    const condition = expressions.condition('ConditionExpression', 'n = :one');
    const item = parseAttributeMap({ n: { N: '1' } });
    const blindPut = encodeChange({ kind: 'put', item, values: new Map() }, blind);
    const blindAdd = encodeChange(
      {
        kind: 'update',
        key: new Map(),
        update: expressions.update('ADD n :one'),
        condition,
        values,
      },
      blind,
    );
    expect(await items.change(key, blindPut)).toEqual({ isDone: true, seen: undefined });
    expect(await items.change(key, blindAdd)).toEqual({ isDone: true, seen: undefined });
    const { isDone, seen } = await items.change(key, blindAdd);
    expect([isDone, numberIn(seen!)]).toEqual([false, { N: '2' }]);
    const blindDelete = encodeChange({ kind: 'delete', values: new Map() }, blind);
    expect(await items.change(key, blindDelete)).toEqual({ isDone: true, seen: undefined });
    expect(await items.get(key, false)).toBeNull();
  },
);

it('reads a range in both directions, one page at a time', { timeout: testTimeoutMs }, async () => {
  const keyAt = (n: number): string => `${prefix}r${String.fromCharCode(0x61 + n)}`;
  for (let n = 0; n < 6; n += 1) await items.change(keyAt(n), put(n));
  await items.change(keyAt(2), encodeChange({ kind: 'delete', values: new Map() }));
  const range = { from: keyAt(0), until: keyAt(5), isEventual: false };
  const numbers = async (options: { itemsMax: number; isReverse?: boolean }) => {
    const { items: pageItems, isCut } = await items.range({ ...range, ...options });
    return [...pageItems.map((item) => decodeStoredItem(item).get('n')?.value), isCut];
  };
  expect(await numbers({ itemsMax: 9 })).toEqual(['0', '1', '3', '4', false]);
  expect(await numbers({ itemsMax: 2 })).toEqual(['0', '1', true]);
  expect(await numbers({ itemsMax: 3, isReverse: true })).toEqual(['4', '3', '1', true]);
});

it(
  'keeps table items separate from the keys of the native client',
  { timeout: testTimeoutMs },
  async () => {
    await client.put('once', 'mine');
    expect(await client.get('once')).toBe('mine');
  },
);
