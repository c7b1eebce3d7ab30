/**
 * A `Machine` for any model that defines only `step`. States and effects are interned, and the
 * result of each (state, effect) pair is memoized. An effect is an operation without its process
 * and timestamps, unless the model reads them (see conformance/history/models/lookedAt.ts). The
 * effect of an info operation also excludes its result.
 */
import { operationAt } from '../columns.ts';
import type { Columns } from '../columns.ts';
import { guarded } from './guardedModel.ts';
import { Interner, showValue } from '../interner.ts';
import type { Machine, Model, Partition, Start } from '../model.ts';
import type { Operation } from '../operation.ts';
import { betweenYields } from '../turns.ts';
import type { Turns } from '../turns.ts';
import { registerMachine } from './kvMachine.ts';
import { lookedAtBy, LooksAtMore, watched } from './lookedAt.ts';
import type { LookedAt } from './lookedAt.ts';
import { seenByModel } from './seenByModel.ts';

class StepMachine implements Machine {
  readonly initial = 0;
  readonly effect: Int32Array;
  pure: Uint8Array = new Uint8Array(0);
  readonly #columns: Columns;
  readonly #partition: Partition;
  readonly #model: Model;
  /**
   * One representative operation per effect. The others differ only in fields that the model does
   * not read.
   */
  readonly #samples: Operation[] = [];
  readonly #looks: LookedAt;
  readonly #states: unknown[] = [];
  readonly #table = new Interner();
  readonly #ids = new Map<number | string, number[]>();
  readonly #memo = new Map<number, number>();
  #distinguished = 0;

  constructor(columns: Columns, partition: Partition, model: Model, { init = model.init }: Start) {
    this.#columns = columns;
    this.#partition = partition;
    this.#model = model;
    this.#looks = lookedAtBy(model);
    this.effect = new Int32Array(partition.rows.length);
    this.#state(init);
  }

  /** Numbers the effects. Call this once, before any other method. */
  *compile(): Turns<void> {
    const { rows } = this.#partition;
    const effects = new Interner();
    effects.intern('');
    const besides = [...this.#looks];
    for (let op = 0; op < rows.length; op += 1) {
      if ((op & (betweenYields >> 3)) === 0) yield;
      const operation = seenByModel(operationAt(this.#columns, rows[op] as number));
      const result = operation.status === 'info' ? 'unknown' : ['known', operation.result];
      const { op: name, key, value } = operation;
      const more = besides.map((field) => operation[field]);
      const effect = effects.intern([name, key, value, result, operation.status, ...more]);
      this.effect[op] = effect;
      this.#samples[effect] ??= watched(operation, this.#looks);
    }
    this.pure = Uint8Array.from({ length: effects.size }, (_, effect) => {
      const sample = this.#samples[effect];
      return sample !== undefined && this.#model.pure?.(sample) === true ? 1 : 0;
    });
    if (this.#looks.size > besides.length) throw new LooksAtMore();
    this.#distinguished = besides.length;
  }

  next(state: number, effect: number): number {
    const memo = state * this.pure.length + effect;
    const seen = this.#memo.get(memo);
    if (seen !== undefined) return seen;
    const after = this.#model.step(this.#states[state], this.#samples[effect] as Operation);
    if (this.#looks.size > this.#distinguished) throw new LooksAtMore();
    const id = after === undefined ? -1 : this.#state(after);
    this.#memo.set(memo, id);
    return id;
  }

  show(state: number): string {
    const value = this.#states[state];
    return this.#model.describeState?.(value) ?? showValue(value);
  }

  #state(value: unknown): number {
    const { hash, equal } = this.#model;
    const key = hash === undefined && equal === undefined ? this.#table.intern(value) : 0;
    const bucket = hash === undefined ? key : hash(value);
    const there = this.#ids.get(bucket);
    if (there === undefined) {
      const id = this.#states.push(value) - 1;
      this.#ids.set(bucket, [id]);
      return id;
    }
    const same = there.find((id) => equal === undefined || equal(this.#states[id], value));
    if (same !== undefined) return same;
    const id = this.#states.push(value) - 1;
    there.push(id);
    return id;
  }
}

/**
 * Compiles a model for one partition, using the register machine, the model's own `compile`, or
 * else `step`.
 */
export function* machineOf(
  columns: Columns,
  partition: Partition,
  model: Model,
  start: Start = {},
): Turns<Machine> {
  const { registers } = model;
  if (registers !== undefined) return yield* registerMachine(columns, partition, registers, start);
  // A custom machine always starts in the model's initial state.
  if (model.compile !== undefined && start.init === undefined)
    return yield* model.compile(columns, partition);
  const machine = new StepMachine(columns, partition, guarded(model), start);
  yield* machine.compile();
  return machine;
}

/** Combines a model's partitions into one state, to check a history without splitting it by key. */
export function unsplit(model: Model): Model {
  const { partition } = model;
  if (partition === undefined) return model;
  const { init, hash, equal, ...others } = model;
  const { partitionColumn: _column, registers: _registers, ...unread } = others;
  const {
    compile: _compile,
    valueSteps: _steps,
    describeState: _state,
    whyNot: _why,
    ...rest
  } = unread;
  type Whole = ReadonlyMap<number, unknown>;
  const table = new Interner();
  const part = (operation: Operation): number => table.intern(partition(operation));
  return {
    ...rest,
    init: new Map(),
    step: (state, operation) => {
      const key = part(operation);
      const whole = state as Whole;
      const before = whole.has(key) ? whole.get(key) : init;
      const after = model.step(before, operation);
      return after === undefined ? undefined : new Map(whole).set(key, after);
    },
    ...(hash === undefined && equal === undefined
      ? {}
      : { hash: (state) => wholeHash(state as Whole, hash), equal: sameWhole(equal) }),
  };
}

function wholeHash(whole: ReadonlyMap<number, unknown>, hash: Model['hash']): string {
  const parts = [...whole].map(([key, state]) => `${key}=${hash === undefined ? '' : hash(state)}`);
  return parts.sort().join('\n');
}

function sameWhole(equal: Model['equal']): (a: unknown, b: unknown) => boolean {
  return (a, b) => {
    const [one, two] = [a as ReadonlyMap<number, unknown>, b as ReadonlyMap<number, unknown>];
    if (one.size !== two.size) return false;
    return [...one].every(([key, state]) => {
      if (!two.has(key)) return false;
      return equal === undefined || equal(state, two.get(key));
    });
  };
}
