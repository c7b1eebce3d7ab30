/**
 * Compiles one key of the key-value or register model to a `Machine`, the state machine on integers
 * that the linearizability search runs.
 *
 * There is one state for each relevant value, which is a value that an operation observes or that
 * appends can extend to such a value. One "unread" state stands for all other values.
 *
 * An effect is an operation without its process and timing. Effects are numbered in this order: put
 * v, get v, failed cas (compare-and-set) on v, append of a suffix, and successful cas of a (from,
 * to) pair. A delete is a put of the value that a missing key reads as. The status `INFO` means
 * that an operation's outcome is unknown.
 */
import { pushTo } from '../../../base/collections/groupBy.ts';
import { INFO, type Columns } from '../columns.ts';
import { sameValue, type Interner } from '../interner.ts';
import { showValue } from '../../../base/text/showValue.ts';
import type {
  KnownEffects,
  Machine,
  Partition,
  RegisterKind,
  Registers,
  MachineOptions,
} from '../model.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import { slowYieldMask, yieldMask, type Coroutine } from '../coroutine.ts';
import { appendValue } from './kv.ts';
import { initialValue } from './initByKey.ts';

interface RegisterOptions extends Registers {
  /**
   * If true, skips the optimization that restricts an append to the only transition that the reads
   * allow (see `forcedTransitions`).
   */
  readonly plain?: boolean;
  /**
   * A zeroed array at least as long as the value table. Compilation uses it and then zeroes it
   * again.
   */
  readonly scratch: { zeros: Int32Array };
}

/** One zeroed scratch array per check, shared by the machines of its keys. */
const scratchByColumns = new WeakMap<object, { zeros: Int32Array }>();

function scratchOf(columns: Columns): { zeros: Int32Array } {
  const scratch = scratchByColumns.get(columns) ?? { zeros: new Int32Array(0) };
  scratchByColumns.set(columns, scratch);
  return scratch;
}

export function registerMachine(
  columns: Columns,
  partition: Partition,
  registers: Registers,
  machineOptions: MachineOptions = {},
): Coroutine<Machine> {
  const init = initialValue(registers.init, columns.table.value(partition.key));
  const options = { ...registers, init, scratch: scratchOf(columns), ...machineOptions };
  return KvMachine.compile(columns, partition, options);
}

/** The effect of a get with an unknown outcome, which the search never tries. */
const noEffect = -1;

class KvMachine implements Machine {
  initial = 0;
  effect: Int32Array = new Int32Array(0);
  pure: Uint8Array = new Uint8Array(0);
  known!: KnownEffects;
  readonly #columns: Columns;
  readonly #missingValueId: number;
  readonly #kinds: readonly (RegisterKind | undefined)[];
  /** The interned value of each relevant state. */
  #values: readonly number[] = [];
  /**
   * The state that represents all values that no operation observes. It also equals the number of
   * relevant values.
   */
  #unreadState = 0;
  /** The numbers of the first append effect and the first cas effect. */
  #appendBase = 0;
  #casBase = 0;
  /** Maps each appended suffix, as an interned value, to its index. */
  readonly #suffixes = new Map<number, number>();
  /**
   * The suffixes that can lead to a relevant state. Appending any other suffix acts like a put of
   * the unread state.
   */
  readonly #relevantSuffixes = new Set<number>();
  /** Maps state * suffix count + suffix index to the next state, if that state is relevant. */
  readonly #appendTransitions = new Map<number, number>();
  readonly #casFrom: number[] = [];
  readonly #casTo: number[] = [];
  readonly #casEffects = new Map<number, number>();

  private constructor(columns: Columns, { kinds, missing }: RegisterOptions) {
    this.#missingValueId = columns.table.intern(missing);
    this.#columns = columns;
    this.#kinds = columns.names.map((name) => kinds[name]);
  }

  static *compile(
    columns: Columns,
    partition: Partition,
    options: RegisterOptions,
  ): Coroutine<KvMachine> {
    const machine = new KvMachine(columns, options);
    yield* machine.#compile(partition, options);
    return machine;
  }

