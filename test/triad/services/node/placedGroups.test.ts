/**
 * Tests groups that are created while the region runs. A disk creates the initial member of each
 * group at most once. A member is named after its node and that node's disk, as in `n1-a`.
 *
 * `retire` deletes this node's replica of a group, and `drop` also prevents the group from being
 * created here again. "Remains" (`orphanedDamage`) are a group's damaged data on a node that no
 * longer has a replica of it.
 */
import { describe, expect, it, vi } from 'vitest';
import { ReplicaHost } from '../../../../src/services/node/hosting/hosting.ts';
import { NodeStorage } from '../../../../src/services/node/disk/nodeStorage.ts';
import {
  copyRecord,
  replicaRecord,
  toLogEntry,
} from '../../../../src/services/replica/groupRecords.ts';
import { ItemsDamaged, receiptRange } from '../../../../src/storage/items/itemCodec.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import type { Engine } from '../../../../src/storage/items/itemStore.ts';
import { configuredGroupsMax } from '../../../../src/storage/placement.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import type { Disk } from '../../../../src/platform/disk.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';
import { tear } from './tear.ts';

const region = threeNodes({ leaseMs: 1_000, driftMs: 50 }, 1);
const groupNumber = configuredGroupsMax + 7;
const members = ['n2-b', 'n1-a', 'n3-c'];

interface NodeParts {
  readonly storage: NodeStorage;
  readonly identity: { readonly disk: string; recordRuntimeGroups: () => Promise<void> };
}

/** Starts node n1 on its disk `a`, runs `work`, and stops the node. */
async function withNode<T>(
  disk: Disk,
  work: (hosting: ReplicaHost, parts: NodeParts) => Promise<T>,
  engine?: Engine,
): Promise<T> {
  const noop = (): void => undefined;
  const storage = await NodeStorage.open({
    disk,
    itemsFolder: undefined,
    clock: realClock,
    onFull: noop,
    onFailed: noop,
    ...(engine !== undefined && { engine: () => Promise.resolve(engine) }),
  });
  const identity = { disk: 'a', recordRuntimeGroups: () => Promise.resolve(), hasForgotten: false };
  const common = { region, node: 'n1', storage, own: identity, clock: realClock };
  const hosting = new ReplicaHost({ ...common, send: noop, markDirty: noop }, new Map());
  await hosting.start(false);
  const result = await work(hosting, { storage, identity });
  await hosting.close();
  await storage.close();
  return result;
}

const hostedReplicas = ({ replicas }: ReplicaHost): unknown =>
  [...replicas].map(([group, { state }]) => [
    group,
    state.group.id,
    state.epoch,
    state.group.members,
  ]);

/** Tells an empty copy who the members are, and returns the name of the replica that results. */
async function answerCopy(
  hosting: ReplicaHost,
  epoch: number,
  listed: readonly string[],
): Promise<string> {
  const from = { epoch, opened: 5, members: listed, storage: listed };
  if (hosting.emptyCopies.awaitsPeer(groupNumber))
    hosting.emptyCopies.receive(groupNumber, { type: 'logTruncated', slot: 5, from }, 'n2', 0);
  // This waits for the group's earlier work.
  await hosting.build(groupNumber, 'n2');
  return hosting.replicas.get(groupNumber)!.state.group.id;
}

const write = { kind: 'write', call: 'a call', key: 'key', value: 'value' } as const;

/** An in-memory engine that survives being closed, as a folder does. */
const persistentEngine = async (): Promise<Engine> =>
  Object.assign(await memoryEngine(), { close: () => Promise.resolve() });

/**
 * Creates a replica, writes an item and retires the replica. Its items are marked as damaged, so
 * they are retained.
 */
async function writeAndRetire(hosting: ReplicaHost, { storage }: NodeParts): Promise<void> {
  await hosting.createInitialMember(groupNumber, members);
  storage.itemsOf(groupNumber).apply(1, [write]);
  hosting.handleDamagedItems(
    hosting.replicas.get(groupNumber)!,
    new ItemsDamaged('a bit of it has flipped'),
  );
  expect(await hosting.retire(groupNumber, 'n1-a', 1)).toBe(true);
}

