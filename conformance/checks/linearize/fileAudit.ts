/**
 * Looks for the faults of a recorder that make a history file consistent for the wrong reason: they
 * take operations out of the check, or keep them from being compared with each other.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';
import {
  areSimultaneous,
  ClockAudit,
  epochUnitOf,
  haveDistinctProcesses,
  type Activity,
  type Period,
} from '../../project/recording/clockAudit.ts';
import { FAIL, INFO, OK, operationAt, type Columns } from './columns.ts';
import { dependsOnProcesses, dependsOnRealTime, type Consistency } from './consistency.ts';
import { Interner, showValue } from './interner.ts';
import type { Model } from './model.ts';
import { toModelOperation } from './models/bigInts.ts';
import { guardModel } from './models/guardedModel.ts';

/** Fewer calls than this may all go wrong by chance. */
const callsMin = 3;
/** A recorder spells keys alike throughout, so this many show its habits. */
const keysMax = 20_000;
const processesMax = 100;
/** Among more keys than this, chance leaves some only written and others only read. */
const fewKeysMax = 16;
/** A log is rotated between two calls, whereas a new run takes the time of more than this many. */
const rotationCallsMax = 10;
/** A time is suspect if it is this many times as far from the others as they are from each other. */
const outlierRatioMin = 100_000;
const readOperations = ['get', 'read'];
const writeOperations = ['put', 'write', 'append'];

export function auditFile(
  columns: Columns,
  model: Model,
  consistency: Consistency,
): { readonly gaps: Gap[]; readonly activity: Activity } {
  const { count, process, invoke, end, status, table, origin = 0n, suggested } = columns;
  const offset = Number(origin);
  const clock = new ClockAudit();
  for (let row = 0; row < count; row += 1) {
    if (status[row] === OK)
      clock.note(table.value(process[row]!), offset + invoke[row]!, offset + end[row]!);
  }
  const processes = distinctValues(columns, process, processesMax);
  const isNamed = suggested?.nameless !== true;
  const [clockGaps, keyGaps] = [clock.gaps(), lookalikeGaps('keys', keysOf(columns))];
  const timeGaps = clockGaps.length > 0 ? clockGaps : outlierGaps(columns);
  const gaps = [
    ...(dependsOnRealTime(consistency) ? [...zoneGaps(columns), ...timeGaps] : []),
    ...(keyGaps.length > 0 ? keyGaps : oneSidedKeyGaps(columns)),
    ...(dependsOnProcesses(consistency) ? lookalikeGaps('processes', processes) : []),
    ...(isNamed ? isolationGaps(columns, model, consistency) : []),
    ...readerGaps(columns),
    ...outcomeGaps(columns),
    ...unservedProcessGaps(columns),
  ];
  return { gaps, activity: { processes: processes.map(String), period: clock.period } };
}

interface AuditedFile {
  readonly activity?: Activity;
  readonly operations: number;
}

/** Notices files that seem to be parts of one run: the logs of its clients, or a rotated log. */
export function separateFileGaps(files: readonly AuditedFile[]): Gap[] {
  const parts = files.flatMap(({ activity }) => activity ?? []);
  if (parts.length < 2 || parts.length < files.length) return [];
  const areSingle = parts.every(({ processes }) => processes.length === 1);
  const isOneRun = haveDistinctProcesses(parts)
    ? areSingle || areSimultaneous(parts)
    : areSingle && areSimultaneous(parts) && epochUnitOf(parts[0]!.period!.from) >= 0;
  const text = `the ${parts.length} histories seem to be parts of one run, but are checked separately`;
  const next = 'If the clients used the same system, concatenate their files.';
  return isOneRun || areConsecutive(files) ? [gap('isolated-processes', text, { next })] : [];
}

/** Whether each file but the first begins where another ends. */
function areConsecutive(files: readonly AuditedFile[]): boolean {
  const periods = files
    .flatMap(({ activity, operations }) =>
      activity?.period === undefined ? [] : { ...activity.period, operations },
    )
    .sort((a, b) => a.from - b.from);
  if (periods.length < files.length) return false;
  return periods.slice(1).every((later, at) => {
    const earlier = periods[at]!;
    const [one, other] = [earlier.to - earlier.from, later.to - later.from];
    const callInterval = (one + other) / (earlier.operations + later.operations);
    const pause = later.from - earlier.to;
    // The calls that were pending at a rotation make the files overlap a little.
    return Math.abs(pause) <= rotationCallsMax * callInterval && -pause < Math.min(one, other) / 4;
  });
}

