/**
 * Tests of snapshot transfer between two nodes. The receiver gets the items of exactly one slot,
 * whichever messages are lost.
 */
import { fc, it } from '@fast-check/vitest';
import { describe, expect } from 'vitest';
import { ItemsCopy } from '../../../../src/services/replica/copying/itemsCopy.ts';
import type { Copied } from '../../../../src/services/replica/copying/itemsCopy.ts';
import { ItemsSource, sumOf } from '../../../../src/services/replica/copying/itemsSource.ts';
import { Items } from '../../../../src/services/replica/items.ts';
import { Turns } from '../../../../src/services/replica/copying/turns.ts';
import { memoryEngine } from '../../../../src/storage/items/itemEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const from = { epoch: 1, members: ['a'], storage: ['a'], opened: 0 };
const tokens = [{ token: 't', slot: 3 }];
const value = 'v'.repeat(300_000);

async function itemsOf(): Promise<{ store: ItemStore; items: Items }> {
  const store = await ItemStore.open(await memoryEngine(), { pendingBytesMax: 64 << 20 });
  return { store, items: new Items(store, 1, () => 0) };
}

const unexpected = (error: unknown): void => {
  throw error;
};

const write = (key: string) => ({ kind: 'write', call: 'c', key, value }) as const;

/**
 * Transfers a snapshot over a network that drops messages in the repeating pattern `losses`. The
 * sender restarts once `restartAt` messages have been sent.
 */
async function copied(losses: readonly boolean[], restartAt: number): Promise<Copied | undefined> {
  const [source, target] = [await itemsOf(), await itemsOf()];
  source.items.apply(
    1,
    Array.from({ length: 12 }, (_, i) => write(`k${i}`)),
  );
  let nowMs = 0;
  let sent = 0;
  const lost = (): boolean => losses[(sent += 1) % losses.length] === true && sent < 60;
  let give: ItemsSource;
  let result: Copied | undefined;
  let ended = false;
  const make = (): ItemsSource =>
    new ItemsSource({
      nowMs: () => nowMs,
      snapshot: () => source.items.snapshot(),
      beside: () => ({ from, base: 4, tokens }),
      ...{ turns: new Turns(1), failed: unexpected },
      sendTo: (_, message) => {
        if (!lost()) copy.receive(message, 'source');
      },
    });
  give = make();
  const copy = new ItemsCopy({
    node: 'source',
    turn: new Turns(1).turn(),
    nowMs: () => nowMs,
    sendTo: (_, ask) => {
      if (sent === restartAt) give = make();
      // Writes made during the transfer are not part of the snapshot.
      source.items.apply(source.items.applied + 1, [write(`k${sent % 3}-late`)]);
      if (!lost()) queueMicrotask(() => give.answer(ask, 'target'));
    },
    install: (slot, items) => target.items.install(slot, items),
    done: (found) => {
      ended = true;
      result = found;
    },
  });
  while (!ended) {
    await new Promise((turn) => setImmediate(turn));
    nowMs += 200;
    copy.tick();
  }
  const at = target.items.applied;
  if (result !== undefined) {
    expect(at).toBeGreaterThanOrEqual(12);
    for (let i = 0; i < 12; i += 1) expect(target.items.get(`k${i}`)).toBe(value);
  } else expect([at, target.items.get('k0')]).toEqual([0, null]);
  give.close();
  await Promise.all([source.store.close(), target.store.close()]);
  return result;
}

