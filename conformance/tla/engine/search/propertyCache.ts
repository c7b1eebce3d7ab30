import { variableBit } from '../variableBit.ts';
import { RecordTable } from './recordTable.ts';
import type { ValueCodec } from './valueCodec.ts';

/** A cache may always miss this often. Beyond that, it is dropped unless each miss brings a hit. */
const missesMin = 2_000;
const entriesMax = 200_000;

/**
 * Remembers the combinations of variable values on which a property has held. Most properties read
 * few variables, which have few combinations, so checking a refinement would otherwise repeat the
 * same evaluation for thousands of steps.
 */
export class PropertyCache {
  readonly evaluate: () => boolean;
  readonly #codec: ValueCodec;
  /** The positions in a step of the ids that the property reads. */
  readonly #positions: readonly number[];
  readonly #key: Int32Array;
  /** Undefined once caching has proved not worthwhile. */
  #table: RecordTable | undefined;
  #missesLeft = missesMin;

  constructor(
    { reads, holds }: { readonly reads: number; readonly holds: () => boolean },
    options: { width: number; isActionProperty: boolean; codec: ValueCodec },
  ) {
    const { width } = options;
    const read = Array.from({ length: width }, (_, i) => i).filter(
      (i) => (reads & variableBit(i)) !== 0,
    );
    this.evaluate = holds;
    this.#codec = options.codec;
    this.#positions = options.isActionProperty ? [...read, ...read.map((i) => width + i)] : read;
    this.#key = new Int32Array(this.#positions.length);
    if (read.length < width) this.#table = new RecordTable();
  }

  /**
   * Whether the property holds on the step that the program has just found. `stepIds` has the ids
   * of the next state, followed by those of the current one.
   */
  holds(stepIds: Int32Array): boolean {
    const table = this.#table;
    if (table === undefined) return this.evaluate();
    const key = this.#key;
    for (let i = 0; i < key.length; i++) {
      key[i] = stepIds[this.#positions[i]!]!;
      if (!this.#codec.isPermanent(key[i]!)) return this.evaluate();
    }
    if (table.find(key, 0, key.length) >= 0) {
      this.#missesLeft++;
      return true;
    }
    if (!this.evaluate()) return false;
    if (--this.#missesLeft < 0) this.#table = undefined;
    else if (table.size < entriesMax) table.add(key, 0, key.length);
    return true;
  }
}
