/**
 * Tests groups that are created while the region runs. A disk creates the initial member of each
 * group at most once.
 */
import { describe, expect, it, vi } from 'vitest';
import { Hosting } from '../../../src/services/node/hosting/hosting.ts';
import { NodeStorage } from '../../../src/services/node/disk/nodeStorage.ts';
import { copyRecord, entryOf } from '../../../src/services/replica/groupRecords.ts';
import { ItemsDamaged, receiptRange } from '../../../src/storage/items/itemCodec.ts';
import { memoryEngine } from '../../../src/storage/items/itemEngine.ts';
import type { Engine } from '../../../src/storage/items/itemStore.ts';
import { placedAfter } from '../../../src/storage/placement.ts';
import { realClock } from '../../../src/world/clock.ts';
import type { Disk } from '../../../src/world/disk.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';
import { tear } from './tear.ts';

const region = threeNodes({ leaseMs: 1_000, driftMs: 50 }, 1);
const number = placedAfter + 7;
const members = ['n2-b', 'n1-a', 'n3-c'];

interface Running {
  readonly storage: NodeStorage;
  readonly own: { readonly disk: string; bears: () => Promise<void> };
}

/** Starts node n1 on its disk `a`, runs `work`, and stops the node. */
async function run<T>(
  disk: Disk,
  work: (hosting: Hosting, running: Running) => Promise<T>,
  engine?: Engine,
): Promise<T> {
  const nothing = (): void => undefined;
  const storage = await NodeStorage.open({
    ...{ disk, itemsFolder: undefined, clock: realClock },
    ...{ full: nothing, failed: nothing },
    ...(engine !== undefined && { engine: () => Promise.resolve(engine) }),
  });
  const own = { disk: 'a', bears: () => Promise.resolve(), hasForgotten: false };
  const common = { region, node: 'n1', storage, own, clock: realClock };
  const hosting = new Hosting({ ...common, send: nothing, dirty: nothing }, new Map());
  await hosting.begin(false);
  const result = await work(hosting, { storage, own });
  await hosting.close();
  await storage.close();
  return result;
}

const held = ({ replicas }: Hosting): unknown =>
  [...replicas].map(([group, { state }]) => [
    group,
    state.group.id,
    state.epoch,
    state.group.members,
  ]);

const write = { kind: 'write', call: 'a call', key: 'key', value: 'value' } as const;

/** An in-memory engine that survives being closed, as a folder does. */
const lastingEngine = async (): Promise<Engine> =>
  Object.assign(await memoryEngine(), { close: () => Promise.resolve() });

/**
 * Creates a replica, writes an item and retires the replica. Its items are marked as damaged, so
 * they are retained.
 */
async function writeAndEnd(hosting: Hosting, { storage }: Running): Promise<void> {
  await hosting.bear(number, members);
  storage.itemsOf(number).apply(1, [write]);
  hosting.damaged(hosting.replicas.get(number)!, new ItemsDamaged('a bit of it has flipped'));
  expect(await hosting.retire(number, 'n1-a', 1)).toBe(true);
}

describe('a group that is created while the region runs', () => {
  it('keeps its member on this node after a restart', async () => {
    const disk = memoryDisk();
    expect(await run(disk, (hosting) => hosting.bear(number, members))).toBe(true);
    const here = await run(disk, (hosting) => Promise.resolve(held(hosting)));
    expect(here).toEqual([[number, 'n1-a', 1, members]]);
    expect(await run(disk, (hosting) => hosting.bear(number, members))).toBe(true);
  });

  it('gets no member here if the member names another disk, or the group is in the config', async () => {
    const disk = memoryDisk();
    await run(disk, async (hosting) => {
      expect(await hosting.bear(number, ['n1-older', 'n2-b', 'n3-c'])).toBe(false);
      expect(await hosting.bear(1, members)).toBe(false);
      expect(held(hosting)).toEqual([]);
    });
  });

  it('is never created again once it was dropped, even if the drop arrived first', async () => {
    const disk = memoryDisk();
    await run(disk, async (hosting) => {
      await hosting.bear(number, members);
      expect(await hosting.drop(number)).toBe(true);
      expect(await hosting.drop(number + 1)).toBe(true);
      expect(await hosting.bear(number, members)).toBe(false);
    });
    await run(disk, async (hosting) => {
      expect(held(hosting)).toEqual([]);
      expect(await hosting.bear(number, members)).toBe(false);
      expect(await hosting.bear(number + 1, members)).toBe(false);
      expect(await hosting.bear(number + 2, members)).toBe(true);
    });
  });

  it('is first recorded in the disk’s identity, even if it arrives as a copy', async () => {
    const ways = [
      (hosting: Hosting) => hosting.bear(number, members),
      (hosting: Hosting) => hosting.build(number, 'n2'),
    ];
    for (const begin of ways) {
      const told: unknown[] = [];
      await run(memoryDisk(), async (hosting, { own }) => {
        own.bears = () => Promise.resolve(void told.push([...hosting.replicas.keys()]));
        await hosting.build(1, 'n2');
        expect(told).toEqual([]);
        await begin(hosting);
        expect(told).toEqual([[1]]);
        expect([...hosting.replicas.keys()]).toEqual([1, number]);
      });
    }
  });

  it('leaves no items once its replica has moved away', async () => {
    await run(memoryDisk(), async (hosting, { storage }) => {
      await hosting.bear(number, members);
      storage.itemsOf(number).apply(1, [write]);
      expect(await hosting.retire(number, 'n1-a', 1)).toBe(true);
      const isGone = (): void => expect(storage.itemsOf(number).get('key')).toBeNull();
      await vi.waitFor(isGone, { timeout: 20_000 });
    });
  });

  it('counts toward the bytes that truncation rewrites, even after it is dropped', async () => {
    await run(memoryDisk(), async (hosting) => {
      for (const each of [number, number + 1]) await hosting.drop(each);
      expect(hosting.carriedBytes).toBe(2 * 72);
    });
  });

  it('leaves no items once it is dropped, even if its replica was retired earlier', async () => {
    await run(memoryDisk(), async (hosting, running) => {
      await writeAndEnd(hosting, running);
      const { storage } = running;
      expect(storage.itemsOf(number).get('key')).toBe('value');
      expect(await hosting.drop(number)).toBe(true);
      expect(storage.itemsOf(number).get('key')).toBeNull();
    });
  });

  it('leaves no items if the process stopped between removing its replica and its items', async () => {
    const disk = memoryDisk();
    const engine = await lastingEngine();
    await run(disk, writeAndEnd, engine);
    const keys = (): Promise<readonly unknown[]> => engine.keys({ lt: receiptRange.gte }).all();
    expect(await keys()).not.toEqual([]);
    const areGone = async (): Promise<void> => expect(await keys()).toEqual([]);
    await run(disk, () => vi.waitFor(areGone, { timeout: 20_000 }), engine);
    // The disk still remembers the group's number.
    await run(
      disk,
      async (hosting) => expect(await hosting.bear(number, members)).toBe(false),
      engine,
    );
  });
});

