/**
 * Writes each group's initial key range, taken from its table's record, into the group itself.
 *
 * Invariants: a range that a group already stores is never overwritten, and no request waits for
 * these writes.
 */
import { encodeMultiWrite } from '../../../item/change.ts';
import { init } from '../../../protocol/split.ts';
import type { Owner } from '../../../protocol/split.ts';
import { rangeKey, tableIdLength } from '../../../storage/placement.ts';
import { rangeText } from '../../../storage/rangeText.ts';
import type { Placement } from '../../metadata/placements.ts';
import type { ItemClient } from '../../requests/itemClient.ts';
import { ownersOf } from '../../requests/routeCache.ts';

/** Has no effect if the group already stores a range. */
export async function writeInitialRange(
  items: ItemClient,
  tableId: string,
  owner: Owner,
): Promise<void> {
  const value = rangeText(init({ table: tableId, ...owner }));
  await items.change(rangeKey, encodeMultiWrite({ expected: null, value, also: [] }), owner.group);
}

export class InitialRangeWriter {
  readonly #items: ItemClient;
  /** The groups whose range has been written or is being written. */
  readonly #initialized = new Set<number>();
  #queue: Promise<void> = Promise.resolve();

  constructor(items: ItemClient) {
    this.#items = items;
  }

  /**
   * Writes the ranges one group at a time. A failed write is retried when the record is next
   * observed.
   */
  observe({ id, table: tableState, groups }: Placement): void {
    // The groups that store the metadata never split, so they need no range.
    if (tableState !== 'active' || id.length !== tableIdLength) return;
    // The phase `made` means that a group has been created and is in service.
    const createdGroups = groups.filter(({ phase }) => phase === 'made');
    const partitions = createdGroups.map(({ from, number }) => ({ from, group: number }));
    partitions.sort((a, b) => (a.from < b.from ? -1 : 1));
    for (const owner of ownersOf(partitions)) {
      if (this.#initialized.has(owner.group)) continue;
      this.#initialized.add(owner.group);
      this.#queue = this.#queue
        .then(() => writeInitialRange(this.#items, id, owner))
        .catch(() => void this.#initialized.delete(owner.group));
    }
  }
}
