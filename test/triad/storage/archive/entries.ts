/** Sample archive entries, and the item writes that they stand for. */
import type { Archive } from '../../../../src/storage/archive/archive.ts';
import type { Mark } from '../../../../src/storage/archive/archiveManifest.ts';
import type { ArchivedEntry } from '../../../../src/storage/archive/archiveSegment.ts';
import type { Item } from '../../../../src/storage/items/itemSnapshot.ts';
import type { ItemWrite } from '../../../../src/storage/items/itemStore.ts';
import { checksum } from '../../../../src/storage/log/record.ts';

export function entriesOf(first: number, last: number): ArchivedEntry[] {
  return Array.from({ length: last - first + 1 }, (_, index) => {
    const slot = first + index;
    const body = Buffer.from(`key-${slot % 7}=value of ${slot}`);
    return { slot, kind: 1, body, sum: checksum(body) };
  });
}

export const writesOf = ({ body }: ArchivedEntry): ItemWrite[] => {
  const [key = '', value = ''] = Buffer.from(body).toString().split('=');
  return [{ key: Buffer.from(key), value: Buffer.from(value) }];
};

/**
 * Starts the archive of a group that split off from another, with a snapshot of one item.
 * `splitMark` gives the slot and the time of the split.
 */
export async function addInitialSnapshot(
  archive: Archive,
  group: number,
  splitMark: Mark,
): Promise<void> {
  const items = async function* (): AsyncGenerator<Item> {
    yield { key: Buffer.from('k'), value: Buffer.from('v') };
  };
  await archive
    .snapshots(group)
    .add({ slot: splitMark.slot, sum: '', items: 1, bytes: 2 }, items());
  // The birth record identifies that snapshot as the group's initial state.
  await archive.snapshots(group).addBirthRecord(splitMark);
}
