/**
 * Tests splits as seen from the disks of a group's members. In a split, each member of the parent
 * group creates its own replica of the child group, which takes over the upper key hashes. Each
 * child replica must be created exactly once, even across crashes. A replica is "in doubt" if it
 * may have lost the tail of its log, which `tear` simulates.
 */
import { describe, expect, it, vi } from 'vitest';
import {
  ReplicaHost,
  snapshotTransfersMax,
} from '../../../../src/services/node/hosting/hosting.ts';
import { NodeStorage } from '../../../../src/services/node/disk/nodeStorage.ts';
import {
  mayReconfigureParent,
  splitGroup,
} from '../../../../src/services/node/serving/splitting.ts';
import type { CallResult } from '../../../../src/services/replica/calls.ts';
import { Items } from '../../../../src/services/replica/items.ts';
import { defaultLimits } from '../../../../src/services/replica/limits.ts';
import type { Replica } from '../../../../src/services/replica/replica.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import type { Engine } from '../../../../src/storage/items/itemStore.ts';
import { configuredGroupsMax, rangeKey } from '../../../../src/storage/placement.ts';
import { rangeText } from '../../../../src/storage/rangeText.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import type { Timer } from '../../../../src/platform/clock.ts';
import type { Disk } from '../../../../src/platform/disk.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';
import { tear } from './tear.ts';

const region = threeNodes({ leaseMs: 300, driftMs: 10 }, 1);
const parent = configuredGroupsMax + 1;
const child = parent + 1;
const grandchild = child + 1;
const table = '0123456789abcdef';
const members = ['n1-a', 'n2-a', 'n3-a'];
const keyOf = (keyHash: string): string => `\0${table}${keyHash.padEnd(22, '-')}`;

/** A small deduplication table, so that idempotency tokens are evicted early. */
const limits = { ...defaultLimits, tokens: 16, commitSampleMs: 0 };

const nodes = ['n1', 'n2', 'n3'] as const;

interface Node {
  readonly id: string;
  readonly hosting: ReplicaHost;
  readonly storage: NodeStorage;
}

/** The state of a node that survives a restart. */
interface DurableState {
  readonly disk: Disk;
  readonly engine: Engine;
}

/** An in-memory engine that survives being closed, as a folder does. */
async function persistentEngine(): Promise<Engine> {
  return Object.assign(await memoryEngine(), { close: () => Promise.resolve() });
}

const newDurableStates = (): Promise<readonly DurableState[]> =>
  Promise.all(nodes.map(async () => ({ disk: memoryDisk(), engine: await persistentEngine() })));

class Cluster {
  readonly nodes: Node[] = [];
  /** All messages to this node are dropped. */
  unreachableNode: string | undefined;
  #timer: Timer | undefined;

  /** Starts all nodes, runs `work`, and stops them. */
  static async withCluster<T>(
    durable: readonly DurableState[],
    work: (cluster: Cluster) => Promise<T>,
  ): Promise<T> {
    const cluster = new Cluster();
    for (const [i, state] of durable.entries())
      cluster.nodes.push(await cluster.#start(nodes[i]!, state));
    cluster.#timer = realClock.every(20, () => cluster.#tick());
    try {
      return await work(cluster);
    } finally {
      cluster.#timer.cancel();
      for (const { hosting, storage } of cluster.nodes) {
        await hosting.close();
        await storage.close();
      }
    }
  }

  async #start(id: string, { disk, engine }: DurableState): Promise<Node> {
    const noop = (): void => undefined;
    const storage = await NodeStorage.open({
      disk,
      itemsFolder: undefined,
      clock: realClock,
      onFull: noop,
      onFailed: noop,
      engine: () => Promise.resolve(engine),
    });
    const identity = {
      disk: 'a',
      recordRuntimeGroups: () => Promise.resolve(),
      hasForgotten: false,
    };
    const hosting = new ReplicaHost(
      {
        region,
        node: id,
        storage,
        own: identity,
        limits,
        clock: realClock,
        markDirty: (replica) => realClock.soon(() => replica.settle()),
        send: (to, group, message) =>
          realClock.soon(() => {
            if (to === this.unreachableNode) return;
            const receiver = this.nodes.find((node) => node.id === to)?.hosting;
            const nowMs = realClock.nowMs();
            if (receiver?.doubts.intercept(group, message, id, nowMs) === false)
              receiver.replicas.get(group)?.receive(message, id, nowMs);
          }),
      },
      new Map(),
    );
    await hosting.start(false);
    return { id, hosting, storage };
  }

