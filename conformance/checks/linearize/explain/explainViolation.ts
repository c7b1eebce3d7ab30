/**
 * Explains why a key is not linearizable: one sentence, a minimal set of operations, and the
 * longest legal prefix with the reason why nothing can follow it.
 *
 * The frontier is the end of that prefix, and its `blocked` operation is the first one that no
 * legal order can include. The core is a minimal set of operations that contradict each other. A
 * row is the index of an operation in the history. In a result, `told` holds operations as
 * formatted by the model's `describe`.
 */
import { FAIL, INFO, OK, locatedAt, operationAt, type Columns } from '../columns.ts';
import { showValue } from '../../../base/text/showValue.ts';
import type { CompiledModel, Machine, Model, Partition } from '../model.ts';
import { toModelOperation } from '../models/bigInts.ts';
import { StaleMachineError } from '../models/fieldTracking.ts';
import { compileMachine } from '../models/stepMachine.ts';
import { UnsoundModelError, type Operation } from '../../../project/binding/operation.ts';
import type { PartitionDecision } from '../search/decidePartition.ts';
import { sortByTimeYielding } from '../search/partition.ts';
import { partitionIds } from '../search/partitionIds.ts';
import { runUntil, yieldMask, type Coroutine } from '../coroutine.ts';
import { CoreFinder, tailMax, checkRows, type ViolationCore } from './violationCore.ts';
import { nextCandidates, findFrontier, frontierOf, type Frontier } from './frontier.ts';
import { operationText } from '../../../results/history/operationText.ts';
import type { LongestPrefix, Refused } from '../../../results/history/evidence.ts';
import { describeShortcutViolation, type Describe } from './shortcutViolation.ts';
import { initialValue } from '../models/initByKey.ts';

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
export function briefViolation(
  columns: Columns,
  { partition }: PartitionDecision,
): Pick<Explanation, 'key' | 'reason'> {
  const key: unknown = columns.table.value(partition.key);
  const subject = key === null ? 'operations' : `operations on key ${showValue(key)}`;
  return { key, reason: `no order of the ${partition.rows.length} ${subject} is legal` };
}

/** As much of an explanation as could be found, with a note if that is not all. */
type PartialExplanation = Partial<Explanation> & { readonly notes?: readonly string[] };

const timeLimitNote = 'no further explanation: the time limit or its own CPU budget was reached';

/**
 * The violation is already certain, so it is reported even if this fails or runs out of time. The
 * cheapest parts come first, and `onProgress` receives what is known after each.
 */
export function* explain(
  columns: Columns,
  decision: PartitionDecision,
  model: CompiledModel,
  isOutOfTime: () => boolean,
  onProgress: (found: PartialExplanation) => void,
): Coroutine<PartialExplanation> {
  let found: PartialExplanation = briefViolation(columns, decision);
  const add = (part: PartialExplanation): void => {
    found = { ...found, ...part };
    onProgress(found);
  };
  const describe = describerFor(model);
  const involved = function* ({ rows, minimal }: ReportedRows): Coroutine<PartialExplanation> {
    const operationsInvolved = yield* operationsAt(columns, rows);
    const descriptions = model.describe && { told: operationsInvolved.map(describe) };
    return { operationsInvolved, ...descriptions, minimal };
  };
  const onRows = function* (rows: ReportedRows): Coroutine<void> {
    add(yield* involved(rows));
  };
  const work = function* (): Coroutine<PartialExplanation> {
    const { exhaustedSearch: search, machine } = decision;
    if (search !== undefined) {
      // This takes no step of the model, and does not yield, so it needs no time from the limit.
      const state = machine.show(search.bestState);
      const why = (): string => 'no legal order continues with it';
      const longestPrefix = prefixOf(columns, frontierOf(decision, search), model, state, why);
      const blocked = describe(longestPrefix.refused[0]!.operation);
      add({ reason: `${found.reason}: none gets past ${blocked}`, longestPrefix });
    }
    const frontier = yield* findFrontier(columns, decision, model);
    const prefixInfo = yield* describePrefix(columns, frontier, model, describe);
    add({ longestPrefix: prefixInfo.prefix });
    const violation = { columns, decision, model, describe, frontier, prefixInfo, onRows };
    const diagnosis = yield* diagnose(violation);
    return { ...found, reason: diagnosis.reason, ...(yield* involved(diagnosis)) };
  };
  try {
    const explanation = yield* runUntil(isOutOfTime, work());
    return explanation ?? { ...found, notes: [timeLimitNote] };
  } catch (cause) {
    return { ...found, notes: [explanationFailureNote(cause)] };
  }
}

