/**
 * The environment of the transaction models: group splits and time. The storage keys determine what
 * a split copies to the child, so this file uses the store's real keys.
 */
import type { KeyValue } from '../../../src/protocol/replication/commandLog.ts';
import type { Range } from '../../../src/protocol/split.ts';
import { init } from '../../../src/protocol/transaction.ts';
import type { Decision, Entry, Stamp, State } from '../../../src/protocol/transaction.ts';
import { ownsKey } from '../../../src/services/node/serving/keyOwnership.ts';
import { readGuardedItem, guardWrites } from '../../../src/services/transactions/guards.ts';
import {
  hasKeyHash,
  isFence,
  itemKeyPrefix,
  tableIdLength,
} from '../../../src/storage/placement.ts';

export interface Bounds {
  readonly Ops: readonly (readonly string[])[];
  readonly Tokens: readonly number[]; // Each transaction's idempotency token.
  readonly Upper: ReadonlySet<number>; // The keys that a split moves to the child.
  readonly ReadKeys: ReadonlySet<number>;
  readonly Recovered: ReadonlySet<number>;
  readonly WritesMax: number;
  readonly Kept: number; // How long the ledger retains a finished transaction.
  readonly TimeMax: number;
}

/** The combined knowledge of all coordinators of one transaction. */
export interface Progress {
  readonly phase: 'new' | 'preparing' | 'decided';
  readonly votes: readonly string[];
  readonly sent: ReadonlySet<Decision>;
  readonly released: ReadonlySet<number>;
}

export interface KeyRead {
  readonly round: number;
  readonly value: number;
  readonly isWritten: boolean;
}

/** Keys, groups, tokens and transactions are numbered from 1. */
export interface World {
  readonly bounds: Bounds;
  readonly items: readonly Omit<State, 'floor'>[];
  readonly owner: readonly number[];
  readonly floors: readonly Stamp[]; // Per group: the timestamp of items that store none.
  readonly ledger: readonly (Entry | undefined)[];
  readonly now: number;
  readonly txs: readonly Progress[];
  readonly writes: number;
  readonly reads: readonly KeyRead[];
}

const table = '0'.repeat(tableIdLength);

/** A key's number doubles as its key hash. */
const keyOf = (k: number): string => `${itemKeyPrefix}${table}${k}`;

/**
 * Returns a group's key range, or undefined if it does not exist yet. The keys in `Upper` sort
 * last.
 */
function rangeOf({ owner }: World, group: number): Range | undefined {
  const at = owner.includes(2) ? String(owner.indexOf(2) + 1) : null;
  const common = { table, group, generation: at === null ? 1 : 2, child: null };
  if (group === 1) return { ...common, from: '', until: at };
  return at === null ? undefined : { ...common, from: at, until: null };
}

/** Returns whether a group owns item `k`. */
export function ownsItem(world: World, group: number, k: number): boolean {
  const range = rangeOf(world, group);
  return range !== undefined && ownsKey(range, keyOf(k));
}

/** Returns everything that the single group stores before it splits. */
function storedRecords({ items, floors }: World): readonly KeyValue[] {
  const untouched = { ...init, holder: undefined };
  return items.flatMap((item, i) => {
    const key = keyOf(i + 1);
    const guards = guardWrites(key, untouched, { ...item, floor: floors[0]! }, { token: 'any' });
    return [{ key, value: item.value }, ...guards];
  });
}

/** Splits the group. The child receives the records in its hash range, and all fences. */
export function split(world: World): World | undefined {
  const { Upper } = world.bounds;
  if (![...Upper].some((k) => world.owner[k - 1] === 1)) return undefined;
  const after = { ...world, owner: world.owner.map((_, i) => (Upper.has(i + 1) ? 2 : 1)) };
  const forked = storedRecords(world).filter(
    ({ key }) => isFence(key) || (hasKeyHash(key) && ownsKey(rangeOf(after, 2), key)),
  );
  const inChild = (k: number): State =>
    readGuardedItem(keyOf(k), (key) => forked.find((each) => each.key === key)?.value ?? null);
  const items = world.items.map((item, i) => {
    const { value, stamp, lock } = Upper.has(i + 1) ? inChild(i + 1) : item;
    return { value, stamp, lock };
  });
  return { ...after, items, floors: world.floors.with(1, inChild(Math.min(...Upper)).floor) };
}

export const advance = (world: World): World | undefined =>
  world.now < world.bounds.TimeMax ? { ...world, now: world.now + 1 } : undefined;
