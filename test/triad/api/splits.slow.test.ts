/**
 * Tests splitting a table's replication groups under writes. Key hashes are strings, so a split
 * point is a string such as 'F'. `region.interceptor` lets a test delay or fail the requests that
 * the splitter sends to group leaders. The nodes run in this process and use real files.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { TableRecords } from '../../../src/services/metadata/tableRecords.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { SplitRegion } from './splitRegion.ts';
import { isLong } from '../../tier.ts';

const writesPerSplit = isLong ? 200 : 40;
const timeoutMs = 240_000;
let folder = '';
let region: SplitRegion;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'triad-splits-'));
  region = await SplitRegion.start(folder, await freePorts(2, '127.0.0.1'));
}, timeoutMs);
afterAll(async () => {
  await region.close();
  await rm(folder, { recursive: true });
}, timeoutMs);

const stringAttribute = (name: string) => ({ AttributeName: name, AttributeType: 'S' });
const table = {
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [stringAttribute('k')],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
};

it(
  'splits a table under writes without losing or duplicating any',
  { tags: 'full', timeout: timeoutMs },
  async () => {
    await region.send('CreateTable', { ...table, TableName: 'counts' });
    const workload = region.startCounters('counts', 20);
    for (let i = 0; i < 3; i += 1) {
      await region.waitForIncrements(workload, writesPerSplit);
      await region.split('counts');
    }
    await region.waitForIncrements(workload, writesPerSplit);
    const { counts } = await workload.stop();
    expect(await region.scan('counts')).toEqual(counts);
  },
);

it(
  'keeps a global index consistent with its table while the groups of both split',
  { tags: 'full', timeout: timeoutMs },
  async () => {
    const index = {
      IndexName: 'by-owner',
      KeySchema: [{ AttributeName: 'owner', KeyType: 'HASH' }],
      Projection: { ProjectionType: 'ALL' },
    };
    await region.send('CreateTable', {
      ...table,
      TableName: 'songs',
      GlobalSecondaryIndexes: [index],
      AttributeDefinitions: [stringAttribute('k'), stringAttribute('owner')],
    });
    const ownerCount = 7;
    const put = async (round: number): Promise<void> => {
      const puts = Array.from({ length: 60 }, (_, i) => {
        const Item = {
          k: { S: `${i}` },
          owner: { S: `${(i * round) % ownerCount}` },
          n: { N: `${round}` },
        };
        return region.send('PutItem', { TableName: 'songs', Item });
      });
      for (const response of await Promise.all(puts)) expect(response).toEqual({});
    };
    // The first writes wait until the table has been created.
    await put(1);
    for (const [round, at] of ['V', 'F', 'k', 'N'].entries()) {
      const writes = put(round + 1);
      await region.split('songs', at);
      await writes;
    }
    await put(5);
    const scanSorted = async (IndexName?: string): Promise<readonly string[]> => {
      const { Items } = await region.send('Scan', { TableName: 'songs', IndexName });
      return (Items as readonly object[]).map((item) => JSON.stringify(item)).sort();
    };
    const tableItems = await scanSorted();
    expect(tableItems).toHaveLength(60);
    await expect.poll(() => scanSorted('by-owner'), { timeout: 60_000 }).toEqual(tableItems);
  },
);

it(
  'deletes a table and all its groups during a split',
  { tags: 'full', timeout: timeoutMs },
  async () => {
    const before = await region.dedicatedGroups();
    await region.send('CreateTable', { ...table, TableName: 'gone' });
    await region.send('PutItem', { TableName: 'gone', Item: { k: { S: 'a' } } });
    const splitting = region.split('gone').catch((error: Error) => error.name);
    await region.send('DeleteTable', { TableName: 'gone' });
    await splitting;
    await expect.poll(() => region.dedicatedGroups(), { timeout: 60_000 }).toEqual(before);
    const names = async () => (await region.send('ListTables', {}))['TableNames'];
    await expect.poll(names, { timeout: 60_000 }).toEqual(['counts', 'songs']);
  },
);

it(
  'splits a group automatically when it grows too large',
  { tags: 'full', timeout: timeoutMs },
  async () => {
    await region.send('CreateTable', { ...table, TableName: 'large' });
    const value = { S: 'x'.repeat(4_000) };
    const items = Array.from({ length: 100 }, (_, i) => ({ k: { S: `${i}` }, value }));
    for (const Item of items) await region.send('PutItem', { TableName: 'large', Item });
    const before = (await region.dedicatedGroups()).length;
    const stopAutoSplit = region.startAutoSplit(250_000);
    // After one split, both halves are below the threshold.
    await expect
      .poll(async () => (await region.dedicatedGroups()).length, { timeout: 60_000 })
      .toBe(before + 1);
    await stopAutoSplit();
    const { Count } = await region.send('Scan', { TableName: 'large', ConsistentRead: true });
    expect(Count).toBe(items.length);
  },
);

it(
  'ignores a delayed split request after the split was abandoned',
  { timeout: timeoutMs },
  async () => {
    await region.send('CreateTable', { ...table, TableName: 'late' });
    await region.send('PutItem', { TableName: 'late', Item: { k: { S: 'a' } } });
    const delayedRequests: (() => Promise<unknown>)[] = [];
    region.interceptor = (op, send) => {
      if (op.kind !== 'split') return send();
      delayedRequests.push(send);
      return Promise.resolve({ id: 0, status: 'failed', value: 'not now', leader: '' });
    };
    await region.split('late').catch((error: Error) => error.name);
    region.interceptor = undefined;
    const before = await region.dedicatedGroups();
    // A child group created now would be missing from the table's placement record, so it would be
    // deleted together with its items.
    for (const send of delayedRequests) await send();
    expect(delayedRequests).toHaveLength(1);
    expect(await region.dedicatedGroups()).toEqual(before);
  },
);

it(
  'does not continue a split that another splitter is abandoning',
  { timeout: timeoutMs },
  async () => {
    await region.send('CreateTable', { ...table, TableName: 'given-up' });
    await region.send('PutItem', { TableName: 'given-up', Item: { k: { S: 'a' } } });
    const abandonedChildren: number[] = [];
    region.interceptor = async (op, send, group) => {
      if (op.kind !== 'split') return send();
      if (await region.endGeneration(group, op.generation)) abandonedChildren.push(op.child);
      throw new Error('the child has not been removed from the record yet');
    };
    await region.split('given-up').catch((error: Error) => error.name);
    region.interceptor = undefined;
    const { child } = await region.split('given-up');
    const groups = await region.dedicatedGroups();
    expect(groups).toContain(child);
    expect(groups.filter((number) => abandonedChildren.includes(number))).toEqual([]);
  },
);

it('preserves a completed split when the parent splits again', { timeout: timeoutMs }, async () => {
  await region.send('CreateTable', { ...table, TableName: 'twice' });
  await region.send('PutItem', { TableName: 'twice', Item: { k: { S: 'a' } } });
  let [signalSplitSent, releaseFirstSplit] = [(): void => undefined, (): void => undefined];
  const splitSent = new Promise<void>((done) => (signalSplitSent = done));
  const firstSplitReleased = new Promise<void>((done) => (releaseFirstSplit = done));
  // While one splitter asks for the load to choose a split point, a second splits at 'k'. The
  // second gets no response until the other split has finished.
  let splitAtK: Promise<unknown> | undefined;
  region.interceptor = async (op, send) => {
    if (op.kind === 'load' && splitAtK === undefined) {
      splitAtK = region.split('twice', 'k').catch((error: Error) => error);
      await splitSent;
      region.interceptor = undefined;
    } else if (op.kind === 'split') {
      await send();
      signalSplitSent();
      await firstSplitReleased;
      return 'unanswered';
    }
    return send();
  };
  expect(await region.split('twice')).toMatchObject({ at: 'V' });
  releaseFirstSplit();
  expect(await splitAtK).toMatchObject({ at: 'k' });
});

it('fails at once if a split requires a node that is down', { timeout: timeoutMs }, async () => {
  await region.send('CreateTable', { ...table, TableName: 'unpinned' });
  await region.send('PutItem', { TableName: 'unpinned', Item: { k: { S: 'a' } } });
  // Splits need a data format that every node must first have committed to ("pinned").
  const value = 'format 3 (splits) is enabled once every node has pinned it: start n4';
  region.interceptor = (op, send) =>
    op.kind === 'split' ? Promise.resolve({ id: 0, status: 'unknown', value, leader: '' }) : send();
  region.unresponsiveNodes = [undefined];
  await expect(region.split('unpinned')).rejects.toThrow(`cannot split: ${value}`);
  [region.interceptor, region.unresponsiveNodes] = [undefined, []];
});

it(
  'adds a child group to the table record even if the splitter stopped before recording it',
  { timeout: timeoutMs },
  async () => {
    await region.send('CreateTable', { ...table, TableName: 'early' });
    await region.send('PutItem', { TableName: 'early', Item: { k: { S: 'a' } } });
    const recordRangeSpy = vi
      .spyOn(TableRecords.prototype, 'recordRange')
      .mockRejectedValueOnce(new Error('ends'));
    await expect(region.split('early', 'F')).rejects.toThrow('ends');
    recordRangeSpy.mockRestore();
    await region.split('early', '5');
    expect(await region.rangeStarts('early')).toEqual(['', '5', 'F']);
  },
);

it('shows a split in the metrics while it is in progress', { timeout: timeoutMs }, async () => {
  const { control } = region.config;
  const splitsInProgress = async (): Promise<string | undefined> => {
    await fetchPage(control, '/placing');
    const metrics = await (await fetch(`http://${control.host}:${control.port}/metrics`)).text();
    return /^triad_splits_under_way (.*)$/m.exec(metrics)?.[1];
  };
  await region.send('CreateTable', { ...table, TableName: 'watched' });
  await region.send('PutItem', { TableName: 'watched', Item: { k: { S: 'a' } } });
  const gaugeValues = new Set<string | undefined>();
  region.interceptor = async (op, send) => {
    const { length } = await region.dedicatedGroups();
    // The control plane may finish the split first. In that case, the test tries another split.
    while (
      op.kind === 'split' &&
      !gaugeValues.has('1') &&
      (await region.dedicatedGroups()).length === length
    ) {
      gaugeValues.add(await splitsInProgress());
      await setTimeout(50);
    }
    return send();
  };
  while (!gaugeValues.has('1')) await region.split('watched');
  region.interceptor = undefined;
  await expect.poll(splitsInProgress, { timeout: 60_000 }).toBe('0');
});
