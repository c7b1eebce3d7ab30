/**
 * Explains why a key is not linearizable: one sentence, a minimal set of operations, and the
 * longest legal prefix with the reason why nothing can follow it.
 */
import { FAIL, INFO, OK, operationAt, type Columns } from '../columns.ts';
import { showValue } from '../interner.ts';
import type { Machine, Model, Partition } from '../model.ts';
import { seenByModel } from '../models/seenByModel.ts';
import type { Operation } from '../operation.ts';
import type { Decision } from '../search/decide.ts';
import { sortTurns } from '../search/partition.ts';
import { partitionIds } from '../search/partitionIds.ts';
import { betweenYields, type Turns } from '../turns.ts';
import { CoreFinder, tailMax, verdictOn, type Core } from './contradiction.ts';
import { candidates, frontierOf, type Frontier } from './frontier.ts';
import { operationText } from './operationText.ts';
import { sentence, type Describe } from './sentence.ts';

/** An operation that cannot extend the longest legal prefix, and the reason. */
export interface Refused {
  readonly operation: Operation;
  /** The operation as formatted by the model's `describe`. */
  readonly told?: string;
  readonly why: string;
}

/** The longest legal order that was found for a history with a violation. */
export interface LongestPrefix {
  /** The operations of the prefix, in order; only the last ones if it is long. */
  readonly operations: readonly Operation[];
  /** The full length of the prefix. */
  readonly placed: number;
  /** The operations as formatted by the model's `describe`. */
  readonly told?: readonly string[];
  /** The state after the prefix. */
  readonly state: string;
  /** The operations that real time allows next, and why each fails. */
  readonly refused: readonly Refused[];
}

export interface Explanation {
  readonly key: unknown;
  readonly reason: string;
  readonly operationsInvolved: readonly Operation[];
  /** The same operations, as formatted by the model's `describe`. */
  readonly told?: readonly string[];
  /** False if the set of operations could not be fully minimized. */
  readonly minimal: boolean;
  readonly longestPrefix: LongestPrefix;
}

/** Reports a violation with only its key, for when no explanation is computed. */
export function unexplained(
  columns: Columns,
  { partition }: Decision,
): Pick<Explanation, 'key' | 'reason'> {
  const key: unknown = columns.table.value(partition.key);
  const on = `operations on key ${showValue(key)}`;
  return { key, reason: `no order of the ${partition.rows.length} ${on} is legal` };
}

export function* explain(
  columns: Columns,
  failed: Decision,
  model: Model,
  withinMs: number,
): Turns<Explanation | Pick<Explanation, 'key' | 'reason'>> {
  const plain = unexplained(columns, failed);
  if (withinMs === 0) return plain;
  const describe = describing(model);
  const frontier = yield* frontierOf(columns, failed, model);
  const beginning = yield* beginningOf(columns, frontier, model, describe);
  const wrong = yield* whatIsWrong({ columns, failed, model, describe, frontier, beginning });
  const operationsInvolved = yield* operationsAt(columns, wrong.rows);
  return {
    key: plain.key,
    reason: wrong.reason,
    operationsInvolved,
    ...(model.describe === undefined ? {} : { told: operationsInvolved.map(describe) }),
    minimal: wrong.minimal,
    longestPrefix: beginning.prefix,
  };
}

/** Returns a formatter that uses the model's `describe`, and falls back to the default format. */
export function describing(model: Model): Describe {
  return (operation) => {
    try {
      const text: unknown = model.describe?.(seenByModel(operation));
      return typeof text === 'string' ? text : operationText(operation);
    } catch {
      return operationText(operation);
    }
  };
}

export interface Beginning {
  readonly prefix: LongestPrefix;
  /** The state before the last `tailMax` operations of the prefix. */
  readonly earlier: unknown;
  /** The row that produced the final state. Absent if that is the initial state. */
  readonly last?: number;
}

/** Only the last operations of a long prefix are shown, up to this many. */
const prefixShownMax = 100;

const refusedMax = 5;

/**
 * Replays the longest legal prefix to describe it and to find the states that it passes through.
 */
