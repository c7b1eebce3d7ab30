/**
 * Rejects writes that were prepared for an older table definition. Spec:
 * specs/indexes/IndexBackfill.tla.
 *
 * Endpoints cache table definitions, and waiting out stale writers would mean trusting clocks. Each
 * group instead stores a _fence_ of about 80 bytes: the oldest table version it accepts, checked in
 * log order. A rejected writer refreshes its definition and retries. Adding an index raises the
 * fence before backfill, and deleting one fences it permanently.
 */
import { severalText } from '../../item/change.ts';
import { fenceOf, guardOf, inTable, tableOfKey } from '../../services/requests/keyLayout.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import type { ItemPage } from '../indexes/itemPages.ts';

type Items = Pick<ItemClient, 'groupsOf' | 'groupOf' | 'isPlaced' | 'look' | 'get' | 'change'>;

async function raiseIn(items: Items, key: string, version: number, group: number): Promise<void> {
  for (;;) {
    const stands = await items.get(key, false, group);
    if (Number(stands) >= version) return;
    const raised = severalText({ expected: stands, value: String(version), also: [] });
    await items.change(key, raised, group);
  }
}

/** What is gone has this one: no group takes anything for it any more. */
export const gone = Infinity;

/** `id`: of a table, or of an index that is gone. */
export async function raiseFence(items: Items, id: string, version: number): Promise<void> {
  const key = fenceOf(inTable('', id));
  const raised = new Set<number>();
  // A group that splits later hands on what it knows then; one that has split tells of the other.
  for (let left = items.groupsOf(id); left.length > 0;) {
    await Promise.all(left.map((group) => raiseIn(items, key, version, group)));
    for (const group of left) raised.add(group);
    if (!items.isPlaced(id)) return;
    await Promise.all(left.map((group) => items.look(group)));
    left = items.groupsOf(id).filter((group) => !raised.has(group));
  }
}

/** Of the keys in one change, in characters: those of indexes may have thousands, and JSON six bytes for each. */
const keysLengthMax = 1 << 18;

function firstOf(keys: readonly string[]): readonly string[] {
  let length = 0;
  return keys.filter((key) => (length += key.length) <= keysLengthMax);
}

/** Of what is gone: it leaves whatever else follows from it, in few entries of each group's log. */
export async function deletePage(items: Items, { group, keys }: ItemPage): Promise<void> {
  const [first] = keys;
  if (first === undefined) return;
  const isPlaced = items.isPlaced(tableOfKey(first));
  const groupOf = (key: string): number => (isPlaced ? items.groupOf(key) : group);
  // Where a group has split meanwhile, it deletes nothing, and it is known now who has what.
  for (let left = keys; left.length > 0;) {
    const own = firstOf(left.filter((key) => groupOf(key) === groupOf(left[0]!)));
    const also = [...own, ...own.map(guardOf)].map((key) => ({ key, value: null }));
    const change = severalText({ value: String(gone), also });
    const { isDone } = await items.change(fenceOf(first), change, groupOf(own[0]!));
    if (isDone) left = left.filter((key) => !own.includes(key));
  }
}
