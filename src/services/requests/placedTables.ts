/**
 * A client's routing cache for tables with dedicated groups, which maps each key hash range to the
 * group that owns it.
 *
 * Invariant: A table's routes change only through the actions of src/protocol/routing.ts.
 */
import { answer, call, init, learnTold, lookUp, redirect } from '../../protocol/routing.ts';
import type { Call, State } from '../../protocol/routing.ts';
import { ownerOf, owns } from '../../protocol/split.ts';
import type { Owner, Owners, Range } from '../../protocol/split.ts';
import type { Part } from '../../storage/placement.ts';

export type { Owners };

/** Table metadata is stored in a group that never splits, so its route is never looked up. */
const isOwnId = (id: string): boolean => id.endsWith('-');

/** The number of recently deleted tables that are remembered. */
const goneMax = 10_000;

/** Looks up the owner of a key hash in the metadata service. `owner` is the cached owner. */
export type Ask = (table: string, place: string, owner: Owner) => void;

interface Placed {
  readonly table: string;
  /** The table's initial groups. Every current group descends from one of them. */
  readonly roots: Owners;
  state: State;
}

export function ownersOf(parts: readonly Part[]): Owners {
  return parts.map(({ from, group }, i) => {
    return { group, from, until: parts[i + 1]?.from ?? null, generation: 1 };
  });
}

/** Keyed by the IDs of tables, and of the indexes that are stored with them. */
export class PlacedTables {
  readonly #tables = new Map<string, Placed>();
  readonly #gone = new Set<string>();

  has(id: string): boolean {
    return this.#tables.has(id);
  }

  /** Registers a table. `owners` lists any routes that are newer than its initial groups. */
  place(ids: readonly string[], parts: readonly Part[], owners: Owners = []): void {
    const [table = ''] = ids;
    let placed = this.#tables.get(table);
    if (placed === undefined) {
      const roots = ownersOf(parts);
      placed = { table, roots, state: lookUp(init, roots) };
    }
    for (const owner of owners) {
      const isKnown = placed.state.cache.some(({ group, generation }) => {
        return group === owner.group && generation >= owner.generation;
      });
      if (!isKnown) placed.state = answer(placed.state, owner);
    }
    for (const id of ids) {
      this.#tables.set(id, placed);
      // When a global table is created again, the IDs of its other replicas are reused.
      this.#gone.delete(id);
    }
  }

  forget(ids: readonly string[]): void {
    for (const id of ids) if (this.#tables.delete(id)) this.#gone.add(id);
    for (const id of this.#gone) {
      if (this.#gone.size <= goneMax) break;
      this.#gone.delete(id);
    }
  }

  /** Whether the table had dedicated groups and was deleted. */
  isGone(id: string): boolean {
    return this.#gone.has(id);
  }

  placeWith(id: string, table: string): void {
    const placed = this.#tables.get(table);
    if (placed !== undefined) this.#tables.set(id, placed);
  }

  /** Updates the cache with the range that a group reports. */
  learn(range: Range): void {
    const placed = this.#tables.get(range.table);
    if (placed === undefined) return;
    placed.state = { ...placed.state, cache: learnTold(placed.state.cache, range) };
  }

  /** A group has refused a request. Returns the group to ask next, if the refusal names one. */
  redirect(refused: Call, range: Range): number | undefined {
    const placed = this.#tables.get(range.table);
    const step = placed && redirect(placed.state, { call: refused, range });
    if (placed === undefined || step === undefined) {
      this.learn(range);
      return undefined;
    }
    placed.state = step.state;
    return step.call.group === 0 ? undefined : step.call.group;
  }

  /** Updates the cache with a reply from the metadata service. */
  answered(table: string, owner: Owner): void {
    const placed = this.#tables.get(table);
    if (placed !== undefined) placed.state = answer(placed.state, owner);
  }

  /** The cached owner of a key hash, or undefined if the table has no dedicated groups. */
  ownerOf(id: string, place: string): Owner | undefined {
    const owners = this.ownersOf(id);
    return owners && ownerOf(owners, place);
  }

  /**
   * Called for every request. Looks up its key hash in the metadata service, even if the route is
   * cached.
   */
  call(id: string, place: string, ask: Ask): void {
    const placed = this.#tables.get(id);
    if (placed === undefined || isOwnId(placed.table)) return;
    const { state, outputs } = call(placed.state, place);
    placed.state = state;
    const owner = ownerOf(state.cache, place);
    for (const asked of outputs) if (owner !== undefined) ask(placed.table, asked.place, owner);
  }

  /** The owner of the key hashes just below the given one. */
  ownerBefore(id: string, place: string): Owner | undefined {
    return this.ownersOf(id)?.findLast(({ from }) => from < place);
  }

  ownersOf(id: string): Owners | undefined {
    return this.#tables.get(id)?.state.cache;
  }

  /** The initial group from which `group` descends through any number of splits. */
  rootOf(group: number): number {
    for (const { roots, state } of this.#tables.values()) {
      const owner = state.cache.find((each) => each.group === group);
      const root = owner && roots.find((each) => owns(each, owner.from));
      if (root !== undefined) return root.group;
    }
    return group;
  }
}