/** Transfers a snapshot over a reliable network that delays every message. */
async function slowly(
  delayMs: number,
): Promise<{ result: Copied | undefined; copies: number; pieces: number }> {
  const [source, target] = [await itemsOf(), await itemsOf()];
  const writes = Array.from({ length: 12 }, (_, i) => write(`k${i}`));
  source.items.apply(1, writes);
  let nowMs = 0;
  let [copies, pieces, ended] = [0, 0, false];
  let result: Copied | undefined;
  const onTheWay: { readonly dueMs: number; readonly deliver: () => void }[] = [];
  const later = (deliver: () => void): void =>
    void onTheWay.push({ dueMs: nowMs + delayMs, deliver });
  const give = new ItemsSource({
    nowMs: () => nowMs,
    snapshot: () => {
      copies += 1;
      return source.items.snapshot();
    },
    beside: () => ({ from, base: 4, tokens }),
    ...{ turns: new Turns(1), failed: unexpected },
    sendTo: (_, message) => {
      pieces += 1;
      later(() => copy.receive(message, 'source'));
    },
  });
  const copy = new ItemsCopy({
    node: 'source',
    turn: new Turns(1).turn(),
    nowMs: () => nowMs,
    sendTo: (_, ask) => later(() => give.answer(ask, 'target')),
    install: (slot, items) => target.items.install(slot, items),
    done: (found) => {
      ended = true;
      result = found;
    },
  });
  while (!ended) {
    await new Promise((turn) => setImmediate(turn));
    nowMs += 100;
    while ((onTheWay[0]?.dueMs ?? Infinity) <= nowMs) onTheWay.shift()!.deliver();
    copy.tick();
  }
  give.close();
  await Promise.all([source.store.close(), target.store.close()]);
  return { result, copies, pieces };
}

describe('a snapshot transfer', () => {
  it.prop([fc.array(fc.boolean(), { minLength: 1, maxLength: 8 })], { seed, numRuns: 15 })(
    'delivers all items over a network that loses messages',
    async (losses) => {
      fc.pre(losses.includes(false));
      const result = await copied(losses, -1);
      if (result !== undefined) expect(result).toEqual({ base: 4, from, tokens });
    },
  );

  it('includes the position at which the log continues and the idempotency tokens before it', async () => {
    expect(await copied([false], -1)).toEqual({ base: 4, from, tokens });
  });

  it('aborts and leaves no items behind if the sender restarts', async () => {
    expect(await copied([false], 4)).toBe(undefined);
  });

  it('aborts as soon as the sender sends a chunk of another snapshot, whether older or newer', async () => {
    for (const number of [3, 9]) {
      let ended = false;
      const copy = new ItemsCopy({
        ...{ node: 'source', turn: new Turns(1).turn(), nowMs: () => 0, sendTo: () => undefined },
        install: async (_, items) => {
          for await (const { key } of items) expect(String(key)).toBe('k');
        },
        done: () => (ended = true),
      });
      const items = [{ key: 'k', value }];
      const about = { type: 'items', slot: 1, base: 0, from, after: null, items } as const;
      const piece = { ...about, sum: sumOf(items), last: false, tokens: [] };
      copy.receive({ ...piece, copy: 7 }, 'source');
      copy.receive({ ...piece, copy: number }, 'source');
      await new Promise((turn) => setImmediate(turn));
      expect(ended, `copy ${number}`).toBe(true);
    }
  });

  it('continues when every response arrives after its request was retried', async () => {
    const { result, copies, pieces } = await slowly(1_100);
    expect(result).toEqual({ base: 4, from, tokens });
    expect(copies).toBe(1);
    // There are three chunks of four items and an empty one. A duplicate request does not delay
    // later chunks.
    expect(pieces).toBeLessThanOrEqual(3 * 4);
  });

  it('aborts if the sender does not respond', async () => {
    expect((await slowly(60_000)).result).toBe(undefined);
  });

  it('takes a new snapshot if the log has been truncated past the previous one', async () => {
    const { store, items } = await itemsOf();
    items.apply(1, [write('k')]);
    let base = 4;
    const sent: { copy: number; base: number }[] = [];
    const give = new ItemsSource({
      ...{
        nowMs: () => 0,
        snapshot: () => items.snapshot(),
        beside: () => ({ from, base, tokens }),
      },
      ...{ turns: new Turns(1), failed: unexpected, sendTo: (_, message) => sent.push(message) },
    });
    const ask = async (): Promise<void> => {
      give.answer({ type: 'itemsAsk', copy: 0, after: null }, 'target');
      for (let turns = 0; turns < 20; turns += 1) await new Promise((next) => setImmediate(next));
    };
    await ask();
    await ask();
    base = 9;
    await ask();
    expect(sent.map((message) => message.base)).toEqual([4, 4, 9]);
    expect(sent[0]?.copy).toBe(sent[1]?.copy);
    give.close();
    await store.close();
  });
});