  /**
   * The scratch array may be in use across a yield, so the caller must compile the keys of a
   * history one at a time.
   */
  *#compile(partition: Partition, options: RegisterOptions): Coroutine<void> {
    const { scratch } = options;
    const columns = this.#columns;
    const init = columns.table.intern(options.init);
    const { table } = columns;
    if (scratch.zeros.length < table.size) scratch.zeros = new Int32Array(2 * table.size);
    let values = yield* this.#collectValues(partition, scratch.zeros);
    let transitions: AppendTransition[] = [];
    if (this.#suffixes.size > 0) {
      const relevant = new Set(values);
      transitions = yield* appendTransitions(table, relevant, new Set(this.#suffixes.keys()));
      values = [...relevant];
    }
    this.#values = values;
    this.#unreadState = values.length;
    const stateIndex = this.#buildStateIndex(scratch);
    this.initial = this.#stateOf(stateIndex, init);
    this.#appendBase = 3 * (this.#unreadState + 1);
    this.#casBase = this.#appendBase + this.#suffixes.size;
    for (const { from, suffix, to } of transitions) {
      this.#relevantSuffixes.add(suffix);
      const key = this.#stateOf(stateIndex, from) * this.#suffixes.size + this.#suffixIndex(suffix);
      this.#appendTransitions.set(key, this.#stateOf(stateIndex, to));
    }
    const isUnrestricted = transitions.length === 0 || options.plain === true;
    const forced = isUnrestricted
      ? undefined
      : yield* this.#findForcedAppends(partition, transitions, init);
    this.effect = new Int32Array(partition.rows.length);
    for (let op = 0; op < this.effect.length; op += 1) {
      if ((op & yieldMask) === yieldMask) yield;
      this.effect[op] = this.#effectOf(partition.rows[op] as number, stateIndex, forced);
    }
    for (const value of this.#values) stateIndex[value] = 0;
    // The gets and the failed cas operations are read-only (`pure`).
    const stateCount = this.#unreadState + 1;
    this.pure = new Uint8Array(this.#casBase + this.#casFrom.length).fill(
      1,
      stateCount,
      3 * stateCount,
    );
    this.known = yield* this.#describeEffects();
  }

  next(state: number, effect: number): number {
    const stateCount = this.#unreadState + 1;
    if (effect < stateCount) return effect;
    if (effect < 2 * stateCount) return state === effect - stateCount ? state : -1;
    if (effect < 3 * stateCount) return state === effect - 2 * stateCount ? -1 : state;
    if (effect < this.#casBase) {
      const key = state * this.#suffixes.size + effect - this.#appendBase;
      return this.#appendTransitions.get(key) ?? this.#unreadState;
    }
    const pair = effect - this.#casBase;
    return this.#casFrom[pair] === state ? (this.#casTo[pair] as number) : -1;
  }

  show(state: number): string {
    if (state === this.#unreadState) return 'a value that is never read';
    return showValue(this.#columns.table.value(this.#values[state] as number));
  }

  /**
   * Fills the scratch array with the state + 1 of each relevant interned value. Other entries
   * remain 0.
   */
  #buildStateIndex(scratch: { zeros: Int32Array }): Int32Array {
    const { size } = this.#columns.table;
    if (scratch.zeros.length < size) scratch.zeros = new Int32Array(size + (size >> 2));
    for (let state = 0; state < this.#values.length; state += 1) {
      scratch.zeros[this.#values[state] as number] = state + 1;
    }
    return scratch.zeros;
  }

  #stateOf(stateIndex: Int32Array, value: number): number {
    const entry = stateIndex[value] as number;
    return entry === 0 ? this.#unreadState : entry - 1;
  }

  #suffixIndex(value: number): number {
    return this.#suffixes.get(value) as number;
  }

  /**
   * Returns the values that operations observe, and marks them in `seen`. Also collects the
   * appended suffixes.
   */
  *#collectValues(partition: Partition, seen: Int32Array): Coroutine<number[]> {
    const { value, result, op, status } = this.#columns;
    const values: number[] = [];
    const { rows } = partition;
    for (let at = 0; at < rows.length; at += 1) {
      if ((at & yieldMask) === yieldMask) yield;
      const row = rows[at] as number;
      const kind = this.#kinds[op[row] as number];
      if (kind === 'append') {
        const suffix = value[row] as number;
        if (!this.#suffixes.has(suffix)) this.#suffixes.set(suffix, this.#suffixes.size);
        continue;
      }
      if (kind !== 'cas' && (kind !== 'get' || status[row] === INFO)) continue;
      const observed = (kind === 'get' ? result[row] : value[row]) as number;
      if (seen[observed] !== 0) continue;
      seen[observed] = 1;
      values.push(observed);
    }
    return values;
  }

  /**
   * Finds the appends whose previous and next values are determined by the reads, and maps the
   * suffix of each to that transition.
   */
  *#findForcedAppends(
    partition: Partition,
    transitions: readonly AppendTransition[],
    init: number,
  ): Coroutine<Map<number, AppendTransition>> {
    const { value, to, result, op, status, table } = this.#columns;
    const needed = new Set<number>();
    const written = new Map<number, number>();
    const suffixes = new Map<number, number>();
    const increment = (counts: Map<number, number>, id: number | undefined): void => {
      counts.set(id as number, (counts.get(id as number) ?? 0) + 1);
    };
    for (let at = 0; at < partition.rows.length; at += 1) {
      if ((at & yieldMask) === yieldMask) yield;
      const row = partition.rows[at] as number;
      const kind = this.#kinds[op[row] as number];
      if (kind === 'get') {
        if (status[row] !== INFO) needed.add(result[row] as number);
      } else if (kind === 'append') increment(suffixes, value[row]);
      else if (kind === 'cas') {
        const hasFailed = status[row] !== INFO && table.value(result[row] as number) !== true;
        if (hasFailed) continue;
        increment(written, to[row]);
        if (status[row] !== INFO) needed.add(value[row] as number);
      } else increment(written, kind === 'delete' ? this.#missingValueId : value[row]);
    }
    return yield* forcedTransitions(needed, transitions, { written, appended: suffixes }, init);
  }

  #effectOf(
    row: number,
    stateIndex: Int32Array,
    forced: Map<number, AppendTransition> | undefined,
  ): number {
    const { value, to, result, op, status, table } = this.#columns;
    const kind = this.#kinds[op[row] as number];
    const stateCount = this.#unreadState + 1;
    const stateOf = (id: number | undefined): number => this.#stateOf(stateIndex, id as number);
    if (kind === 'put') return stateOf(value[row]);
    if (kind === 'delete') return stateOf(this.#missingValueId);
    if (kind === 'append') {
      const suffix = value[row] as number;
      const forcedTransition = forced?.get(suffix);
      if (forcedTransition !== undefined)
        return this.#casEffect(stateOf(forcedTransition.from), stateOf(forcedTransition.to));
      return this.#relevantSuffixes.has(suffix)
        ? this.#appendBase + this.#suffixIndex(suffix)
        : this.#unreadState;
    }
    if (kind === 'get') return status[row] === INFO ? noEffect : stateCount + stateOf(result[row]);
    const outcome = table.value(result[row] as number);
    if (status[row] !== INFO && outcome !== true) {
      if (outcome === false) return 2 * stateCount + stateOf(value[row]);
      throw new HistoryError(`operation ${row}: the result of cas must be true or false`);
    }
    return this.#casEffect(stateOf(value[row]), stateOf(to[row]));
  }

  #casEffect(from: number, to: number): number {
    const key = from * (this.#unreadState + 1) + to;
    const existing = this.#casEffects.get(key);
    if (existing !== undefined) return existing;
    this.#casFrom.push(from);
    const effect = this.#casBase + this.#casTo.push(to) - 1;
    this.#casEffects.set(key, effect);
    return effect;
  }

  /**
   * Builds the tables with which the search prunes. For each effect, `needs` is the only state in
   * which it is legal, `sets` is the state that it always produces, and `observes` marks a failed
   * cas. `made` lists the states that each effect can produce, starting at its `offset`, and
   * `madeFrom` the state that each is produced from.
   */
  *#describeEffects(): Coroutine<KnownEffects> {
    const states = this.#unreadState + 1;
    const effectCount = this.pure.length;
    const needs = new Int32Array(effectCount).fill(-1);
    const sets = new Int32Array(effectCount).fill(-1);
    for (let v = 0; v < states; v += 1) {
      sets[v] = v;
      needs[states + v] = v;
    }
    needs.set(this.#casFrom, this.#casBase);
    sets.set(this.#casTo, this.#casBase);
    const observes = new Uint8Array(effectCount).fill(1, 2 * states, 3 * states);
    const transitions: [from: number, to: number][][] = Array.from(this.#suffixes, () => []);
    for (const [key, to] of this.#appendTransitions) {
      transitions[key % transitions.length]?.push([Math.floor(key / transitions.length), to]);
    }
    const offset = new Int32Array(effectCount + 1);
    const made = new Int32Array(states + this.#appendTransitions.size + this.#casTo.length);
    const madeFrom = new Int32Array(made.length);
    let filled = 0;
    const add = (to: number, from: number): void => {
      made[filled] = to;
      madeFrom[filled] = from;
      filled += 1;
    };
    for (let effect = 0; effect < effectCount; effect += 1) {
      if ((effect & yieldMask) === yieldMask) yield;
      if (sets[effect] !== -1) add(sets[effect] as number, needs[effect] as number);
      else if (effect >= this.#appendBase) {
        for (const [from, to] of transitions[effect - this.#appendBase] ?? []) add(to, from);
      }
      offset[effect + 1] = filled;
    }
    const lists = { offset, made, madeFrom };
    const unread = this.#unreadState;
    return { states, unread, needs, sets, observes, ...lists };
  }
}

interface ProducerCounts {
  /** For each interned value, the number of puts and cas operations that may have written it. */
  readonly written: ReadonlyMap<number, number>;
  /** For each interned suffix, the number of operations that append it. */
  readonly appended: ReadonlyMap<number, number>;
}

/**
 * Finds the suffixes whose append must have run in one particular state, and maps each to that
 * transition. `needed` holds the values that completed operations observed.
 *
 * If only one append can have produced a needed value, that append took effect, and it ran in the
 * only state that leads to the value. It then acts as a cas from that state. That previous state
 * becomes needed in turn, so chains of appends are ordered without search. Writes with an unknown
 * outcome count as possible producers too.
 *
 * If two needed values both depend on the same append, at most one of them can have existed. The
 * function then drops the transitions that start from unreachable values and tries again. If there
 * are no such transitions, it leaves that append unrestricted.
 */
function* forcedTransitions(
  needed: ReadonlySet<number>,
  transitions: readonly AppendTransition[],
  counts: ProducerCounts,
  initial: number,
): Coroutine<Map<number, AppendTransition>> {
  const byTarget = new Map<number, AppendTransition[]>();
  let iterations = 0;
  for (const transition of transitions) {
    if ((++iterations & slowYieldMask) === 0) yield;
    pushTo(byTarget, transition.to, transition);
  }
  const forced = new Map<number, AppendTransition>();
  const suffixesNeededTwice = new Set<number>();
  const queue = new Set(needed);
  for (const value of queue) {
    if ((++iterations & slowYieldMask) === 0) yield;
    const producingTransitions = byTarget.get(value);
    const [forcedTransition] = producingTransitions ?? [];
    if (forcedTransition === undefined || producingTransitions?.length !== 1 || value === initial)
      continue;
    if (counts.written.has(value) || counts.appended.get(forcedTransition.suffix) !== 1) continue;
    if (forced.has(forcedTransition.suffix)) {
      suffixesNeededTwice.add(forcedTransition.suffix);
      continue;
    }
    forced.set(forcedTransition.suffix, forcedTransition);
    queue.add(forcedTransition.from);
  }
  if (suffixesNeededTwice.size === 0) return forced;
  const remainingTransitions = possibleTransitions(transitions, counts, initial);
  if (remainingTransitions.length < transitions.length)
    return yield* forcedTransitions(needed, remainingTransitions, counts, initial);
  for (const suffix of suffixesNeededTwice) forced.delete(suffix);
  return forced;
}

/** Drops the transitions that start from a value that no operation can have produced. */
function possibleTransitions(
  transitions: readonly AppendTransition[],
  { written }: ProducerCounts,
  initial: number,
): AppendTransition[] {
  const reachable = new Set([initial, ...written.keys()]);
  for (let previousSize = -1; previousSize < reachable.size;) {
    previousSize = reachable.size;
    for (const { from, to } of transitions) if (reachable.has(from)) reachable.add(to);
  }
  return transitions.filter(({ from }) => reachable.has(from));
}

/** Appending `suffix` to `from` gives `to`. All three are interned values. */
interface AppendTransition {
  readonly from: number;
  readonly suffix: number;
  readonly to: number;
}

/**
 * Adds to `relevant` the values that lead to a relevant value by appending, and returns all such
 * transitions. `relevant` and `suffixes` hold interned values.
 *
 * A value is relevant if an operation observes it (a get that returned it, or a cas that expects
 * it, whatever its outcome), or if appending one of the suffixes gives a relevant value. All other
 * values form one state, "unread". In that state every get is illegal, a cas finds another value, a
 * put has its usual effect, and an append produces an unread value again. No later operation can
 * therefore distinguish two unread values, and the number of states stays small however long the
 * strings grow.
 */
function* appendTransitions(
  table: Interner,
  relevant: Set<number>,
  suffixes: ReadonlySet<number>,
): Coroutine<AppendTransition[]> {
  const suffixIdByText = new Map<string, number>();
  for (const suffix of suffixes) {
    const text = table.value(suffix);
    if (typeof text === 'string') suffixIdByText.set(text, suffix);
  }
  const suffixLengths = [...new Set([...suffixIdByText.keys()].map((text) => text.length))];
  const transitions: AppendTransition[] = [];
  let iterations = 0;
  for (const to of relevant) {
    if ((++iterations & slowYieldMask) === 0) yield;
    const whole = table.value(to);
    for (const [before, suffix] of splitLastSuffix(
      table,
      whole,
      suffixIdByText,
      suffixLengths,
      suffixes,
    )) {
      if (!sameValue(appendValue(before, table.value(suffix)), whole)) continue;
      const from = table.intern(before);
      relevant.add(from);
      transitions.push({ from, suffix, to });
    }
  }
  return transitions;
}

/** Yields every way to split `whole` into a previous value and an appended suffix. */
function* splitLastSuffix(
  table: Interner,
  whole: unknown,
  suffixIdByText: ReadonlyMap<string, number>,
  suffixLengths: readonly number[],
  suffixes: ReadonlySet<number>,
): Iterable<readonly [before: unknown, suffix: number]> {
  if (typeof whole === 'string') {
    for (const length of suffixLengths) {
      const at = whole.length - length;
      const suffix = at < 0 ? undefined : suffixIdByText.get(whole.slice(at));
      if (suffix === undefined) continue;
      yield [whole.slice(0, at), suffix];
      if (at === 0) yield [null, suffix];
    }
    return;
  }
  if (!Array.isArray(whole) || whole.length === 0) return;
  const suffix = table.intern(whole.at(-1));
  if (!suffixes.has(suffix)) return;
  yield [whole.slice(0, -1), suffix];
  if (whole.length === 1) yield [null, suffix];
  if (whole.length === 2) yield [whole[0], suffix];
}
