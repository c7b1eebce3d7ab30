/**
 * Tests of snapshot transfer between two nodes. The receiver gets the items of exactly one slot,
 * whichever messages are lost. In a chunk, `copy` identifies the transfer, `base` is the slot after
 * which the receiver's log continues, and `from` is the sender's epoch.
 */
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { SnapshotReceiver } from '../../../../../src/services/replica/copying/snapshotReceiver.ts';
import type { ReceivedSnapshot } from '../../../../../src/services/replica/copying/snapshotReceiver.ts';
import {
  SnapshotSender,
  chunkChecksum,
} from '../../../../../src/services/replica/copying/snapshotSender.ts';
import { Items } from '../../../../../src/services/replica/items.ts';
import { CopySemaphore } from '../../../../../src/services/replica/copying/copySemaphore.ts';
import { memoryEngine } from '../../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../../src/storage/items/itemStore.ts';
import { isLong } from '../../../../tier.ts';
import { forAll } from '../../../../forAll.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const epochStart = { epoch: 1, members: ['a'], storage: ['a'], opened: 0 };
const tokens = [{ token: 't', slot: 3 }];
const value = 'v'.repeat(300_000);

async function openItems(): Promise<{ store: ItemStore; items: Items }> {
  const store = await ItemStore.open(await memoryEngine(), { pendingBytesMax: 64 << 20 });
  return { store, items: new Items(store, 1, () => 0) };
}

const rethrow = (error: unknown): void => {
  throw error;
};

const write = (key: string) => ({ kind: 'write', call: 'c', key, value }) as const;

/**
 * Transfers a snapshot over a network that drops messages in the repeating pattern `losses`. The
 * sender restarts once `restartAt` messages have been sent, and never if that is -1.
 */
async function transferWithLosses(
  losses: readonly boolean[],
  restartAt: number,
): Promise<ReceivedSnapshot | undefined> {
  const [source, target] = [await openItems(), await openItems()];
  source.items.apply(
    1,
    Array.from({ length: 12 }, (_, i) => write(`k${i}`)),
  );
  let nowMs = 0;
  let sentCount = 0;
  const isLost = (): boolean => losses[(sentCount += 1) % losses.length] === true && sentCount < 60;
  let sender: SnapshotSender;
  let result: ReceivedSnapshot | undefined;
  let isDone = false;
  const createSender = (): SnapshotSender =>
    new SnapshotSender({
      nowMs: () => nowMs,
      snapshot: () => source.items.snapshot(),
      metadata: () => ({ from: epochStart, base: 4, tokens }),
      semaphore: new CopySemaphore(1),
      onReadError: rethrow,
      sendTo: (_, message) => {
        if (!isLost()) receiver.receive(message, 'source');
      },
    });
  sender = createSender();
  const receiver = new SnapshotReceiver({
    node: 'source',
    permit: new CopySemaphore(1).createPermit(),
    nowMs: () => nowMs,
    sendTo: (_, request) => {
      if (sentCount === restartAt) sender = createSender();
      // Writes made during the transfer are not part of the snapshot.
      source.items.apply(source.items.applied + 1, [write(`k${sentCount % 3}-late`)]);
      if (!isLost()) queueMicrotask(() => sender.answerRequest(request, 'target'));
    },
    install: (slot, items) => target.items.install(slot, items),
    onDone: (outcome) => {
      isDone = true;
      result = outcome;
    },
  });
  while (!isDone) {
    await new Promise((resolve) => setImmediate(resolve));
    nowMs += 200;
    receiver.tick();
  }
  const appliedSlot = target.items.applied;
  if (result !== undefined) {
    expect(appliedSlot).toBeGreaterThanOrEqual(12);
    for (let i = 0; i < 12; i += 1) expect(target.items.get(`k${i}`)).toBe(value);
  } else expect([appliedSlot, target.items.get('k0')]).toEqual([0, null]);
  sender.close();
  await Promise.all([source.store.close(), target.store.close()]);
  return result;
}

/**
 * Transfers a snapshot over a reliable network that delays every message. Also returns how many
 * snapshots the sender took, and how many chunks it sent.
 */
async function transferWithDelay(
  delayMs: number,
): Promise<{ result: ReceivedSnapshot | undefined; snapshotCount: number; chunkCount: number }> {
  const [source, target] = [await openItems(), await openItems()];
  const writes = Array.from({ length: 12 }, (_, i) => write(`k${i}`));
  source.items.apply(1, writes);
  let nowMs = 0;
  let [snapshotCount, chunkCount, isDone] = [0, 0, false];
  let result: ReceivedSnapshot | undefined;
  const inFlight: { readonly dueMs: number; readonly deliver: () => void }[] = [];
  const deliverLater = (deliver: () => void): void =>
    void inFlight.push({ dueMs: nowMs + delayMs, deliver });
  const sender = new SnapshotSender({
    nowMs: () => nowMs,
    snapshot: () => {
      snapshotCount += 1;
      return source.items.snapshot();
    },
    metadata: () => ({ from: epochStart, base: 4, tokens }),
    semaphore: new CopySemaphore(1),
    onReadError: rethrow,
    sendTo: (_, message) => {
      chunkCount += 1;
      deliverLater(() => receiver.receive(message, 'source'));
    },
  });
  const receiver = new SnapshotReceiver({
    node: 'source',
    permit: new CopySemaphore(1).createPermit(),
    nowMs: () => nowMs,
    sendTo: (_, request) => deliverLater(() => sender.answerRequest(request, 'target')),
    install: (slot, items) => target.items.install(slot, items),
    onDone: (outcome) => {
      isDone = true;
      result = outcome;
    },
  });
  while (!isDone) {
    await new Promise((resolve) => setImmediate(resolve));
    nowMs += 100;
    while ((inFlight[0]?.dueMs ?? Infinity) <= nowMs) inFlight.shift()!.deliver();
    receiver.tick();
  }
  sender.close();
  await Promise.all([source.store.close(), target.store.close()]);
  return { result, snapshotCount, chunkCount };
}

