/** The behaviour of the item store while a commit is in progress. */
import { describe, expect, it } from 'vitest';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import type { ItemWrite } from '../../../../src/storage/items/itemStore.ts';

const item = (key: string, value: string): ItemWrite => ({
  key: Buffer.from(key),
  value: Buffer.from(value),
});

describe('a large commit', () => {
  it('is built over many turns of the event loop, while reads see all its writes and more slots are applied', async () => {
    const engine = await memoryEngine();
    let turns = 0;
    const valuesRead: (string | undefined)[] = [];
    const readText = (key: string): string | undefined => {
      const value = store.get(1, Buffer.from(key));
      return value && Buffer.from(value).toString();
    };
    const yieldControl = (): Promise<void> => {
      turns += 1;
      valuesRead.push(readText('k0'), readText('k499'));
      if (turns === 1) {
        store.apply(1, { first: 501, last: 501, writes: [item('k0', 'newer')] });
      }
      return Promise.resolve();
    };
    const store = await ItemStore.open(engine, { pendingBytesMax: 1 << 20, yieldControl });
    const writes = Array.from({ length: 500 }, (_, i) => item(`k${i}`, `v${i}`));
    store.apply(1, { first: 1, last: 500, writes });

    await store.commit();

    expect(turns).toBeGreaterThan(10);
    expect([...new Set(valuesRead)]).toEqual(['v0', 'v499', 'newer']);
    expect(store.durable(1)).toBe(500);
    expect(readText('k0')).toBe('newer');
    await store.commit();
    expect(store.durable(1)).toBe(501);
    await store.close();
  });
});
