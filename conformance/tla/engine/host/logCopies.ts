// Finds the sequences that a spec builds from a log, entry by entry, as in
//
//   Events == [i \in DOMAIN Lines |-> Lines[i].data]
//
// A function is such a copy if each of its elements has looked up an entry of its own.

import { functionOver } from '../value/functions.ts';
import { Fcn, type SetLike, type Value } from '../value/value.ts';

/** A function, and an index into its values. */
export type Part = readonly [Fcn, number];

/** Takes the lookups of each element. Returns each element's own entry, if they all have one. */
function ownEntries(lookups: readonly (readonly Part[])[]): Part[] | undefined {
  const entries: Part[] = [];
  for (const [i, own] of lookups.entries()) {
    // An entry that the neighbour reads at the same point is a header, or the current event.
    const neighbour = lookups[i === 0 ? 1 : i - 1];
    const entry = own.find(([log, index], k) =>
      neighbour === undefined ? log.values.length === 1 : neighbour[k]?.[1] !== index,
    );
    if (entry === undefined) return undefined;
    entries.push(entry);
  }
  return entries;
}

export class LogCopies {
  /** For each copy, the entries of the file from which its elements were built. */
  readonly #ofSequences = new WeakMap<Fcn, readonly Part[]>();
  /** The same for each element that is a record, which keeps its entry if the copy is filtered or sorted. */
  readonly #ofElements = new WeakMap<Fcn, Part>();
  /** The entries that the element under construction has looked up. */
  #lookups: Part[] | undefined;

  get isBuilding(): boolean {
    return this.#lookups !== undefined;
  }

  onLookup(entry: Part): void {
    this.#lookups?.push(this.originalOf(entry) ?? entry);
  }

  /** Undefined unless the sequence is a copy, or holds the elements of one. */
  originalOf([sequence, index]: Part): Part | undefined {
    const entries = this.#ofSequences.get(sequence);
    if (entries !== undefined) return entries[index];
    const element = sequence.values[index];
    return element instanceof Fcn ? this.#ofElements.get(element) : undefined;
  }

  /** Evaluates `[x \in set |-> rule(x)]`, and remembers the result if it is a copy. */
  functionOver(set: SetLike, rule: (argument: Value) => Value): Value {
    const lookups: Part[][] = [];
    const built = functionOver(set, (argument) => {
      const outer = this.#lookups;
      const own: Part[] = [];
      this.#lookups = own;
      try {
        return rule(argument);
      } finally {
        this.#lookups = outer;
        lookups.push(own);
      }
    });
    if (!(built instanceof Fcn) || !built.domain.isSequence) return built;
    const entries = ownEntries(lookups);
    if (entries === undefined) return built;
    this.#ofSequences.set(built, entries);
    for (const [i, element] of built.values.entries())
      if (element instanceof Fcn) this.#ofElements.set(element, entries[i]!);
    return built;
  }
}
