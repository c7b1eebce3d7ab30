/**
 * Finds out whether a pass rests on something that the checker assumed in the history's favour. The
 * history is checked again without each assumption, and a violation then is a gap.
 *
 * For example, `put(k, 2)` at [3,3] and `get(k) = 1` at [3,3] count as concurrent. If the put came
 * first, as the file says, the read is stale, and only a finer clock can tell.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { checkHistory } from './checkHistory.ts';
import { FAIL, INFO, OK, operationAt, type Columns } from './columns.ts';
import { dependsOnProcesses, dependsOnRealTime, type Consistency } from './consistency.ts';
import { nowMs } from './coroutine.ts';
import { withGaps } from './evidence.ts';
import { sameValue } from './interner.ts';
import { showValue } from '../../base/text/showValue.ts';
import type { CheckedHistory } from './linearizability.ts';
import type { CompiledModel } from './model.ts';
import { toModelOperation } from './models/bigInts.ts';
import { fieldsAccessedBy } from './models/fieldTracking.ts';
import { guardModel } from './models/guardedModel.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { compileModel } from './models/compileModel.ts';

interface Check {
  readonly columns: Columns;
  readonly model: CompiledModel;
  readonly consistency: Consistency;
}

interface Assumption {
  /** Default: `decisive-assumption`. */
  readonly id?: Gap['id'];
  readonly name: string;
  /** Completes "the history is consistent only if". */
  readonly text: string;
  readonly next: string;
  /** Returns what changes without the assumption, or undefined if the check does not make it. */
  readonly without: (check: Check) => Partial<Check> | undefined;
}

const assumptions: readonly Assumption[] = [
  {
    name: 'ties',
    text: 'operations with equal timestamps overlapped',
    next: 'Record the times of calls and responses with a finer clock.',
    without: withoutTies,
  },
  {
    name: 'positions',
    text: 'writes are ordered by "position", against the order of their times',
    next: 'Record a position that grows with every write, also across restarts and log segments.',
    without: withoutPositions,
  },
  {
    name: 'outcomes',
    text: 'a call with the status "info" took effect; it may be a refusal, as none is recorded',
    next: 'Record an abort or a refusal as "fail", and use "info" only if the outcome is unknown.',
    without: withRefusals,
  },
  {
    name: 'partitions',
    text: "operations on one key are independent, as the model's partition says",
    next: 'Return the same partition for all operations that can affect each other.',
    without: withWholeKeys,
  },
  {
    id: 'mixed-types',
    name: 'spellings',
    text: 'keys or processes that differ only in type, case or white space are distinct',
    next: 'Record each key and process in one way.',
    without: withOneSpelling,
  },
];

/** A longer history is checked only once. */
const operationsMax = 20_000;
const recheckMsMax = 5000;
const extraStepsMax = 10_000;