describe('a group that is created while the region runs', () => {
  it('keeps its member on this node after a restart', async () => {
    const disk = memoryDisk();
    expect(
      await withNode(disk, (hosting) => hosting.createInitialMember(groupNumber, members)),
    ).toBe(true);
    const hosted = await withNode(disk, (hosting) => Promise.resolve(hostedReplicas(hosting)));
    expect(hosted).toEqual([[groupNumber, 'n1-a', 1, members]]);
    expect(
      await withNode(disk, (hosting) => hosting.createInitialMember(groupNumber, members)),
    ).toBe(true);
  });

  it('gets no member here if the member names another disk, or the group is in the config', async () => {
    const disk = memoryDisk();
    await withNode(disk, async (hosting) => {
      expect(await hosting.createInitialMember(groupNumber, ['n1-older', 'n2-b', 'n3-c'])).toBe(
        false,
      );
      expect(await hosting.createInitialMember(1, members)).toBe(false);
      expect(hostedReplicas(hosting)).toEqual([]);
    });
  });

  it('is never created again once it was dropped, even if the drop arrived first', async () => {
    const disk = memoryDisk();
    await withNode(disk, async (hosting) => {
      await hosting.createInitialMember(groupNumber, members);
      expect(await hosting.drop(groupNumber)).toBe(true);
      expect(await hosting.drop(groupNumber + 1)).toBe(true);
      expect(await hosting.createInitialMember(groupNumber, members)).toBe(false);
    });
    await withNode(disk, async (hosting) => {
      expect(hostedReplicas(hosting)).toEqual([]);
      expect(await hosting.createInitialMember(groupNumber, members)).toBe(false);
      expect(await hosting.createInitialMember(groupNumber + 1, members)).toBe(false);
      expect(await hosting.createInitialMember(groupNumber + 2, members)).toBe(true);
    });
  });

  it('is first recorded in the disk’s identity, even if it arrives as a copy', async () => {
    const creators = [
      (hosting: ReplicaHost) => hosting.createInitialMember(groupNumber, members),
      (hosting: ReplicaHost) => hosting.build(groupNumber, 'n2'),
    ];
    for (const create of creators) {
      const replicasAtRecording: unknown[] = [];
      await withNode(memoryDisk(), async (hosting, { identity }) => {
        identity.recordRuntimeGroups = () =>
          Promise.resolve(void replicasAtRecording.push([...hosting.replicas.keys()]));
        await hosting.build(1, 'n2');
        expect(replicasAtRecording).toEqual([]);
        await create(hosting);
        expect(replicasAtRecording).toEqual([[1]]);
        expect([...hosting.replicas.keys()]).toEqual([1, groupNumber]);
      });
    }
  });

  it('leaves no items once its replica has moved away', async () => {
    await withNode(memoryDisk(), async (hosting, { storage }) => {
      await hosting.createInitialMember(groupNumber, members);
      storage.itemsOf(groupNumber).apply(1, [write]);
      expect(await hosting.retire(groupNumber, 'n1-a', 1)).toBe(true);
      const expectItemGone = (): void => expect(storage.itemsOf(groupNumber).get('key')).toBeNull();
      await vi.waitFor(expectItemGone, { timeout: 20_000 });
    });
  });

  it('counts toward the bytes that truncation rewrites, even after it is dropped', async () => {
    await withNode(memoryDisk(), async (hosting) => {
      for (const group of [groupNumber, groupNumber + 1]) await hosting.drop(group);
      expect(hosting.rewrittenBytes).toBe(2 * 72);
    });
  });

  it('leaves no items once it is dropped, even if its replica was retired earlier', async () => {
    await withNode(memoryDisk(), async (hosting, parts) => {
      await writeAndRetire(hosting, parts);
      const { storage } = parts;
      expect(storage.itemsOf(groupNumber).get('key')).toBe('value');
      expect(await hosting.drop(groupNumber)).toBe(true);
      expect(storage.itemsOf(groupNumber).get('key')).toBeNull();
    });
  });

  it('leaves no items if the process stopped between removing its replica and its items', async () => {
    const disk = memoryDisk();
    const engine = await persistentEngine();
    await withNode(disk, writeAndRetire, engine);
    const keys = (): Promise<readonly unknown[]> => engine.keys({ lt: receiptRange.gte }).all();
    expect(await keys()).not.toEqual([]);
    const expectNoKeys = async (): Promise<void> => expect(await keys()).toEqual([]);
    await withNode(disk, () => vi.waitFor(expectNoKeys, { timeout: 20_000 }), engine);
    // The disk still remembers the group's number.
    await withNode(
      disk,
      async (hosting) =>
        expect(await hosting.createInitialMember(groupNumber, members)).toBe(false),
      engine,
    );
  });
});

