/**
 * Tests recovery after a table's groups lose their placement records, initial snapshots or
 * replicas. The nodes run in this process and use real files.
 */
import { execa } from 'execa';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { init } from '../../src/protocol/placement.ts';
import type { State } from '../../src/protocol/placement.ts';
import { restoreTo } from '../../src/services/backup/restoreTo.ts';
import { besides } from '../../src/services/local/besides.ts';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { Metadata } from '../../src/services/metadata/metadata.ts';
import type { Placement, Placements } from '../../src/services/metadata/placements.ts';
import { TableRecords } from '../../src/services/metadata/tableRecords.ts';
import { nodeStatuses, withPlaced } from '../../src/services/node/status/nodeStatus.ts';
import { fetchPage } from '../../src/services/region/fetchPage.ts';
import { scrub } from '../../src/services/scrub/scrub.ts';
import type { GroupScrub } from '../../src/services/scrub/scrubGroup.ts';
import { CompleteMarks } from '../../src/storage/archive/completeMarks.ts';
import { directoryStore } from '../../src/storage/archive/directoryStore.ts';
import { wallMs } from '../../src/world/clock.ts';
import { SplitRegion } from './splitRegion.ts';

const limitMs = 120_000;
const waitMs = 30_000;
const main = join(import.meta.dirname, '../../dist/src/main.js');
let folder = '';
let region: SplitRegion;
let placements: Placements;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'triad-bad-days-'));
  region = await SplitRegion.start(folder, await freePorts(2, '127.0.0.1'));
}, limitMs);
afterAll(async () => {
  await region.close();
  await rm(folder, { recursive: true });
}, limitMs);

const all = Object.fromEntries(Array.from({ length: 16 }, (_, i) => [`${i}`, 1]));

async function fill(TableName: string): Promise<void> {
  const put = (k: string) =>
    region.send('PutItem', { TableName, Item: { k: { S: k }, n: { N: '1' } } });
  await Promise.all(Object.keys(all).map(put));
}

/** Creates and fills a table, and returns its placement record. */
async function made(TableName: string): Promise<Placement> {
  await region.send('CreateTable', {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  });
  await fill(TableName);
  const items = region.items();
  const metadata = new Metadata(items);
  await metadata.find();
  placements = metadata.placements;
  const record = (await placements.find((await new TableRecords(items).find(TableName))!.id))!;
  await expect.poll(() => items.look(record.groups[0]!.number), { timeout: limitMs }).toBeDefined();
  return record;
}

async function scrubbed(group: number, mends = false): Promise<GroupScrub> {
  const whole = withPlaced(region.config, await nodeStatuses(region.config, undefined));
  const signal = new AbortController().signal;
  return (await scrub({ region: whole, groups: [group], signal, mends })).groups[0]!;
}

const untilEqual = (group: number): Promise<void> =>
  expect.poll(async () => (await scrubbed(group)).verdict, { timeout: limitMs }).toBe('equal');

describe("the initial snapshot in the archive of a split's child", { timeout: limitMs }, () => {
  async function flip(path: string): Promise<void> {
    const bytes = await readFile(path);
    bytes[40]! ^= 1;
    await writeFile(path, bytes);
  }

  it.each([
    ['damaged', 'idle', flip, /rewritten from|removed: the region/],
    ['damaged', 'written', flip, /removed: the region cannot be restored to times before/],
    ['lost', 'idle', rm, /Later times can be restored from a snapshot/],
    ['lost', 'written', rm, /Later times can be restored from a snapshot/],
  ] as const)('is replaced if it is %s and the child is %s', async (how, use, harm, told) => {
    const name = `${how}-${use}`;
    await made(name);
    const { child } = await region.split(name);
    await untilEqual(child);
    if (use === 'written') {
      // Writes fewer items than the child has, so that a scrub does not take a new snapshot anyway.
      await region.count(name, 4).end();
      await untilEqual(child);
    }
    const archive = join(folder, 'region/archive');
    const names = await readdir(archive, { recursive: true });
    const snapshots = names.filter((each) => each.includes(`${child}.snapshot-`));
    for (const snapshot of snapshots) await harm(join(archive, snapshot));
    const done: string[] = [];
    const mending = async (): Promise<string> => {
      const { verdict, mended = [] } = await scrubbed(child, true);
      done.push(...mended);
      return verdict;
    };
    await expect.poll(mending, { timeout: waitMs }).toBe('equal');
    expect(done).toContainEqual(expect.stringMatching(told));
  });

  it('lets the region be restored once it has been repaired', async () => {
    const groups = [1, ...(await region.placed())];
    await Promise.all(groups.map(untilEqual));
    const [from, data] = [join(folder, 'region'), join(folder, 'restored')];
    // A restore ends at the last completeness mark, which may be older than these tables.
    const [atMs, marks] = [wallMs(), new CompleteMarks(directoryStore(join(from, 'archive')))];
    const throughMs = async (): Promise<number> => (await marks.head())?.throughMs ?? 0;
    await expect.poll(throughMs, { timeout: 2 * waitMs }).toBeGreaterThanOrEqual(atMs);
    const { groups: points } = await restoreTo({ from, data, atMs, placed: besides });
    expect(new Set(points.map(({ group }) => group))).toEqual(new Set(groups));
  });
});

describe('a placement record that a forced recovery has rolled back', { timeout: limitMs }, () => {
  /** Rolls the record back, and waits until the control plane has repaired it to match `wanted`. */
  async function setBack(id: string, older: State, wanted: object): Promise<void> {
    await placements.change(id, () => older);
    const look = async (): Promise<unknown> => {
      await fetchPage(region.config.control, '/placing');
      return placements.find(id);
    };
    await expect.poll(look, { timeout: waitMs }).toMatchObject(wanted);
  }

  it('regains the children that it lost', async () => {
    const before = await made('children');
    const { child: last } = await region.split('children', 'k');
    const { child: middle } = await region.split('children', 'F');
    const numbers = [before.groups[0]!.number, middle, last];
    await setBack(before.id, before, { groups: numbers.map((number) => ({ number })) });
    await region.split('children', '5');
    expect((await placements.find(before.id))?.parts).toEqual(['', '5', 'F', 'k']);
    expect(await region.scan('children')).toEqual(all);
  });

  it('regains the group that its table was created with', async () => {
    const { id, groups } = await made('first');
    const first = groups[0]!;
    const wanted = { table: 'active', groups: [{ number: first.number, phase: 'made' }] };
    await setBack(id, init(['']), wanted);
    // The record reserves the group on disks that no longer exist.
    const members = [first.members[0]!, 'n2-gone', 'n3-gone'];
    await setBack(id, { ...init(['']), groups: [{ ...first, members, phase: 'making' }] }, wanted);
    expect(await region.scan('first')).toEqual(all);
  });
});

it("reports a table's group that has no replica left", { timeout: limitMs }, async () => {
  const group = (await made('no-copy')).groups[0]!.number;
  await region.dropEverywhere(group);
  const run = async (...args: string[]): Promise<unknown> => {
    const line = [main, ...args, '--data', join(folder, 'region')];
    const { exitCode, stdout } = await execa(process.execPath, line, { reject: false });
    return [exitCode, stdout];
  };
  expect(await Promise.all([run('recover'), run('scrub', '--group', `${group}`)])).toEqual([
    [1, expect.stringContaining(`group ${group}: no replica is reachable`)],
    [3, expect.stringContaining('1 not fully compared')],
  ]);
});
