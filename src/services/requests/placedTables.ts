/**
 * Which groups have which places of the tables that have groups for themselves, as far as a client knows. What
 * must hold: what is known of a table changes by the actions of src/protocol/routing.ts alone.
 */
import { answer, call, init, learnTold, lookUp, redirect } from '../../protocol/routing.ts';
import type { Call, State } from '../../protocol/routing.ts';
import { ownerOf, owns } from '../../protocol/split.ts';
import type { Owner, Owners, Range } from '../../protocol/split.ts';
import type { Part } from '../../storage/placement.ts';

export type { Owners };

/** The records of tables themselves stand in a group that never splits: nobody is asked for them. */
const isOwnId = (id: string): boolean => id.endsWith('-');

/** Of tables that are gone, the last so many are known to be. */
const goneMax = 10_000;

/** Asks who has a place of a table; `owner`: who does, as far as is known. */
export type Ask = (table: string, place: string, owner: Owner) => void;

interface Placed {
  readonly table: string;
  /** As the table was made: each group that is there now came from one of these. */
  readonly roots: Owners;
  state: State;
}

export function ownersOf(parts: readonly Part[]): Owners {
  return parts.map(({ from, group }, i) => {
    return { group, from, until: parts[i + 1]?.from ?? null, generation: 1 };
  });
}

/** By the ids of tables, and of indexes that stand with them. */
export class PlacedTables {
  readonly #tables = new Map<string, Placed>();
  readonly #gone = new Set<string>();

  has(id: string): boolean {
    return this.#tables.has(id);
  }

  /** `owners`: what is known of later than the table's beginning. */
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
      // Those of other replicas come again with a global table that is made anew.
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

  /** Whether it had groups for itself, and is forgotten. */
  isGone(id: string): boolean {
    return this.#gone.has(id);
  }

  placeWith(id: string, table: string): void {
    const placed = this.#tables.get(table);
    if (placed !== undefined) this.#tables.set(id, placed);
  }

  /** What a group says of itself. */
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

  /** What the metadata service says of one. */
  answered(table: string, owner: Owner): void {
    const placed = this.#tables.get(table);
    if (placed !== undefined) placed.state = answer(placed.state, owner);
  }

  /** Who has a place; undefined: it is of no such table. */
  ownerOf(id: string, place: string): Owner | undefined {
    const owners = this.ownersOf(id);
    return owners && ownerOf(owners, place);
  }

  /** A request goes to who has this place: the metadata service is asked for it as well. */
  call(id: string, place: string, ask: Ask): void {
    const placed = this.#tables.get(id);
    if (placed === undefined || isOwnId(placed.table)) return;
    const { state, outputs } = call(placed.state, place);
    placed.state = state;
    const owner = ownerOf(state.cache, place);
    for (const asked of outputs) if (owner !== undefined) ask(placed.table, asked.place, owner);
  }

  /** The one before a place, which is not its own. */
  ownerBefore(id: string, place: string): Owner | undefined {
    return this.ownersOf(id)?.findLast(({ from }) => from < place);
  }

  ownersOf(id: string): Owners | undefined {
    return this.#tables.get(id)?.state.cache;
  }

  /** From which of the first groups of its table this one came, by however many splits. */
  rootOf(group: number): number {
    for (const { roots, state } of this.#tables.values()) {
      const owner = state.cache.find((each) => each.group === group);
      const root = owner && roots.find((each) => owns(each, owner.from));
      if (root !== undefined) return root.group;
    }
    return group;
  }
}