describe('a group whose replica was retired, in a damaged log', () => {
  const other = number + 1;

  /**
   * Returns a disk whose records 1 and 2 create and retire a replica. `then` writes record 3, and
   * any later records belong to another group.
   */
  async function ended(then: (hosting: Hosting) => Promise<unknown>): Promise<Disk> {
    const disk = memoryDisk();
    await run(disk, async (hosting) => {
      await hosting.build(number, 'n2');
      await hosting.retire(number, hosting.replicas.get(number)!.state.group.id, 0);
      await then(hosting);
    });
    return disk;
  }

  const found = (disk: Disk, engine?: Engine): Promise<unknown> =>
    run(
      disk,
      async (hosting, { storage }) => [
        storage.modeOf(number),
        hosting.replicas.has(number) || hosting.doubts.replicaOf(number) !== undefined,
        await hosting.bear(number, members),
      ],
      engine,
    );

  it('stays retired if the first record of the next replica was torn', async () => {
    const disk = await ended((hosting) => hosting.build(number, 'n2'));
    await tear(disk);
    for (let start = 0; start < 2; start += 1)
      expect(await found(disk)).toEqual(['up', false, false]);
  });

  it('stays retired if a record before its retirement is damaged', async () => {
    const disk = await ended((hosting) => hosting.drop(other));
    await tear(disk, ({ position }) => position === 1);
    for (let start = 0; start < 2; start += 1)
      expect(await found(disk)).toEqual(['up', false, false]);
  });

  it('stays retired if its only record is damaged', async () => {
    const disk = memoryDisk();
    await run(disk, async (hosting) => [await hosting.drop(number), await hosting.drop(other)]);
    await tear(disk, ({ group }) => group === number);
    for (let start = 0; start < 2; start += 1)
      expect(await found(disk)).toEqual(['up', false, false]);
  });

  it('is quarantined if a later replica has left records or items', async () => {
    for (const left of ['records', 'items']) {
      const disk = await ended((hosting) => hosting.build(number, 'n2'));
      const engine = await lastingEngine();
      const goOn = async (hosting: Hosting, { storage }: Running): Promise<void> => {
        await hosting.drop(other);
        if (left === 'items') storage.itemsOf(number).apply(1, [write]);
        else await storage.log.append(entryOf(number, copyRecord(0, [write])));
      };
      await run(disk, goOn, engine);
      await tear(disk, ({ position }) => position === 3);
      expect([left, await found(disk, engine)]).toEqual([left, ['quarantined', false, false]]);
    }
  });
});

describe('the remains of a damaged replica', () => {
  it('are discarded on request, and the group is never created on that disk again', async () => {
    const disk = memoryDisk();
    await run(disk, (hosting) => hosting.bear(number, members));
    await tear(disk, ({ position }) => position === 1, 'body');
    await run(disk, async (hosting, { storage }) => {
      expect([storage.mode, hosting.remains]).toEqual(['quarantined', [number]]);
      expect(await hosting.retire(number, '', 0)).toBe(true);
      expect([storage.modeOf(number), hosting.remains]).toEqual(['up', []]);
      expect(await hosting.bear(number, members)).toBe(false);
    });
    expect(await run(disk, (hosting) => hosting.bear(number, members))).toBe(false);
  });

  it('count as damaged until they are discarded, if the items were damaged', async () => {
    await run(memoryDisk(), async (hosting, running) => {
      await writeAndEnd(hosting, running);
      expect([hosting.damagedGroups, hosting.remains]).toEqual([[number], [number]]);
      expect(await hosting.retire(number, '', 0)).toBe(true);
      expect([hosting.damagedGroups, hosting.remains]).toEqual([[], []]);
    });
  });

  it('do not include a replica that is still hosted, even a damaged one', async () => {
    await run(memoryDisk(), async (hosting) => {
      await hosting.bear(number, members);
      hosting.damaged(hosting.replicas.get(number)!, new ItemsDamaged('a bit of it has flipped'));
      expect([hosting.remains, await hosting.retire(number, '', 0)]).toEqual([[], false]);
    });
  });
});