/** Finds only the longest legal prefix, for a violation whose reason is already known. */
export function* explainPrefix(
  columns: Columns,
  partition: Partition,
  model: CompiledModel,
  isOutOfTime: () => boolean,
): Coroutine<PartialExplanation> {
  const work = function* (): Coroutine<PartialExplanation> {
    const machine = yield* compileMachine(columns, partition, model);
    const frontier = yield* findFrontier(columns, { partition, machine }, model);
    const { prefix } = yield* describePrefix(columns, frontier, model, describerFor(model));
    return { longestPrefix: prefix };
  };
  try {
    return (yield* runUntil(isOutOfTime, work())) ?? { notes: [timeLimitNote] };
  } catch (cause) {
    return { notes: [explanationFailureNote(cause)] };
  }
}

/** Rethrows the errors that put the violation itself in doubt. */
export function explanationFailureNote(cause: unknown): string {
  if (cause instanceof StaleMachineError || cause instanceof UnsoundModelError) throw cause;
  return `no further explanation: ${cause instanceof Error ? cause.message : String(cause)}`;
}

/** Returns a formatter that uses the model's `describe`, and falls back to the default format. */
export function describerFor(model: Model): Describe {
  return (operation) => {
    try {
      const text: unknown = model.describe?.(toModelOperation(operation));
      return typeof text === 'string' ? text : operationText(operation);
    } catch {
      return operationText(operation);
    }
  };
}

export interface PrefixInfo {
  readonly prefix: LongestPrefix;
  /** The state before the last `tailMax` operations of the prefix. */
  readonly stateBeforeTail: unknown;
  /** The row that produced the final state. Absent if that is the initial state. */
  readonly lastChangeRow?: number;
}

/** Only the last operations of a long prefix are shown, up to this many. */
const prefixShownMax = 100;

const refusedMax = 5;

/**
 * Replays the longest legal prefix to describe it and to find the states that it passes through.
 */
function* describePrefix(
  columns: Columns,
  frontier: Frontier,
  model: CompiledModel,
  describe: Describe,
): Coroutine<PrefixInfo> {
  const { partition, machine, order } = frontier;
  const rowOf = (op: number): number => partition.rows[op] as number;
  let value = initialValue(model.init, columns.table.value(partition.key));
  let stateBeforeTail = value;
  let state = machine.initial;
  let changedRow: number | undefined;
  for (let index = 0; index < order.length; index += 1) {
    if ((index & yieldMask) === yieldMask) yield;
    if (index === order.length - tailMax) stateBeforeTail = value;
    const op = order[index] as number;
    value = model.step(value, toModelOperation(operationAt(columns, rowOf(op))));
    const nextState = machine.next(state, machine.effect[op] as number);
    if (nextState !== state) changedRow = rowOf(op);
    state = nextState;
  }
  const stateText = model.describeState?.(value) ?? showValue(value);
  const prefix = prefixOf(columns, frontier, model, stateText, (op, operation) =>
    machine.next(state, machine.effect[op] as number) === -1
      ? (model.whyNot?.(value, toModelOperation(operation)) ??
        `impossible while the state is ${stateText}`)
      : `possible here, but nothing legal can follow ${describe(operation)}`,
  );
  return {
    prefix,
    stateBeforeTail,
    ...(changedRow === undefined ? {} : { lastChangeRow: changedRow }),
  };
}

function prefixOf(
  columns: Columns,
  { partition, order }: Frontier,
  model: CompiledModel,
  state: string,
  whyRefused: (op: number, operation: Operation) => string,
): LongestPrefix {
  const describe = describerFor(model);
  const operationOf = (op: number): Operation => locatedAt(columns, partition.rows[op] as number);
  const candidates = nextCandidates(partition, order).slice(0, refusedMax);
  const refused = candidates.map((op): Refused => {
    const operation = operationOf(op);
    const description = model.describe && { told: describe(operation) };
    return { operation, ...description, why: whyRefused(op, operation) };
  });
  const operations = Array.from(order.slice(-prefixShownMax), operationOf);
  const descriptions = model.describe && { told: operations.map(describe) };
  return { operations, placed: order.length, ...descriptions, state, refused };
}

/** Yields regularly, because it allocates an object for each row. */
function* operationsAt(columns: Columns, rows: ArrayLike<number>): Coroutine<Operation[]> {
  const operations: Operation[] = [];
  for (let index = 0; index < rows.length; index += 1) {
    if ((index & yieldMask) === yieldMask) yield;
    operations.push(locatedAt(columns, rows[index] as number));
  }
  return operations;
}

