import type { FlatStep } from '../flat/flatStep.ts';
import { variableBit } from '../variableBit.ts';
import { RecordTable } from './recordTable.ts';

/** A cache may always miss this often. Beyond that, it is dropped unless each miss brings a hit. */
const missesMin = 2_000;
const entriesMax = 200_000;

/**
 * For a search without a memo, remembers the combinations of variable values on which a property has
 * held. Most properties read few variables, which have few combinations, so checking a refinement
 * would otherwise repeat the same evaluation for thousands of steps.
 */
export class PropertyCache {
  readonly #codes: Int32Array;
  /** The indexes of the codes that the property reads. */
  readonly #positions: readonly number[];
  readonly #key: Int32Array;
  /** Undefined once caching has proved not worthwhile. */
  #table: RecordTable | undefined = new RecordTable();
  #missesLeft = missesMin;

  private constructor(codes: Int32Array, positions: readonly number[]) {
    this.#codes = codes;
    this.#positions = positions;
    this.#key = new Int32Array(positions.length);
  }

  /** Returns undefined unless the property reads only some variables, and each is one slot. */
  static create(
    { layout, codes }: FlatStep,
    reads: number,
    isActionProperty: boolean,
  ): PropertyCache | undefined {
    const read = layout.variables.filter(({ variable }) => (reads & variableBit(variable)) !== 0);
    if (read.length === layout.variables.length || read.some(({ kind }) => kind !== 'leaf'))
      return undefined;
    const times = isActionProperty ? [0, 1] : [1];
    return new PropertyCache(
      codes,
      read.flatMap(({ slot }) => times.map((time) => 2 * slot + time)),
    );
  }

  /** Whether the property holds on the present step. */
  holds(evaluate: () => boolean): boolean {
    const table = this.#table;
    if (table === undefined) return evaluate();
    const key = this.#key;
    for (let i = 0; i < key.length; i++) key[i] = this.#codes[this.#positions[i]!]!;
    if (table.find(key, 0, key.length) >= 0) {
      this.#missesLeft++;
      return true;
    }
    if (!evaluate()) return false;
    if (--this.#missesLeft < 0) this.#table = undefined;
    else if (table.size < entriesMax) table.add(key, 0, key.length);
    return true;
  }
}
