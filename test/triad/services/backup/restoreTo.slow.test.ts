/**
 * Tests point-in-time restore of a region from its archive. The result must contain exactly the
 * writes that had been chosen by that time. `from` is the original region's folder, and `data` the
 * folder to restore into. A segment's `marks` map its slots to the times at which they were chosen.
 */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { backUp } from '../../../../src/services/backup/backup.ts';
import { FilledNode } from '../../../../src/services/backup/filledNode.ts';
import { restore } from '../../../../src/services/backup/restore.ts';
import { restoreTo } from '../../../../src/services/backup/restoreTo.ts';
import { withFreePorts } from '../../../../src/services/local/withFreePorts.ts';
import { startInProcessRegion } from '../../../../src/services/local/inProcessRegion.ts';
import {
  encodeArchivedCommand,
  archivedItemWrites,
} from '../../../../src/services/node/archiving/archivedCommand.ts';
import { readRegion } from '../../../../src/services/region/regionConfig.ts';
import type { NodeEntry } from '../../../../src/services/region/regionConfig.ts';
import { connect } from '../../../../src/services/requests/client.ts';
import { scrub } from '../../../../src/services/scrub/scrub.ts';
import { Archive } from '../../../../src/storage/archive/archive.ts';
import { directoryStore } from '../../../../src/storage/archive/directoryStore.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { RebuiltCopy } from '../../../../src/storage/log/rebuild.ts';
import { groupOf } from '../../../../src/storage/placement.ts';
import { addInitialSnapshot } from '../../storage/archive/entries.ts';
import { threeNodes } from '../region/threeNodes.ts';

const groups = 2;
const assignAddresses = withFreePorts;
const startMs = Date.parse('2026-03-01T09:30:00Z');
const writesPerGroup = 400;
/** Each group receives one write per second to these keys. Every seventh write is a delete. */
const keys = Array.from({ length: 40 }, (_, i) => `key ${i}`);
const keysOf = (group: number): string[] => keys.filter((key) => groupOf(key, groups) === group);

interface TimedWrite {
  readonly key: string;
  readonly value: string | null;
  readonly atMs: number;
}
const writesOfGroup = (group: number): TimedWrite[] =>
  Array.from({ length: writesPerGroup }, (_, i) => {
    const groupKeys = keysOf(group);
    const value = i % 7 === 6 ? null : `value ${i}`;
    return { key: groupKeys[(i * 5) % groupKeys.length]!, value, atMs: startMs + 1_000 * i };
  });

let root: string;
const sourceFolder = (): string => join(root, 'region');
beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'triad-restore-to-'));
  const archive = new Archive(directoryStore(join(sourceFolder(), 'archive')));
  await archive.setOwner({ region: 'local', history: 'that of the region itself' });
  for (const group of [1, 2]) {
    const encodedCommands = writesOfGroup(group).map(({ key, value }, i) =>
      encodeArchivedCommand(i + 1, { kind: 'write', call: `call ${group} ${i}`, key, value }),
    );
    const slotTimes = writesOfGroup(group).map(({ atMs }, i) => ({ slot: i + 1, atMs }));
    // Write segments of five seconds, as a leader does.
    for (let offset = 0; offset < encodedCommands.length; offset += 5) {
      const segmentOptions = { marks: slotTimes.slice(offset, offset + 5) };
      expect(
        await archive.add(group, encodedCommands.slice(offset, offset + 5), segmentOptions),
      ).toBe(offset + 5);
    }
  }
  const config = threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false }, groups);
  const text = JSON.stringify({
    ...config,
    archive: { kind: 'directory', path: 'archive' },
    kinesis: { endpoint: 'http://127.0.0.1:1' },
  });
  writeFileSync(join(sourceFolder(), 'region.json'), text);
});
afterAll(() => rmSync(root, { recursive: true }));

