/**
 * A helper for bindings whose code has one record per process, while the model has one function
 * over processes per variable. It converts in both directions and reuses objects, so that the cost
 * of a step is proportional to what the step changed. A slice is the value of every variable at one
 * process.
 *
 * Processes must be strings, and `view` must depend only on the record.
 *
 * Invariants:
 * - Equal slices decode to the same record object, whose view is computed once.
 * - A function whose values did not change is the same object, so replay need not read it again.
 */
import type { TlaValue } from '../conformance/value/value.ts';
import type { ModelState } from '../conformance/binding/binding.ts';

type Slice = readonly (TlaValue | undefined)[];

export interface ProcessRecords<R> {
  /** Returns the record of each process. */
  decode(model: ModelState, processes: readonly string[]): Record<string, R>;
  /**
   * Returns the variables, as functions over the processes. When combining this with other
   * variables, spread it last: V8 takes microseconds to add properties to a spread object.
   */
  view(records: Readonly<Record<string, R>>): Record<string, TlaValue>;
}

/** The size of the record cache, which is cleared when it exceeds this limit. */
const recordsMax = 200_000;

/** A trie keyed by a slice's values. They are interned, so equal values are the same object. */
type Node<R> = Map<TlaValue | undefined, Node<R> | R>;

export function processRecords<R extends object>(options: {
  /** Variables of the spec that are functions over the processes. */
  readonly variables: readonly string[];
  /** Converts one process's slice to the code's record. */
  decode(slice: ModelState, process: string): R;
  /** The inverse of `decode`. */
  view(record: R): ModelState;
}): ProcessRecords<R> {
  const records = new RecordCache<R>(options.variables, options.decode);
  const viewBuilder = new ViewBuilder<R>(options.variables, options.view);
  return {
    decode: (model, processes) => {
      const result: Record<string, R> = {};
      for (const process of processes) {
        const record = records.get(model, process);
        viewBuilder.markCached(record);
        result[process] = record;
      }
      viewBuilder.setSourceState(model);
      return result;
    },
    view: (all) => viewBuilder.view(all),
  };
}

class RecordCache<R extends object> {
  private readonly roots = new Map<string, Node<R>>();
  private size = 0;

  constructor(
    private readonly variables: readonly string[],
    private readonly make: (slice: ModelState, process: string) => R,
  ) {}

  get(model: ModelState, process: string): R {
    if (this.size > recordsMax) {
      this.roots.clear();
      this.size = 0;
    }
    const { variables } = this;
    const last = variables.length - 1;
    let node = this.roots.get(process);
    if (node === undefined) this.roots.set(process, (node = new Map()));
    for (let i = 0; i < last; i += 1) {
      const value = valueAt(model[variables[i]!], process);
      let next = node.get(value) as Node<R> | undefined;
      if (next === undefined) node.set(value, (next = new Map()));
      node = next;
    }
    const value = valueAt(model[variables[last]!], process);
    let record = node.get(value) as R | undefined;
    if (record === undefined) {
      const parts = variables.map((name) => [name, valueAt(model[name], process)]);
      record = this.make(Object.fromEntries(parts) as ModelState, process);
      node.set(value, record);
      this.size += 1;
    }
    return record;
  }
}

class ViewBuilder<R extends object> {
  /** The slices of cached records. An entry is null until its slice is first needed. */
  private readonly slices = new WeakMap<R, Slice | null>();
  /**
   * The last view made only of cached records, which is the source state's, and the latest view.
   */
  private base: BuiltView<R> | undefined;
  private last: BuiltView<R> | undefined;
  /** The last decoded state. A view reuses its functions if their values are unchanged. */
  private model: ModelState | undefined;
  private names: readonly string[] = [];
  /** An object with every variable as a property, which V8 can copy quickly. */
  private readonly template: Record<string, TlaValue>;

  constructor(
    private readonly variables: readonly string[],
    private readonly viewOf: (record: R) => ModelState,
  ) {
    const fields = variables.map((name) => `${JSON.stringify(name)}:0`);
    this.template = JSON.parse(`{${fields.join()}}`) as Record<string, TlaValue>;
  }