interface Diagnosis {
  readonly reason: string;
  /** Rows that form a violation on their own, in call order. */
  readonly rows: readonly number[];
  /** False if the core is large and `rows` holds only its last operations. */
  readonly minimal: boolean;
}

type ReportedRows = Pick<Diagnosis, 'rows' | 'minimal'>;

interface Violation {
  readonly columns: Columns;
  readonly decision: PartitionDecision;
  readonly model: CompiledModel;
  readonly describe: Describe;
  readonly frontier: Frontier;
  readonly prefixInfo: PrefixInfo;
  /** Receives the rows before the reason is sought, which may check the whole key many times. */
  readonly onRows: (rows: ReportedRows) => Coroutine<void>;
}

/**
 * Names the wrong operation in one sentence, with the few operations that demonstrate it. The
 * sentence must be true of the whole history, not only of those operations, because a correct read
 * looks illegal once the write that it read from is omitted.
 */
function* diagnose(violation: Violation): Coroutine<Diagnosis> {
  const { columns, model, frontier, prefixInfo } = violation;
  const finder = yield* CoreFinder.create(columns, frontier, model, prefixInfo.stateBeforeTail);
  const misrecorded = yield* findMisrecordedFailure(violation, finder);
  const diagnosis = yield* diagnoseAsRecorded(violation, finder);
  if (misrecorded === undefined) return diagnosis;
  const rows = [misrecorded.row, ...diagnosis.rows].sort(
    (a, b) => columns.invoke[a]! - columns.invoke[b]!,
  );
  return { ...diagnosis, rows, reason: `${diagnosis.reason}. ${misrecorded.reason}` };
}

/** Explains the violation on the assumption that every status was recorded correctly. */
function* diagnoseAsRecorded(violation: Violation, finder: CoreFinder): Coroutine<Diagnosis> {
  const { columns, decision, model, describe } = violation;
  const lostAppend =
    model.shortcuts.registers && (yield* findLostAppend(columns, decision.partition));
  const { key } = decision.partition;
  const rows = Int32Array.from(lostAppend?.rows ?? []);
  if (lostAppend && (yield* checkRows(columns, { key, rows }, model)) === 'violation') {
    const [read, append] = [lostAppend.read, lostAppend.append].map((row) =>
      textOf(violation, row),
    );
    const reason = `${read} does not see ${append}, which had completed`;
    return { reason, rows: lostAppend.rows, minimal: true };
  }
  const shortcut = describeShortcutViolation(columns, decision, describe);
  if (shortcut !== undefined) return { ...shortcut, minimal: true };
  const core = yield* finder.find();
  const reported = yield* selectReportedRows(violation, core);
  yield* violation.onRows(reported);
  return { reason: yield* describeCore(violation, finder, core), ...reported };
}

function textOf({ columns, describe }: Violation, row: number): string {
  return describe(locatedAt(columns, row));
}

/** The most operations that one sentence names. */
const namedOperationsMax = 4;

function* describeCore(
  violation: Violation,
  finder: CoreFinder,
  core: ViolationCore,
): Coroutine<string> {
  const { frontier, prefixInfo } = violation;
  const blockedRow = frontier.partition.rows[frontier.blocked] as number;
  const { state, placed: prefixLength } = prefixInfo.prefix;
  const blockedText = `${textOf(violation, blockedRow)} is impossible while the state is ${state}`;
  const context =
    prefixLength === 0 ? ', the initial state' : `, after ${summarizePrefix(prefixInfo.prefix)}`;
  if (core.suspects.length < 2) return blockedText + context;
  const soleCauses: number[] = [];
  for (const row of core.suspects) if (yield* finder.isSoleCause(row)) soleCauses.push(row);
  const [cause] = soleCauses;
  if (soleCauses.length === 1 && cause === blockedRow) return blockedText + context;
  if (soleCauses.length === 1) {
    const causeText = textOf(violation, cause as number);
    return `${causeText} is wrong: without it all others are legal, and with it ${blockedText}`;
  }
  const namedRows = (soleCauses.length === 0 ? core.suspects : soleCauses).slice(
    -namedOperationsMax,
  );
  const texts = namedRows.map((row) => textOf(violation, row));
  const operationList = `${texts.slice(0, -1).join(', ')} and ${texts.at(-1)}`;
  return `${operationList} cannot ${namedRows.length === 2 ? 'both' : 'all'} be correct: without one of them the others are legal`;
}

/**
 * Describes the prefix: by its operations if it is short, and otherwise by its length (`placed`).
 */
