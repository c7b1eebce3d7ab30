/** Selects from a parent's archived history the items with which a child group starts. */
import { childRange, owns } from '../../../protocol/split.ts';
import type { ArchivedEntry } from '../../../storage/archive/archiveSegment.ts';
import type { ItemWrite } from '../../../storage/items/itemStore.ts';
import { latin1Of } from '../../../storage/items/itemCodec.ts';
import { hasKeyHash, keyHashOfKey, rangeKey } from '../../../storage/placement.ts';
import { rangeText, readRange } from '../../../storage/rangeText.ts';
import { archivedItemWrites } from './archivedCommand.ts';

const rangeWrittenBy = ({ key, value }: ItemWrite): string | undefined =>
  value !== undefined && latin1Of(key) === rangeKey ? Buffer.from(value).toString() : undefined;

/**
 * Yields the writes that produce the child's items at the split. `parentWrites` produce the parent's
 * items of the slot before, and `split` must create a child.
 */
export async function* inheritedItems(
  parentWrites: AsyncIterable<ItemWrite>,
  split: ArchivedEntry,
): AsyncGenerator<ItemWrite> {
  // The split's other writes go to both the parent and the child.
  const [rangeWrite, ...sharedWrites] = archivedItemWrites(split);
  const after = readRange(rangeWrittenBy(rangeWrite!)!);
  const child = after.child!;
  let before: string | undefined;
  for await (const write of parentWrites) {
    const key = latin1Of(write.key);
    before = rangeWrittenBy(write) ?? before;
    if (hasKeyHash(key) && owns(child, keyHashOfKey(key))) yield write;
  }
  const range = before && childRange(readRange(before), after, split.slot);
  if (!range) throw new Error(`slot ${split.slot} does not split off group ${child.group}`);
  yield { key: Buffer.from(rangeKey), value: rangeText(range) };
  yield* sharedWrites;
}
