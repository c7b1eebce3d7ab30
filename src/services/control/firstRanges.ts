/**
 * Has each group of a table say which places it has, as the table's record gives them to it. What must hold:
 * what a group says already stays; nothing waits for it.
 */
import { severalText } from '../../item/change.ts';
import { init } from '../../protocol/split.ts';
import type { Owner } from '../../protocol/split.ts';
import { rangeKey, tableIdLength } from '../../storage/placement.ts';
import { rangeText } from '../../storage/rangeText.ts';
import type { Placement } from '../metadata/placements.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import { ownersOf } from '../requests/placedTables.ts';

/** Nothing changes where the group says it already. */
export async function sayFirst(items: ItemClient, table: string, own: Owner): Promise<void> {
  const value = rangeText(init({ table, ...own }));
  await items.change(rangeKey, severalText({ expected: null, value, also: [] }), own.group);
}

export class FirstRanges {
  readonly #items: ItemClient;
  /** Of groups that say it, or are being told. */
  readonly #told = new Set<number>();
  #last: Promise<void> = Promise.resolve();

  constructor(items: ItemClient) {
    this.#items = items;
  }

  /** One group after the other; what fails is done when the record is seen again. */
  see({ id, table, groups }: Placement): void {
    // The groups of the metadata themselves never split.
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
