// Reads a state as columns, whose layout is guessed from an initial state:
//
//   term = [n \in Node |-> 0]                      the column term, with a row for each node
//   disk = [d \in Disk |-> [bal |-> 0, v |-> 0]]   the columns disk.bal and disk.v
//   writer = [status |-> "idle", next |-> 1]       writer.status and writer.next, with one row
//
// The keys of the rows are the processes, so each role has its own. A wrong guess weakens the
// guidance, and affects no result.

import type { State } from '../program.ts';
import { mix } from '../value/hash.ts';
import { Fcn, hashOf, SetValue, type Domain, type Value } from '../value/value.ts';
import { variableBit } from '../variableBit.ts';
import { explicit } from './stepper.ts';
import type { Step } from './types.ts';

const [same, less, greater, unordered] = [0, 1, 2, 3];

/** Orders numbers, sets by size, sequences as prefixes, and other functions pointwise. */
function compare(a: Value, b: Value): number {
  if (typeof a !== 'object' && typeof b !== 'object')
    return a === b ? same : a < b ? less : greater;
  if (hashOf(a) === hashOf(b)) return same;
  if (a instanceof SetValue && b instanceof SetValue)
    return compare(a.items.length, b.items.length) || unordered;
  if (!(a instanceof Fcn && b instanceof Fcn)) return unordered;
  let order = compare(a.values.length, b.values.length);
  if (order !== same && !(a.domain.isSequence && b.domain.isSequence)) return order;
  for (let i = Math.min(a.values.length, b.values.length) - 1; i >= 0 && order !== unordered; i--)
    order |= compare(a.values[i]!, b.values[i]!);
  return order;
}

const magnitude = (size: number): number => (size < 4 ? size : 33 - Math.clz32(size));
/** A row is ranked among this many others, to keep the cost linear. */
const peersMax = 8;

export class Column {
  readonly bit: number;
  /** Grows with each property that reads the column, and more if that reads few others. */
  relevance = 0.2;
  /** For each row, how its value compares with the other rows and with its initial value. */
  readonly ranks: Int32Array;
  /** For each row, its value if that is a scalar, and otherwise roughly its size. */
  readonly sizes: Int32Array;
  readonly #initial: readonly Value[];
  #loaded: Value | undefined;

  constructor(
    readonly variable: number,
    /** The processes, if the column has a row for each. */
    readonly keys: readonly Value[] | undefined,
    readonly read: (value: Value, row: number) => Value,
    first: State,
  ) {
    this.bit = variableBit(variable);
    this.#initial = (keys ?? [0]).map((_, row) => read(first[variable]!, row));
    this.ranks = new Int32Array(this.#initial.length);
    this.sizes = new Int32Array(this.#initial.length);
  }

  /** The row of the process that took the step, or else of one that the step chose, or else -1. */
  rowOf({ actor, choices }: Step): number {
    let row = this.keys?.indexOf(actor!) ?? 0;
    for (let i = 0; row < 0 && i < choices.length; i++) row = this.keys!.indexOf(choices[i]!);
    return row;
  }

  /** Whether the step raises the rows, lowers them, or both. Returns 0 if it changes none. */
  directionIn({ parent, state }: Step): number {
    const before = parent!.state[this.variable]!;
    const after = state[this.variable]!;
    let direction = same;
    for (let row = 0; before !== after && row < this.ranks.length; row++)
      direction |= compare(this.read(before, row), this.read(after, row));
    return direction;
  }

  /** Computes `ranks` and `sizes`. */
  load(state: State, processes: ReadonlySet<Value>): void {
    const whole = state[this.variable]!;
    if (whole === this.#loaded) return;
    this.#loaded = whole;
    const values = this.#initial.map((_, row) => explicit(this.read(whole, row)));
    for (let row = 0; row < values.length; row++) {
      const [value, initial] = [values[row]!, this.#initial[row]!];
      const isName = typeof value === 'object' && value.form === 0;
      const size =
        isName && processes.has(value)
          ? Number(value === this.keys?.[row])
          : outline(value, initial);
      this.sizes[row] = this.ranks[row] = size;
      if (isName || typeof value === 'boolean' || values.length === 1) continue;
      let rank = hashOf(value) === hashOf(initial) ? 17 : 1;
      for (let i = 1; i < values.length && i <= peersMax; i++)
        rank |= 1 << compare(value, values[(row + i) % values.length]!);
      this.ranks[row] = rank;
    }
  }
}

function outline(value: Value, initial: Value): number {
  if (typeof value === 'number') return value < 256 ? value : 256 + magnitude(value);
  if (value instanceof SetValue) return magnitude(value.items.length);
  if (!(value instanceof Fcn)) return hashOf(value);
  if (!(initial instanceof Fcn) || initial.values.length !== value.values.length)
    return magnitude(value.values.length);
  let changed = 0;
  for (let i = 0; i < value.values.length; i++)
    if (hashOf(value.values[i]!) !== hashOf(initial.values[i]!)) changed++;
  return mix(1, magnitude(changed));
}

/** A later state may have another shape than the first. */
const partOf = (value: Value, index: number): Value =>
  value instanceof Fcn ? (value.values[index] ?? 0) : value;

/** `records` are the domains of the spec's record expressions. Other functions are taken for tables. */
export function columnsOf(first: State, records: readonly Domain[]): Column[] {
  const split = (variable: number, read: Column['read'], keys?: readonly Value[]): Column[] => {
    const sample = read(first[variable]!, 0);
    if (sample instanceof Fcn && records.some(({ hash }) => hash === sample.domain.hash))
      return sample.values.flatMap((_, i) =>
        split(variable, (value, row) => partOf(read(value, row), i), keys),
      );
    if (sample instanceof Fcn && sample.values.length > 0 && keys === undefined)
      return split(variable, (value, row) => partOf(read(value, 0), row), sample.domain.keys);
    return [new Column(variable, keys, read, first)];
  };
  return first.flatMap((_, variable) => split(variable, (value) => value));
}