function* beginningOf(
  columns: Columns,
  frontier: Frontier,
  model: Model,
  describe: Describe,
): Turns<Beginning> {
  const { partition, machine, order } = frontier;
  const rowOf = (op: number): number => partition.rows[op] as number;
  let value: unknown = model.init;
  let earlier: unknown = model.init;
  let state = machine.initial;
  let changed: number | undefined;
  for (let at = 0; at < order.length; at += 1) {
    if ((at & betweenYields) === betweenYields) yield;
    if (at === order.length - tailMax) earlier = value;
    const op = order[at] as number;
    value = model.step(value, seenByModel(operationAt(columns, rowOf(op))));
    const after = machine.next(state, machine.effect[op] as number);
    if (after !== state) changed = rowOf(op);
    state = after;
  }
  const shown = model.describeState?.(value) ?? showValue(value);
  const next = candidates(partition, order).slice(0, refusedMax);
  const refused = next.map((op): Refused => {
    const operation = operationAt(columns, rowOf(op));
    const text = describe(operation);
    const why =
      machine.next(state, machine.effect[op] as number) === -1
        ? (model.whyNot?.(value, seenByModel(operation)) ??
          `impossible while the state is ${shown}`)
        : `possible here, but nothing legal can follow ${text}`;
    return { operation, ...(model.describe && { told: text }), why };
  });
  const operations = yield* operationsAt(columns, order.slice(-prefixShownMax).map(rowOf));
  const told = model.describe === undefined ? {} : { told: operations.map(describe) };
  const prefix = { operations, placed: order.length, ...told, state: shown, refused };
  return { prefix, earlier, ...(changed === undefined ? {} : { last: changed }) };
}

/** Yields regularly, because it allocates an object for each row. */
function* operationsAt(columns: Columns, rows: ArrayLike<number>): Turns<Operation[]> {
  const operations: Operation[] = [];
  for (let at = 0; at < rows.length; at += 1) {
    if ((at & betweenYields) === betweenYields) yield;
    operations.push(operationAt(columns, rows[at] as number));
  }
  return operations;
}

interface Wrong {
  readonly reason: string;
  /** Rows that form a violation on their own, in call order. */
  readonly rows: readonly number[];
  /** False if the core is large and `rows` holds only its last operations. */
  readonly minimal: boolean;
}

interface Violation {
  readonly columns: Columns;
  readonly failed: Decision;
  readonly model: Model;
  readonly describe: Describe;
  readonly frontier: Frontier;
  readonly beginning: Beginning;
}

/**
 * Names the wrong operation in one sentence, with the few operations that demonstrate it. The
 * sentence must be true of the whole history, not only of those operations: omitting a write makes
 * a correct read of it illegal.
 */
function* whatIsWrong(violation: Violation): Turns<Wrong> {
  const { columns, model, frontier, beginning } = violation;
  const finder = yield* CoreFinder.of(columns, frontier, model, beginning.earlier);
  const after = yield* failedAfterAll(violation, finder);
  const wrong = yield* asRecorded(violation, finder);
  if (after === undefined) return wrong;
  const rows = [after.row, ...wrong.rows].sort((a, b) => columns.invoke[a]! - columns.invoke[b]!);
  return { ...wrong, rows, reason: `${wrong.reason}. ${after.reason}` };
}

/** Explains the violation on the assumption that every status was recorded correctly. */
function* asRecorded(violation: Violation, finder: CoreFinder): Turns<Wrong> {
  const { columns, failed, model, describe } = violation;
  const lost = model.registers && (yield* lostAppend(columns, failed.partition));
  const { key } = failed.partition;
  const rows = Int32Array.from(lost?.rows ?? []);
  if (lost && (yield* verdictOn(columns, { key, rows }, model)) === 'violation') {
    const [read, append] = [lost.read, lost.append].map((row) => textOf(violation, row));
    const reason = `${read} does not see ${append}, which had completed`;
    return { reason, rows: lost.rows, minimal: true };
  }
  const told = sentence(columns, failed, describe);
  if (told !== undefined) return { ...told, minimal: true };
  const core = yield* finder.find();
  const reason = yield* contradiction(violation, finder, core);
  return { reason, ...(yield* selectReportedRows(violation, core)) };
}

function textOf({ columns, describe }: Violation, row: number): string {
  return describe(operationAt(columns, row));
}

/** The most operations that one sentence names. */
const namedMax = 4;

function* contradiction(violation: Violation, finder: CoreFinder, core: Core): Turns<string> {
  const { frontier, beginning } = violation;
  const blocked = frontier.partition.rows[frontier.blocked] as number;
  const { state, placed } = beginning.prefix;
  const stuck = `${textOf(violation, blocked)} is impossible while the state is ${state}`;
  const only = placed === 0 ? ', the initial state' : `, after ${summarizePrefix(beginning.prefix)}`;
  if (core.suspects.length < 2) return stuck + only;
  const alone: number[] = [];
  for (const row of core.suspects) if (yield* finder.isAloneWrong(row)) alone.push(row);
  const [one] = alone;
  if (alone.length === 1 && one === blocked) return stuck + only;
  if (alone.length === 1) {
    const what = textOf(violation, one as number);
    return `${what} is wrong: without it all others are legal, and with it ${stuck}`;
  }
  const named = (alone.length === 0 ? core.suspects : alone).slice(-namedMax);
  const texts = named.map((row) => textOf(violation, row));
  const all = `${texts.slice(0, -1).join(', ')} and ${texts.at(-1)}`;
  return `${all} cannot ${named.length === 2 ? 'both' : 'all'} be correct: without one of them the others are legal`;
}

