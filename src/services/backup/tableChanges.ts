/**
 * Computes how a table differs between two times, from the archive alone.
 *
 * Invariant: Applying the changes to the earlier table yields the later table.
 */
import type { HeldItem, Point, TableHistory } from './tableHistory.ts';

/** An item's stored text at both times; undefined if it does not exist then. */
export interface ItemChange {
  readonly before: string | undefined;
  readonly after: string | undefined;
  /** The time of the item's last write, accurate to about a second. */
  readonly atMs: number;
}

/** Orders items by root and key. Undefined, the end of a list, sorts last. */
function compare(a: HeldItem | undefined, b: HeldItem | undefined): number {
  if (a === undefined || b === undefined) return a === undefined ? 1 : -1;
  return a.root - b.root || Buffer.compare(a.key, b.key);
}

const nextOf = async (items: AsyncGenerator<HeldItem>): Promise<HeldItem | undefined> =>
  (await items.next()).value as HeldItem | undefined;

/** Yields the changes from `fromMs` to the time of `point`. Throws as `TableHistory.items` does. */
export async function* tableChanges(
  history: TableHistory,
  { point, fromMs }: { readonly point: Required<Point>; readonly fromMs: number },
  signal: AbortSignal,
): AsyncGenerator<ItemChange> {
  const times = await history.writeTimes(point, fromMs, signal);
  const earlier = history.held({ ...point, atMs: fromMs }, signal);
  const later = history.held(point, signal);
  try {
    let [was, is] = [await nextOf(earlier), await nextOf(later)];
    while (was !== undefined || is !== undefined) {
      const order = compare(was, is);
      const [before, after] = [order <= 0 ? was : undefined, order >= 0 ? is : undefined];
      if (before?.text !== after?.text) {
        const atMs = (await times.of((before ?? after)!.key)) ?? point.atMs;
        yield { before: before?.text, after: after?.text, atMs };
      }
      if (before !== undefined) was = await nextOf(earlier);
      if (after !== undefined) is = await nextOf(later);
    }
  } finally {
    await Promise.all([earlier.return(undefined), later.return(undefined), times.close()]);
  }
}
