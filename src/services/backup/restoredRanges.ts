/**
 * What restored groups say that they own. What must hold: of what a group gave to another one as it split nothing
 * stays with it; each place of a table has one owner among them, though each was found by its own archive.
 */
import { invariants } from '../../protocol/split.ts';
import type { Range } from '../../protocol/split.ts';
import { isWithin } from '../../storage/items/extent.ts';
import type { Item } from '../../storage/items/itemSnapshot.ts';
import type { ItemStore } from '../../storage/items/itemStore.ts';
import { rangeKey } from '../../storage/placement.ts';
import { readRange } from '../../storage/rangeText.ts';
import { BadConfig } from '../region/regionConfig.ts';

async function* ownItems(items: AsyncIterable<Item>, range: Range): AsyncGenerator<Item> {
  for await (const item of items)
    if (isWithin(range, Buffer.from(item.key).toString('latin1'))) yield item;
}

export class RestoredRanges {
  readonly #tables = new Map<string, Range[]>();

  /** Of a group as its log left it; gives what is its own alone, undefined: all of it. */
  note(
    store: ItemStore,
    group: number,
  ): ((items: AsyncIterable<Item>) => AsyncIterable<Item>) | undefined {
    const text = store.get(group, Buffer.from(rangeKey));
    if (text === undefined) return undefined;
    const range = readRange(Buffer.from(text).toString());
    this.#tables.set(range.table, [...(this.#tables.get(range.table) ?? []), range]);
    return range.generation === 1 ? undefined : (items) => ownItems(items, range);
  }

  /** Throws where a group was splitting then, and the archive does not tell of it and its child alike. */
  check(time: string): void {
    for (const ranges of this.#tables.values()) {
      const owners = ranges.toSorted((a, b) => (a.from < b.from ? -1 : 1));
      const hasSplit = ranges.some(({ generation }) => generation > 1);
      if (!hasSplit || invariants.OneOwnerInv(owners)) continue;
      const groups = owners.map(({ group }) => group).join(', ');
      throw new BadConfig(
        `one of the groups ${groups} was splitting at ${time}, and the split is not fully ` +
          'archived. Choose a time a few seconds earlier or later.',
      );
    }
  }
}
