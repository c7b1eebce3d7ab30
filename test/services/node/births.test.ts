/**
 * Tests splits as seen from the disks of a group's members. Each child replica must be created
 * exactly once, even across crashes.
 */
import { describe, expect, it, vi } from 'vitest';
import { Hosting } from '../../../src/services/node/hosting/hosting.ts';
import { NodeStorage } from '../../../src/services/node/disk/nodeStorage.ts';
import { isForked, splitGroup } from '../../../src/services/node/serving/splitting.ts';
import type { CallResult } from '../../../src/services/replica/calls.ts';
import { usualLimits } from '../../../src/services/replica/limits.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import { memoryEngine } from '../../../src/storage/items/itemEngine.ts';
import type { Engine } from '../../../src/storage/items/itemStore.ts';
import { placedAfter, rangeKey } from '../../../src/storage/placement.ts';
import { rangeText } from '../../../src/storage/rangeText.ts';
import { realClock } from '../../../src/world/clock.ts';
import type { Timer } from '../../../src/world/clock.ts';
import type { Disk } from '../../../src/world/disk.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';
import { tear } from './tear.ts';

const region = threeNodes({ leaseMs: 300, driftMs: 10 }, 1);
const parent = placedAfter + 1;
const child = parent + 1;
const grandchild = child + 1;
const table = '0123456789abcdef';
const members = ['n1-a', 'n2-a', 'n3-a'];
const keyOf = (place: string): string => `\0${table}${place.padEnd(22, '-')}`;

/** A small deduplication table, so that idempotency tokens are evicted early. */
const limits = { ...usualLimits, tokens: 16, noteMs: 0 };

const nodes = ['n1', 'n2', 'n3'] as const;

interface Node {
  readonly id: string;
  readonly hosting: Hosting;
  readonly storage: NodeStorage;
}

/** The state of a node that survives a restart. */
interface Kept {
  readonly disk: Disk;
  readonly engine: Engine;
}

async function keptEngine(): Promise<Engine> {
  return Object.assign(await memoryEngine(), { close: () => Promise.resolve() });
}

const newNodes = (): Promise<readonly Kept[]> =>
  Promise.all(nodes.map(async () => ({ disk: memoryDisk(), engine: await keptEngine() })));

class Running {
  readonly nodes: Node[] = [];
  /** All messages to this node are dropped. */
  cutOff: string | undefined;
  #timer: Timer | undefined;

  /** Starts all nodes, runs `work`, and stops them. */
  static async run<T>(kept: readonly Kept[], work: (o: Running) => Promise<T>): Promise<T> {
    const running = new Running();
    for (const [i, each] of kept.entries())
      running.nodes.push(await running.#start(nodes[i]!, each));
    running.#timer = realClock.every(20, () => running.#tick());
    try {
      return await work(running);
    } finally {
      running.#timer.cancel();
      for (const { hosting, storage } of running.nodes) {
        await hosting.close();
        await storage.close();
      }
    }
  }

  async #start(id: string, { disk, engine }: Kept): Promise<Node> {
    const nothing = (): void => undefined;
    const storage = await NodeStorage.open({
      ...{ disk, itemsFolder: undefined, clock: realClock },
      ...{ full: nothing, failed: nothing, engine: () => Promise.resolve(engine) },
    });
    const own = { disk: 'a', bears: () => Promise.resolve(), hasForgotten: false };
    const hosting = new Hosting(
      {
        ...{ region, node: id, storage, own, limits, clock: realClock },
        dirty: (replica) => realClock.soon(() => replica.settle()),
        send: (to, group, message) =>
          realClock.soon(() => {
            if (to === this.cutOff) return;
            const there = this.nodes.find((node) => node.id === to)?.hosting;
            const nowMs = realClock.nowMs();
            if (there?.doubts.takes(group, message, id, nowMs) === false)
              there.replicas.get(group)?.receive(message, id, nowMs);
          }),
      },
      new Map(),
    );
    await hosting.begin(false);
    return { id, hosting, storage };
  }

