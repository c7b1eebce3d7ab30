/**
 * Converts views of the code's state into rows, so that comparing two states means comparing
 * integers. A view is the code's state expressed as the spec's variables. A row is an array with
 * one interned value ID per variable (column).
 *
 * If a variable's value is identical (`===`) to its value in the base view, which is that of the
 * state before the step, and is deeply frozen, it is not interned again. Most actions change few
 * variables, so code that shares structure pays only for those.
 */
import type { ValueTable } from '../../../tla/value/table.ts';
import type { TlaValue } from '../../../tla/value/value.ts';
import { replacementFor, ValueError } from '../../../tla/value/valueError.ts';
import { isDeeplyFrozen } from './pure/seal.ts';
import { controlVariables, type CodeView } from '../../../project/binding/binding.ts';

/** The view of a variable is not a TLA+ value. */
export class ViewError extends Error {
  readonly variable: string;

  constructor(variable: string, cause: unknown) {
    const problem = cause instanceof Error ? cause.message : String(cause);
    const advice = cause instanceof ValueError ? `; ${cause.next}` : '';
    super(`${variable}: ${problem}${advice}`, { cause });
    this.name = 'ViewError';
    this.variable = variable;
  }

  get summary(): string {
    return `the view of the code's state is not a TLA+ value: ${this.message}`;
  }
}

export class RowReader {
  readonly variables: readonly string[];
  /** The columns of the variables that the view exposes. */
  readonly columns: Int32Array;
  /** The columns of hidden PlusCal control variables. */
  readonly #controlColumns: readonly number[];
  readonly #visibleNames: readonly string[];
  readonly #values: ValueTable;
  readonly #baseView: (CodeView[string] | undefined)[];
  readonly #baseRow: Int32Array;
  /** 1 for each value of `baseView` that is known not to change in place. */
  readonly #isBaseFrozen: Uint8Array;

  constructor(values: ValueTable, variables: readonly string[], hidden: readonly string[] = []) {
    this.#values = values;
    this.variables = variables;
    const visible = [...variables.keys()].filter((i) => !hidden.includes(variables[i] as string));
    this.columns = Int32Array.from(visible);
    this.#controlColumns = controlVariables
      .filter((name) => hidden.includes(name))
      .map((name) => variables.indexOf(name));
    this.#visibleNames = visible.map((i) => variables[i] as string);
    this.#baseView = new Array<CodeView[string] | undefined>(visible.length).fill(undefined);
    this.#isBaseFrozen = new Uint8Array(visible.length);
    this.#baseRow = new Int32Array(variables.length).fill(-1);
  }

  /**
   * Reads the view of the state before a step into `outputRow`, and makes it the base for later reads.
   * The model's row for that state starts at `offset` in `states`. If the view holds the value
   * table's own objects for that row, they need no lookup.
   */
  readBase(view: CodeView, outputRow: Int32Array, states: Int32Array, offset: number): void {
    const { columns } = this;
    const visibleNames = this.#visibleNames;
    const baseView = this.#baseView;
    const baseRow = this.#baseRow;
    for (let i = 0; i < visibleNames.length; i += 1) {
      const column = columns[i]!;
      const expected = states[offset + column]!;
      baseView[i] = this.#values.value(expected);
      baseRow[column] = expected;
      this.#isBaseFrozen[i] = 1;
    }
    this.read(view, outputRow);
    this.useBase(view, outputRow);
  }

  /** Makes a view that was already read, as `row`, the base for later reads. */
  useBase(view: CodeView, row: Int32Array): void {
    for (let i = 0; i < this.#visibleNames.length; i += 1) {
      const value = view[this.#visibleNames[i] as string];
      if (value !== this.#baseView[i]) this.#isBaseFrozen[i] = 0;
      this.#baseView[i] = value;
      const column = this.columns[i] as number;
      this.#baseRow[column] = row[column] as number;
    }
  }

  /** Writes the IDs of the view's variables to `outputRow`, leaving hidden columns unchanged. */
  read(view: CodeView, outputRow: Int32Array): void {
    const { columns } = this;
    const visibleNames = this.#visibleNames;
    const baseView = this.#baseView;
    const baseRow = this.#baseRow;
    for (let i = 0; i < visibleNames.length; i += 1) {
      const name = visibleNames[i] as string;
      const column = columns[i] as number;
      const value = view[name];
      if (value === baseView[i] && value !== undefined && this.#isFrozen(i)) {
        outputRow[column] = baseRow[column] as number;
        continue;
      }
      if (value === undefined)
        throw new ViewError(
          name,
          `the view has no value for it; check that the state has the field that the view reads, or ${replacementFor(value)}`,
        );
      try {
        outputRow[column] = this.#values.intern(value as TlaValue);
      } catch (error) {
        throw new ViewError(name, error);
      }
    }
  }

  /** Sealing a state does not reach an array or a set behind a private field. */
  #isFrozen(i: number): boolean {
    return (this.#isBaseFrozen[i] ||= Number(isDeeplyFrozen(this.#baseView[i]))) === 1;
  }

  /**
   * Whether a step changes only hidden control variables, as the exit from a loop does. Code
   * without a program counter has no corresponding step. `from` and `to` are the offsets of the two
   * rows in `states`.
   */
  isControlOnly(states: Int32Array, from: number, to: number): boolean {
    if (this.#controlColumns.length === 0 || from === to) return false;
    for (let i = 0; i < this.variables.length; i += 1) {
      if (states[from + i] !== states[to + i] && !this.#controlColumns.includes(i)) return false;
    }
    return true;
  }

  /** Whether the visible columns of `row` equal those of the state at `offset` in `states`. */
  equal(row: Int32Array, states: Int32Array, offset: number): boolean {
    const { columns } = this;
    for (let i = 0; i < columns.length; i += 1) {
      const column = columns[i] as number;
      if (row[column] !== states[offset + column]) return false;
    }
    return true;
  }
}