/** Describes the prefix: by its operations if it is short, and otherwise by its length. */
function summarizePrefix({ placed, told, operations }: LongestPrefix): string {
  if (placed > 3) return `the ${placed} operations that can come before`;
  return (told ?? operations.map(operationText)).join(' and ');
}

/** Showing more operations would not help. */
const shownMax = 12;

/**
 * Selects the rows to report: the core and the writes that it read from. For a large core, selects
 * the last operations that form a violation on their own.
 */
function* selectReportedRows(
  { columns, model, frontier, beginning }: Violation,
  { rows, suspects }: Core,
): Turns<Pick<Wrong, 'rows' | 'minimal'>> {
  const { key } = frontier.partition;
  const blocked = frontier.partition.rows[frontier.blocked] as number;
  const until = columns.end[blocked] as number;
  for (let size = shownMax; ; size *= 2) {
    const few = rows.filter((row, at) => at >= rows.length - size || suspects.includes(row));
    const { last } = beginning;
    const selected = last === undefined || few.includes(last) ? few : [...few, last];
    const some = yield* withSources(columns, frontier, selected, Math.max(shownMax, selected.length) + 2);
    const verdict = yield* verdictOn(columns, { key, rows: Int32Array.from(some) }, model);
    const minimal = few.length === rows.length;
    if (verdict === 'violation') return { rows: some, minimal };
    if (!minimal) continue;
    const before = [...frontier.partition.rows].filter((row) => {
      return columns.status[row] === OK && (columns.end[row] as number) <= until;
    });
    return { rows: before.slice(-tailMax), minimal: false };
  }
}

interface FailedAfterAll {
  readonly reason: string;
  /** The row that is recorded as failed. */
  readonly row: number;
}

/**
 * The number of latest failed operations to try, and also of the latest that wrote the observed
 * value.
 */
const triedMax = 12;

/**
 * Finds a failed operation that would explain a violation had it taken effect, since timeouts are
 * often recorded as failures. This is only a possibility: if values repeat, some failed write
 * explains almost any stale read.
 */
function* failedAfterAll(
  { columns, model, describe, frontier }: Violation,
  finder: CoreFinder,
): Turns<FailedAfterAll | undefined> {
  if (!columns.status.includes(FAIL)) return undefined;
  const blocked = frontier.partition.rows[frontier.blocked] as number;
  const ids = partitionIds(columns, model);
  const until = columns.end[blocked] as number;
  const failed: number[] = [];
  for (let row = 0; row < columns.count; row += 1) {
    if (columns.status[row] !== FAIL || (columns.invoke[row] as number) > until) continue;
    if (ids === undefined || ids[row] === frontier.partition.key) failed.push(row);
  }
  const seen = columns.result[blocked] as number;
  const wrote = failed.filter((row) => columns.value[row] === seen || columns.to[row] === seen);
  const tried = new Set([...wrote.slice(-triedMax), ...failed.slice(-triedMax)]);
  if (tried.size === 0 || !(yield* finder.allows([...tried]))) return undefined;
  for (const row of tried) {
    if (!(yield* finder.allows([row]))) continue;
    const [read, write] = [blocked, row].map((each) => describe(operationAt(columns, each)));
    const reason =
      `Possibly ${read} saw the effect of ${write}, which is recorded as failed; ` +
      'record "info" only if its outcome was really unknown, as after a timeout';
    return { reason, row };
  }
  return undefined;
}

interface LostAppend {
  readonly append: number;
  readonly read: number;
  /** The rows of the read, the append and the appends that the read saw, in call order. */
  readonly rows: readonly number[];
}

/**
 * If more comparisons of a read with an append are needed, the general explanation is used instead.
 */
const comparisonsMax = 2_000_000;

/** The most appends to show of those that the read saw. The last ones are shown. */
const piecesShownMax = 12;

/**
 * Finds a get that misses a completed append, on a key that is only appended to. No order explains
 * that. The search would only report that some value cannot have been produced.
 */
