/** Reads `7` and `"7"`, or `"k"` and `"K "`, as one key or process. */
import type { Columns } from '../columns.ts';
import { dependsOnProcesses } from '../consistency.ts';
import type { Check } from './reading.ts';

/** Returns undefined if no two names are that similar. */
export function withOneSpelling({ columns, consistency }: Check): Columns | undefined {
  const { table } = columns;
  const keys = new Respeller(columns);
  const processes = new Respeller(columns);
  const key = keys.column(columns.key);
  const process = dependsOnProcesses(consistency)
    ? processes.column(columns.process)
    : columns.process;
  const transaction = columns.names.indexOf('txn');
  const respellSteps = (id: number, row: number): number => {
    const steps = table.value(id);
    if (columns.op[row] !== transaction || !Array.isArray(steps) || !steps.every(Array.isArray))
      return id;
    if (steps.every((step) => keys.name(step[1]) === step[1])) return id;
    return table.intern(steps.map((step) => step.with(1, keys.name(step[1]))));
  };
  const value = transaction === -1 ? columns.value : columns.value.map(respellSteps);
  return keys.hasMerged || processes.hasMerged ? { ...columns, key, process, value } : undefined;
}

/** Replaces each name by the first one that is similar to it. */
class Respeller {
  hasMerged = false;
  readonly #table: Columns['table'];
  readonly #firstByText = new Map<string, unknown>();
  readonly #firstByName = new Map<unknown, unknown>();

  constructor({ table }: Columns) {
    this.#table = table;
  }

  column(ids: Int32Array): Int32Array {
    const respelled: number[] = [];
    return ids.map(
      (id) => (respelled[id] ??= this.#table.intern(this.name(this.#table.value(id)))),
    );
  }

  name(name: unknown): unknown {
    if (typeof name !== 'string' && typeof name !== 'number') return name;
    const known = this.#firstByName.get(name);
    if (known !== undefined) return known;
    const text = String(name).trim().normalize().toLowerCase();
    const first = this.#firstByText.get(text) ?? name;
    this.#firstByText.set(text, first);
    this.#firstByName.set(name, first);
    this.hasMerged ||= first !== name;
    return first;
  }
}
