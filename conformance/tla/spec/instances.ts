// Collects action instances: the actions of a model applied to their constant arguments.
//
// Invariant: each instance is listed once, and covers every disjunct of Next with that action and
// those arguments.

import type { ValueId, ValueTable } from '../value/table.ts';
import { isModelValue, type TlaValue } from '../value/value.ts';
import { formatDisjunctCall, type Disjunct } from './actions.ts';

/** One action with one combination of arguments, as TLA+ text. */
export interface ActionInstance {
  readonly action: string;
  readonly args: readonly string[];
  /** One call for each disjunct in which the instance occurs. The instance is their disjunction. */
  readonly calls: readonly string[];
}

export class InstanceCollector {
  readonly #instances = new Map<string, ActionInstance>();
  readonly #modelValues = new Set<string>();
  readonly #table: ValueTable;

  constructor(table: ValueTable) {
    this.#table = table;
  }

  add(disjunct: Disjunct, values: readonly ValueId[]): void {
    const args = values.map((id) => {
      collectModelValues(this.#table.value(id), this.#modelValues);
      return this.#table.format(id);
    });
    const { action } = disjunct;
    const key = [action, ...args].join('\0');
    const calls = new Set([
      ...(this.#instances.get(key)?.calls ?? []),
      formatDisjunctCall(disjunct, args),
    ]);
    this.#instances.set(key, { action, args, calls: [...calls] });
  }

  get all(): readonly ActionInstance[] {
    return [...this.#instances.values()];
  }

  /** The model values that occur in the arguments. */
  get modelValues(): readonly string[] {
    return [...this.#modelValues].sort();
  }
}

/** Adds the names of all model values inside `value` to `names`. */
export function collectModelValues(value: TlaValue, names: Set<string>): void {
  if (isModelValue(value)) names.add(value.name);
  else if (Array.isArray(value) || value instanceof Set) {
    for (const each of value as Iterable<TlaValue>) collectModelValues(each, names);
  } else if (value instanceof Map) {
    for (const [key, each] of value as ReadonlyMap<TlaValue, TlaValue>) {
      collectModelValues(key, names);
      collectModelValues(each, names);
    }
  } else if (typeof value === 'object') {
    for (const each of Object.values(value)) collectModelValues(each, names);
  }
}