describe('a group whose replica was retired, in a damaged log', () => {
  const otherGroup = groupNumber + 1;

  /**
   * Returns a disk whose records 1 and 2 create and retire a replica. `writeThirdRecord` writes record 3, and
   * any later records belong to another group.
   */
  async function diskWithRetiredReplica(
    writeThirdRecord: (hosting: ReplicaHost) => Promise<unknown>,
  ): Promise<Disk> {
    const disk = memoryDisk();
    await withNode(disk, async (hosting) => {
      await hosting.build(groupNumber, 'n2');
      await answerCopy(hosting, 2, ['n2-b', 'n3-c', 'l1-d']);
      await hosting.retire(groupNumber, hosting.replicas.get(groupNumber)!.state.group.id, 0);
      await writeThirdRecord(hosting);
    });
    return disk;
  }

  // Returns the group's mode, whether it has a replica here, and whether it can be created again.
  const restartAndInspect = (disk: Disk, engine?: Engine): Promise<unknown> =>
    withNode(
      disk,
      async (hosting, { storage }) => [
        storage.modeOf(groupNumber),
        hosting.replicas.has(groupNumber) || hosting.doubts.replicaOf(groupNumber) !== undefined,
        await hosting.createInitialMember(groupNumber, members),
      ],
      engine,
    );

  it('stays retired if the first record of the next replica was torn', async () => {
    const disk = await diskWithRetiredReplica((hosting) => hosting.build(groupNumber, 'n2'));
    await tear(disk);
    for (let start = 0; start < 2; start += 1)
      expect(await restartAndInspect(disk)).toEqual(['up', false, false]);
  });

  it('stays retired if a record before its retirement is damaged', async () => {
    const disk = await diskWithRetiredReplica((hosting) => hosting.drop(otherGroup));
    await tear(disk, ({ position }) => position === 1);
    for (let start = 0; start < 2; start += 1)
      expect(await restartAndInspect(disk)).toEqual(['up', false, false]);
  });

  it('stays retired if its only record is damaged', async () => {
    const disk = memoryDisk();
    await withNode(disk, async (hosting) => [
      await hosting.drop(groupNumber),
      await hosting.drop(otherGroup),
    ]);
    await tear(disk, ({ group }) => group === groupNumber);
    for (let start = 0; start < 2; start += 1)
      expect(await restartAndInspect(disk)).toEqual(['up', false, false]);
  });

  it('is quarantined if a later replica has left records or items', async () => {
    for (const leftover of ['records', 'items']) {
      const disk = await diskWithRetiredReplica((hosting) => hosting.build(groupNumber, 'n2'));
      const engine = await persistentEngine();
      const writeMore = async (hosting: ReplicaHost, { storage }: NodeParts): Promise<void> => {
        await hosting.drop(otherGroup);
        if (leftover === 'items') storage.itemsOf(groupNumber).apply(1, [write]);
        else await storage.log.append(toLogEntry(groupNumber, copyRecord(0, [write])));
      };
      await withNode(disk, writeMore, engine);
      await tear(disk, ({ position }) => position === 3);
      expect([leftover, await restartAndInspect(disk, engine)]).toEqual([
        leftover,
        ['quarantined', false, false],
      ]);
    }
  });
});