function* lostAppend(columns: Columns, { rows }: Partition): Turns<LostAppend | undefined> {
  const reads: number[] = [];
  const appends: number[] = [];
  for (const row of rows) {
    const name = columns.names[columns.op[row] as number];
    if (columns.status[row] === FAIL) continue;
    if (name === 'append') appends.push(row);
    else if (name !== 'get') return undefined;
    else if (columns.status[row] !== INFO) reads.push(row);
  }
  if (reads.length * appends.length > comparisonsMax) return undefined;
  reads.sort((a, b) => (columns.end[a] as number) - (columns.end[b] as number));
  for (const read of reads) {
    yield;
    const before = (append: number): boolean =>
      (columns.end[append] as number) < (columns.invoke[read] as number);
    const append = appends.find((each) => before(each) && !holds(columns, read, each));
    if (append === undefined) continue;
    const seen = appends.filter((each) => {
      return (
        (columns.invoke[each] as number) <= (columns.end[read] as number) &&
        holds(columns, read, each)
      );
    });
    const shown = [...seen.slice(-piecesShownMax), append, read];
    shown.sort((a, b) => (columns.invoke[a] as number) - (columns.invoke[b] as number));
    return { append, read, rows: shown };
  }
  return undefined;
}

function holds({ table, result, value }: Columns, read: number, append: number): boolean {
  const whole = table.value(result[read] as number);
  const piece = table.value(value[append] as number);
  if (typeof whole === 'string' && typeof piece === 'string') return whole.includes(piece);
  if (!Array.isArray(whole)) return whole !== null;
  return whole.some((part) => table.intern(part) === value[append]);
}

interface Parts {
  readonly partition: Partition;
  readonly machine: Machine;
}

/**
 * Returns `kept` and the operations that they read from, up to a limit, in call order. An
 * operation's source is the last operation called before its return that could have produced the
 * state that it saw, or else the first that produced that state too late. A model with only a step
 * function reveals no sources, so all earlier state changes are shown if they are few. Each row
 * costs a scan of all operations.
 */
function* withSources(
  columns: Columns,
  parts: Parts,
  kept: readonly number[],
  most: number,
): Turns<number[]> {
  const before = parts.machine.known === undefined ? changesBefore(columns, parts, kept) : [];
  const both = new Set([...kept, ...before]);
  const shown = both.size <= most ? both : new Set(kept);
  const queue = [...kept];
  for (let at = 0; at < queue.length && shown.size < most; at += 1) {
    const source = yield* sourceOf(columns, parts, queue[at] as number);
    if (source === undefined || shown.has(source)) continue;
    shown.add(source);
    queue.push(source);
  }
  return [...(yield* sortTurns(Int32Array.from(shown).sort(), columns.invoke))];
}

/** Returns the rows that may have changed the state by the time the last of `kept` returned. */
function changesBefore(
  columns: Columns,
  { partition, machine }: Parts,
  kept: readonly number[],
): number[] {
  const until = kept.reduce((last, row) => Math.max(last, columns.end[row] as number), -Infinity);
  return [...partition.rows].filter((row, op) => {
    const changes = machine.pure[machine.effect[op] as number] !== 1;
    return changes && (columns.invoke[row] as number) <= until;
  });
}

function* sourceOf(columns: Columns, parts: Parts, row: number): Turns<number | undefined> {
  const { partition, machine } = parts;
  const made = makes(columns, parts, row);
  let best: number | undefined;
  let late: number | undefined;
  for (let op = 0; op < partition.rows.length; op += 1) {
    if ((op & betweenYields) === betweenYields) yield;
    const other = partition.rows[op] as number;
    if (other === row || columns.status[other] === FAIL) continue;
    if (machine.pure[machine.effect[op] as number] === 1) continue;
    if ((columns.invoke[other] as number) > (columns.end[row] as number)) {
      const sooner =
        late === undefined || (columns.invoke[other] as number) < (columns.invoke[late] as number);
      if (best === undefined && sooner && made(op)) late = other;
      continue;
    }
    if (
      best !== undefined &&
      (columns.invoke[other] as number) < (columns.invoke[best] as number)
    ) {
      continue;
    }
    if (made(op)) best = other;
  }
  return best ?? late;
}

/**
 * Returns a predicate: whether an operation of the partition could have produced the state that
 * `row` observed.
 */
function makes(columns: Columns, { partition, machine }: Parts, row: number) {
  const { known } = machine;
  if (known === undefined) {
    const seen = columns.result[row] as number;
    return (op: number): boolean =>
      seen !== 0 && columns.value[partition.rows[op] as number] === seen;
  }
  const effect = machine.effect[partition.rows.indexOf(row)] as number;
  const need = effect < 0 ? -1 : (known.needs[effect] as number);
  return (op: number): boolean => {
    const does = machine.effect[op] as number;
    if (need === -1 || does < 0) return false;
    const from = known.offset[does] as number;
    return known.made.subarray(from, known.offset[does + 1]).includes(need);
  };
}
