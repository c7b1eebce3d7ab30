/**
 * Names the attributes in the result of a SELECT.
 *
 * Invariant: Two different paths never get the same name.
 */
import type { Path } from '../expressions/tree.ts';
import { Refused } from '../refused.ts';

/**
 * A selected value is named after the last attribute name in its path, plus any list indexes that
 * follow.
 */
export function nameOf(path: Path): string {
  const at = path.findLastIndex((part) => typeof part === 'string');
  const places = path.slice(at + 1).map((place) => `[${place}]`);
  return `${path[at]}${places.join('')}`;
}

/** Rejects different paths that would get the same name. Listing the same path twice is allowed. */
export function checkSelectList(paths: readonly Path[]): void {
  const named = new Map<string, string>();
  for (const path of paths) {
    const [name, whole] = [nameOf(path), JSON.stringify(path)];
    if ((named.get(name) ?? whole) !== whole)
      throw new Refused(`Duplicate identifiers in select clause: ${name}`);
    named.set(name, whole);
  }
}
