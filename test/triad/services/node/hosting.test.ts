/**
 * Tests which replicas a node hosts. Its log determines them, so a node with an empty log hosts
 * none. `build` starts copying a new replica of a group from another node, and `retire` deletes a
 * replica. A replica in epoch 0 is not yet a member. For a group's items, `applied` is the last
 * slot applied, and `kept` the commit index that is persisted with them.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { CommandLog, noop } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import { init } from '../../../../src/protocol/paxos/replication/state.ts';
import {
  toLogEntry,
  checkpointRecord,
  encodeImageChange,
} from '../../../../src/services/replica/groupRecords.ts';
import { ReplicaHost } from '../../../../src/services/node/hosting/hosting.ts';
import { NodeStorage } from '../../../../src/services/node/disk/nodeStorage.ts';
import { ItemsDamaged } from '../../../../src/storage/items/itemCodec.ts';
import type { Item } from '../../../../src/storage/items/itemSnapshot.ts';
import { countDroppableSegments } from '../../../../src/storage/log/truncationRule.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import type { Disk } from '../../../../src/platform/disk.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';

const region = threeNodes({ leaseMs: 1_000, driftMs: 50 }, 2);

function openStorage(disk: Disk, itemsFolder?: string): Promise<NodeStorage> {
  const doNothing = (): void => undefined;
  return NodeStorage.open({
    disk,
    itemsFolder,
    clock: realClock,
    onFull: doNothing,
    onFailed: doNothing,
  });
}

/**
 * Starts node n1 on a disk, runs `work`, and stops the node. `fresh` means that the region is new,
 * so the node creates the replicas that the config lists.
 */
async function withNode<T>(
  disk: Disk,
  fresh: boolean,
  work: (hosting: ReplicaHost, storage: NodeStorage) => T | Promise<T>,
  itemsFolder?: string,
): Promise<T> {
  const storage = await openStorage(disk, itemsFolder);
  const doNothing = (): void => undefined;
  const options = {
    region,
    node: 'n1',
    storage,
    clock: realClock,
    send: doNothing,
    markDirty: doNothing,
  };
  const hosting = new ReplicaHost(options, new Map());
  await hosting.start(fresh);
  const result = await work(hosting, storage);
  await storage.close();
  return result;
}

const hostedReplicas = ({ replicas }: ReplicaHost): unknown =>
  [...replicas].map(([group, { state }]) => [group, state.group.id, state.epoch]);

