/** Decides whose archive holds the items of a split's child; spec: specs/repair/ChildRebuild.tla. */

/**
 * Whether the archive holds a group's items as of some slot, which it must before the group splits.
 * `splitSlot` is the slot in which the group itself was split off, or 0.
 */
export function hasArchiveBegun(splitSlot: number, archivedThrough: number): boolean {
  return archivedThrough >= splitSlot;
}

/**
 * Whether a group's items at `slot` can come only from its parent's archive. Its own begins at
 * `archiveStart`, or has not begun.
 */
export function needsParentArchive(slot: number, archiveStart: number | undefined): boolean {
  return archiveStart === undefined || archiveStart > slot;
}
