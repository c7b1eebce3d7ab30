/** The groups of a table as they tell of themselves, each of which names the next. */
import type { Range } from '../../protocol/split.ts';
import { init, parentOf } from '../../protocol/streams.ts';
import type { Group } from '../../protocol/streams.ts';
import type { ItemClient } from './itemClient.ts';

export { parentOf };

export interface LineageGroup extends Group, Pick<Range, 'generation'> {}

/** It is given what a look at a group has thrown; where it returns, that group and those behind it are left out. */
type Unseen = (group: number, error: unknown) => void;

async function descendants(
  items: ItemClient,
  root: number,
  unseen: Unseen,
): Promise<readonly LineageGroup[]> {
  const found: LineageGroup[] = [];
  for (let group: number | undefined = root; group !== undefined;) {
    try {
      // One that has never split may not have said anything yet.
      const range: Range | undefined = await items.look(group);
      found.push({ ...init(group), generation: 1, ...range });
      group = range?.child?.group;
    } catch (error) {
      unseen(group!, error);
      break;
    }
  }
  return found;
}

/** The groups that a table was made with. */
export const rootsOf = (items: ItemClient, id: string): readonly number[] => [
  ...new Set(items.groupsOf(id).map((group) => items.rootOf(group))),
];

const rethrow: Unseen = (_, error) => {
  throw error;
};

/** In the order of their places, and without a gap, also while they split. `id`: of the table. */
export async function lineageOf(
  items: ItemClient,
  id: string,
  unseen = rethrow,
): Promise<readonly LineageGroup[]> {
  const chains = rootsOf(items, id).map((root) => descendants(items, root, unseen));
  return (await Promise.all(chains)).flat();
}

/** One after the other, also beyond one that fails: the first failure is thrown at the end. */
export async function forEachGroup(
  items: ItemClient,
  id: string,
  work: (group: number) => Promise<void>,
): Promise<void> {
  const begun = new Set<number>();
  const errors: unknown[] = [];
  const next = (): number | undefined => items.groupsOf(id).find((group) => !begun.has(group));
  for (let group = next(); group !== undefined; group = next()) {
    begun.add(group);
    try {
      // One that has split tells of the other.
      await items.look(group);
      await work(group);
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}
