/** Tests of the semaphore that limits how many snapshots a node sends and receives at once. */
import { describe, expect, it } from 'vitest';
import { Items } from '../../../../../src/services/replica/items.ts';
import { SnapshotReceiver } from '../../../../../src/services/replica/copying/snapshotReceiver.ts';
import type { ReceivedSnapshot } from '../../../../../src/services/replica/copying/snapshotReceiver.ts';
import { SnapshotSender } from '../../../../../src/services/replica/copying/snapshotSender.ts';
import { CopySemaphore } from '../../../../../src/services/replica/copying/copySemaphore.ts';
import { ItemsDamaged, itemKey } from '../../../../../src/storage/items/itemCodec.ts';
import { memoryEngine } from '../../../../../src/storage/items/memoryEngine.ts';
import type { ItemSnapshot } from '../../../../../src/storage/items/itemSnapshot.ts';
import { ItemStore } from '../../../../../src/storage/items/itemStore.ts';
import type { Engine } from '../../../../../src/storage/items/itemStore.ts';

describe('the copy semaphore', () => {
  it('grants permits in the order of the requests, up to its limit', () => {
    const semaphore = new CopySemaphore(2);
    const started: number[] = [];
    const permits = [0, 1, 2, 3, 4].map((i) => {
      const permit = semaphore.createPermit();
      permit.acquire(() => started.push(i));
      return permit;
    });
    expect([started, semaphore.running, semaphore.waiting]).toEqual([[0, 1], 2, 3]);
    permits[2]!.release();
    permits[1]!.release();
    // Releasing a permit twice has the same effect as releasing it once.
    permits[1]!.release();
    expect([started, semaphore.running, semaphore.waiting]).toEqual([[0, 1, 3], 2, 1]);
    permits[0]!.release();
    expect([started, semaphore.running, semaphore.waiting]).toEqual([[0, 1, 3, 4], 2, 0]);
  });

  it('reclaims idle permits, oldest first, when other requests are waiting', () => {
    const semaphore = new CopySemaphore(2);
    const events: string[] = [];
    const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((name) => {
      const permit = semaphore.createPermit();
      const acquire = (): void => permit.acquire(() => events.push(`${name} begins`));
      const allowPreemption = (): void =>
        permit.allowPreemption(() => {
          events.push(`${name} ends`);
          permit.release();
        });
      return { acquire, allowPreemption, release: permit.release };
    });
    a!.acquire();
    b!.acquire();
    b!.allowPreemption();
    expect(events).toEqual(['a begins', 'b begins']);
    c!.acquire();
    d!.acquire();
    expect(events.slice(2)).toEqual(['b ends', 'c begins']);
    a!.allowPreemption();
    expect(events.slice(4)).toEqual(['a ends', 'd begins']);
    for (const each of [c, d]) each!.release();
    expect([semaphore.running, semaphore.waiting]).toEqual([0, 0]);
  });
});

const epochStart = { epoch: 1, members: ['a'], storage: ['a'], opened: 0 };
const value = 'v'.repeat(400_000);
const groups = 12;
const sendersMax = 2;
const receiversMax = 5;

interface NodeStorage {
  readonly engine: Engine;
  readonly store: ItemStore;
}

async function openStorage(): Promise<NodeStorage> {
  const engine = await memoryEngine();
  return { engine, store: await ItemStore.open(engine, { pendingBytesMax: 64 << 20 }) };
}

