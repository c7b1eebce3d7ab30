/**
 * Finds out whether a pass rests on something that every checker assumes in a history's favour. The
 * history is checked again without each assumption, and a violation then is a gap.
 *
 * For example, `put(k, 2)` at [3,3] and `get(k) = 1` at [3,3] count as concurrent. If the put came
 * first, as the file says, the read is stale, and only a finer clock can tell.
 *
 * These are honest bounds, which block no pass. So their checks have a small budget of their own.
 */
import { HistoryError } from '../../../base/errors/historyError.ts';
import { showValue } from '../../../base/text/showValue.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { FAIL, INFO, OK } from '../columns.ts';
import { dependsOnRealTime } from '../consistency.ts';
import { nowMs } from '../coroutine.ts';
import { withGaps } from '../evidence.ts';
import { fieldsAccessedBy } from '../models/fieldTracking.ts';
import { guardModel } from '../models/guardedModel.ts';
import type { Check, Searched, Searching } from './reading.ts';

interface Assumption {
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
    name: 'outcomes',
    text: 'a call with the status "info" took effect; it may be a refusal, as none is recorded',
    next: 'Record an abort or a refusal as "fail", and use "info" only if the outcome is unknown.',
    without: withRefusals,
  },
];

/** A longer history is checked only once. */
const operationsMax = 20_000;
const recheckMsMax = 5000;
const extraStepsMax = 10_000;

interface Budget {
  /** How long the check took. */
  readonly spentMs: number;
  readonly limitMs: number | undefined;
}

/** Revises the gaps of `result`, the pass of `check`. A second check that does not finish changes nothing. */
export function* withAssumptionsChecked<Result extends Searched>(
  check: Check,
  result: Result,
  { spentMs, limitMs = Infinity }: Budget,
): Searching<Result, Result> {
  // Most of the limit stays unused, because a model that overruns it loses its pass.
  const budgetMs = Math.min(recheckMsMax, limitMs / 4);
  if (check.columns.count > operationsMax || spentMs > budgetMs) return result;
  const deadlineMs = nowMs() + budgetMs;
  const maxSteps = (result.steps ?? 0) + extraStepsMax;
  const gaps: Gap[] = [];
  let earlier = result.gaps;
  for (const { name, text, next, without } of assumptions) {
    if (nowMs() >= deadlineMs) break;
    try {
      const change = without(check);
      if (change === undefined) continue;
      const limits = { maxSteps, limitMs: deadlineMs - nowMs() };
      const other = yield { check: { ...check, ...change }, isShown: false, limits };
      const { verdict, key = null } = other;
      if (name === 'ties' && earlier.some(lacksOrder)) {
        if (verdict === 'ok' && !other.gaps.some(lacksOrder))
          earlier = earlier.filter((each) => !lacksOrder(each));
        continue;
      }
      if (verdict !== 'violation') continue;
      const part = key === null ? 'the history' : `the key ${showValue(key)}`;
      gaps.push(
        gap('decisive-assumption', `${part} is consistent only if ${text}`, { name, next }),
      );
    } catch (cause) {
      // A model need not be defined for a history that was never recorded.
      if (!(cause instanceof HistoryError)) throw cause;
    }
  }
  return withGaps({ ...result, gaps: earlier }, gaps);
}

const lacksOrder = ({ id }: Gap): boolean => id === 'coarse-times';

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

/** The operations that a healthy system refuses now and then. */
const refusableOperations = ['txn', 'cas', 'transfer', 'acquire'];

/**
 * Reads `info` as a refusal if the history records no other refusal of that kind, and the process
 * continues. After a real timeout, Jepsen replaces the process.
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