  #tick(): void {
    const nowMs = realClock.nowMs();
    for (const { hosting } of this.nodes) {
      hosting.tick(nowMs);
      for (const replica of hosting.replicas.values()) replica.renewLease(nowMs);
    }
  }

  async leaderOf(group: number): Promise<Node & { readonly replica: Replica }> {
    let leaderNode: Node | undefined;
    const findLeader = (): boolean => {
      leaderNode = this.nodes.find(({ hosting }) => hosting.replicas.get(group)?.serving);
      return leaderNode !== undefined;
    };
    await expect.poll(findLeader, { timeout: 20_000, interval: 10 }).toBe(true);
    return { ...leaderNode!, replica: leaderNode!.hosting.replicas.get(group)! };
  }

  async put(group: number, key: string, value: string): Promise<CallResult> {
    const { calls } = (await this.leaderOf(group)).replica;
    return new Promise((resolve) => calls.put({ token: `${key} ${value}`, key, value }, resolve));
  }

  async get(group: number, key: string): Promise<string | null> {
    return (await this.leaderOf(group)).storage.itemsOf(group).get(key);
  }

  /**
   * Returns how many members of the group are in doubt, that is, may have lost the tail of their
   * logs.
   */
  countInDoubt(group: number): number {
    return this.nodes.filter(({ hosting }) => hosting.doubts.replicaOf(group)).length;
  }

  async mayChangeParentMembers(): Promise<boolean> {
    const { replica, storage, hosting } = await this.leaderOf(parent);
    const staying = replica.state.group.members;
    return mayReconfigureParent(replica, { items: storage.itemsOf(parent), hosting, staying });
  }

  async createParent(): Promise<void> {
    for (const { hosting } of this.nodes) await hosting.createInitialMember(parent, members);
    const fullRange = { group: parent, from: '', until: null, generation: 1, table, child: null };
    await this.put(parent, rangeKey, rangeText(fullRange));
    await this.put(parent, keyOf('a'), 'a');
    await this.put(parent, keyOf('m'), 'm');
  }

  async createAndSplitParent(): Promise<CallResult> {
    await this.createParent();
    return this.splitParent();
  }

  async splitParent(): Promise<CallResult> {
    const request = { kind: 'split', generation: 1, at: 'm', child } as const;
    const { replica, storage } = await this.leaderOf(parent);
    return splitGroup(request, replica, storage.itemsOf(parent));
  }

  async splitChild(archiver?: Parameters<typeof splitGroup>[3]): Promise<CallResult> {
    const request = { kind: 'split', generation: 2, at: 't', child: grandchild } as const;
    const { replica, storage } = await this.leaderOf(child);
    return splitGroup(request, replica, storage.itemsOf(child), archiver);
  }
}

const withCluster = Cluster.withCluster.bind(Cluster);

