/** Items that are connected by compatible pairs. */
export interface CompatibleGroup<T> {
  /** In the order in which they were given. */
  readonly members: readonly T[];
  /** Whether every pair of them is compatible. */
  readonly isClique: boolean;
}

/** The groups of at least two items. `areCompatible` must be symmetric. */
export function compatibleGroups<T>(
  items: readonly T[],
  areCompatible: (a: T, b: T) => boolean,
): CompatibleGroup<T>[] {
  const remaining = new Set(items);
  const groups: CompatibleGroup<T>[] = [];
  for (const first of remaining) {
    remaining.delete(first);
    const group = new Set([first]);
    for (const member of group)
      for (const other of remaining) {
        if (!areCompatible(member, other)) continue;
        remaining.delete(other);
        group.add(other);
      }
    if (group.size === 1) continue;
    const members = items.filter((each) => group.has(each));
    const isClique = members.every((a, i) => members.slice(0, i).every((b) => areCompatible(a, b)));
    groups.push({ members, isClique });
  }
  return groups;
}