/** Two nodes and the network between them. The target copies groups from the source. */
class TransferPair {
  readonly #source: NodeStorage;
  readonly #target: NodeStorage;
  readonly #semaphores = {
    sending: new CopySemaphore(sendersMax),
    receiving: new CopySemaphore(receiversMax),
  };
  readonly #senders: SnapshotSender[] = [];
  readonly #receivers: SnapshotReceiver[] = [];
  readonly #requestingGroups = new Set<number>();
  #nowMs = 0;
  #openSnapshots = 0;
  peakOpenSnapshots = 0;
  peakRequestingGroups = 0;
  readonly resultsByGroup = new Map<number, ReceivedSnapshot | undefined>();
  readonly failures: unknown[] = [];

  constructor(source: NodeStorage, target: NodeStorage) {
    this.#source = source;
    this.#target = target;
  }

  /** Takes a snapshot, and counts it as open until it is closed. */
  #takeSnapshot(group: number): ItemSnapshot {
    const snapshot = this.#source.store.snapshot(group);
    this.#openSnapshots += 1;
    this.peakOpenSnapshots = Math.max(this.peakOpenSnapshots, this.#openSnapshots);
    const close = snapshot.close.bind(snapshot);
    snapshot.close = () => {
      this.#openSnapshots -= 1;
      return close();
    };
    return snapshot;
  }

  startTransfer(group: number): void {
    const deliverLater = (deliver: () => void): void => queueMicrotask(deliver);
    const nowMs = (): number => this.#nowMs;
    const sender = new SnapshotSender({
      nowMs,
      snapshot: () => this.#takeSnapshot(group),
      metadata: () => ({ from: epochStart, base: 1, tokens: [] }),
      semaphore: this.#semaphores.sending,
      onReadError: (error) => this.failures.push(error),
      sendTo: (_, message) => deliverLater(() => receiver.receive(message, 'source')),
    });
    const items = new Items(this.#target.store, group, () => 0);
    const receiver: SnapshotReceiver = new SnapshotReceiver({
      node: 'source',
      permit: this.#semaphores.receiving.createPermit(),
      nowMs,
      install: (slot, snapshotItems) => items.install(slot, snapshotItems),
      onDone: (receivedSnapshot) => {
        this.#requestingGroups.delete(group);
        this.resultsByGroup.set(group, receivedSnapshot);
      },
      sendTo: (_, request) => {
        this.#requestingGroups.add(group);
        this.peakRequestingGroups = Math.max(
          this.peakRequestingGroups,
          this.#requestingGroups.size,
        );
        deliverLater(() => sender.answerRequest(request, 'target'));
      },
    });
    this.#senders.push(sender);
    this.#receivers.push(receiver);
  }

  async step(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    this.#nowMs += 50;
    for (const each of [...this.#receivers, ...this.#senders]) each.tick();
  }

  close(): void {
    for (const sender of this.#senders) sender.close();
  }
}

describe('snapshot transfers', () => {
  it(
    'respect the concurrency limit of each node, and complete for every group',
    { tags: 'slow' },
    async () => {
      const [source, target] = [await openStorage(), await openStorage()];
      for (let group = 1; group <= groups; group += 1) {
        const items = new Items(source.store, group, () => 0);
        const keys = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
        items.apply(
          1,
          keys.map((key) => ({ kind: 'write', call: key, key, value }) as const),
        );
      }
      const pair = new TransferPair(source, target);
      for (let group = 1; group <= groups; group += 1) pair.startTransfer(group);
      while (pair.resultsByGroup.size < groups) await pair.step();
      expect(
        [...pair.resultsByGroup.values()].filter(
          (receivedSnapshot) => receivedSnapshot === undefined,
        ),
      ).toEqual([]);
      expect([pair.peakOpenSnapshots, pair.peakRequestingGroups]).toEqual([
        sendersMax,
        receiversMax,
      ]);
      for (let group = 1; group <= groups; group += 1) {
        expect(new Items(target.store, group, () => 0).get('g')).toBe(value);
      }
      pair.close();
      await Promise.all([source.store.close(), target.store.close()]);
    },
  );

  it('abort at a corrupt item, and report it to the sending node', async () => {
    const [source, target] = [await openStorage(), await openStorage()];
    const items = new Items(source.store, 1, () => 0);
    items.apply(
      1,
      ['a', 'b', 'c'].map((key) => ({ kind: 'write', call: key, key, value }) as const),
    );
    await source.store.commit();
    const key = itemKey(1, Buffer.from('b'));
    const corrupted = Buffer.from((await source.engine.get(key))!);
    corrupted.writeUInt8(corrupted.readUInt8(9) ^ 1, 9);
    await source.engine.put(key, corrupted);
    const pair = new TransferPair(source, target);
    pair.startTransfer(1);
    while (pair.resultsByGroup.size < 1) await pair.step();
    expect(pair.resultsByGroup.get(1)).toBe(undefined);
    // The request is retried, and each attempt reports the corruption.
    expect(pair.failures[0]).toBeInstanceOf(ItemsDamaged);
    expect(pair.failures.every((error) => error instanceof ItemsDamaged)).toBe(true);
    const targetItems = new Items(target.store, 1, () => 0);
    expect([targetItems.applied, targetItems.get('a'), targetItems.get('b')]).toEqual([
      0,
      null,
      null,
    ]);
    pair.close();
    await Promise.all([source.store.close(), target.store.close()]);
  });
});
