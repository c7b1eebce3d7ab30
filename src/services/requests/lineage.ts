/** Enumerates a table's groups by reading their ranges, each of which names the next group. */
import type { Range } from '../../protocol/split.ts';
import { init, parentOf } from '../../protocol/streams.ts';
import type { Group } from '../../protocol/streams.ts';
import type { ItemClient } from './itemClient.ts';

export { parentOf };

export interface LineageGroup extends Group, Pick<Range, 'generation'> {}

/**
 * Receives the error from reading a group's range. If it returns, that group and the ones after it
 * are skipped.
 */
type GroupErrorHandler = (group: number, error: unknown) => void;

async function descendants(
  items: ItemClient,
  root: number,
  onError: GroupErrorHandler,
): Promise<readonly LineageGroup[]> {
  const found: LineageGroup[] = [];
  for (let group: number | undefined = root; group !== undefined;) {
    try {
      // A group that has never split may not have stored its range yet.
      const range: Range | undefined = await items.fetchRange(group);
      found.push({ ...init(group), generation: 1, ...range });
      group = range?.child?.group;
    } catch (error) {
      onError(group!, error);
      break;
    }
  }
  return found;
}

/** The groups with which a table was created. */
export const rootsOf = (items: ItemClient, id: string): readonly number[] => [
  ...new Set(items.groupsOf(id).map((group) => items.rootOf(group))),
];

const rethrow: GroupErrorHandler = (_, error) => {
  throw error;
};

/** Lists the groups of table `id` in key hash order, without gaps even during a split. */
export async function lineageOf(
  items: ItemClient,
  id: string,
  onError = rethrow,
): Promise<readonly LineageGroup[]> {
  const chains = rootsOf(items, id).map((root) => descendants(items, root, onError));
  return (await Promise.all(chains)).flat();
}

/**
 * Runs `work` on each group in turn. Continues after a failure, and throws the first error at the
 * end.
 */
export async function forEachGroup(
  items: ItemClient,
  id: string,
  work: (group: number) => Promise<void>,
): Promise<void> {
  const visited = new Set<number>();
  const errors: unknown[] = [];
  const next = (): number | undefined => items.groupsOf(id).find((group) => !visited.has(group));
  for (let group = next(); group !== undefined; group = next()) {
    visited.add(group);
    try {
      // Reading the range discovers any group that has split off from this one.
      await items.fetchRange(group);
      await work(group);
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}