/** Returns the expected items at a given time. Deleted keys are omitted. */
function itemsAt(atMs: number): ReadonlyMap<string, string> {
  const items = new Map<string, string>();
  for (const { key, value } of [1, 2]
    .flatMap(writesOfGroup)
    .filter((write) => write.atMs <= atMs)) {
    if (value === null) items.delete(key);
    else items.set(key, value);
  }
  return items;
}

async function itemsOf(data: string, node: string): Promise<ReadonlyMap<string, string>> {
  const items = new Map<string, string>();
  const filledNode = await FilledNode.open(join(data, node));
  for (const group of [1, 2]) {
    const itemSnapshot = filledNode.items!.snapshot(group);
    for await (const { key, value } of itemSnapshot.items()) items.set(String(key), String(value));
    await itemSnapshot.close();
  }
  await filledNode.close();
  return items;
}

const sorted = (items: ReadonlyMap<string, string>) =>
  [...items].sort(([a], [b]) => (a < b ? -1 : 1));

it('restores on every node the writes up to that second, and no later ones', async () => {
  for (const second of [0, 3, 4, 5, 131, 398, 399, 5_000]) {
    const data = join(root, `at ${second}`);
    const atMs = startMs + 1_000 * second + 999;
    const slot = Math.min(writesPerGroup, second + 1);
    expect(await restoreTo({ from: sourceFolder(), data, atMs, assignAddresses })).toMatchObject({
      groups: [1, 2].map((group) => ({ group, slot })),
      warnings: [expect.stringMatching(/no completeness mark.*from 2026-03-01T09:36:39/)],
    });
    for (const node of ['n1', 'n3'])
      expect(sorted(await itemsOf(data, node)), `${second} ${node}`).toEqual(sorted(itemsAt(atMs)));
  }
});

it('leaves a group empty before its first write, or if it was not selected', async () => {
  const beforeFirstWrite = {
    from: sourceFolder(),
    data: join(root, 'before'),
    atMs: startMs - 1,
    assignAddresses,
  };
  expect((await restoreTo(beforeFirstWrite)).groups.map(({ slot }) => slot)).toEqual([0, 0]);
  const singleGroup = {
    from: sourceFolder(),
    data: join(root, 'one'),
    atMs: startMs + 100_000,
    group: 2,
    assignAddresses,
  };
  expect((await restoreTo(singleGroup)).groups.map(({ slot }) => slot)).toEqual([0, 101]);
});

it('gives no replica to a node that has left, and restores a backup that lacks only such nodes', async () => {
  const replacedNodesFolder = join(root, 'grown');
  const region = await readRegion(join(sourceFolder(), 'region.json'));
  const [n1, n2, n3] = region.nodes as [NodeEntry, NodeEntry, NodeEntry];
  const replaceNode = (node: NodeEntry, id: string, port: number): NodeEntry[] => [
    { ...node, leaving: true },
    { ...node, id, address: { ...node.address, port }, http: { ...node.http, port: port + 1 } },
  ];
  const nodes = [...replaceNode(n1, 'n4', 9_004), ...replaceNode(n2, 'n5', 9_006), n3];
  mkdirSync(replacedNodesFolder);
  writeFileSync(join(replacedNodesFolder, 'region.json'), JSON.stringify({ ...region, nodes }));
  const [data, atMs] = [join(root, 'without leavers'), startMs + 100_000];

  await restoreTo({ from: replacedNodesFolder, data, atMs, assignAddresses });

  const restoredConfig = await readRegion(join(data, 'region.json'));
  const nodesByGroup = restoredConfig.groups.map(({ members }) =>
    members.map(({ node }) => node).sort(),
  );
  expect(nodesByGroup).toEqual([1, 2].map(() => ['n3', 'n4', 'n5']));
  for (const node of ['n4', 'n5'])
    expect(sorted(await itemsOf(data, node))).toEqual(sorted(itemsAt(atMs)));

  const backup = join(root, 'of those that stay');
  // Simulate a region whose replicas have moved: its config lists the initial members of the
  // groups.
  const config = JSON.parse(readFileSync(join(data, 'region.json'), 'utf8')) as object;
  const { groups: originalGroups } = await readRegion(join(sourceFolder(), 'region.json'));
  writeFileSync(join(data, 'region.json'), JSON.stringify({ ...config, groups: originalGroups }));
  for (const node of ['n1', 'n2']) rmSync(join(data, node), { recursive: true });
  await backUp({ data, backup });
  expect(await restore({ data: join(root, 'stayed'), backup })).toMatchObject({
    nodes: ['n4', 'n5', 'n3'],
  });
  for (const node of ['n4', 'n5']) rmSync(join(backup, `${node}.manifest`));
  await expect(restore({ data: join(root, 'too few'), backup })).rejects.toThrow(
    'too few replicas',
  );
});