describe('the remains of a damaged replica', () => {
  it('are discarded on request, and the group is never created on that disk again', async () => {
    const disk = memoryDisk();
    await withNode(disk, (hosting) => hosting.createInitialMember(groupNumber, members));
    await tear(disk, ({ position }) => position === 1, 'body');
    await withNode(disk, async (hosting, { storage }) => {
      expect([storage.mode, hosting.orphanedDamage]).toEqual(['quarantined', [groupNumber]]);
      expect(await hosting.retire(groupNumber, '', 0)).toBe(true);
      expect([storage.modeOf(groupNumber), hosting.orphanedDamage]).toEqual(['up', []]);
      expect(await hosting.createInitialMember(groupNumber, members)).toBe(false);
    });
    expect(
      await withNode(disk, (hosting) => hosting.createInitialMember(groupNumber, members)),
    ).toBe(false);
  });

  it('count as damaged until they are discarded, if the items were damaged', async () => {
    await withNode(memoryDisk(), async (hosting, parts) => {
      await writeAndRetire(hosting, parts);
      expect([hosting.damagedGroups, hosting.orphanedDamage]).toEqual([
        [groupNumber],
        [groupNumber],
      ]);
      expect(await hosting.retire(groupNumber, '', 0)).toBe(true);
      expect([hosting.damagedGroups, hosting.orphanedDamage]).toEqual([[], []]);
    });
  });

  it('do not include a replica that is still hosted, even a damaged one', async () => {
    await withNode(memoryDisk(), async (hosting) => {
      await hosting.createInitialMember(groupNumber, members);
      hosting.handleDamagedItems(
        hosting.replicas.get(groupNumber)!,
        new ItemsDamaged('a bit of it has flipped'),
      );
      expect([hosting.orphanedDamage, await hosting.retire(groupNumber, '', 0)]).toEqual([
        [],
        false,
      ]);
    });
  });
});

describe('an empty copy', () => {
  /** Logs a copy's name at once, as version 0.4 does. */
  const nameCopy = (disk: Disk): Promise<void> =>
    withNode(disk, (_, { storage }) => storage.resetGroup(groupNumber, replicaRecord('n1-copy')));

  it('gives way to a late request to create the member', () =>
    withNode(memoryDisk(), async (hosting) => {
      await hosting.build(groupNumber, 'n2');
      expect(await hosting.createInitialMember(groupNumber, members)).toBe(true);
      expect(hostedReplicas(hosting)).toEqual([[groupNumber, 'n1-a', 1, members]]);
    }));

  it.each([1, 2])('gives way to a member that a peer lists in epoch %i', (epoch) =>
    withNode(memoryDisk(), async (hosting) => {
      await hosting.build(groupNumber, 'n2');
      expect(await answerCopy(hosting, epoch, members)).toBe('n1-a');
    }),
  );

  it('does not give way to a member of the node’s previous disk', () =>
    withNode(memoryDisk(), async (hosting) => {
      const copy = await hosting.build(groupNumber, 'n2');
      expect(await answerCopy(hosting, 1, ['n2-b', 'n1-wiped', 'n3-c'])).toBe(copy);
    }));

  it.each(['n1-a', 'n1-copy'])('of version 0.4 becomes %s if a peer lists that', async (id) => {
    const disk = memoryDisk();
    await nameCopy(disk);
    expect(await withNode(disk, (hosting) => answerCopy(hosting, 2, ['n2-b', id, 'n3-c']))).toBe(
      id,
    );
  });

  it('of version 0.4 stays once truncation may have removed a member’s records', async () => {
    const disk = memoryDisk();
    await nameCopy(disk);
    await withNode(disk, (hosting, { storage }) =>
      storage.log.append(hosting.retentionOf(groupNumber).image),
    );
    expect(await withNode(disk, (hosting) => answerCopy(hosting, 1, members))).toBe('n1-copy');
  });

  it('of version 0.4 stays if it has covered a member’s damaged records', async () => {
    const disk = memoryDisk();
    await withNode(disk, async (hosting, { storage }) => {
      await hosting.createInitialMember(groupNumber, members);
      await storage.log.append(toLogEntry(1, replicaRecord('')));
    });
    await tear(disk, ({ position }) => position === 1);
    // While the group has items, the node writes no end record for it.
    const engine = await persistentEngine();
    await withNode(memoryDisk(), writeAndRetire, engine);
    await withNode(
      disk,
      (_, { storage }) => storage.resetGroup(groupNumber, replicaRecord('n1-copy')),
      engine,
    );
    expect(await withNode(disk, (hosting) => answerCopy(hosting, 1, members))).toBe('n1-copy');
  });
});
