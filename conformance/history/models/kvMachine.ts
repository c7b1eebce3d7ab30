/**
 * Compiles one key of the key-value or register model to a `Machine` on integers. There is one
 * state for each relevant value (see `appendSteps`), and one "unread" state for all other values.
 * Effects are numbered in this order: put v, get v, failed cas on v, append of a piece (an appended
 * value), and cas of a pair. A delete is a put of the missing value. Operations with the same
 * effect differ only in their timing.
 */
import { INFO, type Columns } from '../columns.ts';
import { sameValue, showValue, type Interner } from '../interner.ts';
import type { KnownEffects, Machine, Partition, RegisterKind, Registers, Start } from '../model.ts';
import { HistoryError } from '../operation.ts';
import { betweenPieces, betweenYields, type Turns } from '../turns.ts';
import { appended } from './kv.ts';

interface RegisterDialect extends Registers {
  /** If true, an append is not restricted to the one step that the reads allow. */
  readonly plain?: boolean;
  /**
   * A zeroed array at least as long as the value table. Compilation uses it and then zeroes it
   * again.
   */
  readonly scratch: { zeros: Int32Array };
}

/** One zeroed scratch column per check, shared by the machines of its keys. */
const scratches = new WeakMap<object, { zeros: Int32Array }>();

function scratchOf(columns: Columns): { zeros: Int32Array } {
  const there = scratches.get(columns) ?? { zeros: new Int32Array(0) };
  scratches.set(columns, there);
  return there;
}

export function registerMachine(
  columns: Columns,
  partition: Partition,
  registers: Registers,
  start: Start = {},
): Turns<Machine> {
  const dialect = { ...registers, scratch: scratchOf(columns), ...start };
  return KvMachine.compile(columns, partition, dialect);
}