function distinctValues({ count, table }: Columns, column: Int32Array, max: number): unknown[] {
  const ids = new Set<number>();
  for (let row = 0; row < count && ids.size < max; row += 1) ids.add(column[row]!);
  return [...ids].map((id) => table.value(id));
}

function transactionKeys({ table, value }: Columns, row: number): unknown[] {
  const steps = table.value(value[row]!);
  if (!Array.isArray(steps)) return [];
  return steps.flatMap((step: unknown) => (Array.isArray(step) ? [step[1] as unknown] : []));
}

function keysOf(columns: Columns): unknown[] {
  const keys = distinctValues(columns, columns.key, keysMax);
  const transaction = columns.names.indexOf('txn');
  for (let row = 0; transaction >= 0 && row < columns.count && keys.length < keysMax; row += 1) {
    if (columns.op[row] === transaction)
      for (const key of transactionKeys(columns, row)) keys.push(key);
  }
  return keys;
}

/** Finds two names that differ only in type, case, Unicode form or surrounding white space. */
function lookalikeGaps(what: string, names: readonly unknown[]): Gap[] {
  const byText = new Map<string, unknown>();
  for (const name of names) {
    if (typeof name !== 'string' && typeof name !== 'number' && typeof name !== 'boolean') continue;
    const spelling = String(name).trim().normalize().toLowerCase();
    const other = byText.get(spelling) ?? name;
    byText.set(spelling, name);
    if (other === name) continue;
    const text = `the ${what} ${showValue(other)} and ${showValue(name)} both occur, and are not equal`;
    return [gap('mixed-types', text, { next: `Record all ${what} in the same way.` })];
  }
  return [];
}

/** Finds a key that is only written beside one that is only read, which may be two names of one. */
function oneSidedKeyGaps({ count, key, op, names, status, table }: Columns): Gap[] {
  const isRead = names.map((name) => readOperations.includes(name));
  const isWrite = names.map((name) => writeOperations.includes(name));
  const uses = new Map<number, { onlyRead: boolean; onlyWritten: boolean; isServed: boolean }>();
  for (let row = 0; row < count; row += 1) {
    let use = uses.get(key[row]!);
    if (use === undefined) {
      if (uses.size === fewKeysMax) return [];
      uses.set(key[row]!, (use = { onlyRead: true, onlyWritten: true, isServed: false }));
    }
    use.onlyRead &&= isRead[op[row]!]!;
    use.onlyWritten &&= isWrite[op[row]!]!;
    use.isServed ||= status[row] === OK;
  }
  const served = [...uses].filter(([, { isServed }]) => isServed);
  const [written] = served.find(([, { onlyWritten }]) => onlyWritten) ?? [];
  const [read] = served.find(([, { onlyRead }]) => onlyRead) ?? [];
  // If no key has both, the writes have a gap already.
  const hasBoth = served.some(([, use]) => !use.onlyRead && !use.onlyWritten);
  if (written === undefined || read === undefined || !hasBoth) return [];
  const text = `the key ${showValue(table.value(written))} is only written, and ${showValue(table.value(read))} is only read`;
  const next = 'Read each key after it is written, and record all keys in the same way.';
  return [gap('unchecked-operation', text, { next })];
}

/** Returns a function that gives the independently checked parts which a row touches. */
function partsReader(
  columns: Columns,
  model: Model,
  { kind }: Consistency,
): ((row: number) => unknown[]) | undefined {
  if (kind === 'transactions') {
    return (row) =>
      columns.names[columns.op[row]!] === 'txn'
        ? transactionKeys(columns, row)
        : [columns.table.value(columns.key[row]!)];
  }
  if (model.partition === undefined) return undefined;
  if (kind !== 'linearizable') return (row) => [columns.key[row]];
  const guarded = guardModel(model);
  return (row) => [guarded.partition!(toModelOperation(operationAt(columns, row)))];
}

function isolationGaps(columns: Columns, model: Model, consistency: Consistency): Gap[] {
  const { count, process, status } = columns;
  const partsOf = partsReader(columns, model, consistency);
  if (partsOf === undefined || process.every((each) => each === process[0])) return [];
  const parts = new Interner();
  const owners = new Map<number, number>();
  for (let row = 0; row < count; row += 1) {
    if (status[row] === FAIL) continue;
    for (const part of partsOf(row)) {
      const id = parts.intern(part);
      if ((owners.get(id) ?? process[row]) !== process[row]) return [];
      owners.set(id, process[row]!);
    }
  }
  if (new Set(owners.values()).size < 2) return [];
  return [gap('isolated-processes', 'no two processes use the same key or partition')];
}

