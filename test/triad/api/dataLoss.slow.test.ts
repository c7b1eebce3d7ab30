/**
 * Tests recovery after a table's replication groups lose their placement record (the list of the
 * table's groups and their members), their initial snapshots or their replicas. A scrub compares a
 * group's replicas with its archive, and can repair the archive. The nodes run in this process and
 * use real files.
 */
import { execa } from 'execa';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { init } from '../../../src/protocol/placement.ts';
import type { State } from '../../../src/protocol/placement.ts';
import { restoreTo } from '../../../src/services/backup/restoreTo.ts';
import { withFreePorts } from '../../../src/services/local/withFreePorts.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { Metadata } from '../../../src/services/metadata/metadata.ts';
import type { Placement, Placements } from '../../../src/services/metadata/placements.ts';
import { TableRecords } from '../../../src/services/metadata/tableRecords.ts';
import {
  fetchNodeStatuses,
  withRuntimeGroups,
} from '../../../src/services/node/status/nodeStatus.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { scrub } from '../../../src/services/scrub/scrub.ts';
import type { GroupScrub } from '../../../src/services/scrub/scrubGroup.ts';
import { CompleteMarks } from '../../../src/storage/archive/completeMarks.ts';
import { directoryStore } from '../../../src/storage/archive/directoryStore.ts';
import { wallMs } from '../../../src/platform/clock.ts';
import { SplitRegion } from './splitRegion.ts';

const timeoutMs = 120_000;
const waitMs = 30_000;
const main = join(import.meta.dirname, '../../../dist/src/main.js');
let folder = '';
let region: SplitRegion;
let placements: Placements;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'triad-bad-days-'));
  region = await SplitRegion.start(folder, await freePorts(2, '127.0.0.1'));
}, timeoutMs);
afterAll(async () => {
  await region.close();
  await rm(folder, { recursive: true });
}, timeoutMs);

const allItems = Object.fromEntries(Array.from({ length: 16 }, (_, i) => [`${i}`, 1]));

async function putAllItems(TableName: string): Promise<void> {
  const put = (k: string) =>
    region.send('PutItem', { TableName, Item: { k: { S: k }, n: { N: '1' } } });
  await Promise.all(Object.keys(allItems).map(put));
}

/** Creates and fills a table, and returns its placement record. */
async function createFilledTable(TableName: string): Promise<Placement> {
  await region.send('CreateTable', {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  });
  await putAllItems(TableName);
  const items = region.items();
  const metadata = new Metadata(items);
  await metadata.find();
  placements = metadata.placements;
  const record = (await placements.find((await new TableRecords(items).find(TableName))!.id))!;
  await expect
    .poll(() => items.fetchRange(record.groups[0]!.number), { timeout: timeoutMs })
    .toBeDefined();
  return record;
}

async function scrubGroup(group: number, shouldRepair = false): Promise<GroupScrub> {
  const fullConfig = withRuntimeGroups(
    region.config,
    await fetchNodeStatuses(region.config, undefined),
  );
  const signal = new AbortController().signal;
  return (await scrub({ region: fullConfig, groups: [group], signal, shouldRepair })).groups[0]!;
}

const waitUntilScrubPasses = (group: number): Promise<void> =>
  expect.poll(async () => (await scrubGroup(group)).verdict, { timeout: timeoutMs }).toBe('equal');

