/**
 * Chooses the contexts for predictive coding of a saved state graph. A column is a variable or one
 * of its fields, and a context is the values of a few columns. For each edge label (an action with
 * its arguments), this module finds the columns that best predict an outcome: whether the label is
 * enabled, or what it changes. The choice is greedy and based on a sample. A poor choice makes the
 * file larger, but never incorrect.
 */
import type { ValueTable } from '../../value/table.ts';
import { FUNCTION, RECORD, SEQUENCE } from '../../value/valueStore.ts';
import type { StateGraph } from '../graph.ts';
import { lookUpField, type StateColumn } from './stateColumn.ts';

const fieldsMax = 12;
const columnsMax = 5;
/**
 * The estimated costs, in bits, of a wrong prediction, of a context seen for the first time, and of
 * listing one more column in the file.
 */
const missBits = 12;
const newContextBits = 5;
const columnBits = 8;

/**
 * Returns a column for every variable, and for every field of a record, sequence or function that
 * has few fields.
 */
export function candidateColumns(graph: StateGraph): StateColumn[] {
  const columns: StateColumn[] = [];
  const { store } = graph.values;
  for (let variable = 0; variable < graph.variables.length; variable++) {
    columns.push({ variable, key: -1 });
    const id = graph.states[graph.initial[0]! * graph.variables.length + variable]!;
    const keys = keysOf(graph.values, id);
    if (keys.length < 2 || keys.length > fieldsMax) continue;
    for (const key of keys) columns.push({ variable, key });
  }
  return store.size < 2 ** 26 ? columns : [];
}

/**
 * Returns the value IDs of a record's field names, a sequence's indexes or a function's arguments.
 */
function keysOf(values: ValueTable, id: number): number[] {
  const { store } = values;
  const kind = store.kinds[id];
  const start = store.starts.items[id]!;
  const count = store.counts.items[id]!;
  if (kind === RECORD) {
    // For a record, `extras` holds the ID of its shape, which lists the field names.
    return store.shapes.shapes[store.extras.items[id]!]!.names.map((name) => store.string(name));
  }
  if (kind === SEQUENCE) return Array.from({ length: count }, (_, i) => store.integer(i + 1));
  if (kind !== FUNCTION) return [];
  return Array.from({ length: count / 2 }, (_, i) => store.parts.items[start + 2 * i]!);
}

/** The value IDs of every candidate column in a sample of states. */
export class StateSample {
  readonly size: number;
  readonly columns: readonly Int32Array[];

  constructor(graph: StateGraph, candidates: readonly StateColumn[], nodes: readonly number[]) {
    this.size = nodes.length;
    const width = graph.variables.length;
    this.columns = candidates.map(({ variable, key }) =>
      Int32Array.from(nodes, (node) => {
        const id = graph.states[node * width + variable]!;
        return key < 0 ? id : lookUpField(graph.values, id, key);
      }),
    );
  }

  /**
   * Returns the indexes of the candidate columns that best predict `outcomes`. Adds the best
   * remaining column for as long as that lowers the estimated cost.
   */
  chooseColumns(outcomes: Int32Array): number[] {
    const chosen: number[] = [];
    let contextIds = new Int32Array(this.size);
    let cost = this.#cost(contextIds, outcomes);
    const pairs = new PairInterner(this.size);
    while (chosen.length < columnsMax && cost > missBits) {
      let bestColumn = -1;
      let bestCost = cost - columnBits;
      for (let c = 0; c < this.columns.length; c++) {
        const refinedCost = this.#cost(pairs.combine(contextIds, this.columns[c]!), outcomes);
        if (refinedCost >= bestCost) continue;
        bestCost = refinedCost;
        bestColumn = c;
      }
      if (bestColumn < 0) break;
      chosen.push(bestColumn);
      contextIds = pairs.combine(contextIds, this.columns[bestColumn]!).slice();
      cost = bestCost;
    }
    return chosen;
  }

  /**
   * Estimates the cost in bits of predicting that each outcome equals the previous outcome in the
   * same context. `contextIds` gives the context of each sampled state.
   */
  #cost(contextIds: Int32Array, outcomes: Int32Array): number {
    const lastOutcome = new Int32Array(this.size).fill(-1);
    let bits = 0;
    for (let i = 0; i < this.size; i++) {
      const contextId = contextIds[i]!;
      const outcome = outcomes[i]!;
      if (lastOutcome[contextId] === -1) bits += newContextBits;
      else if (lastOutcome[contextId] !== outcome) bits += missBits;
      lastOutcome[contextId] = outcome;
    }
    return bits;
  }
}

/** Assigns dense IDs, all less than the sample size, to pairs of integers. */
class PairInterner {
  readonly #result: Int32Array<ArrayBuffer>;
  readonly #slots: Int32Array;
  readonly #pairFirsts: Int32Array;
  readonly #pairSeconds: Int32Array;

  constructor(size: number) {
    this.#result = new Int32Array(size);
    this.#pairFirsts = new Int32Array(size);
    this.#pairSeconds = new Int32Array(size);
    let slots = 16;
    while (slots < size * 2) slots *= 2;
    this.#slots = new Int32Array(slots);
  }

  combine(contextIds: Int32Array, column: Int32Array): Int32Array<ArrayBuffer> {
    const slots = this.#slots;
    const pairFirsts = this.#pairFirsts;
    const pairSeconds = this.#pairSeconds;
    const result = this.#result;
    slots.fill(0);
    const mask = slots.length - 1;
    let count = 0;
    for (let i = 0; i < result.length; i++) {
      const a = contextIds[i]!;
      const b = column[i]!;
      let slot = (Math.imul(a, 0x9e3779b1) ^ Math.imul(b, 0x85ebca6b)) & mask;
      let entry = slots[slot]! - 1;
      while (entry >= 0 && (pairFirsts[entry] !== a || pairSeconds[entry] !== b)) {
        slot = (slot + 1) & mask;
        entry = slots[slot]! - 1;
      }
      if (entry < 0) {
        entry = count++;
        pairFirsts[entry] = a;
        pairSeconds[entry] = b;
        slots[slot] = count;
      }
      result[i] = entry;
    }
    return result;
  }
}
