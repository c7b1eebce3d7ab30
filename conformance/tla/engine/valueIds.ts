// Converts between the engine's values and the ids of a ValueTable, the table of interned values
// that state graphs and bindings use.

import type { StateRows } from '../graph/graph.ts';
import type { ValueId, ValueTable } from '../value/table.ts';
import { modelValue } from '../value/value.ts';
import { fromTla } from './fromTla.ts';
import { asFunction } from './value/functions.ts';
import { elements } from './value/sets.ts';
import { Atom, FcnLike, type Composite, type Value } from './value/value.ts';

/**
 * Each value caches its id, so converting a successor state costs only as much as the step changed.
 */
export class ValueIds {
  readonly #table: ValueTable;
  /**
   * Identifies this converter in a value's `owner`. Using the table itself would let the program's
   * constants keep it alive.
   */
  readonly #ownerToken = {};
  readonly #values = new Map<ValueId, Value>();

  constructor(table: ValueTable) {
    this.#table = table;
  }

  /** Returns the engine's value for an id. Each value is converted once. */
  value(id: ValueId): Value {
    let value = this.#values.get(id);
    if (value === undefined) this.#values.set(id, (value = fromTla(this.#table.value(id))));
    return value;
  }

  idOf(value: Value): ValueId {
    const { store } = this.#table;
    if (typeof value === 'number') return store.integer(value);
    if (typeof value === 'boolean') return value ? store.trueId : store.falseId;
    if (value instanceof Atom)
      return value.isModel ? store.model(modelValue(value.text)) : store.string(value.text);
    if (value.owner !== this.#ownerToken) {
      value.id = this.#internComposite(value);
      value.owner = this.#ownerToken;
    }
    return value.id;
  }

  #internComposite(value: Composite): ValueId {
    const { store } = this.#table;
    const base = store.stackTop;
    if (!(value instanceof FcnLike)) {
      for (const element of elements(value)) store.push(this.idOf(element));
      return store.finishSet(base);
    }
    const { domain, values } = asFunction(value);
    for (let i = 0; i < values.length; i++) {
      if (!domain.isSequence) store.push(this.idOf(domain.keys[i]!));
      store.push(this.idOf(values[i]!));
    }
    return domain.isSequence ? store.finishSequence(base) : store.finishFunction(base);
  }
}

/** Converts the nodes of a state graph to states of a program. */
export function graphStateReader(
  program: { readonly variables: readonly string[] },
  { values, variables, states }: StateRows,
): (node: number) => readonly Value[] {
  const columns = program.variables.map((name) => variables.indexOf(name));
  const ids = new ValueIds(values);
  return (node) => columns.map((column) => ids.value(states[node * variables.length + column]!));
}