function summarizePrefix({
  placed: prefixLength,
  told: descriptions,
  operations,
}: LongestPrefix): string {
  if (prefixLength > 3) return `the ${prefixLength} operations that can come before`;
  return (descriptions ?? operations.map(operationText)).join(' and ');
}

/** The number of operations that the report first tries to limit itself to. */
const shownMax = 12;

/**
 * Selects the rows to report: the core (a minimal set of contradictory operations) and the writes
 * that it read from. For a large core, selects the last operations that form a violation on their
 * own.
 */
function* selectReportedRows(
  { columns, model, frontier, prefixInfo }: Violation,
  { rows, suspects }: ViolationCore,
): Coroutine<ReportedRows> {
  const { key } = frontier.partition;
  const blockedRow = frontier.partition.rows[frontier.blocked] as number;
  const cutoffTime = columns.end[blockedRow] as number;
  for (let size = shownMax; ; size *= 2) {
    const latestRows = rows.filter(
      (row, index) => index >= rows.length - size || suspects.includes(row),
    );
    const { lastChangeRow } = prefixInfo;
    const selected =
      lastChangeRow === undefined || latestRows.includes(lastChangeRow)
        ? latestRows
        : [...latestRows, lastChangeRow];
    const reported = yield* withSources(
      columns,
      frontier,
      selected,
      Math.max(shownMax, selected.length) + 2,
    );
    const verdict = yield* checkRows(columns, { key, rows: Int32Array.from(reported) }, model);
    const minimal = latestRows.length === rows.length;
    if (verdict === 'violation') return { rows: reported, minimal };
    if (!minimal) continue;
    const earlierRows = [...frontier.partition.rows].filter((row) => {
      return columns.status[row] === OK && (columns.end[row] as number) <= cutoffTime;
    });
    return { rows: earlierRows.slice(-tailMax), minimal: false };
  }
}

interface MisrecordedFailure {
  readonly reason: string;
  /** The row that is recorded as failed. */
  readonly row: number;
}

/**
 * The search for a misrecorded failure tries this many of the latest failed operations, and as many
 * of the latest failed writes of the observed value.
 */
const failedCandidatesMax = 12;

/**
 * Finds a failed operation that would explain a violation had it taken effect, since timeouts are
 * often recorded as failures. This is only a possibility: if values repeat, some failed write
 * explains almost any stale read.
 */