  #tick(): void {
    const nowMs = realClock.nowMs();
    for (const { hosting } of this.nodes) {
      hosting.tick(nowMs);
      for (const replica of hosting.replicas.values()) replica.renew(nowMs);
    }
  }

  async leaderOf(group: number): Promise<Node & { readonly replica: Replica }> {
    let found: Node | undefined;
    const look = (): boolean => {
      found = this.nodes.find(({ hosting }) => hosting.replicas.get(group)?.serving);
      return found !== undefined;
    };
    await expect.poll(look, { timeout: 20_000, interval: 10 }).toBe(true);
    return { ...found!, replica: found!.hosting.replicas.get(group)! };
  }

  async put(group: number, key: string, value: string): Promise<CallResult> {
    const { calls } = (await this.leaderOf(group)).replica;
    return new Promise((done) => calls.put({ token: `${key} ${value}`, key, value }, done));
  }

  async get(group: number, key: string): Promise<string | null> {
    return (await this.leaderOf(group)).storage.itemsOf(group).get(key);
  }

  /** Returns how many members of the group are in doubt. */
  doubtsOf(group: number): number {
    return this.nodes.filter(({ hosting }) => hosting.doubts.replicaOf(group)).length;
  }

  async isForked(): Promise<boolean> {
    const { replica, storage, hosting } = await this.leaderOf(parent);
    const staying = replica.state.group.members;
    return isForked(replica, { items: storage.itemsOf(parent), hosting, staying });
  }

  async begin(): Promise<void> {
    for (const { hosting } of this.nodes) await hosting.bear(parent, members);
    const whole = { group: parent, from: '', until: null, generation: 1, table, child: null };
    await this.put(parent, rangeKey, rangeText(whole));
    await this.put(parent, keyOf('a'), 'a');
    await this.put(parent, keyOf('m'), 'm');
  }

  async split(): Promise<CallResult> {
    await this.begin();
    return this.splitParent();
  }

  async splitParent(): Promise<CallResult> {
    const ask = { kind: 'split', generation: 1, at: 'm', child } as const;
    const { replica, storage } = await this.leaderOf(parent);
    return splitGroup(ask, replica, storage.itemsOf(parent));
  }

  async splitChild(): Promise<CallResult> {
    const ask = { kind: 'split', generation: 2, at: 't', child: grandchild } as const;
    const { replica, storage } = await this.leaderOf(child);
    return splitGroup(ask, replica, storage.itemsOf(child));
  }
}

const run = Running.run.bind(Running);

