/** A replica that rebuilds its items while its group commits and truncates. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { init } from '../../../../../src/protocol/paxos/membership/state.ts';
import { CommandLog } from '../../../../../src/protocol/paxos/replication/commandLog.ts';
import { init as initialRange, split, type Range } from '../../../../../src/protocol/split.ts';
import { CopySemaphore } from '../../../../../src/services/replica/copying/copySemaphore.ts';
import { ItemRebuilder } from '../../../../../src/services/replica/copying/itemRebuilder.ts';
import { chunkChecksum } from '../../../../../src/services/replica/copying/snapshotSender.ts';
import { Items, splitsIn } from '../../../../../src/services/replica/items.ts';
import { ItemStore } from '../../../../../src/storage/items/itemStore.ts';
import { memoryEngine } from '../../../../../src/storage/items/memoryEngine.ts';
import { rangeKey } from '../../../../../src/storage/placement.ts';
import { rangeText } from '../../../../../src/storage/rangeText.ts';

const members = ['a', 'b', 'c'];
const configuration = { epoch: 1, members, storage: members };
const base = 4;

async function* noItems(): AsyncGenerator<never> {}

const whole = initialRange({ table: 't', group: 1, from: '', until: null });
const halves = split(whole, { generation: 1, at: 'm', group: 2, members })!;

/** The log holds committed writes of keys or of the group's range, after the slot `base`. */
async function startRebuild(
  writes: readonly (string | Range)[],
  leaderNode: string | undefined,
  readArchive = (): Promise<void> => Promise.resolve(),
) {
  const store = await ItemStore.open(await memoryEngine(), { pendingBytesMax: 1 << 20 });
  onTestFinished(() => store.close());
  const items = new Items(store, 1, () => 0);
  const log = CommandLog.of(
    writes.map((write, i) => {
      const [key, value] = typeof write === 'string' ? [write, 'v'] : [rangeKey, rangeText(write)];
      return { kind: 'write', call: `${i}`, key, value } as const;
    }),
    base,
  );
  const identity = { id: 'a', leaseMs: 100, driftMs: 1 };
  const state = { ...init(identity, configuration), log, commit: log.length };
  const world = { nowMs: 0, floor: base, truncated: base, isRebuilt: false };
  const semaphore = new CopySemaphore(1);
  const rebuilder: ItemRebuilder = new ItemRebuilder({
    items,
    semaphore,
    state: () => state,
    nowMs: () => world.nowMs,
    leaderNode: () => leaderNode,
    // As in TruncationFloor, a slot that was once truncatable stays so.
    truncatableThrough: () =>
      (world.truncated = Math.max(world.truncated, Math.min(world.floor, rebuilder.retainAfter))),
    memberNodes: () => [],
    expectsHandOver: false,
    sendTo: () => undefined,
    copyFromArchive: ({ slotMin, wait }) =>
      wait(readArchive()).then(() => items.install(slotMin, noItems())),
    onRebuilt: () => (world.isRebuilt = true),
  });
  return { rebuilder, items, world, semaphore, log };
}

it.each([
  { source: 'the leader', leaderNode: 'n2' },
  { source: 'the archive', leaderNode: undefined },
])(
  'uses the items from $source if the floor passes them during the copy',
  async ({ leaderNode }) => {
    const { rebuilder, items, world } = await startRebuild(['x', 'y'], leaderNode);
    world.nowMs = 60_000;
    rebuilder.tick();
    world.floor = base + 2;
    const chunk = { after: null, items: [], sum: chunkChecksum([]), last: true, tokens: [] };
    const from = { ...configuration, opened: 0 };
    rebuilder.receive({ type: 'items', copy: 1, slot: base, base, from, ...chunk }, 'n2');
    await vi.waitFor(() => expect(world.isRebuilt).toBe(true), { interval: 1, timeout: 4_000 });
    expect([items.applied, items.get('x'), items.get('y')]).toEqual([base + 2, 'v', 'v']);
  },
);

it('waits longer for a leader whose snapshot has stalled midway', async () => {
  const { rebuilder, world } = await startRebuild([], 'n2', () =>
    Promise.reject(new Error('down')),
  );
  const items = [{ key: 'k', value: 'v' }];
  const from = { ...configuration, opened: 0 };
  const header = { type: 'items', copy: 1, slot: base, base, from, tokens: [] } as const;
  const chunk = { ...header, items, sum: chunkChecksum(items) };
  const secondChunkDelayMs = 30_000;
  for (let firstChunkMs = 0; !world.isRebuilt && world.nowMs < 120_000; world.nowMs += 100) {
    rebuilder.tick();
    if (!rebuilder.isInstalling) {
      firstChunkMs = world.nowMs;
      rebuilder.receive({ ...chunk, after: null, last: false }, 'n2');
    } else if (world.nowMs - firstChunkMs >= secondChunkDelayMs)
      rebuilder.receive({ ...chunk, after: 'k', last: true }, 'n2');
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(rebuilder.memberFailures).toMatchObject([{ node: 'n2' }]);
  expect(world.isRebuilt).toBe(true);
});

it('closes while a read of the archive hangs, and releases its permit', async () => {
  const { rebuilder, world, semaphore } = await startRebuild(
    [],
    undefined,
    () => new Promise(() => undefined),
  );
  world.nowMs = 60_000;
  rebuilder.tick();
  expect(semaphore.running).toBe(1);
  await rebuilder.close();
  expect(semaphore.running).toBe(0);
});

it.each([
  { source: 'the leader', leaderNode: 'n2' },
  { source: 'the archive', leaderNode: undefined },
])('lends its permit while $source is silent, and then comes first', async ({ leaderNode }) => {
  const archive = Promise.withResolvers<void>();
  const { rebuilder, world, semaphore } = await startRebuild([], leaderNode, () => archive.promise);
  world.nowMs = 60_000;
  rebuilder.tick();
  const started: string[] = [];
  const [second] = ['second', 'third'].map((name) => {
    const permit = semaphore.createPermit();
    permit.acquire(() => started.push(world.isRebuilt ? `${name}, after the rebuild` : name));
    return permit;
  });
  world.nowMs += 600;
  rebuilder.tick();
  expect(started).toEqual(['second']);

  archive.resolve();
  const chunk = { after: null, items: [], sum: chunkChecksum([]), last: true, tokens: [] };
  const from = { ...configuration, opened: 0 };
  const answer = (copy: number): void =>
    rebuilder.receive({ type: 'items', copy, slot: base, base, from, ...chunk }, 'n2');
  answer(1);
  await vi.waitFor(() => expect(semaphore.waiting).toBe(2), { interval: 1 });
  // The wait for the permit is not the source's fault.
  for (const _ of Array(100)) {
    world.nowMs += 1_000;
    rebuilder.tick();
  }
  expect([world.isRebuilt, rebuilder.retainAfter]).toEqual([false, Infinity]);

  second!.release();
  // The source has dropped its first snapshot by now.
  expect(rebuilder.isInstalling).toBe(false);
  answer(2);
  await vi.waitFor(() => expect(started).toEqual(['second', 'third, after the rebuild']), {
    interval: 1,
    timeout: 4_000,
  });
  expect([rebuilder.archiveFailure, rebuilder.memberFailures]).toEqual([undefined, []]);
});

it('does not take other writes of the range for a split', async () => {
  const fenced = { ...halves.parent, generation: halves.parent.generation + 1 };
  const { log } = await startRebuild([halves.child, fenced, halves.parent], 'n2');
  expect(splitsIn(log, 0, log.length)).toEqual([{ group: 2, members, slot: base + 3 }]);
});
