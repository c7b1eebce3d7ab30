/**
 * Ranges of a group's items, read from what stands on the disk and in memory as it was at one moment.
 * What must hold: an answer is no longer than one page; no more copies are held than `openMax`.
 */
import { latin1Of } from '../../../storage/items/itemCodec.ts';
import type { ItemSnapshot } from '../../../storage/items/itemSnapshot.ts';
import { commonPlace } from '../../../storage/placement.ts';
import { pageText } from '../../requests/itemRequests.ts';
import type { RangeOp } from '../../requests/itemRequests.ts';

/** The item with which a page gets so long is its last one. */
const pageBytesMax = 1 << 20;
const openMax = 256;

/** An entry of a local index has the key of its item as its value, and all of those begin so. */
const entryMark = 0;

/**
 * A busy group has thousands of writes that are not stored yet, and a query needs those of its partition key
 * alone: an entry of a local index stands at the place of its item.
 */
export const placeRead = (key: string, { until }: RangeOp): string | undefined =>
  commonPlace(latin1Of(key), latin1Of(until));

/** Returns the text of one page, and leaves the snapshot open. */
export async function readRangePage(
  snapshot: ItemSnapshot,
  key: string,
  op: RangeOp,
): Promise<string> {
  const [from, until] = [Buffer.from(key), Buffer.from(op.until)];
  // One more tells whether the page is cut.
  const range = { from, until, reverse: op.isReverse, atOnce: op.itemsMax + 1 };
  const items: string[] = [];
  let bytes = 0;
  for await (const batch of snapshot.batches(range))
    for (const { key: next, value } of batch) {
      if (items.length >= op.itemsMax || bytes >= pageBytesMax) {
        await snapshot.confirm(op.isReverse ? { from: next, until } : { from, until: next });
        return pageText({ items, isCut: true });
      }
      const item = value[0] === entryMark ? await snapshot.get(value) : value;
      // Whoever writes past the endpoint may have put there what is no entry.
      if (item === undefined) continue;
      items.push(Buffer.from(item.buffer, item.byteOffset, item.byteLength).toString());
      bytes += item.length;
    }
  return pageText({ items, isCut: false });
}

export class Ranges {
  #open = 0;

  get isBusy(): boolean {
    return this.#open >= openMax;
  }

  /** Closes the snapshot. Throws `ItemsDamaged`. */
  async read(snapshot: ItemSnapshot, key: string, op: RangeOp): Promise<string> {
    this.#open += 1;
    try {
      return await readRangePage(snapshot, key, op);
    } finally {
      this.#open -= 1;
      await snapshot.close();
    }
  }
}
