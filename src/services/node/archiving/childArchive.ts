/**
 * How the archive of a group begins that split from another one: with its items, as its leader has them then.
 * What must hold: nothing of its log is listed before these are there; what was before is its parent's.
 */
import type { ArchiveSnapshots } from '../../../storage/archive/archiveSnapshots.ts';
import type { Items } from '../../replica/items.ts';

export type ChildItems = Pick<Items, 'range' | 'snapshot'>;

/** Gives the slot after which its log is listed; 0: it did not split from another one. */
export async function childBegins(
  archived: ArchiveSnapshots,
  items: ChildItems,
  wallMs: () => number,
): Promise<number> {
  const base = items.range?.base;
  if (base === undefined) return 0;
  const last = (await archived.births()).at(-1)?.slot;
  if (last !== undefined) return last;
  const copy = items.snapshot();
  const birth = { slot: copy.slot, atMs: wallMs() };
  try {
    if (copy.slot < base) throw new Error('the replica and its items are no longer on this node');
    await archived.add(await copy.checksum(), copy.items());
    await archived.addBirth(birth);
  } finally {
    await copy.close();
  }
  return copy.slot;
}