/** The effect of a get with an unknown outcome, which the search never tries. */
const none = -1;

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
  readonly #seen = new Set<number>();
  /** Maps state * piece count + piece to the next state, if that state is relevant. */
  readonly #appends = new Map<number, number>();
  readonly #from: number[] = [];
  readonly #to: number[] = [];
  readonly #pairs = new Map<number, number>();

  private constructor(columns: Columns, { kinds, missing }: RegisterDialect) {
    this.#missing = columns.table.intern(missing);
    this.#columns = columns;
    this.#kinds = columns.names.map((name) => kinds[name]);
  }

  static *compile(
    columns: Columns,
    partition: Partition,
    dialect: RegisterDialect,
  ): Turns<KvMachine> {
    const machine = new KvMachine(columns, dialect);
    yield* machine.#compile(partition, dialect);
    return machine;
  }

  /**
   * The scratch array may be in use across a yield, so the caller must compile the keys of a
   * history one at a time.
   */
  *#compile(partition: Partition, dialect: RegisterDialect): Turns<void> {
    const { scratch } = dialect;
    const columns = this.#columns;
    const init = columns.table.intern(dialect.init);
    const { table } = columns;
    if (scratch.zeros.length < table.size) scratch.zeros = new Int32Array(2 * table.size);
    let values = yield* this.#look(partition, scratch.zeros);
    let steps: Step[] = [];
    if (this.#pieces.size > 0) {
      const relevant = new Set(values);
      steps = yield* appendSteps(table, relevant, new Set(this.#pieces.keys()));
      values = [...relevant];
    }
    this.#values = values;
    this.#unread = values.length;
    const locals = this.#locals(scratch);
    this.initial = this.#local(locals, init);
    this.#appendBase = 3 * (this.#unread + 1);
    this.#casBase = this.#appendBase + this.#pieces.size;
    for (const { from, piece, to } of steps) {
      this.#seen.add(piece);
      const key = this.#local(locals, from) * this.#pieces.size + this.#piece(piece);
      this.#appends.set(key, this.#local(locals, to));
    }
    const free = steps.length === 0 || dialect.plain === true;
    const forced = free ? undefined : yield* this.#forced(partition, steps, init);
    this.effect = new Int32Array(partition.rows.length);
    for (let op = 0; op < this.effect.length; op += 1) {
      if ((op & betweenYields) === betweenYields) yield;
      this.effect[op] = this.#effectOf(partition.rows[op] as number, locals, forced);
    }
    for (const value of this.#values) locals[value] = 0;
    const reads = this.#unread + 1;
    this.pure = new Uint8Array(this.#casBase + this.#from.length).fill(1, reads, 3 * reads);
    this.known = yield* this.#facts();
  }

  next(state: number, effect: number): number {
    const count = this.#unread + 1;
    if (effect < count) return effect;
    if (effect < 2 * count) return state === effect - count ? state : -1;
    if (effect < 3 * count) return state === effect - 2 * count ? -1 : state;
    if (effect < this.#casBase) {
      const key = state * this.#pieces.size + effect - this.#appendBase;
      return this.#appends.get(key) ?? this.#unread;
    }
    const pair = effect - this.#casBase;
    return this.#from[pair] === state ? (this.#to[pair] as number) : -1;
  }

  show(state: number): string {
    if (state === this.#unread) return 'a value that is never read';
    return showValue(this.#columns.table.value(this.#values[state] as number));
  }

  /**
   * Fills the scratch array with the state + 1 of each relevant interned value. Other entries
   * remain 0.
   */
  #locals(scratch: { zeros: Int32Array }): Int32Array {
    const { size } = this.#columns.table;
    if (scratch.zeros.length < size) scratch.zeros = new Int32Array(size + (size >> 2));
    for (let local = 0; local < this.#values.length; local += 1) {
      scratch.zeros[this.#values[local] as number] = local + 1;
    }
    return scratch.zeros;
  }

  #local(locals: Int32Array, value: number): number {
    const there = locals[value] as number;
    return there === 0 ? this.#unread : there - 1;
  }

  #piece(value: number): number {
    return this.#pieces.get(value) as number;
  }

  /**
   * Returns the values that operations observe, and marks them in `seen`. Also collects the
   * appended pieces.
   */
  *#look(partition: Partition, seen: Int32Array): Turns<number[]> {
    const { value, result, op, status } = this.#columns;
    const values: number[] = [];
    const { rows } = partition;
    for (let at = 0; at < rows.length; at += 1) {
      if ((at & betweenYields) === betweenYields) yield;
      const row = rows[at] as number;
      const kind = this.#kinds[op[row] as number];
      if (kind === 'append') {
        const piece = value[row] as number;
        if (!this.#pieces.has(piece)) this.#pieces.set(piece, this.#pieces.size);
        continue;
      }
      if (kind !== 'cas' && (kind !== 'get' || status[row] === INFO)) continue;
      const looked = (kind === 'get' ? result[row] : value[row]) as number;
      if (seen[looked] !== 0) continue;
      seen[looked] = 1;
      values.push(looked);
    }
    return values;
  }

  /** Finds the appends that can only be one particular step, and returns those steps by piece. */
  *#forced(partition: Partition, steps: readonly Step[], init: number): Turns<Map<number, Step>> {
    const { value, to, result, op, status, table } = this.#columns;
    const needed = new Set<number>();
    const written = new Map<number, number>();
    const pieces = new Map<number, number>();
    const count = (counts: Map<number, number>, id: number | undefined): void => {
      counts.set(id as number, (counts.get(id as number) ?? 0) + 1);
    };
    for (let at = 0; at < partition.rows.length; at += 1) {
      if ((at & betweenYields) === betweenYields) yield;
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
    return yield* onlySteps(needed, steps, { written, appended: pieces }, init);
  }

  #effectOf(row: number, locals: Int32Array, forced: Map<number, Step> | undefined): number {
    const { value, to, result, op, status, table } = this.#columns;
    const kind = this.#kinds[op[row] as number];
    const count = this.#unread + 1;
    const of = (id: number | undefined): number => this.#local(locals, id as number);
    if (kind === 'put') return of(value[row]);
    if (kind === 'delete') return of(this.#missing);
    if (kind === 'append') {
      const piece = value[row] as number;
      const only = forced?.get(piece);
      if (only !== undefined) return this.#pair(of(only.from), of(only.to));
      return this.#seen.has(piece) ? this.#appendBase + this.#piece(piece) : this.#unread;
    }
    if (kind === 'get') return status[row] === INFO ? none : count + of(result[row]);
    const outcome = table.value(result[row] as number);
    if (status[row] !== INFO && outcome !== true) {
      if (outcome === false) return 2 * count + of(value[row]);
      throw new HistoryError(`operation ${row}: the result of cas must be true or false`);
    }
    return this.#pair(of(value[row]), of(to[row]));
  }

  #pair(from: number, to: number): number {
    const key = from * (this.#unread + 1) + to;
    const seen = this.#pairs.get(key);
    if (seen !== undefined) return seen;
    this.#from.push(from);
    const effect = this.#casBase + this.#to.push(to) - 1;
    this.#pairs.set(key, effect);
    return effect;
  }

  *#facts(): Turns<KnownEffects> {
    const states = this.#unread + 1;
    const count = this.pure.length;
    const needs = new Int32Array(count).fill(-1);
    const sets = new Int32Array(count).fill(-1);
    for (let v = 0; v < states; v += 1) {
      sets[v] = v;
      needs[states + v] = v;
    }
    needs.set(this.#from, this.#casBase);
    sets.set(this.#to, this.#casBase);
    const observes = new Uint8Array(count).fill(1, 2 * states, 3 * states);
    const steps: [from: number, to: number][][] = Array.from(this.#pieces, () => []);
    for (const [key, to] of this.#appends) {
      steps[key % steps.length]?.push([Math.floor(key / steps.length), to]);
    }
    const offset = new Int32Array(count + 1);
    const made = new Int32Array(states + this.#appends.size + this.#to.length);
    const madeFrom = new Int32Array(made.length);
    let filled = 0;
    const add = (to: number, from: number): void => {
      made[filled] = to;
      madeFrom[filled] = from;
      filled += 1;
    };
    for (let effect = 0; effect < count; effect += 1) {
      if ((effect & betweenYields) === betweenYields) yield;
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

interface MakerCounts {
  /** For each interned value, the number of puts and cas operations that may have written it. */
  readonly written: ReadonlyMap<number, number>;
  /** For each interned piece, the number of operations that append it. */
  readonly appended: ReadonlyMap<number, number>;
}

/**
 * Maps each appended piece to the step that its only append must be.
 *
 * If only one append can have produced a value that a definite operation needs, it took effect, and
 * from the one state that leads there. It then acts as a cas, which is illegal anywhere else. Its
 * previous state is needed in turn, so chains of appends are ordered without search. Writes with an
 * unknown outcome count as producers too.
 *
 * If two needed values can only come from the same append, one of them never existed. Steps from
 * unreachable values may show which.
 */
function* onlySteps(
  needed: ReadonlySet<number>,
  steps: readonly Step[],
  counts: MakerCounts,
  initial: number,
): Turns<Map<number, Step>> {
  const byTarget = new Map<number, Step[]>();
  let looked = 0;
  for (const step of steps) {
    if ((++looked & betweenPieces) === 0) yield;
    const there = byTarget.get(step.to);
    if (there === undefined) byTarget.set(step.to, [step]);
    else there.push(step);
  }
  const forced = new Map<number, Step>();
  const claimedTwice = new Set<number>();
  const queue = new Set(needed);
  for (const value of queue) {
    if ((++looked & betweenPieces) === 0) yield;
    const ways = byTarget.get(value);
    const [only] = ways ?? [];
    if (only === undefined || ways?.length !== 1 || value === initial) continue;
    if (counts.written.has(value) || counts.appended.get(only.piece) !== 1) continue;
    if (forced.has(only.piece)) {
      claimedTwice.add(only.piece);
      continue;
    }
    forced.set(only.piece, only);
    queue.add(only.from);
  }
  if (claimedTwice.size === 0) return forced;
  const possible = possibleSteps(steps, counts, initial);
  if (possible.length < steps.length) return yield* onlySteps(needed, possible, counts, initial);
  for (const piece of claimedTwice) forced.delete(piece);
  return forced;
}

/** Drops the steps that start from a value that no operation can have produced. */
function possibleSteps(steps: readonly Step[], { written }: MakerCounts, initial: number): Step[] {
  const left = new Set([initial, ...written.keys()]);
  for (let before = -1; before < left.size;) {
    before = left.size;
    for (const { from, to } of steps) if (left.has(from)) left.add(to);
  }
  return steps.filter(({ from }) => left.has(from));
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
): Turns<Step[]> {
  const texts = new Map<string, number>();
  for (const piece of pieces) {
    const text = table.value(piece);
    if (typeof text === 'string') texts.set(text, piece);
  }
  const lengths = [...new Set([...texts.keys()].map((text) => text.length))];
  const steps: Step[] = [];
  let looked = 0;
  for (const to of relevant) {
    if ((++looked & betweenPieces) === 0) yield;
    const whole = table.value(to);
    for (const [before, piece] of lastPieces(table, whole, texts, lengths, pieces)) {
      if (!sameValue(appended(before, table.value(piece)), whole)) continue;
      const from = table.intern(before);
      relevant.add(from);
      steps.push({ from, piece, to });
    }
  }
  return steps;
}

/** Yields every way to split `whole` into a previous value and an appended piece. */
function* lastPieces(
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