describe(
  'the archived initial snapshot of a group that a split created',
  { timeout: timeoutMs },
  () => {
    async function flipBit(path: string): Promise<void> {
      const bytes = await readFile(path);
      bytes[40]! ^= 1;
      await writeFile(path, bytes);
    }

    it.each([
      ['damaged', 'idle', flipBit, /rewritten from|removed: the region/],
      ['damaged', 'written', flipBit, /removed: the region cannot be restored to times before/],
      ['lost', 'idle', rm, /Later times can be restored from a snapshot/],
      ['lost', 'written', rm, /Later times can be restored from a snapshot/],
    ] as const)(
      'is replaced if it is %s and the child is %s',
      async (damageKind, childActivity, damage, expectedRepair) => {
        const name = `${damageKind}-${childActivity}`;
        await createFilledTable(name);
        const { child } = await region.split(name);
        await waitUntilScrubPasses(child);
        if (childActivity === 'written') {
          // Writes fewer items than the child has, so that a scrub does not take a new snapshot anyway.
          await region.startCounters(name, 4).stop();
          await waitUntilScrubPasses(child);
        }
        const archive = join(folder, 'region/archive');
        const names = await readdir(archive, { recursive: true });
        const snapshots = names.filter((each) => each.includes(`${child}.snapshot-`));
        for (const snapshot of snapshots) await damage(join(archive, snapshot));
        const repairs: string[] = [];
        const repair = async (): Promise<string> => {
          const { verdict, mended: repaired = [] } = await scrubGroup(
            child,
            /* shouldRepair */ true,
          );
          repairs.push(...repaired);
          return verdict;
        };
        await expect.poll(repair, { timeout: waitMs }).toBe('equal');
        expect(repairs).toContainEqual(expect.stringMatching(expectedRepair));
      },
    );

    it('lets the region be restored once it has been repaired', { tags: 'full' }, async () => {
      const groups = [1, ...(await region.dedicatedGroups())];
      await Promise.all(groups.map(waitUntilScrubPasses));
      const [from, data] = [join(folder, 'region'), join(folder, 'restored')];
      // A restore ends at the last completeness mark, the time up to which the archive has every
      // write. That mark may be older than these tables.
      const [atMs, marks] = [wallMs(), new CompleteMarks(directoryStore(join(from, 'archive')))];
      const throughMs = async (): Promise<number> => (await marks.head())?.throughMs ?? 0;
      await expect.poll(throughMs, { timeout: 2 * waitMs }).toBeGreaterThanOrEqual(atMs);
      const { groups: points } = await restoreTo({
        from,
        data,
        atMs,
        assignAddresses: withFreePorts,
      });
      expect(new Set(points.map(({ group }) => group))).toEqual(new Set(groups));
    });
  },
);

describe(
  'a placement record that a forced recovery has rolled back',
  { timeout: timeoutMs },
  () => {
    /**
     * Rolls the record back, and waits until the control plane has repaired it to match `expected`.
     * Fetching /placing makes the control plane check the records at once.
     */
    async function rollBack(id: string, olderRecord: State, expected: object): Promise<void> {
      await placements.change(id, () => olderRecord);
      const runPlacement = async (): Promise<unknown> => {
        await fetchPage(region.config.control, '/placing');
        return placements.find(id);
      };
      await expect.poll(runPlacement, { timeout: waitMs }).toMatchObject(expected);
    }

    it('regains the child groups of later splits', async () => {
      const before = await createFilledTable('children');
      const { child: lastChild } = await region.split('children', 'k');
      const { child: middleChild } = await region.split('children', 'F');
      const numbers = [before.groups[0]!.number, middleChild, lastChild];
      await rollBack(before.id, before, { groups: numbers.map((number) => ({ number })) });
      await region.split('children', '5');
      // `parts` lists the key hash at which each group's range starts.
      expect((await placements.find(before.id))?.parts).toEqual(['', '5', 'F', 'k']);
      expect(await region.scan('children')).toEqual(allItems);
    });

    it('regains the group that its table was created with', async () => {
      const { id, groups } = await createFilledTable('first');
      const firstGroup = groups[0]!;
      // The phase 'made' means that the group is serving.
      const expected = { table: 'active', groups: [{ number: firstGroup.number, phase: 'made' }] };
      await rollBack(id, init(['']), expected);
      // The older record has only reserved the group (phase 'making'), on disks that no longer
      // exist.
      const members = [firstGroup.members[0]!, 'n2-gone', 'n3-gone'];
      await rollBack(
        id,
        { ...init(['']), groups: [{ ...firstGroup, members, phase: 'making' }] },
        expected,
      );
      expect(await region.scan('first')).toEqual(allItems);
    });
  },
);

it(
  "`triad recover` and `triad scrub` report a table's group that has no replica left",
  { timeout: timeoutMs },
  async () => {
    const group = (await createFilledTable('no-copy')).groups[0]!.number;
    await region.dropEverywhere(group);
    const runCommand = async (...args: string[]): Promise<unknown> => {
      const command = [main, ...args, '--data', join(folder, 'region')];
      const { exitCode, stdout } = await execa(process.execPath, command, { reject: false });
      return [exitCode, stdout];
    };
    expect(
      await Promise.all([runCommand('recover'), runCommand('scrub', '--group', `${group}`)]),
    ).toEqual([
      [1, expect.stringContaining(`group ${group}: no replica is reachable`)],
      [3, expect.stringContaining('1 not fully compared')],
    ]);
  },
);