describe('a snapshot transfer', () => {
  forAll([fc.array(fc.boolean(), { minLength: 1, maxLength: 8 })], {
    seed,
    numRuns: isLong ? 15 : 5,
  })('delivers all items over a network that loses messages', async (losses) => {
    fc.pre(losses.includes(false));
    const result = await transferWithLosses(losses, -1);
    if (result !== undefined) expect(result).toEqual({ base: 4, from: epochStart, tokens });
  });

  it('includes the position at which the log continues and the idempotency tokens before it', async () => {
    expect(await transferWithLosses([false], -1)).toEqual({ base: 4, from: epochStart, tokens });
  });

  it('aborts and leaves no items behind if the sender restarts', async () => {
    expect(await transferWithLosses([false], 4)).toBe(undefined);
  });

  it('aborts as soon as the sender sends a chunk of another snapshot, whether older or newer', async () => {
    for (const otherTransferId of [3, 9]) {
      let isDone = false;
      const receiver = new SnapshotReceiver({
        node: 'source',
        permit: new CopySemaphore(1).createPermit(),
        nowMs: () => 0,
        sendTo: () => undefined,
        install: async (_, items) => {
          for await (const { key } of items) expect(String(key)).toBe('k');
        },
        onDone: () => (isDone = true),
      });
      const items = [{ key: 'k', value }];
      const header = {
        type: 'items',
        slot: 1,
        base: 0,
        from: epochStart,
        after: null,
        items,
      } as const;
      const chunk = { ...header, sum: chunkChecksum(items), last: false, tokens: [] };
      receiver.receive({ ...chunk, copy: 7 }, 'source');
      receiver.receive({ ...chunk, copy: otherTransferId }, 'source');
      await new Promise((resolve) => setImmediate(resolve));
      expect(isDone, `copy ${otherTransferId}`).toBe(true);
    }
  });

  it('continues when every response arrives after its request was retried', async () => {
    const { result, snapshotCount, chunkCount } = await transferWithDelay(1_100);
    expect(result).toEqual({ base: 4, from: epochStart, tokens });
    expect(snapshotCount).toBe(1);
    // There are three chunks of four items and an empty one. A duplicate request does not delay
    // later chunks.
    expect(chunkCount).toBeLessThanOrEqual(3 * 4);
  });

  it('aborts if the sender does not respond', async () => {
    expect((await transferWithDelay(60_000)).result).toBe(undefined);
  });

  it('does not count against the limit of receivers once it has finished', async () => {
    const { store, items } = await openItems();
    items.apply(1, [write('k')]);
    const served: string[] = [];
    const sender = new SnapshotSender({
      nowMs: () => 0,
      snapshot: () => items.snapshot(),
      metadata: () => ({ from: epochStart, base: 0, tokens }),
      semaphore: new CopySemaphore(16),
      onReadError: rethrow,
      sendTo: (node) => served.push(node),
    });
    const nodes = ['n2', 'n3', 'n4', 'n5', 'n6', 'n7'];
    for (const node of nodes) {
      sender.answerRequest({ type: 'itemsRequest', copy: 0, after: null }, node);
      await vi.waitFor(() => expect(served).toContain(node), { interval: 1, timeout: 4_000 });
    }
    expect(served).toEqual(nodes);
    sender.close();
    await store.close();
  });

  it('takes a new snapshot if the log has been truncated past the previous one', async () => {
    const { store, items } = await openItems();
    items.apply(1, [write('k')]);
    let base = 4;
    const sent: { copy: number; base: number }[] = [];
    const sender = new SnapshotSender({
      nowMs: () => 0,
      snapshot: () => items.snapshot(),
      metadata: () => ({ from: epochStart, base, tokens }),
      semaphore: new CopySemaphore(1),
      onReadError: rethrow,
      sendTo: (_, message) => sent.push(message),
    });
    const request = async (): Promise<void> => {
      sender.answerRequest({ type: 'itemsRequest', copy: 0, after: null }, 'target');
      for (let turns = 0; turns < 20; turns += 1) await new Promise((next) => setImmediate(next));
    };
    await request();
    await request();
    base = 9;
    await request();
    expect(sent.map((message) => message.base)).toEqual([4, 4, 9]);
    expect(sent[0]?.copy).toBe(sent[1]?.copy);
    sender.close();
    await store.close();
  });
});
