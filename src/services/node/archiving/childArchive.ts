/**
 * How the archive of a group begins that split from another one: with its items, as its leader has them then.
 * What must hold: nothing of its log is listed before these are there; what was before is its parent's.
 */
import type { Mark } from '../../../storage/archive/archiveManifest.ts';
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
  return last ?? (await addFirstSnapshot(archived, { items, base, wallMs })).slot;
}

/** The items as they are now, which must include the slots up to `base`. */
export async function addFirstSnapshot(
  archived: ArchiveSnapshots,
  o: { readonly items: ChildItems; readonly base: number; readonly wallMs: () => number },
): Promise<Mark> {
  const copy = o.items.snapshot();
  const birth = { slot: copy.slot, atMs: o.wallMs() };
  try {
    if (copy.slot < o.base) throw new Error('the replica and its items are no longer on this node');
    await archived.add(await copy.checksum(), copy.items());
    await archived.addBirth(birth);
  } finally {
    await copy.close();
  }
  return birth;
}