it('sends nothing to the Kinesis streams of the original region', async () => {
  const data = join(root, 'quiet');
  await restoreTo({ from: sourceFolder(), data, atMs: startMs, assignAddresses });
  expect(await readRegion(join(data, 'region.json'))).not.toHaveProperty('kinesis');
});

it('restores the same items from snapshots, and reports the earliest restorable time', async () => {
  const archive = new Archive(directoryStore(join(sourceFolder(), 'archive')));
  for (const upTo of [100, 300]) {
    const rebuiltCopy = new RebuiltCopy(archive, await memoryEngine(), {
      group: 1,
      upTo,
      writesOf: archivedItemWrites,
    });
    await rebuiltCopy.build();
    await rebuiltCopy.save();
  }
  expect(await archive.snapshots(1).slots()).toEqual([100, 300]);
  const timeOfSecond = (second: number) => startMs + 1_000 * second;
  // Restores up to a slot, checks the result, and returns its archive's earliest restorable time.
  const restoreUpToSlot = async (slot: number) => {
    const data = join(root, `snapshot ${slot}`);
    await restoreTo({
      from: sourceFolder(),
      data,
      atMs: timeOfSecond(slot - 1),
      assignAddresses,
    });
    for (const node of ['n1', 'n3'])
      expect(sorted(await itemsOf(data, node))).toEqual(sorted(itemsAt(timeOfSecond(slot - 1))));
    const restoredArchive = new Archive(directoryStore(join(data, 'archive')));
    expect([await restoredArchive.verify(1), await restoredArchive.lastSegmentSlot(1)]).toEqual([
      [],
      slot,
    ]);
    return restoredArchive.earliestRestoreMs(1);
  };
  expect(await restoreUpToSlot(99)).toBeUndefined();
  expect([await restoreUpToSlot(300), await restoreUpToSlot(301)]).toEqual([
    timeOfSecond(299),
    timeOfSecond(299),
  ]);

  // Discard the history of group 1 before slot 100.
  const entry = encodeArchivedCommand(writesPerGroup + 1, { kind: 'noop' });
  await archive.add(1, [entry], { keepFromMs: timeOfSecond(150) });
  const tooOldOptions = {
    from: sourceFolder(),
    data: join(root, 'too old'),
    atMs: timeOfSecond(98),
    assignAddresses,
  };
  await expect(restoreTo(tooOldOptions)).rejects.toThrow(
    'the history of group 1 before 2026-03-01T09:31:39.000Z, its earliest restorable time',
  );
  expect(await restoreUpToSlot(100)).toBe(timeOfSecond(99));
});

it('includes in a backup everything that a point-in-time restore needs from the archive', async () => {
  const [backup, data] = [join(root, 'backup'), join(root, 'brought back')];
  await backUp({ data: join(root, 'snapshot 301'), backup });
  await restore({ data, backup });
  const archive = new Archive(directoryStore(join(data, 'archive')));
  expect([await archive.verify(1), await archive.snapshots(1).slots()]).toEqual([[], [300]]);
  const secondRestoreOptions = {
    from: data,
    data: join(root, 'again'),
    atMs: startMs + 300_000,
    assignAddresses,
  };
  expect((await restoreTo(secondRestoreOptions)).groups.map(({ slot }) => slot)).toEqual([
    301, 301,
  ]);
});