describe('a group that splits', () => {
  it('has its child on the same disks, which serves immediately and after a restart', async () => {
    const kept = await newNodes();
    await run(kept, async (o) => {
      expect(await o.split()).toEqual({ status: 'ok', value: null });
      // The parent's members may not be replaced until a majority of the child's exist. That must
      // happen even if no client writes to the child.
      await expect.poll(() => o.isForked(), { timeout: 20_000 }).toBe(true);
      expect(await o.put(child, keyOf('q'), 'q')).toMatchObject({ status: 'ok' });
      const { length } = (await o.leaderOf(child)).replica.state.log;
      // The child recognizes a retry of a write from before the split.
      expect(await o.put(child, keyOf('m'), 'm')).toMatchObject({ status: 'ok' });
      expect((await o.leaderOf(child)).replica.state.log.length).toBe(length);
    });
    await run(kept, async (o) => {
      // A restarted leader may have lost writes that other members hold, so it must not resume its
      // old ballot.
      const phases = o.nodes.map(({ hosting }) => hosting.replicas.get(child)?.state.phase);
      expect(phases).toEqual(['follower', 'follower', 'follower']);
      expect(await o.put(child, keyOf('r'), 'r')).toMatchObject({ status: 'ok' });
      const read = ['m', 'q', 'r'].map((place) => o.get(child, keyOf(place)));
      expect(await Promise.all(read)).toEqual(['m', 'q', 'r']);
      expect([await o.get(parent, keyOf('a')), await o.get(parent, keyOf('m'))]).toEqual([
        'a',
        null,
      ]);
    });
  });

  it('gives its child all idempotency tokens at a member that learns of the split with the next epoch', async () => {
    await run(await newNodes(), async (o) => {
      await o.begin();
      const leader = await o.leaderOf(parent);
      const [late, other] = o.nodes.filter(({ id }) => id !== leader.id) as [Node, Node];
      o.cutOff = late.id;
      await o.put(parent, keyOf('q'), 'q');
      await o.splitParent();
      const next = { epoch: 1, members, storage: [`${leader.id}-a`, `${late.id}-a`] };
      const epochOf = ({ hosting }: Node) => hosting.replicas.get(parent)!.state.epoch;
      await expect.poll(() => leader.replica.reconfigure(next), { timeout: 20_000 }).toBe(true);
      await expect.poll(() => epochOf(other), { timeout: 20_000 }).toBe(2);
      o.cutOff = undefined;
      await expect.poll(() => late.hosting.replicas.has(child), { timeout: 20_000 }).toBe(true);
      const slotAt = ({ hosting }: Node) =>
        hosting.replicas.get(child)!.calls.tokens.slotOf(`${keyOf('q')} q`);
      expect(slotAt(other)).toBeGreaterThan(0);
      expect(slotAt(late)).toBe(slotAt(other));
    });
  });

  it('has a child that accepts a request from before the split, although older tokens were evicted', async () => {
    await run(await newNodes(), async (o) => {
      await o.begin();
      for (let i = 0; i < limits.tokens; i += 1) await o.put(parent, keyOf('b'), `${i}`);
      const call = { token: 'moved', key: keyOf('q'), value: 'q', bornMs: realClock.nowMs() };
      await o.splitParent();
      const { calls } = (await o.leaderOf(child)).replica;
      expect(calls.tokens.forgotten).toBeGreaterThan(0);
      expect(await new Promise((done) => calls.put(call, done))).toMatchObject({ status: 'ok' });
    });
  });

  it('repeats the split after all nodes lost their items, and keeps the child’s later writes', async () => {
    const before = await newNodes();
    await run(before, async (o) => {
      await o.split();
      await o.put(child, keyOf('m'), 'newer');
    });
    const after = (await newNodes()).map(({ engine }, i) => ({ disk: before[i]!.disk, engine }));
    await run(after, async (o) => {
      await o.put(parent, keyOf('b'), 'b');
      await o.put(child, keyOf('q'), 'q');
      const read = ['m', 'q'].map((place) => o.get(child, keyOf(place)));
      expect(await Promise.all(read)).toEqual(['newer', 'q']);
      expect([await o.get(parent, keyOf('a')), await o.get(parent, keyOf('m'))]).toEqual([
        'a',
        null,
      ]);
    });
  });

  it('repeats its own split and its child’s after all nodes lost their items', async () => {
    const before = await newNodes();
    await run(before, async (o) => {
      await o.split();
      expect(await o.splitChild()).toEqual({ status: 'ok', value: null });
      await o.put(grandchild, keyOf('t'), 'newer');
    });
    const after = (await newNodes()).map(({ engine }, i) => ({ disk: before[i]!.disk, engine }));
    await run(after, async (o) => {
      await o.put(parent, keyOf('b'), 'b');
      await o.put(child, keyOf('q'), 'q');
      await o.put(grandchild, keyOf('u'), 'u');
      const read = ['t', 'u'].map((place) => o.get(grandchild, keyOf(place)));
      expect(await Promise.all(read)).toEqual(['newer', 'u']);
      expect(await o.get(child, keyOf('m'))).toBe('m');
    });
  });

  it('repeats the split after all nodes lost their items and the tails of their logs', async () => {
    const before = await newNodes();
    await run(before, async (o) => {
      await o.split();
      await o.put(child, keyOf('m'), 'newer');
      await o.put(parent, keyOf('b'), 'b');
    });
    for (const { disk } of before) await tear(disk);
    const after = (await newNodes()).map(({ engine }, i) => ({ disk: before[i]!.disk, engine }));
    await run(after, async (o) => {
      // The child is quarantined and has no replica yet. It must not be reported as damaged
      // remains, which the control plane would discard.
      const left = o.nodes.map(({ storage, hosting }) => [
        storage.quarantined.includes(child),
        hosting.replicas.has(child) || hosting.doubts.replicaOf(child) !== undefined,
        hosting.remains,
      ]);
      expect(left).toContainEqual([true, false, []]);
      await o.put(parent, keyOf('c'), 'c');
      await o.put(child, keyOf('q'), 'q');
      const read = ['m', 'q'].map((place) => o.get(child, keyOf(place)));
      expect(await Promise.all(read)).toEqual(['newer', 'q']);
    });
  });

  it.each([1, 2, 3])(
    'creates its child after the logs of %i nodes have lost their tails',
    async (torn) => {
      const kept = await newNodes();
      await run(kept, (o) => o.begin());
      for (const { disk } of kept.slice(0, torn)) await tear(disk);
      await run(kept, async (o) => {
        await o.put(parent, keyOf('b'), 'b');
        expect(await o.split()).toEqual({ status: 'ok', value: null });
        await o.put(child, keyOf('q'), 'q');
        expect(await o.get(child, keyOf('m'))).toBe('m');
      });
    },
  );

  it('keeps its members while the child is in doubt on the leader’s node and has chosen nothing', async () => {
    const kept = await newNodes();
    await run(kept, (o) => o.begin());
    for (const { disk } of kept) await tear(disk);
    await run(kept, async (o) => {
      await expect.poll(() => o.doubtsOf(parent), { timeout: 20_000 }).toBe(0);
      const leader = await o.leaderOf(parent);
      o.cutOff = nodes.find((id) => id !== leader.id);
      expect(await o.splitParent()).toEqual({ status: 'ok', value: null });
      expect(leader.hosting.doubts.replicaOf(child)).toBeDefined();
      expect(await o.isForked()).toBe(false);
      o.cutOff = undefined;
      await expect.poll(() => o.isForked(), { timeout: 20_000 }).toBe(true);
    });
  });

  it('rejects the split if a member stopped storing items while the leader read the snapshot', async () => {
    await run(await newNodes(), async (o) => {
      await o.begin();
      const { id, replica, storage } = await o.leaderOf(parent);
      const items = storage.itemsOf(parent);
      const snapshot = items.snapshot();
      const close = snapshot.close.bind(snapshot);
      vi.spyOn(items, 'snapshot').mockReturnValueOnce(snapshot);
      vi.spyOn(snapshot, 'close').mockImplementationOnce(async () => {
        const other = members.find((member) => member !== `${id}-a`)!;
        expect(replica.reconfigure({ epoch: 1, members, storage: [`${id}-a`, other] })).toBe(true);
        const leadsNext = (): boolean => replica.state.epoch === 2 && replica.serving;
        await expect.poll(leadsNext, { timeout: 20_000 }).toBe(true);
        await close();
      });
      const value = 'its members have changed';
      expect(await o.splitParent()).toEqual({ status: 'failed', value });
      expect(items.range?.child).toBeNull();
    });
  });

  it('discards the upper half of its items if the child was dropped before it was created', async () => {
    const kept = await newNodes();
    await run(kept, async (o) => {
      for (const { hosting } of o.nodes) expect(await hosting.drop(child)).toBe(true);
      expect(await o.split()).toEqual({ status: 'ok', value: null });
      expect([await o.get(parent, keyOf('a')), await o.get(parent, keyOf('m'))]).toEqual([
        'a',
        null,
      ]);
    });
    await run(kept, async (o) => {
      await o.put(parent, keyOf('b'), 'b');
      for (const { hosting } of o.nodes) expect([...hosting.replicas.keys()]).toEqual([parent]);
    });
    for (const { engine } of kept) {
      const left = await engine.keys().all();
      expect(left.filter((key) => key.includes(keyOf('m')))).toEqual([]);
    }
  });
});
