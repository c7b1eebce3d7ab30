// Reads the stored states of a search as values, without disturbing their expansion.

import { Int32List } from '../../../base/collections/int32List.ts';
import { FlatStep } from '../flat/flatStep.ts';
import type { Layout } from '../flat/layout.ts';
import type { Value } from '../value/value.ts';
import type { FoundStates } from '../variableProfile.ts';
import { RecordTable, type RecordSet } from './recordTable.ts';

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
