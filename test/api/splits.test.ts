/**
 * Tests splitting a table's groups under writes. The nodes run in this process and use real files.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { TableRecords } from '../../src/services/metadata/tableRecords.ts';
import { fetchPage } from '../../src/services/region/fetchPage.ts';
import { SplitRegion } from './splitRegion.ts';
import { isLong } from '../tier.ts';

const writesPerSplit = isLong ? 200 : 40;
const limitMs = 240_000;
let folder = '';
let region: SplitRegion;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'triad-splits-'));
  region = await SplitRegion.start(folder, await freePorts(2, '127.0.0.1'));
}, limitMs);
afterAll(async () => {
  await region.close();
  await rm(folder, { recursive: true });
}, limitMs);

const text = (name: string) => ({ AttributeName: name, AttributeType: 'S' });
const table = {
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [text('k')],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
};

it(
  'splits a table under writes without losing or duplicating any',
  { timeout: limitMs },
  async () => {
    await region.send('CreateTable', { ...table, TableName: 'counts' });
    const counting = region.count('counts', 20);
    for (let i = 0; i < 3; i += 1) {
      await region.untilCounted(counting, writesPerSplit);
      await region.split('counts');
    }
    await region.untilCounted(counting, writesPerSplit);
    const { counts } = await counting.end();
    expect(await region.scan('counts')).toEqual(counts);
  },
);

it(
  'keeps a global index consistent with its table while the groups of both split',
  { timeout: limitMs },
  async () => {
    const index = {
      IndexName: 'by-owner',
      KeySchema: [{ AttributeName: 'owner', KeyType: 'HASH' }],
      Projection: { ProjectionType: 'ALL' },
    };
    await region.send('CreateTable', {
      ...{ ...table, TableName: 'songs', GlobalSecondaryIndexes: [index] },
      AttributeDefinitions: [text('k'), text('owner')],
    });
    const owners = 7;
    const put = async (round: number): Promise<void> => {
      const all = Array.from({ length: 60 }, (_, i) => {
        const Item = {
          k: { S: `${i}` },
          owner: { S: `${(i * round) % owners}` },
          n: { N: `${round}` },
        };
        return region.send('PutItem', { TableName: 'songs', Item });
      });
      for (const answer of await Promise.all(all)) expect(answer).toEqual({});
    };
    // The first writes wait until the table has been created.
    await put(1);
    for (const [round, at] of ['V', 'F', 'k', 'N'].entries()) {
      const putting = put(round + 1);
      await region.split('songs', at);
      await putting;
    }
    await put(5);
    const scanned = async (IndexName?: string): Promise<readonly string[]> => {
      const { Items } = await region.send('Scan', { TableName: 'songs', IndexName });
      return (Items as readonly object[]).map((item) => JSON.stringify(item)).sort();
    };
    const whole = await scanned();
    expect(whole).toHaveLength(60);
    await expect.poll(() => scanned('by-owner'), { timeout: 60_000 }).toEqual(whole);
  },
);

it('deletes a table and all its groups during a split', { timeout: limitMs }, async () => {
  const before = await region.placed();
  await region.send('CreateTable', { ...table, TableName: 'gone' });
  await region.send('PutItem', { TableName: 'gone', Item: { k: { S: 'a' } } });
  const splitting = region.split('gone').catch((error: Error) => error.name);
  await region.send('DeleteTable', { TableName: 'gone' });
  await splitting;
  await expect.poll(() => region.placed(), { timeout: 60_000 }).toEqual(before);
  const names = async () => (await region.send('ListTables', {}))['TableNames'];
  await expect.poll(names, { timeout: 60_000 }).toEqual(['counts', 'songs']);
});

it('splits a group automatically when it grows too large', { timeout: limitMs }, async () => {
  await region.send('CreateTable', { ...table, TableName: 'large' });
  const value = { S: 'x'.repeat(4_000) };
  const items = Array.from({ length: 100 }, (_, i) => ({ k: { S: `${i}` }, value }));
  for (const Item of items) await region.send('PutItem', { TableName: 'large', Item });
  const before = (await region.placed()).length;
  const ended = region.splitFrom(250_000);
  // After one split, both halves are below the threshold.
  await expect
    .poll(async () => (await region.placed()).length, { timeout: 60_000 })
    .toBe(before + 1);
  await ended();
  const { Count } = await region.send('Scan', { TableName: 'large', ConsistentRead: true });
  expect(Count).toBe(items.length);
});

it('ignores a delayed split request after the split was abandoned', { timeout: limitMs }, async () => {
  await region.send('CreateTable', { ...table, TableName: 'late' });
  await region.send('PutItem', { TableName: 'late', Item: { k: { S: 'a' } } });
  const late: (() => Promise<unknown>)[] = [];
  region.asking = (op, ask) => {
    if (op.kind !== 'split') return ask();
    late.push(ask);
    return Promise.resolve({ id: 0, status: 'failed', value: 'not now', leader: '' });
  };
  await region.split('late').catch((error: Error) => error.name);
  region.asking = undefined;
  const before = await region.placed();
  // A child created now would be in no record, and would be dropped together with its items.
  for (const ask of late) await ask();
  expect(late).toHaveLength(1);
  expect(await region.placed()).toEqual(before);
});

it('does not continue a split that another splitter is abandoning', { timeout: limitMs }, async () => {
  await region.send('CreateTable', { ...table, TableName: 'given-up' });
  await region.send('PutItem', { TableName: 'given-up', Item: { k: { S: 'a' } } });
  const givenUp: number[] = [];
  region.asking = async (op, ask, group) => {
    if (op.kind !== 'split') return ask();
    if (await region.endGeneration(group, op.generation)) givenUp.push(op.child);
    throw new Error('the child has not been removed from the record yet');
  };
  await region.split('given-up').catch((error: Error) => error.name);
  region.asking = undefined;
  const { child } = await region.split('given-up');
  const placed = await region.placed();
  expect(placed).toContain(child);
  expect(placed.filter((number) => givenUp.includes(number))).toEqual([]);
});

it('preserves a completed split when the parent splits again', { timeout: limitMs }, async () => {
  await region.send('CreateTable', { ...table, TableName: 'twice' });
  await region.send('PutItem', { TableName: 'twice', Item: { k: { S: 'a' } } });
  let [isAsked, isOver] = [(): void => undefined, (): void => undefined];
  const asked = new Promise<void>((done) => (isAsked = done));
  const over = new Promise<void>((done) => (isOver = done));
  let first: Promise<unknown> | undefined;
  region.asking = async (op, ask) => {
    if (op.kind === 'load' && first === undefined) {
      first = region.split('twice', 'k').catch((error: Error) => error);
      await asked;
      region.asking = undefined;
    } else if (op.kind === 'split') {
      await ask();
      isAsked();
      await over;
      return 'unanswered';
    }
    return ask();
  };
  expect(await region.split('twice')).toMatchObject({ at: 'V' });
  isOver();
  expect(await first).toMatchObject({ at: 'k' });
});

it('fails at once if a split requires a node that is down', { timeout: limitMs }, async () => {
  await region.send('CreateTable', { ...table, TableName: 'unpinned' });
  await region.send('PutItem', { TableName: 'unpinned', Item: { k: { S: 'a' } } });
  const value = 'format 3 (splits) is enabled once every node has pinned it: start n4';
  region.asking = (op, ask) =>
    op.kind === 'split' ? Promise.resolve({ id: 0, status: 'unknown', value, leader: '' }) : ask();
  region.unanswered = [undefined];
  await expect(region.split('unpinned')).rejects.toThrow(`cannot split: ${value}`);
  [region.asking, region.unanswered] = [undefined, []];
});

it('records a child in its table although the splitter stopped early', { timeout: limitMs }, async () => {
  await region.send('CreateTable', { ...table, TableName: 'early' });
  await region.send('PutItem', { TableName: 'early', Item: { k: { S: 'a' } } });
  const learn = vi.spyOn(TableRecords.prototype, 'learn').mockRejectedValueOnce(new Error('ends'));
  await expect(region.split('early', 'F')).rejects.toThrow('ends');
  learn.mockRestore();
  await region.split('early', '5');
  expect(await region.ownersFrom('early')).toEqual(['', '5', 'F']);
});

it(
  'shows a split in the metrics while it is in progress',
  { timeout: limitMs },
  async () => {
    const { control } = region.config;
    const underWay = async (): Promise<string | undefined> => {
      await fetchPage(control, '/placing');
      const metrics = await (await fetch(`http://${control.host}:${control.port}/metrics`)).text();
      return /^triad_splits_under_way (.*)$/m.exec(metrics)?.[1];
    };
    await region.send('CreateTable', { ...table, TableName: 'watched' });
    await region.send('PutItem', { TableName: 'watched', Item: { k: { S: 'a' } } });
    const seen = new Set<string | undefined>();
    region.asking = async (op, ask) => {
      const { length } = await region.placed();
      // The control plane may finish the split first. In that case, the test tries another split.
      while (op.kind === 'split' && !seen.has('1') && (await region.placed()).length === length)
        seen.add(await underWay());
      return ask();
    };
    while (!seen.has('1')) await region.split('watched');
    region.asking = undefined;
    await expect.poll(underWay, { timeout: 60_000 }).toBe('0');
  },
);