describe('a node', () => {
  it('hosts its configured replicas when the region is new, and later only those in its log', async () => {
    const disk = memoryDisk();
    const initialReplicas = [
      [1, 'n1-1', 1],
      [2, 'n1-1', 1],
    ];
    expect(await withNode(disk, true, hostedReplicas)).toEqual(initialReplicas);
    expect(await withNode(disk, false, hostedReplicas)).toEqual(initialReplicas);
    expect(await withNode(memoryDisk(), false, hostedReplicas)).toEqual([]);
  });

  it('assigns a log that was written before epochs existed to the node’s initial replica', async () => {
    const disk = memoryDisk();
    const storage = await openStorage(disk);
    const emptyState = init({ id: 'n1-1', members: [], storage: [], leaseMs: 0, driftMs: 0 });
    const ballot = { epoch: 0, round: 4, replica: 'n2-1' };
    const promised = { ...emptyState, promised: ballot };
    const joined = { ...promised, logBallot: ballot, log: promised.log.append(noop) };
    await storage.log.append(toLogEntry(1, encodeImageChange(emptyState, promised, 0)[0]!));
    await storage.log.append(toLogEntry(1, encodeImageChange(promised, joined, 0)[0]!));
    await storage.close();
    for (let start = 0; start < 2; start += 1) {
      const {
        promised: currentPromise,
        logBallot,
        log,
      } = await withNode(disk, false, ({ replicas }) => replicas.get(1)!.state);
      const inEpochOne = { ...ballot, epoch: 1 };
      expect([currentPromise, logBallot, log.length]).toEqual([inEpochOne, inEpochOne, 1]);
    }
  });

  it('builds only one replica of a group, under a new name', async () => {
    const disk = memoryDisk();
    const names = await withNode(disk, false, (hosting) =>
      Promise.all([hosting.build(1, 'n2'), hosting.build(1, 'n3'), hosting.build(7, 'n3')]),
    );
    expect([names[0] === names[1], names[2]]).toEqual([true, undefined]);
    expect(names[0]).toMatch(/^n1-[0-9a-f]{12}$/);
    expect(await withNode(disk, false, hostedReplicas)).toEqual([[1, names[0], 0]]);
    expect(await withNode(memoryDisk(), true, (hosting) => hosting.build(1, 'n2'))).toBe(undefined);
  });

  it('recovers its commit index after a restart, but not from items installed as a snapshot', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'triad-hosting-'));
    const location = { disk: await realDisk(folder), items: join(folder, 'items') };
    const entries = [1, 2, 3].map((i) => {
      return { kind: 'write', call: `c${i}`, key: 'k', value: `v${i}` } as const;
    });
    async function* snapshotItems(): AsyncGenerator<Item> {
      yield { key: Buffer.from('k'), value: Buffer.from('v2') };
    }
    const emptyState = init({ id: 'n1-1', members: [], storage: [], leaseMs: 0, driftMs: 0 });
    const stateWithLog = { ...emptyState, log: CommandLog.of(entries) };
    await withNode(
      location.disk,
      true,
      async (_, storage) => {
        for (const group of [1, 2]) {
          for (const record of encodeImageChange(emptyState, stateWithLog, 0)) {
            await storage.log.append(toLogEntry(group, record));
          }
        }
        storage.itemsOf(1).apply(1, entries.slice(0, 2));
        await storage.itemsOf(2).install(2, snapshotItems());
      },
      location.items,
    );
    const commitState = await withNode(
      location.disk,
      false,
      ({ replicas }, storage) => {
        return [1, 2].map((group) => {
          const { state } = replicas.get(group)!;
          const { applied, durableCommit: kept } = storage.itemsOf(group);
          return { group, applied, kept, commit: state.commit, length: state.log.length };
        });
      },
      location.items,
    );
    await rm(folder, { recursive: true });
    expect(commitState).toEqual([
      { group: 1, applied: 2, kept: 2, commit: 2, length: 3 },
      { group: 2, applied: 2, kept: 0, commit: 0, length: 3 },
    ]);
  });

  // After such a crash, the log has copied more slots than the item store has applied.
  it('continues a log copy whose latest items were lost in a crash', async () => {
    const disk = memoryDisk();
    const entries = [1, 2, 3].map((i) => {
      return { kind: 'write', call: `c${i}`, key: `k${i}`, value: `v${i}` } as const;
    });
    const values: unknown[] = [];
    for (const runNumber of [1, 2]) {
      await withNode(disk, false, async (hosting, storage) => {
        await hosting.build(1, 'n2');
        const replica = hosting.replicas.get(1)!;
        replica.tick(realClock.nowMs());
        const [start, end] = runNumber === 1 ? [0, 2] : [2, 3];
        const message = { type: 'copy', start, entries: entries.slice(start, end) } as const;
        replica.receive(message, 'n2', realClock.nowMs());
        // This node keeps its items only in memory, so the next run finds only the log.
        values.push([
          replica.progress.copied,
          ...entries.map(({ key }) => storage.itemsOf(1).get(key)),
        ]);
      });
    }
    expect(values).toEqual([
      [2, 'v1', 'v2', null],
      [3, 'v1', 'v2', 'v3'],
    ]);
  });

  // If the items are ahead of the log, the log may later hold a deposed leader's entries in those
  // slots, which must not count as chosen.
  it('does not commit beyond its log because of items that it copied before it was a member', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'triad-hosting-'));
    const location = { disk: await realDisk(folder), items: join(folder, 'items') };
    const write = { kind: 'write', call: 'c', key: 'k', value: 'v' } as const;
    const commitStates: unknown[] = [];
    const commitState = ({ replicas }: ReplicaHost, storage: NodeStorage): unknown => {
      const { commit, log, epoch } = replicas.get(1)!.state;
      const { applied, durableCommit: kept } = storage.itemsOf(1);
      return { epoch, commit, length: log.length, applied, kept };
    };
    await withNode(
      location.disk,
      false,
      async (hosting, storage) => {
        const id = (await hosting.build(1, 'n2'))!;
        const replica = hosting.replicas.get(1)!;
        const members = [id, 'n2-1', 'n3-1'];
        const nextConfiguration = { epoch: 2, members, storage: members };
        const change = { ...nextConfiguration, kind: 'reconfigure', epoch: 1 } as const;
        replica.tick(realClock.nowMs());
        const entries = [write, change, { ...write, call: 'd' }];
        replica.receive({ type: 'copy', start: 0, entries }, 'n2', realClock.nowMs());
        const epochMessage = {
          ...nextConfiguration,
          type: 'epoch',
          start: 2,
          entries: [],
        } as const;
        replica.receive(epochMessage, 'n2', realClock.nowMs());
        commitStates.push(commitState(hosting, storage));
      },
      location.items,
    );
    commitStates.push(await withNode(location.disk, false, commitState, location.items));
    await rm(folder, { recursive: true });
    const inNextEpoch = { epoch: 2, commit: 2, length: 2, applied: 3 };
    expect(commitStates).toEqual([
      { ...inNextEpoch, kept: 0 },
      { ...inNextEpoch, kept: 2 },
    ]);
  });

  // Truncation asks for the state to retain between the write of the replica's name and its fsync.
  it('keeps the name of a replica that is created while the log is being truncated', async () => {
    const disk = memoryDisk();
    const name = await withNode(disk, false, (hosting, storage) => {
      const originalResetGroup = storage.resetGroup.bind(storage);
      vi.spyOn(storage, 'resetGroup').mockImplementation(async (group, replica) => {
        const pendingReset = originalResetGroup(group, replica);
        const { kind, body } = hosting.retentionOf(group).image;
        await Promise.all([
          pendingReset,
          storage.log.append(toLogEntry(group, { kind, slot: 0, body })),
        ]);
      });
      return hosting.build(1, 'n2');
    });
    expect(await withNode(disk, false, hostedReplicas)).toEqual([[1, name, 0]]);
  });

  // All nodes may have lost their items, and then only these logs hold the entries that the archive
  // lacks.
  it('keeps the member and the log of a group whose items are lost', async () => {
    const disk = memoryDisk();
    const storage = await openStorage(disk);
    const members = ['n1-1', 'n2-1', 'n3-1'];
    const ballot = { epoch: 1, round: 1, replica: 'n2-1' };
    const configuration = { epoch: 1, opened: 0, members, storage: members };
    const metadata = { replica: 'n1-1', promised: ballot, logBallot: ballot, configuration };
    await storage.log.append(
      toLogEntry(1, checkpointRecord({ ...metadata, base: 5, kept: 5, tokens: [] })),
    );
    await storage.close();
    const segmentsOf = (group: number) => [
      { manifestEntry: { first: 1, salt: 0 }, end: 64, slots: new Map([[group, 6]]) },
      { manifestEntry: { first: 9, salt: 0 }, end: 64, slots: new Map() },
    ];
    await withNode(disk, false, async (hosting) => {
      expect([hostedReplicas(hosting), hosting.damagedGroups]).toEqual([[[1, 'n1-1', 1]], [1]]);
      expect(hosting.replicas.get(1)!.hasItems).toBe(false);
      const boundRetentionOf = hosting.retentionOf.bind(hosting);
      const droppableCounts = [1, 2].map((group) => {
        const segments = segmentsOf(group);
        return countDroppableSegments({
          segments,
          firstDamage: undefined,
          isUp: () => true,
          retentionOf: boundRetentionOf,
        });
      });
      expect(droppableCounts).toEqual([0, 1]);
      expect(await hosting.build(1, 'n2')).toBeUndefined();
    });
  });

  it('creates no configured replica on a disk that has lost records, since it may have had one', async () => {
    const storage = await openStorage(memoryDisk());
    const doNothing = (): void => undefined;
    const identity = {
      disk: 'd',
      recordRuntimeGroups: () => Promise.resolve(),
      hasForgotten: true,
    };
    const options = { region, node: 'n1', storage, clock: realClock, own: identity };
    const hosting = new ReplicaHost(
      { ...options, send: doNothing, markDirty: doNothing },
      new Map(),
    );
    await hosting.start(true);
    expect(hostedReplicas(hosting)).toEqual([]);
    await storage.close();
  });

  it('retires a replica permanently, but only if its name and epoch match the request', async () => {
    const disk = memoryDisk();
    const retireResults = await withNode(disk, true, async (hosting) => [
      await hosting.retire(1, 'n1-2', 1),
      await hosting.retire(1, 'n1-1', 0),
      await hosting.retire(1, 'n1-1', 1),
    ]);
    expect(retireResults).toEqual([false, false, true]);
    expect(await withNode(disk, false, hostedReplicas)).toEqual([[2, 'n1-1', 1]]);
    expect(await withNode(disk, true, hostedReplicas)).toEqual([[2, 'n1-1', 1]]);
  });

  it('permanently retires a replica whose items are damaged, and builds a new one from scratch', async () => {
    const disk = memoryDisk();
    const results = await withNode(disk, true, async (hosting, storage) => {
      const value = { kind: 'write', call: 'c', key: 'k', value: 'v' } as const;
      storage.itemsOf(1).apply(1, [value]);
      hosting.handleDamagedItems(
        hosting.replicas.get(1)!,
        new ItemsDamaged('a bit of it has flipped'),
      );
      await hosting.retire(1, 'n1-1', 1);
      const remainingReplicas = hostedReplicas(hosting);
      const name = await hosting.build(1, 'n2');
      return [remainingReplicas, name, storage.itemsOf(1).applied, storage.itemsOf(1).get('k')];
    });
    expect(results[0]).toEqual([[2, 'n1-1', 1]]);
    expect(results.slice(1)).toEqual([expect.stringMatching(/^n1-[0-9a-f]{12}$/), 0, null]);
  });

  it.each([
    ['stops serving', 'other members also hold the items', ['n1', 'n2', 'n3'], 'notLeader'],
    ['keeps serving', 'it is the last of its group that holds items', ['n1'], 'ok'],
  ] as const)(
    '%s if %s, and a snapshot transfer finds a damaged item',
    async (_, __, storageNodes, status) => {
      const storage = await openStorage(memoryDisk());
      const members = region.groups[0]!.members.map((member) => {
        const role = storageNodes.some((node) => node === member.node) ? 'storage' : 'log';
        return { ...member, role } as const;
      });
      const groups = region.groups.map((group) => ({ ...group, members }));
      const reports: unknown[] = [];
      const doNothing = (): void => undefined;
      const hosting = new ReplicaHost(
        {
          region: { ...region, groups },
          node: 'n1',
          storage,
          clock: realClock,
          send: doNothing,
          markDirty: doNothing,
          onDamaged: (group, { message }) => reports.push([group, message]),
        },
        new Map(),
      );
      await hosting.start(true);
      const items = storage.itemsOf(1);
      items.apply(1, [{ kind: 'write', call: 'c', key: 'k', value: 'v' }]);
      const snapshot = items.snapshot();
      await snapshot.close();
      vi.spyOn(items, 'snapshot').mockReturnValue(snapshot);
      vi.spyOn(snapshot, 'items').mockImplementation(async function* () {
        await Promise.resolve();
        yield { key: Buffer.from('k'), value: Buffer.from('v') };
        throw new ItemsDamaged('a bit of it has flipped');
      });
      const itemsRequest = { type: 'itemsRequest', copy: 0, after: null } as const;
      hosting.replicas.get(1)!.receive(itemsRequest, 'n2', realClock.nowMs());
      while (reports.length === 0) await new Promise((resolve) => setImmediate(resolve));
      // The damage is reported once, however often it is found.
      hosting.replicas.get(1)?.receive(itemsRequest, 'n3', realClock.nowMs());
      while (hosting.copies.outgoing.running > 0)
        await new Promise((resolve) => setImmediate(resolve));
      expect(reports).toEqual([[1, 'a bit of it has flipped']]);
      expect([[...hosting.replicas.keys()], hosting.damagedGroups]).toEqual([[1, 2], [1]]);
      const answers: unknown[] = [];
      hosting.replicas.get(1)!.calls.read('k', true, (answer) => answers.push(answer.status));
      expect(answers).toEqual([status]);
      // All data is retained, for the operator who restarts the node.
      expect([items.applied, items.get('k')]).toEqual([1, 'v']);
      await hosting.close();
      await storage.close();
    },
  );
});