function* findMisrecordedFailure(
  { columns, model, describe, frontier }: Violation,
  finder: CoreFinder,
): Coroutine<MisrecordedFailure | undefined> {
  if (!columns.status.includes(FAIL)) return undefined;
  const blockedRow = frontier.partition.rows[frontier.blocked] as number;
  const ids = partitionIds(columns, model);
  const cutoffTime = columns.end[blockedRow] as number;
  const failedRows: number[] = [];
  for (let row = 0; row < columns.count; row += 1) {
    if (columns.status[row] !== FAIL || (columns.invoke[row] as number) > cutoffTime) continue;
    if (ids === undefined || ids[row] === frontier.partition.key) failedRows.push(row);
  }
  const observedValueId = columns.result[blockedRow] as number;
  const matchingWrites = failedRows.filter(
    (row) => columns.value[row] === observedValueId || columns.to[row] === observedValueId,
  );
  const suspects = new Set([
    ...matchingWrites.slice(-failedCandidatesMax),
    ...failedRows.slice(-failedCandidatesMax),
  ]);
  if (suspects.size === 0 || !(yield* finder.isLegalIfApplied([...suspects]))) return undefined;
  for (const row of suspects) {
    if (!(yield* finder.isLegalIfApplied([row]))) continue;
    const [read, write] = [blockedRow, row].map((each) => describe(locatedAt(columns, each)));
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

/** The maximum number of appends to show for a read. The latest ones are shown. */
const appendsShownMax = 12;

/**
 * Finds a get that misses a completed append, on a key that is only appended to. No order explains
 * that. The search would only report that some value cannot have been produced.
 */
function* findLostAppend(columns: Columns, { rows }: Partition): Coroutine<LostAppend | undefined> {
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
    const endedBeforeRead = (append: number): boolean =>
      (columns.end[append] as number) < (columns.invoke[read] as number);
    const append = appends.find(
      (each) => endedBeforeRead(each) && !readContainsAppend(columns, read, each),
    );
    if (append === undefined) continue;
    const seenAppends = appends.filter((each) => {
      return (
        (columns.invoke[each] as number) <= (columns.end[read] as number) &&
        readContainsAppend(columns, read, each)
      );
    });
    const shown = [...seenAppends.slice(-appendsShownMax), append, read];
    shown.sort((a, b) => (columns.invoke[a] as number) - (columns.invoke[b] as number));
    return { append, read, rows: shown };
  }
  return undefined;
}

function readContainsAppend(
  { table, result, value }: Columns,
  read: number,
  append: number,
): boolean {
  const readValue = table.value(result[read] as number);
  const appendedValue = table.value(value[append] as number);
  if (typeof readValue === 'string' && typeof appendedValue === 'string')
    return readValue.includes(appendedValue);
  if (!Array.isArray(readValue)) return readValue !== null;
  return readValue.some((part) => table.intern(part) === value[append]);
}

interface PartitionMachine {
  readonly partition: Partition;
  readonly machine: Machine;
}

/**
 * Returns the `required` rows and the operations that they read from, up to a limit, in call order.
 *
 * An operation's source is the last operation called before its return that could have produced the
 * state that it saw. If there is none, the source is the first operation that produced that state
 * later. A model with only a step function reveals no sources (`machine.known` is undefined), so
 * all earlier state changes are shown if they are few. Each row costs a scan of all operations.
 */
function* withSources(
  columns: Columns,
  compiled: PartitionMachine,
  required: readonly number[],
  limit: number,
): Coroutine<number[]> {
  const earlierChanges =
    compiled.machine.known === undefined ? changesBefore(columns, compiled, required) : [];
  const combined = new Set([...required, ...earlierChanges]);
  const shown = combined.size <= limit ? combined : new Set(required);
  const queue = [...required];
  for (let index = 0; index < queue.length && shown.size < limit; index += 1) {
    const source = yield* sourceOf(columns, compiled, queue[index] as number);
    if (source === undefined || shown.has(source)) continue;
    shown.add(source);
    queue.push(source);
  }
  return [...(yield* sortByTimeYielding(Int32Array.from(shown).sort(), columns.invoke))];
}

/** Returns the rows that may have changed the state by the time the last of `required` returned. */
function changesBefore(
  columns: Columns,
  { partition, machine }: PartitionMachine,
  required: readonly number[],
): number[] {
  const cutoffTime = required.reduce(
    (last, row) => Math.max(last, columns.end[row] as number),
    -Infinity,
  );
  return [...partition.rows].filter((row, op) => {
    const changesState = machine.pure[machine.effect[op] as number] !== 1;
    return changesState && (columns.invoke[row] as number) <= cutoffTime;
  });
}

function* sourceOf(
  columns: Columns,
  compiled: PartitionMachine,
  row: number,
): Coroutine<number | undefined> {
  const { partition, machine } = compiled;
  const isSource = sourcePredicate(columns, compiled, row);
  let best: number | undefined;
  let firstTooLate: number | undefined;
  for (let op = 0; op < partition.rows.length; op += 1) {
    if ((op & yieldMask) === yieldMask) yield;
    const other = partition.rows[op] as number;
    if (other === row || columns.status[other] === FAIL) continue;
    if (machine.pure[machine.effect[op] as number] === 1) continue;
    if ((columns.invoke[other] as number) > (columns.end[row] as number)) {
      const isEarlier =
        firstTooLate === undefined ||
        (columns.invoke[other] as number) < (columns.invoke[firstTooLate] as number);
      if (best === undefined && isEarlier && isSource(op)) firstTooLate = other;
      continue;
    }
    if (
      best !== undefined &&
      (columns.invoke[other] as number) < (columns.invoke[best] as number)
    ) {
      continue;
    }
    if (isSource(op)) best = other;
  }
  return best ?? firstTooLate;
}

/**
 * Returns a predicate: whether an operation of the partition could have produced the state that
 * `row` observed. `machine.known` lists, for each kind of operation, the state that it requires and
 * the states that it can produce.
 */
function sourcePredicate(columns: Columns, { partition, machine }: PartitionMachine, row: number) {
  const { known } = machine;
  if (known === undefined) {
    const observedValueId = columns.result[row] as number;
    return (op: number): boolean =>
      observedValueId !== 0 && columns.value[partition.rows[op] as number] === observedValueId;
  }
  const effect = machine.effect[partition.rows.indexOf(row)] as number;
  const neededState = effect < 0 ? -1 : (known.needs[effect] as number);
  return (op: number): boolean => {
    const candidateEffect = machine.effect[op] as number;
    if (neededState === -1 || candidateEffect < 0) return false;
    const from = known.offset[candidateEffect] as number;
    return known.made.subarray(from, known.offset[candidateEffect + 1]).includes(neededState);
  };
}
