// Reads the stored states of a search as values, without disturbing their expansion.

import { Int32List } from '../../../base/collections/int32List.ts';
import { FlatStep } from '../flat/flatStep.ts';
import type { Layout } from '../flat/layout.ts';
import { packBits, recordLengthMax, unpackBits } from '../flat/packBits.ts';
import type { Value } from '../value/value.ts';
import type { FoundStates } from '../variableProfile.ts';
import { addRecordIfNew, RecordTable, type RecordSet } from './recordTable.ts';

const projectionsMax = 100_000;

export class StateReader {
  readonly #step: FlatStep;
  readonly #states: RecordSet;

  constructor(layout: Layout, states: RecordSet) {
    this.#step = new FlatStep(layout);
    this.#states = states;
  }

  read(index: number, target: Value[] = []): Value[] {
    this.#step.load(this.#states, index);
    return this.#step.readState(0, target);
  }

  /** See `ReachedStates`. The layout must not grow while the filter is in use. */
  createProjectionFilter(variables: number): (index: number) => boolean {
    const { bitCount, wordCount, bitSlots, slotVariableBits } = this.#step.layout;
    const mask = new Int32Array(wordCount);
    for (let position = 0; position < bitCount; position++)
      if ((slotVariableBits[bitSlots[position]!]! & variables) !== 0)
        mask[position >> 5]! |= 1 << position;
    const words = new Int32Array(wordCount);
    const record = new Int32List(recordLengthMax(wordCount));
    const seen = new RecordTable();
    return (index) => {
      record.length = 0;
      this.#states.read(index, record);
      unpackBits(record.items, record.length, words, wordCount);
      for (let i = 0; i < wordCount; i++) words[i]! &= mask[i]!;
      if (seen.size === projectionsMax) seen.clear();
      return addRecordIfNew(seen, record.items, 0, packBits(words, wordCount, record.items));
    };
  }

  /** Numbers the values of variables outside the search's tables, which may be full. */
  valueNumbering(): Pick<FoundStates, 'valueIds' | 'valueOf'> {
    const step = this.#step;
    const { variables } = step.layout;
    const table = new RecordTable();
    const record = new Int32List();
    /** By id: a state and a variable that have the value. */
    const origins: (readonly [number, number])[] = [];
    return {
      valueIds: (state) => {
        step.load(this.#states, state);
        return variables.map((location, variable) => {
          record.length = 0;
          record.push(variable);
          step.appendCells(location, record);
          const id = table.add(record.items, 0, record.length);
          origins[id] ??= [state, variable];
          return id;
        });
      },
      valueOf: (id) => this.read(origins[id]![0])[origins[id]![1]]!,
    };
  }
}
