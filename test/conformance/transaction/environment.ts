/**
 * What stands around the transactions of the models: groups that split, and time. What a split takes along
 * follows from the keys under which a group keeps it, so these are the store's own.
 */
import type { KeyValue } from '../../../src/protocol/replication/commandLog.ts';
import type { Range } from '../../../src/protocol/split.ts';
import { init } from '../../../src/protocol/transaction.ts';
import type { Decision, Entry, Stamp, State } from '../../../src/protocol/transaction.ts';
import { hasKey } from '../../../src/services/node/serving/owned.ts';
import { guarded, guardWrites } from '../../../src/services/transactions/guards.ts';
import { hasPlace, isFence, itemMark, tableIdLength } from '../../../src/storage/placement.ts';

export interface Bounds {
  readonly Ops: readonly (readonly string[])[];
  readonly Tokens: readonly number[];
  readonly Upper: ReadonlySet<number>;
  readonly ReadKeys: ReadonlySet<number>;
  readonly Recovered: ReadonlySet<number>;
  readonly WritesMax: number;
  readonly Kept: number;
  readonly TimeMax: number;
}

/** What the coordinators of one transaction know together. */
export interface Progress {
  readonly phase: 'new' | 'preparing' | 'decided';
  readonly votes: readonly string[];
  readonly sent: ReadonlySet<Decision>;
  readonly released: ReadonlySet<number>;
}

export interface Reading {
  readonly round: number;
  readonly value: number;
  readonly isWritten: boolean;
}

/** Keys, groups, tokens and transactions count from 1. */
export interface World {
  readonly bounds: Bounds;
  readonly items: readonly Omit<State, 'floor'>[];
  readonly owner: readonly number[];
  readonly floors: readonly Stamp[];
  readonly ledger: readonly (Entry | undefined)[];
  readonly now: number;
  readonly txs: readonly Progress[];
  readonly writes: number;
  readonly reads: readonly Reading[];
}

const table = '0'.repeat(tableIdLength);

/** Its number is its place. */
const keyOf = (k: number): string => `${itemMark}${table}${k}`;

/** Undefined: the group is not there yet. The upper keys are the last ones. */
function rangeOf({ owner }: World, group: number): Range | undefined {
  const at = owner.includes(2) ? String(owner.indexOf(2) + 1) : null;
  const own = { table, group, generation: at === null ? 1 : 2, child: null };
  if (group === 1) return { ...own, from: '', until: at };
  return at === null ? undefined : { ...own, from: at, until: null };
}

/** Whether a group takes the steps for an item. */
export function answersFor(world: World, group: number, k: number): boolean {
  const range = rangeOf(world, group);
  return range !== undefined && hasKey(range, keyOf(k));
}

/** All that the one group has before it splits. */
function stored({ items, floors }: World): readonly KeyValue[] {
  const untouched = { ...init, holder: undefined };
  return items.flatMap((item, i) => {
    const key = keyOf(i + 1);
    const guards = guardWrites(key, untouched, { ...item, floor: floors[0]! }, { token: 'any' });
    return [{ key, value: item.value }, ...guards];
  });
}

/** The child has what stands at its places, and all fences. */
export function split(world: World): World | undefined {
  const { Upper } = world.bounds;
  if (![...Upper].some((k) => world.owner[k - 1] === 1)) return undefined;
  const after = { ...world, owner: world.owner.map((_, i) => (Upper.has(i + 1) ? 2 : 1)) };
  const forked = stored(world).filter(
    ({ key }) => isFence(key) || (hasPlace(key) && hasKey(rangeOf(after, 2), key)),
  );
  const inChild = (k: number): State =>
    guarded(keyOf(k), (key) => forked.find((each) => each.key === key)?.value ?? null);
  const items = world.items.map((item, i) => {
    const { value, stamp, lock } = Upper.has(i + 1) ? inChild(i + 1) : item;
    return { value, stamp, lock };
  });
  return { ...after, items, floors: world.floors.with(1, inChild(Math.min(...Upper)).floor) };
}

export const advance = (world: World): World | undefined =>
  world.now < world.bounds.TimeMax ? { ...world, now: world.now + 1 } : undefined;