interface Budget {
  /** How long the check took. */
  readonly spentMs: number;
  readonly limitMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Revises the gaps of `result`, the pass of `check`. A second check that does not finish changes nothing. */
export async function withAssumptionsChecked(
  check: Check,
  result: CheckedHistory,
  { spentMs, limitMs = Infinity, signal }: Budget,
): Promise<CheckedHistory> {
  // Most of the limit stays unused, because a model that overruns it loses its pass.
  const budgetMs = Math.min(recheckMsMax, limitMs / 4);
  if (check.columns.count > operationsMax || spentMs > budgetMs)
    return withGaps(result, similarNameNotes(check));
  const deadlineMs = nowMs() + budgetMs;
  const options = {
    maxSteps: result.steps + extraStepsMax,
    explainMs: 0,
    ...(signal && { signal }),
  };
  const gaps: Gap[] = [];
  let earlier = result.gaps;
  for (const { id = 'decisive-assumption', name, text, next, without } of assumptions) {
    if (nowMs() >= deadlineMs) break;
    try {
      const change = without(check);
      if (change === undefined) continue;
      const { columns, model, consistency } = { ...check, ...change };
      const limits = { ...options, limitMs: deadlineMs - nowMs() };
      const {
        verdict,
        key = null,
        ...other
      } = await checkHistory(columns, model, consistency, limits);
      if (name === 'ties' && earlier.some(lacksOrder)) {
        const isNote = verdict === 'ok' && !other.gaps.some(lacksOrder);
        earlier = earlier.map((each) => (isNote && lacksOrder(each) ? { ...each, isNote } : each));
        continue;
      }
      if (verdict !== 'violation') continue;
      const part = key === null ? 'the history' : `the key ${showValue(key)}`;
      gaps.push(gap(id, `${part} is consistent only if ${text}`, { name, next }));
    } catch (cause) {
      // A model need not be defined for a history that was never recorded.
      if (!(cause instanceof HistoryError)) throw cause;
    }
  }
  return withGaps({ ...result, gaps: earlier }, gaps);
}

const lacksOrder = ({ id }: Gap): boolean => id === 'no-real-time-order';

/** Without a second check, similar names in the first operations remain a suspicion. */
function similarNameNotes({ columns, ...check }: Check): Gap[] {
  const head = (name: 'key' | 'process' | 'value') => columns[name].subarray(0, operationsMax);
  const first = { ...columns, key: head('key'), process: head('process'), value: head('value') };
  if (withOneSpelling({ ...check, columns: first }) === undefined) return [];
  const text = 'some keys or processes differ only in type, case or white space';
  return [gap('mixed-types', text, { name: 'spellings', isNote: true })];
}

/** Reads `7` and `"7"`, or `"k"` and `"K "`, as one key or process. */
function withOneSpelling({ columns, consistency }: Check): Partial<Check> | undefined {
  const { table, names, op } = columns;
  const firstByText = new Map<string, unknown>();
  let hasMerged = false;
  const respelled = (name: unknown, role = 'key'): unknown => {
    if (typeof name !== 'string' && typeof name !== 'number') return name;
    const text = `${role} ${String(name).trim().normalize().toLowerCase()}`;
    if (!firstByText.has(text)) firstByText.set(text, name);
    hasMerged ||= firstByText.get(text) !== name;
    return firstByText.get(text);
  };
  const key = columns.key.map((id) => table.intern(respelled(table.value(id))));
  const process = dependsOnProcesses(consistency)
    ? columns.process.map((id) => table.intern(respelled(table.value(id), 'process')))
    : columns.process;
  const value = columns.value.map((id, row) => {
    const steps = table.value(id);
    if (names[op[row]!] !== 'txn' || !Array.isArray(steps) || !steps.every(Array.isArray))
      return id;
    return table.intern(
      steps.map((step) => step.map((each, at) => (at === 1 ? respelled(each) : each))),
    );
  });
  return hasMerged ? { columns: { ...columns, key, process, value } } : undefined;
}

/** At equal times, returns come first, then instantaneous operations in file order, then calls. */
function withoutTies({ columns, model, consistency }: Check): Partial<Check> | undefined {
  if (!dependsOnRealTime(consistency) || consistency.kind === 'staleness') return undefined;
  // Times are replaced by their ranks, which would mislead a model that reads them.
  const fields = fieldsAccessedBy(guardModel(model));
  if (fields.has('invoke') || fields.has('return')) return undefined;
  const endTimes = new Set(columns.end);
  if (!columns.invoke.some((time) => endTimes.has(time))) return undefined;
  const [invoke, end] = [columns.invoke.slice(), columns.end.slice()];
  const events = [...invoke].flatMap((time, row) => {
    const isInstant = time === end[row];
    return [
      { row, column: invoke, time, phase: isInstant ? 1 : 2 },
      { row, column: end, time: end[row]!, phase: isInstant ? 1 : 0 },
    ];
  });
  events
    .filter(({ time }) => time !== Infinity)
    .sort((a, b) => a.time - b.time || a.phase - b.phase)
    .forEach(({ row, column }, rank) => (column[row] = rank));
  return { columns: { ...columns, invoke, end } };
}

function withoutPositions({ columns, consistency: { kind } }: Check): Partial<Check> | undefined {
  const { position, ...others } = columns;
  const usesPositions = position !== undefined && (kind === 'session' || kind === 'staleness');
  return usesPositions ? { columns: others } : undefined;
}

/** The operations that a healthy system refuses now and then. */
const refusableOperations = ['txn', 'cas', 'transfer', 'acquire'];

/**
 * Reads `info` as a refusal if the history records no other refusal of that kind, and the process
 * goes on. After a real timeout, Jepsen replaces the process.
 */
function withRefusals({ columns }: Check): Partial<Check> | undefined {
  const { names, op, process, invoke, result, table } = columns;
  if (!columns.status.includes(INFO)) return undefined;
  const isSuspect = names.map((name) => refusableOperations.includes(name));
  const lastCalls = new Map<number, number>();
  columns.status.forEach((status, row) => {
    if (status === FAIL || (status === OK && table.value(result[row]!) === false))
      isSuspect[op[row]!] = false;
    lastCalls.set(process[row]!, Math.max(invoke[row]!, lastCalls.get(process[row]!) ?? -Infinity));
  });
  const isRefusal = (row: number): boolean =>
    columns.status[row] === INFO &&
    isSuspect[op[row]!]! &&
    invoke[row]! < lastCalls.get(process[row]!)!;
  if (!op.some((_, row) => isRefusal(row))) return undefined;
  const status = columns.status.map((each, row) => (isRefusal(row) ? FAIL : each));
  return { columns: { ...columns, status } };
}

/** Partitions by key, if a user's model splits a key and takes no notice of which key it is. */
function withWholeKeys({ columns, model, consistency }: Check): Partial<Check> | undefined {
  const usesModel = consistency.kind === 'linearizable' || consistency.kind === 'sequential';
  if (!usesModel || model.isKeyed || model.partition === undefined) return undefined;
  const guarded = guardModel(model);
  const partitions = new Map<number, unknown>();
  for (let row = 0; row < columns.count; row += 1) {
    const [key, operation] = [columns.key[row]!, toModelOperation(operationAt(columns, row))];
    if (operation.key === null || operation.status === 'fail') continue;
    const partition = guarded.partition!(operation);
    if (!partitions.has(key)) partitions.set(key, partition);
    if (sameValue(partitions.get(key), partition)) continue;
    if (!sameValue(guarded.partition!({ ...operation, key: '?' }), partition)) return undefined;
    return { model: compileModel({ ...guarded, partition: (each) => each.key }) };
  }
  return undefined;
}