/** Finds a time far from all others, such as a field that was left at 0. */
function outlierGaps({ count, invoke, end, status }: Columns): Gap[] {
  const whole = { from: Infinity, to: -Infinity };
  const [early, late] = [{ ...whole }, { ...whole }];
  const forEachTime = (visit: (time: number) => void): void => {
    for (let row = 0; row < count; row += 1) {
      if (status[row] === FAIL) continue;
      visit(invoke[row]!);
      if (status[row] === OK) visit(end[row]!);
    }
  };
  forEachTime((time) => extend(whole, time));
  const middle = (whole.from + whole.to) / 2;
  forEachTime((time) => extend(time < middle ? early : late, time));
  const busy = early.to - early.from + (late.to - late.from);
  if (!(busy > 0 && late.from - early.to > outlierRatioMin * busy)) return [];
  const text = 'some times are far from all others, as if they had been left at a default';
  return [gap('mixed-clocks', text)];
}

function zoneGaps({ hasMixedZones }: Columns): Gap[] {
  const text = 'only some dates have a time zone, and the others are read as UTC';
  return hasMixedZones === true ? [gap('mixed-clocks', text)] : [];
}

function readerGaps({ repeatedCalls, unansweredLines = [] }: Columns): Gap[] {
  const gaps: Gap[] = [];
  if (repeatedCalls !== undefined) {
    const text = 'a call has the token of another that succeeded, and counts as its retry';
    gaps.push(gap('merged-operations', text, { count: repeatedCalls }));
  }
  if (unansweredLines.length > 0) {
    const text = `a call has no response although the history goes on, first in line ${unansweredLines[0]}`;
    const next = 'Record a response for every call, with the status "info" after a timeout.';
    gaps.push(gap('missing-outcomes', text, { count: unansweredLines.length, next }));
  }
  return gaps;
}

/** Faults hit all kinds of operation now and then, whereas a recorder's mistake is systematic. */
function outcomeGaps({ count, names, op, status, result, table }: Columns): Gap[] {
  const tallies = names.map((name) => ({ name, byStatus: [0, 0, 0], hasNullResult: false }));
  const nullId = table.intern(null);
  for (let row = 0; row < count; row += 1) {
    const tally = tallies[op[row]!]!;
    tally.byStatus[status[row]!]! += 1;
    if (status[row] === OK && result[row] === nullId) tally.hasNullResult = true;
  }
  const doOnlyReadsFail = tallies.every(
    ({ name, byStatus }) =>
      byStatus[INFO] === 0 && (byStatus[FAIL] === 0 || readOperations.includes(name)),
  );
  return tallies.flatMap(({ name, byStatus, hasNullResult }) => {
    const [completed, failed, unknown] = [byStatus[OK]!, byStatus[FAIL]!, byStatus[INFO]!];
    // A kind that never completes has a gap already.
    if (completed === 0) return [];
    if (doOnlyReadsFail && failed > 0 && !hasNullResult) {
      const text = `only reads fail, and no ${name} reports a missing value`;
      const next = 'Record "not found" with the status "ok" and the result null.';
      return gap('missing-outcomes', text, { name, count: failed, next });
    }
    if (unknown < callsMin || unknown <= completed + failed) return [];
    return gap('missing-outcomes', `most calls of ${name} have an unknown outcome`, { name });
  });
}

/** Finds a process that calls during most of the history, and never succeeds. */
function unservedProcessGaps({ count, process, status, invoke, names, op, table }: Columns): Gap[] {
  if (status.every((each) => each === OK)) return [];
  const served = new Set<number>();
  const unserved = new Map<number, Period & { calls: number }>();
  const whole = { from: Infinity, to: -Infinity };
  for (let row = 0; row < count; row += 1) {
    const [id, time] = [process[row]!, invoke[row]!];
    extend(whole, time);
    if (status[row] === OK) served.add(id);
    // Jepsen records a cas that found another value as failed.
    else if (names[op[row]!] !== 'cas') {
      const period = unserved.get(id) ?? { from: time, to: time, calls: 0 };
      extend(period, time);
      period.calls += 1;
      unserved.set(id, period);
    }
  }
  for (const [id, { from, to, calls }] of unserved) {
    if (served.has(id) || calls < callsMin || 2 * (to - from) < whole.to - whole.from) continue;
    const text = `none of the ${calls} calls of process ${showValue(table.value(id))} completed`;
    return [gap('missing-outcomes', text)];
  }
  return [];
}

function extend(period: Period, time: number): void {
  period.from = Math.min(period.from, time);
  period.to = Math.max(period.to, time);
}
