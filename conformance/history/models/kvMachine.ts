/**
 * Compiles one key of the key-value or register model to a `Machine` on integers. There is one
 * state for each relevant value, which is a value that an operation observes or that appends can
 * extend to such a value. One "unread" state stands for all other values. An effect is an operation
 * without its process and timing. Effects are numbered in this order: put v, get v, failed cas on
 * v, append of a piece (an appended value), and cas of a pair. A delete is a put of the value that
 * a missing key reads as.
 */
import { INFO, type Columns } from '../columns.ts';
import { sameValue, showValue, type Interner } from '../interner.ts';
import type {
  KnownEffects,
  Machine,
  Partition,
  RegisterKind,
  Registers,
  MachineOptions,
} from '../model.ts';
import { HistoryError } from '../operation.ts';
import { slowYieldMask, yieldMask, type Coroutine } from '../coroutine.ts';
import { appendValue } from './kv.ts';

interface RegisterOptions extends Registers {
  /**
   * If true, skips the optimization that restricts an append to the only step that the reads allow
   * (see `forcedSteps`).
   */
  readonly plain?: boolean;
  /**
   * A zeroed array at least as long as the value table. Compilation uses it and then zeroes it
   * again.
   */
  readonly scratch: { zeros: Int32Array };
}

/** One zeroed scratch column per check, shared by the machines of its keys. */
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
  start: MachineOptions = {},
): Coroutine<Machine> {
  const options = { ...registers, scratch: scratchOf(columns), ...start };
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
  readonly #missing: number;
  readonly #kinds: readonly (RegisterKind | undefined)[];
  /** The interned value of each relevant state. */
  #values: readonly number[] = [];
  /**
   * The state that represents all values that no operation observes. It also equals the number of
   * relevant values.
   */
  #unread = 0;
  /** The numbers of the first append effect and the first cas effect. */
  #appendBase = 0;
  #casBase = 0;
  readonly #pieces = new Map<number, number>();
  /**
   * The pieces that can lead to a relevant state. Appending any other piece acts like a put of the
   * unread state.
   */
  readonly #relevantPieces = new Set<number>();
  /** Maps state * piece count + piece to the next state, if that state is relevant. */
  readonly #appendTransitions = new Map<number, number>();
  readonly #casFrom: number[] = [];
  readonly #casTo: number[] = [];
  readonly #casEffects = new Map<number, number>();

  private constructor(columns: Columns, { kinds, missing }: RegisterOptions) {
    this.#missing = columns.table.intern(missing);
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
    let steps: Step[] = [];
    if (this.#pieces.size > 0) {
      const relevant = new Set(values);
      steps = yield* appendSteps(table, relevant, new Set(this.#pieces.keys()));
      values = [...relevant];
    }
    this.#values = values;
    this.#unread = values.length;
    const stateIndex = this.#buildStateIndex(scratch);
    this.initial = this.#stateOf(stateIndex, init);
    this.#appendBase = 3 * (this.#unread + 1);
    this.#casBase = this.#appendBase + this.#pieces.size;
    for (const { from, piece, to } of steps) {
      this.#relevantPieces.add(piece);
      const key = this.#stateOf(stateIndex, from) * this.#pieces.size + this.#pieceIndex(piece);
      this.#appendTransitions.set(key, this.#stateOf(stateIndex, to));
    }
    const isUnrestricted = steps.length === 0 || options.plain === true;
    const forced = isUnrestricted
      ? undefined
      : yield* this.#findForcedAppends(partition, steps, init);
    this.effect = new Int32Array(partition.rows.length);
    for (let op = 0; op < this.effect.length; op += 1) {
      if ((op & yieldMask) === yieldMask) yield;
      this.effect[op] = this.#effectOf(partition.rows[op] as number, stateIndex, forced);
    }
    for (const value of this.#values) stateIndex[value] = 0;
    const reads = this.#unread + 1;
    this.pure = new Uint8Array(this.#casBase + this.#casFrom.length).fill(1, reads, 3 * reads);
    this.known = yield* this.#describeEffects();
  }

  next(state: number, effect: number): number {
    const count = this.#unread + 1;
    if (effect < count) return effect;
    if (effect < 2 * count) return state === effect - count ? state : -1;
    if (effect < 3 * count) return state === effect - 2 * count ? -1 : state;
    if (effect < this.#casBase) {
      const key = state * this.#pieces.size + effect - this.#appendBase;
      return this.#appendTransitions.get(key) ?? this.#unread;
    }
    const pair = effect - this.#casBase;
    return this.#casFrom[pair] === state ? (this.#casTo[pair] as number) : -1;
  }

  show(state: number): string {
    if (state === this.#unread) return 'a value that is never read';
    return showValue(this.#columns.table.value(this.#values[state] as number));
  }

  /**
   * Fills the scratch array with the state + 1 of each relevant interned value. Other entries
   * remain 0.
   */
  #buildStateIndex(scratch: { zeros: Int32Array }): Int32Array {
    const { size } = this.#columns.table;
    if (scratch.zeros.length < size) scratch.zeros = new Int32Array(size + (size >> 2));
    for (let local = 0; local < this.#values.length; local += 1) {
      scratch.zeros[this.#values[local] as number] = local + 1;
    }
    return scratch.zeros;
  }

  #stateOf(stateIndex: Int32Array, value: number): number {
    const entry = stateIndex[value] as number;
    return entry === 0 ? this.#unread : entry - 1;
  }

  #pieceIndex(value: number): number {
    return this.#pieces.get(value) as number;
  }

  /**
   * Returns the values that operations observe, and marks them in `seen`. Also collects the
   * appended pieces.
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
        const piece = value[row] as number;
        if (!this.#pieces.has(piece)) this.#pieces.set(piece, this.#pieces.size);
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
   * Finds the appends whose previous and next values are determined by the reads, and returns that
   * step for each appended piece.
   */
  *#findForcedAppends(
    partition: Partition,
    steps: readonly Step[],
    init: number,
  ): Coroutine<Map<number, Step>> {
    const { value, to, result, op, status, table } = this.#columns;
    const needed = new Set<number>();
    const written = new Map<number, number>();
    const pieces = new Map<number, number>();
    const count = (counts: Map<number, number>, id: number | undefined): void => {
      counts.set(id as number, (counts.get(id as number) ?? 0) + 1);
    };
    for (let at = 0; at < partition.rows.length; at += 1) {
      if ((at & yieldMask) === yieldMask) yield;
      const row = partition.rows[at] as number;
      const kind = this.#kinds[op[row] as number];
      if (kind === 'get') {
        if (status[row] !== INFO) needed.add(result[row] as number);
      } else if (kind === 'append') count(pieces, value[row]);
      else if (kind === 'cas') {
        const failed = status[row] !== INFO && table.value(result[row] as number) !== true;
        if (failed) continue;
        count(written, to[row]);
        if (status[row] !== INFO) needed.add(value[row] as number);
      } else count(written, kind === 'delete' ? this.#missing : value[row]);
    }
    return yield* forcedSteps(needed, steps, { written, appended: pieces }, init);
  }

  #effectOf(row: number, stateIndex: Int32Array, forced: Map<number, Step> | undefined): number {
    const { value, to, result, op, status, table } = this.#columns;
    const kind = this.#kinds[op[row] as number];
    const count = this.#unread + 1;
    const stateOf = (id: number | undefined): number => this.#stateOf(stateIndex, id as number);
    if (kind === 'put') return stateOf(value[row]);
    if (kind === 'delete') return stateOf(this.#missing);
    if (kind === 'append') {
      const piece = value[row] as number;
      const forcedStep = forced?.get(piece);
      if (forcedStep !== undefined)
        return this.#casEffect(stateOf(forcedStep.from), stateOf(forcedStep.to));
      return this.#relevantPieces.has(piece)
        ? this.#appendBase + this.#pieceIndex(piece)
        : this.#unread;
    }
    if (kind === 'get') return status[row] === INFO ? noEffect : count + stateOf(result[row]);
    const outcome = table.value(result[row] as number);
    if (status[row] !== INFO && outcome !== true) {
      if (outcome === false) return 2 * count + stateOf(value[row]);
      throw new HistoryError(`operation ${row}: the result of cas must be true or false`);
    }
    return this.#casEffect(stateOf(value[row]), stateOf(to[row]));
  }

  #casEffect(from: number, to: number): number {
    const key = from * (this.#unread + 1) + to;
    const existing = this.#casEffects.get(key);
    if (existing !== undefined) return existing;
    this.#casFrom.push(from);
    const effect = this.#casBase + this.#casTo.push(to) - 1;
    this.#casEffects.set(key, effect);
    return effect;
  }

  *#describeEffects(): Coroutine<KnownEffects> {
    const states = this.#unread + 1;
    const count = this.pure.length;
    const needs = new Int32Array(count).fill(-1);
    const sets = new Int32Array(count).fill(-1);
    for (let v = 0; v < states; v += 1) {
      sets[v] = v;
      needs[states + v] = v;
    }
    needs.set(this.#casFrom, this.#casBase);
    sets.set(this.#casTo, this.#casBase);
    const observes = new Uint8Array(count).fill(1, 2 * states, 3 * states);
    const steps: [from: number, to: number][][] = Array.from(this.#pieces, () => []);
    for (const [key, to] of this.#appendTransitions) {
      steps[key % steps.length]?.push([Math.floor(key / steps.length), to]);
    }
    const offset = new Int32Array(count + 1);
    const made = new Int32Array(states + this.#appendTransitions.size + this.#casTo.length);
    const madeFrom = new Int32Array(made.length);
    let filled = 0;
    const add = (to: number, from: number): void => {
      made[filled] = to;
      madeFrom[filled] = from;
      filled += 1;
    };
    for (let effect = 0; effect < count; effect += 1) {
      if ((effect & yieldMask) === yieldMask) yield;
      if (sets[effect] !== -1) add(sets[effect] as number, needs[effect] as number);
      else if (effect >= this.#appendBase) {
        for (const [from, to] of steps[effect - this.#appendBase] ?? []) add(to, from);
      }
      offset[effect + 1] = filled;
    }
    const lists = { offset, made, madeFrom };
    const unread = this.#unread;
    return { states, unread, needs, sets, observes, ...lists };
  }
}

interface ProducerCounts {
  /** For each interned value, the number of puts and cas operations that may have written it. */
  readonly written: ReadonlyMap<number, number>;
  /** For each interned piece, the number of operations that append it. */
  readonly appended: ReadonlyMap<number, number>;
}

/**
 * Finds the pieces whose append must have run in one particular state, and maps each to that step.
 * `needed` holds the values that completed operations observed.
 *
 * If only one append can have produced a needed value, that append took effect, and it ran in the
 * only state that leads to the value. It then acts as a cas from that state. That previous state
 * becomes needed in turn, so chains of appends are ordered without search. Writes with an unknown
 * outcome count as possible producers too.
 *
 * If two needed values both depend on the same append, at most one of them can have existed. The
 * function then drops the steps that start from unreachable values and tries again. If there are no
 * such steps, it leaves that append unrestricted.
 */
function* forcedSteps(
  needed: ReadonlySet<number>,
  steps: readonly Step[],
  counts: ProducerCounts,
  initial: number,
): Coroutine<Map<number, Step>> {
  const byTarget = new Map<number, Step[]>();
  let iterations = 0;
  for (const step of steps) {
    if ((++iterations & slowYieldMask) === 0) yield;
    const existing = byTarget.get(step.to);
    if (existing === undefined) byTarget.set(step.to, [step]);
    else existing.push(step);
  }
  const forced = new Map<number, Step>();
  const claimedTwice = new Set<number>();
  const queue = new Set(needed);
  for (const value of queue) {
    if ((++iterations & slowYieldMask) === 0) yield;
    const producingSteps = byTarget.get(value);
    const [forcedStep] = producingSteps ?? [];
    if (forcedStep === undefined || producingSteps?.length !== 1 || value === initial) continue;
    if (counts.written.has(value) || counts.appended.get(forcedStep.piece) !== 1) continue;
    if (forced.has(forcedStep.piece)) {
      claimedTwice.add(forcedStep.piece);
      continue;
    }
    forced.set(forcedStep.piece, forcedStep);
    queue.add(forcedStep.from);
  }
  if (claimedTwice.size === 0) return forced;
  const possible = possibleSteps(steps, counts, initial);
  if (possible.length < steps.length) return yield* forcedSteps(needed, possible, counts, initial);
  for (const piece of claimedTwice) forced.delete(piece);
  return forced;
}

/** Drops the steps that start from a value that no operation can have produced. */
function possibleSteps(
  steps: readonly Step[],
  { written }: ProducerCounts,
  initial: number,
): Step[] {
  const reachable = new Set([initial, ...written.keys()]);
  for (let before = -1; before < reachable.size;) {
    before = reachable.size;
    for (const { from, to } of steps) if (reachable.has(from)) reachable.add(to);
  }
  return steps.filter(({ from }) => reachable.has(from));
}

/** Appending `piece` in state `from` leaves `to`; all are interned values. */
interface Step {
  readonly from: number;
  readonly piece: number;
  readonly to: number;
}

/**
 * Adds to `relevant` the values that lead to a relevant value by appending, and returns all such
 * steps. `relevant` and `pieces` are interned values.
 *
 * A value is relevant if an operation observes it (a get that returned it, or a cas that expects
 * it, whatever its outcome), or if appending one of the pieces makes it relevant. All other values
 * form one state, "unread". In that state every get is illegal, a cas finds another value, a put
 * has its usual effect, and an append produces an unread value again. No later operation can
 * therefore distinguish two unread values, and the number of states stays small however long the
 * strings grow.
 */
function* appendSteps(
  table: Interner,
  relevant: Set<number>,
  pieces: ReadonlySet<number>,
): Coroutine<Step[]> {
  const texts = new Map<string, number>();
  for (const piece of pieces) {
    const text = table.value(piece);
    if (typeof text === 'string') texts.set(text, piece);
  }
  const lengths = [...new Set([...texts.keys()].map((text) => text.length))];
  const steps: Step[] = [];
  let iterations = 0;
  for (const to of relevant) {
    if ((++iterations & slowYieldMask) === 0) yield;
    const whole = table.value(to);
    for (const [before, piece] of splitLastPiece(table, whole, texts, lengths, pieces)) {
      if (!sameValue(appendValue(before, table.value(piece)), whole)) continue;
      const from = table.intern(before);
      relevant.add(from);
      steps.push({ from, piece, to });
    }
  }
  return steps;
}

/** Yields every way to split `whole` into a previous value and an appended piece. */
function* splitLastPiece(
  table: Interner,
  whole: unknown,
  texts: ReadonlyMap<string, number>,
  lengths: readonly number[],
  pieces: ReadonlySet<number>,
): Iterable<readonly [before: unknown, piece: number]> {
  if (typeof whole === 'string') {
    for (const length of lengths) {
      const at = whole.length - length;
      const piece = at < 0 ? undefined : texts.get(whole.slice(at));
      if (piece === undefined) continue;
      yield [whole.slice(0, at), piece];
      if (at === 0) yield [null, piece];
    }
    return;
  }
  if (!Array.isArray(whole) || whole.length === 0) return;
  const piece = table.intern(whole.at(-1));
  if (!pieces.has(piece)) return;
  yield [whole.slice(0, -1), piece];
  if (whole.length === 1) yield [null, piece];
  if (whole.length === 2) yield [whole[0], piece];
}
