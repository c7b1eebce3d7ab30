/**
 * Writes each group's initial key range, taken from its table's record, into the group itself.
 *
 * Invariants: a range that a group already stores is never overwritten, and no request waits for
 * these writes.
 */
import { severalText } from '../../item/change.ts';
import { init } from '../../protocol/split.ts';
import type { Owner } from '../../protocol/split.ts';
import { rangeKey, tableIdLength } from '../../storage/placement.ts';
import { rangeText } from '../../storage/rangeText.ts';
import type { Placement } from '../metadata/placements.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import { ownersOf } from '../requests/placedTables.ts';

/** Has no effect if the group already stores a range. */
export async function sayFirst(items: ItemClient, table: string, own: Owner): Promise<void> {
  const value = rangeText(init({ table, ...own }));
  await items.change(rangeKey, severalText({ expected: null, value, also: [] }), own.group);
}

export class FirstRanges {
  readonly #items: ItemClient;
  /** The groups whose range has been written or is being written. */
  readonly #told = new Set<number>();
  #last: Promise<void> = Promise.resolve();

  constructor(items: ItemClient) {
    this.#items = items;
  }

  /**
   * Writes the ranges one group at a time. A failed write is retried when the record is next
   * observed.
   */
  see({ id, table, groups }: Placement): void {
    // The groups that store the metadata never split, so they need no range.
    if (table !== 'active' || id.length !== tableIdLength) return;
    const made = groups.filter(({ phase }) => phase === 'made');
    const parts = made.map(({ from, number }) => ({ from, group: number }));
    parts.sort((a, b) => (a.from < b.from ? -1 : 1));
    for (const own of ownersOf(parts)) {
      if (this.#told.has(own.group)) continue;
      this.#told.add(own.group);
      this.#last = this.#last
        .then(() => sayFirst(this.#items, id, own))
        .catch(() => void this.#told.delete(own.group));
    }
  }
}