it('rejects a backup that was interrupted while its archive was being copied', async () => {
  const backup = join(root, 'backup');
  rmSync(join(backup, 'archive.manifest'));
  await expect(restore({ data: join(root, 'without archive'), backup })).rejects.toThrow(
    'lacks archive.manifest',
  );
});

it.each([
  ['items', 0],
  ['items', 1],
  ['snapshot', 0],
])(
  'rejects a child group that lacks its base %s, with %i later writes',
  async (missingObjectKind, writes) => {
    const region = join(root, `child ${missingObjectKind} ${writes}`);
    const store = directoryStore(join(region, 'archive'));
    const archive = new Archive(store);
    await addInitialSnapshot(archive, 1, { slot: 5, atMs: startMs });
    const slotTimes = [{ slot: 6, atMs: startMs }];
    if (writes > 0)
      await archive.add(1, [encodeArchivedCommand(6, { kind: 'noop' })], { marks: slotTimes });
    copyFileSync(join(sourceFolder(), 'region.json'), join(region, 'region.json'));
    for (const name of await store.list(`group-0000000001.${missingObjectKind}`))
      await store.delete(name);

    const options = {
      from: region,
      data: join(region, 'restored'),
      atMs: startMs,
      group: 1,
      assignAddresses,
    };
    await expect(restoreTo(options)).rejects.toThrow('the base snapshot of group 1');
  },
);

it('restores although one leader’s clock was behind its predecessor’s', async () => {
  const region = join(root, 'clocks');
  const archive = new Archive(directoryStore(join(region, 'archive')));
  const withSlotTime = (slot: number, atMs: number) => ({ marks: [{ slot, atMs }] });
  await archive.add(
    1,
    [encodeArchivedCommand(1, { kind: 'noop' })],
    withSlotTime(1, startMs + 2_000),
  );
  await archive.add(
    1,
    [encodeArchivedCommand(2, { kind: 'noop' })],
    withSlotTime(2, startMs + 1_000),
  );
  copyFileSync(join(sourceFolder(), 'region.json'), join(region, 'region.json'));
  const options = {
    from: region,
    data: join(root, 'of clocks'),
    atMs: startMs + 3_000,
    assignAddresses,
  };
  expect((await restoreTo(options)).groups.map(({ slot }) => slot)).toEqual([2, 0]);
});

it('yields a region that starts, serves reads and writes, and agrees with its own archive', async () => {
  const data = join(root, 'lives');
  const atMs = startMs + 200_000;
  await restoreTo({ from: sourceFolder(), data, atMs, assignAddresses });
  const logger = pino({ level: 'silent' });
  const layout = { folder: data, groups, inMemory: false, controlPort: 0, logger };
  const running = await startInProcessRegion(layout);
  const client = connect(running.region.nodes, groups, { region: 'local', timeoutMs: 30_000 });
  try {
    const expected = itemsAt(atMs);
    for (const key of keys) expect(await client.get(key)).toBe(expected.get(key) ?? null);
    for (const key of keys) await client.put(key, 'after');
    for (const key of keys) expect(await client.get(key)).toBe('after');
    const signal = new AbortController().signal;
    // Simulate a snapshot that was interrupted before the previous scrub.
    const store = directoryStore(join(data, 'archive'));
    const orphanedObject = 'group-0000000002.items-0000000000000007-00000000';
    await store.put(orphanedObject, Buffer.from('items'));
    const checkpoints = new Map([[2, { first: 1, slot: 8 }]]);
    const report = await scrub({ region: running.region, signal, checkpoints });
    expect(report.groups.map(({ verdict }) => verdict)).toEqual(['equal', 'equal']);
    expect(await store.get(orphanedObject)).toBeUndefined();
  } finally {
    client.close();
    await running.close();
  }
});
