/** Adds the value to the set. Returns false if the set already had it. */
export function addIfNew<T>(set: Set<T>, value: T): boolean {
  const sizeBefore = set.size;
  set.add(value);
  return set.size > sizeBefore;
}