describe('a group that splits', () => {
  it('has a child that splits only once its own archive has begun', async () => {
    await withCluster(await newDurableStates(), async (cluster) => {
      await cluster.createAndSplitParent();
      const archiverThatReaches = (slot: number) => ({
        lastArchivedSlotOf: () => 0,
        awaitedMsOf: () => 0,
        archiveNow: () => Promise.resolve(slot),
      });
      const { replica } = await cluster.leaderOf(child);
      // Without an archive of their own, these nodes would raise the floor beyond the split.
      vi.spyOn(replica.floor, 'floor', 'get').mockReturnValue(0);
      expect(await cluster.splitChild(archiverThatReaches(0))).toMatchObject({ status: 'failed' });
      expect(await cluster.splitChild(archiverThatReaches(100))).toMatchObject({ status: 'ok' });
    });
  });

  it('has its child on the same disks, which serves immediately and after a restart', async () => {
    const durable = await newDurableStates();
    await withCluster(durable, async (cluster) => {
      expect(await cluster.createAndSplitParent()).toEqual({ status: 'ok', value: null });
      // The parent's members may not be replaced until a majority of the child's exist. That must
      // happen even if no client writes to the child.
      await expect.poll(() => cluster.mayChangeParentMembers(), { timeout: 20_000 }).toBe(true);
      expect(await cluster.put(child, keyOf('q'), 'q')).toMatchObject({ status: 'ok' });
      const { length } = (await cluster.leaderOf(child)).replica.state.log;
      // The child recognizes a retry of a write from before the split.
      expect(await cluster.put(child, keyOf('m'), 'm')).toMatchObject({ status: 'ok' });
      expect((await cluster.leaderOf(child)).replica.state.log.length).toBe(length);
    });
    await withCluster(durable, async (cluster) => {
      // A restarted leader may have lost writes that other members hold, so it must not resume its
      // old ballot.
      const phases = cluster.nodes.map(({ hosting }) => hosting.replicas.get(child)?.state.phase);
      expect(phases).toEqual(['follower', 'follower', 'follower']);
      expect(await cluster.put(child, keyOf('r'), 'r')).toMatchObject({ status: 'ok' });
      const reads = ['m', 'q', 'r'].map((keyHash) => cluster.get(child, keyOf(keyHash)));
      expect(await Promise.all(reads)).toEqual(['m', 'q', 'r']);
      expect([
        await cluster.get(parent, keyOf('a')),
        await cluster.get(parent, keyOf('m')),
      ]).toEqual(['a', null]);
    });
  });

  it('gives its child all idempotency tokens at a member that learns of the split with the next epoch', async () => {
    await withCluster(await newDurableStates(), async (cluster) => {
      await cluster.createParent();
      const leader = await cluster.leaderOf(parent);
      const [laggingNode, other] = cluster.nodes.filter(({ id }) => id !== leader.id) as [
        Node,
        Node,
      ];
      cluster.unreachableNode = laggingNode.id;
      await cluster.put(parent, keyOf('q'), 'q');
      await cluster.splitParent();
      const nextConfiguration = {
        epoch: 1,
        members,
        storage: [`${leader.id}-a`, `${laggingNode.id}-a`],
      };
      const epochOf = ({ hosting }: Node) => hosting.replicas.get(parent)!.state.epoch;
      await expect
        .poll(() => leader.replica.reconfigure(nextConfiguration), { timeout: 20_000 })
        .toBe(true);
      await expect.poll(() => epochOf(other), { timeout: 20_000 }).toBe(2);
      cluster.unreachableNode = undefined;
      await expect
        .poll(() => laggingNode.hosting.replicas.has(child), { timeout: 20_000 })
        .toBe(true);
      const tokenSlotAt = ({ hosting }: Node) =>
        hosting.replicas.get(child)!.calls.tokens.slotOf(`${keyOf('q')} q`);
      expect(tokenSlotAt(other)).toBeGreaterThan(0);
      expect(tokenSlotAt(laggingNode)).toBe(tokenSlotAt(other));
    });
  });

  it('gives its child all idempotency tokens at a new member that is still copying the log', async () => {
    await withCluster(await newDurableStates(), async (cluster) => {
      await cluster.createParent();
      const leader = await cluster.leaderOf(parent);
      const { id, hosting } = cluster.nodes.find((node) => node.id !== leader.id)!;
      cluster.unreachableNode = id;
      await hosting.retire(parent, `${id}-a`, 1);
      const storage = members.with(
        members.indexOf(`${id}-a`),
        (await hosting.build(parent, leader.id))!,
      );
      const next = { epoch: 1, members: storage, storage };
      await expect.poll(() => leader.replica.reconfigure(next), { timeout: 20_000 }).toBe(true);
      await expect.poll(() => leader.replica.state.epoch, { timeout: 20_000 }).toBe(2);
      await cluster.put(parent, keyOf('q'), 'q');
      await cluster.splitParent();
      cluster.unreachableNode = undefined;
      await expect.poll(() => hosting.replicas.has(child), { timeout: 20_000 }).toBe(true);
      const { calls, state } = hosting.replicas.get(child)!;
      expect(calls.tokens.tokensThrough(state.opened)).toEqual(
        leader.replica.calls.tokens.tokensThrough(state.opened),
      );
    });
  });

  it('has a child that accepts a request from before the split, although older tokens were evicted', async () => {
    await withCluster(await newDurableStates(), async (cluster) => {
      await cluster.createParent();
      for (let i = 0; i < limits.tokens; i += 1) await cluster.put(parent, keyOf('b'), `${i}`);
      const call = {
        token: 'moved',
        key: keyOf('q'),
        value: 'q',
        firstAttemptMs: realClock.nowMs(),
      };
      await cluster.splitParent();
      const { calls } = (await cluster.leaderOf(child)).replica;
      // `forgotten` is the slot through which tokens have been evicted.
      expect(calls.tokens.forgotten).toBeGreaterThan(0);
      expect(await new Promise((resolve) => calls.put(call, resolve))).toMatchObject({
        status: 'ok',
      });
    });
  });

  it('repeats the split after all nodes lost their items, and keeps the child’s later writes', async () => {
    const originalState = await newDurableStates();
    await withCluster(originalState, async (cluster) => {
      await cluster.createAndSplitParent();
      await cluster.put(child, keyOf('m'), 'newer');
    });
    const stateWithoutItems = (await newDurableStates()).map(({ engine }, i) => ({
      disk: originalState[i]!.disk,
      engine,
    }));
    await withCluster(stateWithoutItems, async (cluster) => {
      await cluster.put(parent, keyOf('b'), 'b');
      await cluster.put(child, keyOf('q'), 'q');
      const reads = ['m', 'q'].map((keyHash) => cluster.get(child, keyOf(keyHash)));
      expect(await Promise.all(reads)).toEqual(['newer', 'q']);
      expect([
        await cluster.get(parent, keyOf('a')),
        await cluster.get(parent, keyOf('m')),
      ]).toEqual(['a', null]);
    });
  });

  it('repeats its own split and its child’s after all nodes lost their items', async () => {
    const originalState = await newDurableStates();
    await withCluster(originalState, async (cluster) => {
      await cluster.createAndSplitParent();
      expect(await cluster.splitChild()).toEqual({ status: 'ok', value: null });
      await cluster.put(grandchild, keyOf('t'), 'newer');
    });
    const stateWithoutItems = (await newDurableStates()).map(({ engine }, i) => ({
      disk: originalState[i]!.disk,
      engine,
    }));
    await withCluster(stateWithoutItems, async (cluster) => {
      await cluster.put(parent, keyOf('b'), 'b');
      await cluster.put(child, keyOf('q'), 'q');
      await cluster.put(grandchild, keyOf('u'), 'u');
      const reads = ['t', 'u'].map((keyHash) => cluster.get(grandchild, keyOf(keyHash)));
      expect(await Promise.all(reads)).toEqual(['newer', 'u']);
      expect(await cluster.get(child, keyOf('m'))).toBe('m');
    });
  });

  it('repeats the split after all nodes lost their items and the tails of their logs', async () => {
    const originalState = await newDurableStates();
    await withCluster(originalState, async (cluster) => {
      await cluster.createAndSplitParent();
      await cluster.put(child, keyOf('m'), 'newer');
      await cluster.put(parent, keyOf('b'), 'b');
    });
    for (const { disk } of originalState) await tear(disk);
    const stateWithoutItems = (await newDurableStates()).map(({ engine }, i) => ({
      disk: originalState[i]!.disk,
      engine,
    }));
    await withCluster(stateWithoutItems, async (cluster) => {
      // The parent applies the split again as it starts, and the quarantined child resumes in doubt.
      // It must not be listed in `orphanedDamage`, because the control plane would discard it.
      const childStates = cluster.nodes.map(({ storage, hosting }) => [
        storage.quarantinedGroups.includes(child),
        hosting.replicas.has(child) || hosting.doubts.replicaOf(child) !== undefined,
        hosting.orphanedDamage,
      ]);
      expect(childStates).toEqual(cluster.nodes.map(() => [true, true, []]));
      await cluster.put(parent, keyOf('c'), 'c');
      await cluster.put(child, keyOf('q'), 'q');
      const reads = ['m', 'q'].map((keyHash) => cluster.get(child, keyOf(keyHash)));
      expect(await Promise.all(reads)).toEqual(['newer', 'q']);
    });
  });

  it.each([1, 2, 3])(
    'creates its child after the logs of %i nodes have lost their tails',
    { tags: 'full' },
    async (tornCount) => {
      const durable = await newDurableStates();
      await withCluster(durable, (cluster) => cluster.createParent());
      for (const { disk } of durable.slice(0, tornCount)) await tear(disk);
      await withCluster(durable, async (cluster) => {
        await cluster.put(parent, keyOf('b'), 'b');
        expect(await cluster.createAndSplitParent()).toEqual({ status: 'ok', value: null });
        await cluster.put(child, keyOf('q'), 'q');
        expect(await cluster.get(child, keyOf('m'))).toBe('m');
      });
    },
  );

  it('keeps its members while the child is in doubt on the leader’s node and has chosen nothing', async () => {
    const durable = await newDurableStates();
    await withCluster(durable, (cluster) => cluster.createParent());
    for (const { disk } of durable) await tear(disk);
    await withCluster(durable, async (cluster) => {
      await expect.poll(() => cluster.countInDoubt(parent), { timeout: 20_000 }).toBe(0);
      const leader = await cluster.leaderOf(parent);
      cluster.unreachableNode = nodes.find((id) => id !== leader.id);
      expect(await cluster.splitParent()).toEqual({ status: 'ok', value: null });
      expect(leader.hosting.doubts.replicaOf(child)).toBeDefined();
      expect(await cluster.mayChangeParentMembers()).toBe(false);
      cluster.unreachableNode = undefined;
      await expect.poll(() => cluster.mayChangeParentMembers(), { timeout: 20_000 }).toBe(true);
    });
  });

  it('rejects the split if a member stopped storing items while the leader read the snapshot', async () => {
    await withCluster(await newDurableStates(), async (cluster) => {
      await cluster.createParent();
      const { id, replica, storage } = await cluster.leaderOf(parent);
      const items = storage.itemsOf(parent);
      const snapshot = items.snapshot();
      const close = snapshot.close.bind(snapshot);
      vi.spyOn(items, 'snapshot').mockReturnValueOnce(snapshot);
      vi.spyOn(snapshot, 'close').mockImplementationOnce(async () => {
        const other = members.find((member) => member !== `${id}-a`)!;
        expect(replica.reconfigure({ epoch: 1, members, storage: [`${id}-a`, other] })).toBe(true);
        const leadsNextEpoch = (): boolean => replica.state.epoch === 2 && replica.serving;
        await expect.poll(leadsNextEpoch, { timeout: 20_000 }).toBe(true);
        await close();
      });
      const value = 'its members have changed';
      expect(await cluster.splitParent()).toEqual({ status: 'failed', value });
      expect(items.range?.child).toBeNull();
    });
  });

  it('discards the upper half of its items if the child was dropped before it was created', async () => {
    const durable = await newDurableStates();
    await withCluster(durable, async (cluster) => {
      for (const { hosting } of cluster.nodes) expect(await hosting.drop(child)).toBe(true);
      expect(await cluster.createAndSplitParent()).toEqual({ status: 'ok', value: null });
      expect([
        await cluster.get(parent, keyOf('a')),
        await cluster.get(parent, keyOf('m')),
      ]).toEqual(['a', null]);
    });
    await withCluster(durable, async (cluster) => {
      await cluster.put(parent, keyOf('b'), 'b');
      for (const { hosting } of cluster.nodes)
        expect([...hosting.replicas.keys()]).toEqual([parent]);
    });
    for (const { engine } of durable) {
      const remainingKeys = await engine.keys().all();
      expect(remainingKeys.filter((key) => key.includes(keyOf('m')))).toEqual([]);
    }
  });
});

