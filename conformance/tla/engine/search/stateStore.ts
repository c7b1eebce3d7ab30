// Stores the states of a search, one for each equivalence class of its VIEW and its SYMMETRY.

import { Int32List } from '../../../base/collections/int32List.ts';
import { UnsupportedError } from '../errors.ts';
import { SymmetryKeys, ViewKeys, type ClassKeys } from '../flat/classKeys.ts';
import type { FlatStep } from '../flat/flatStep.ts';
import { packBits, recordLengthMax } from '../flat/packBits.ts';
import type { Program } from '../program.ts';
import { Composite, type Value } from '../value/value.ts';
import type { Permutation } from './symmetry.ts';
import type { Tables } from './tables.ts';

export class StateStore {
  /** Whether the last call of `add` stored a state. */
  isNew = false;
  readonly #step: FlatStep;
  readonly #tables: Tables;
  readonly #keys: ClassKeys | undefined;
  /** Set for a VIEW that is not just a list of variables. */
  readonly #view: (() => Value) | undefined;
  readonly #record: Int32List;

  /** `view` evaluates the cfg's VIEW on the step's next state. */
  constructor(
    { behaviour: { hasView, viewVariables }, variables }: Program,
    group: readonly Permutation[] | undefined,
    { step, tables, view }: { step: FlatStep; tables: Tables; view: () => Value },
  ) {
    const visible = new Set(viewVariables ?? variables.keys());
    this.#step = step;
    this.#tables = tables;
    this.#record = new Int32List(recordLengthMax(step.layout.wordCapacity));
    this.#view = hasView && viewVariables === undefined ? view : undefined;
    // Such a VIEW may treat the images of a state differently, and TLC chooses one in its own order.
    if (group && this.#view)
      throw new UnsupportedError('a SYMMETRY with a VIEW that is not a tuple of variables');
    if (group) this.#keys = new SymmetryKeys(step.layout, group, visible);
    else if (visible.size < variables.length) this.#keys = new ViewKeys(step.layout, visible);
  }

  /** Stores the next state unless it, or an equivalent one, is known. Returns the index of that. */
  add(): number {
    const { states } = this.#tables;
    const { size } = states;
    if (this.#keys !== undefined || this.#view !== undefined) {
      const index = this.#keys ? this.#addClass(this.#keys) : this.#addView(this.#view!());
      this.isNew = false;
      if (index < size) return index;
    }
    const index = states.add(this.#record.items, 0, this.#pack(this.#step.words));
    this.isNew = index === size;
    return index;
  }

  /** Returns the index of the next state or of an equivalent one, or -1. */
  find(): number {
    const { states, classes } = this.#tables;
    const record = this.#record;
    const keys = this.#keys;
    if (keys !== undefined) {
      const candidate = keys.candidateOf(this.#step);
      const key = keys.hasTies ? keys.breakTies(this.#step) : candidate;
      return classes.find(record.items, 0, this.#pack(key));
    }
    if (this.#view === undefined) return states.find(record.items, 0, this.#pack(this.#step.words));
    this.#writeView(this.#view());
    return classes.find(record.items, 0, record.length);
  }

  /** Whether the next state is the one with this index, and not just equivalent to it. */
  isStoredAt(index: number): boolean {
    if (this.#keys === undefined && this.#view === undefined) return true;
    return this.#tables.states.find(this.#record.items, 0, this.#pack(this.#step.words)) === index;
  }

  #pack(words: Int32Array): number {
    return packBits(words, this.#step.layout.wordCount, this.#record.items);
  }

  #addClass(keys: ClassKeys): number {
    const { classes } = this.#tables;
    const { items } = this.#record;
    const length = this.#pack(keys.candidateOf(this.#step));
    if (!keys.hasTies) return classes.add(items, 0, length);
    const known = classes.find(items, 0, length);
    return known >= 0 ? known : classes.add(items, 0, this.#pack(keys.breakTies(this.#step)));
  }

  #addView(value: Value): number {
    this.#writeView(value);
    return this.#tables.classes.add(this.#record.items, 0, this.#record.length);
  }

  #writeView(value: Value): void {
    const { codec } = this.#step.layout;
    const record = this.#record;
    // Each class has a view of its own, so storing that as a value too would share nothing.
    record.length = 0;
    record.push(codec.encode(value instanceof Composite));
    if (value instanceof Composite) codec.writeRecord(value, record);
    else record.push(codec.encode(value));
  }
}