  /** Marks a record as cached, so that its slice is cached too. */
  markCached(record: R): void {
    if (!this.slices.has(record)) this.slices.set(record, null);
  }

  setSourceState(model: ModelState): void {
    this.model = model;
    this.base = undefined;
  }

  view(records: Readonly<Record<string, R>>): Record<string, TlaValue> {
    const names = this.namesOf(records);
    const sourceView = this.base?.names === names ? this.base : undefined;
    const list: R[] = [];
    const slices: Slice[] = [];
    let areAllCached = true;
    for (let p = 0; p < names.length; p += 1) {
      const record = records[names[p]!]!;
      list.push(record);
      if (sourceView !== undefined && sourceView.records[p] === record) {
        slices.push(sourceView.slices[p]!);
        continue;
      }
      const cachedSlice = this.slices.get(record);
      areAllCached &&= cachedSlice !== undefined;
      slices.push(cachedSlice ?? this.slice(record, cachedSlice === null));
    }
    const functions: Record<string, TlaValue> = { ...this.template };
    for (let v = 0; v < this.variables.length; v += 1)
      functions[this.variables[v]!] = this.functionOf(v, names, slices);
    this.last = { names, records: list, slices, functions };
    if (areAllCached) this.base = this.last;
    return functions;
  }

  private functionOf(v: number, names: readonly string[], slices: readonly Slice[]): TlaValue {
    const name = this.variables[v]!;
    const { base, last, model } = this;
    if (base !== undefined && hasSameValues(base, v, names, slices)) return base.functions[name]!;
    if (last !== undefined && hasSameValues(last, v, names, slices)) return last.functions[name]!;
    if (base === undefined && model !== undefined) {
      const sourceFunction = model[name];
      if (isFunctionOf(sourceFunction, v, names, slices)) return sourceFunction;
    }
    const result: Record<string, TlaValue> = {};
    for (let p = 0; p < names.length; p += 1) result[names[p]!] = slices[p]![v]!;
    return result;
  }

  private slice(record: R, shouldCache: boolean): Slice {
    const view = this.viewOf(record);
    const slice: (TlaValue | undefined)[] = [];
    for (let v = 0; v < this.variables.length; v += 1) slice.push(view[this.variables[v]!]);
    if (shouldCache) this.slices.set(record, slice);
    return slice;
  }

  /** Returns the process names, as the same array for as long as they do not change. */
  private namesOf(records: Readonly<Record<string, R>>): readonly string[] {
    let count = 0;
    let same = true;
    for (const name in records) {
      same &&= this.names[count] === name;
      count += 1;
    }
    if (!same || count !== this.names.length) this.names = Object.keys(records);
    return this.names;
  }
}

function hasSameValues<R>(
  old: BuiltView<R>,
  v: number,
  names: readonly string[],
  slices: readonly Slice[],
): boolean {
  if (old.names !== names) return false;
  for (let p = 0; p < names.length; p += 1) if (old.slices[p]![v] !== slices[p]![v]) return false;
  return true;
}

/** Whether the function `value` maps exactly these processes to their values of variable `v`. */
function isFunctionOf(
  value: TlaValue | undefined,
  v: number,
  names: readonly string[],
  slices: readonly Slice[],
): value is TlaValue {
  if (typeof value !== 'object' || Array.isArray(value)) return false;
  let count = 0;
  for (const _ in value) count += 1;
  if (count !== names.length) return false;
  for (let p = 0; p < names.length; p += 1) {
    const part = (value as Readonly<Record<string, TlaValue>>)[names[p]!];
    if (part === undefined || part !== slices[p]![v]) return false;
  }
  return true;
}

interface BuiltView<R> {
  readonly names: readonly string[];
  readonly records: readonly R[];
  readonly slices: readonly Slice[];
  readonly functions: Readonly<Record<string, TlaValue>>;
}

function valueAt(value: TlaValue | undefined, process: string): TlaValue | undefined {
  if (typeof value !== 'object' || Array.isArray(value) || value instanceof Map) {
    throw new TypeError(
      `a variable of processRecords is not a function over strings such as ${process}`,
    );
  }
  return (value as Readonly<Record<string, TlaValue>>)[process];
}