describe('a child whose node has lost its items', () => {
  /** Replaces the item store of one node with an empty one. */
  async function withoutItems(
    durable: readonly DurableState[],
    index: number,
  ): Promise<readonly DurableState[]> {
    return durable.with(index, { disk: durable[index]!.disk, engine: await persistentEngine() });
  }

  async function expectRebuilt({ hosting, storage }: Node, group: number, keyHash: string) {
    await expect.poll(() => hosting.replicas.get(group)?.hasItems, { timeout: 20_000 }).toBe(true);
    expect(storage.itemsOf(group).get(keyOf(keyHash))).toBe(keyHash);
  }

  /** Runs `work` after n3 has restarted with a parent that has yet to learn that it has split. */
  async function withWaitingChildren(work: (cluster: Cluster, node: Node) => Promise<void>) {
    const durable = await newDurableStates();
    // The logs record no commit index, as after a crash just after the splits.
    const knownChosen = vi.spyOn(Items.prototype, 'knownChosen', 'get').mockReturnValue(0);
    await withCluster(durable, async (cluster) => {
      await cluster.createParent();
      await cluster.put(parent, keyOf('t'), 't');
      await cluster.splitParent();
      await cluster.splitChild();
      await expect
        .poll(() => cluster.nodes[2]!.hosting.replicas.has(grandchild), { timeout: 20_000 })
        .toBe(true);
    }).finally(() => knownChosen.mockRestore());
    await withCluster(await withoutItems(durable, 2), async (cluster) => {
      const node = cluster.nodes[2]!;
      cluster.unreachableNode = node.id;
      node.hosting.tick(realClock.nowMs());
      expect(node.hosting.rebuildingReplicas.map(({ group }) => group)).toEqual([
        child,
        grandchild,
      ]);
      await work(cluster, node);
    });
  }

  it('does not wait for a parent that has stopped applying its log', { tags: 'full' }, async () => {
    const durable = await newDurableStates();
    const index = await withCluster(durable, async (cluster) => {
      await cluster.createAndSplitParent();
      const { id, replica } = await cluster.leaderOf(parent);
      const leaving = cluster.nodes.find((node) => node.id !== id)!;
      await expect.poll(() => leaving.hosting.replicas.has(child), { timeout: 20_000 }).toBe(true);
      const storage = members.filter((member) => member !== `${leaving.id}-a`);
      await expect
        .poll(() => replica.reconfigure({ epoch: 1, members, storage }), { timeout: 20_000 })
        .toBe(true);
      await expect
        .poll(() => leaving.hosting.replicas.get(parent)!.state.epoch, { timeout: 20_000 })
        .toBe(2);
      return cluster.nodes.indexOf(leaving);
    });
    await withCluster(await withoutItems(durable, index), async (cluster) => {
      const node = cluster.nodes[index]!;
      expect(node.hosting.rebuildingReplicas.map(({ group }) => group)).toEqual([child]);
      await expectRebuilt(node, child, 'm');
    });
  });

  it('gets them from its parent without a copy, and so does its own child', async () => {
    await withWaitingChildren(async (cluster, node) => {
      for (let i = 0; i < snapshotTransfersMax; i += 1)
        node.hosting.copies.incoming.createPermit().acquire(() => undefined);
      expect(node.storage.itemsOf(child).range).toBeUndefined();
      cluster.unreachableNode = undefined;
      await expectRebuilt(node, child, 'm');
      await expectRebuilt(node, grandchild, 't');
      expect(node.storage.itemsOf(child).range).toMatchObject({ from: 'm', until: 't' });
    });
  });

  it(
    'copies them if its parent is retired, and so does its own child',
    { tags: 'full' },
    async () => {
      await withWaitingChildren(async (cluster, node) => {
        expect(await node.hosting.retire(parent, 'n3-a', 1)).toBe(true);
        cluster.unreachableNode = undefined;
        await expectRebuilt(node, child, 'm');
        await expectRebuilt(node, grandchild, 't');
      });
    },
  );

  it(
    'copies them if it still has outdated items when its parent applies the split',
    { tags: 'full' },
    async () => {
      await withWaitingChildren(async (cluster, node) => {
        node.storage.itemsOf(child).copy(1, [{ kind: 'noop' }]);
        cluster.unreachableNode = undefined;
        await expectRebuilt(node, child, 'm');
      });
    },
  );
});
