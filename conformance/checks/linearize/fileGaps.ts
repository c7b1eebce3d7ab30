/** Lists the operations of a consistent history file that were not compared with each other. */
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { mixedClockGaps } from '../../project/recording/clockGaps.ts';
import { mixedZonesText, precisionText } from '../../project/recording/times.ts';
import { FAIL, INFO, OK, operationAt, type Columns } from './columns.ts';
import { dependsOnRealTime, type Consistency } from './consistency.ts';
import { Interner } from './interner.ts';
import { showValue } from '../../base/text/showValue.ts';
import type { Model } from './model.ts';
import { toModelOperation } from './models/bigInts.ts';
import { guardModel } from './models/guardedModel.ts';

const processesMax = 100;
/** Fewer calls than this may all go wrong by chance. */
const callsMin = 3;

export function fileGaps(columns: Columns, model: Model, consistency: Consistency): Gap[] {
  return [
    ...(dependsOnRealTime(consistency) ? clockGaps(columns) : []),
    ...(columns.suggested?.nameless === true ? [] : isolationGaps(columns, model, consistency)),
    ...readerGaps(columns),
    ...outcomeGaps(columns),
  ];
}

/** The first processes of a history, and when its completed calls ran. */
export interface Activity {
  readonly processes: readonly string[];
  readonly period?: { readonly from: number; readonly to: number } | undefined;
}

export function activityOf({ process, invoke, end, status, table, origin }: Columns): Activity {
  const ids = new Set<number>();
  let [from, to] = [Infinity, -Infinity];
  for (let row = 0; row < status.length; row += 1) {
    if (ids.size < processesMax) ids.add(process[row]!);
    if (status[row] !== OK) continue;
    from = Math.min(from, invoke[row]!);
    to = Math.max(to, end[row]!);
  }
  const period = { from: Number(origin ?? 0) + from, to: Number(origin ?? 0) + to };
  return { processes: [...ids].map((id) => String(table.value(id))), period };
}

export function separateFileGaps(files: readonly { readonly activity?: Activity }[]): Gap[] {
  const parts = files.flatMap(({ activity }) => activity ?? []);
  if (files.length < 2 || parts.length < files.length) return [];
  const processes = parts.flatMap((each) => each.processes);
  const areSingle = processes.length === parts.length;
  const areDistinct = new Set(processes).size === processes.length;
  const periods = parts.flatMap(({ period }) => period ?? []).sort((a, b) => a.from - b.from);
  // As in a rotated log, each file begins about where another ends.
  const areConsecutive = periods
    .slice(1)
    .every(({ from, to }, at) => Math.abs(from - periods[at]!.to) < (to - from) / 2);
  if (!areSingle && !areDistinct && !areConsecutive) return [];
  const text = `the ${files.length} histories may be parts of one run, but are checked separately`;
  const next = 'If the clients used the same system, concatenate their files.';
  // Only with a file for each process is it certain that no two of them were compared.
  const isNote = !areSingle || !areDistinct;
  return [gap('isolated-processes', text, { next, isNote })];
}

function transactionKeys({ table, value }: Columns, row: number): unknown[] {
  const steps = table.value(value[row]!);
  if (!Array.isArray(steps)) return [];
  return steps.flatMap((step: unknown) => (Array.isArray(step) ? [step[1] as unknown] : []));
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

function clockGaps({ hasMixedZones, tickNs, invoke, end, origin = 0n }: Columns): Gap[] {
  const isNote = tickNs !== 1e9; // A whole second is long enough to hide most stale reads.
  const coarse = tickNs ? [gap('coarse-times', precisionText(tickNs), { isNote })] : [];
  if (hasMixedZones) return [gap('mixed-clocks', mixedZonesText), ...coarse];
  return [...mixedClockGaps([invoke, end], Number(origin)), ...coarse];
}

function readerGaps({ repeatedCalls, unansweredLines = [] }: Columns): Gap[] {
  const gaps: Gap[] = [];
  if (repeatedCalls !== undefined) {
    const text = 'a call has the token of another that succeeded, and counts as its retry';
    gaps.push(gap('merged-operations', text, { count: repeatedCalls }));
  }
  if (unansweredLines.length > 0) {
    const text = `a call has no response although later events were recorded, first in line ${unansweredLines[0]}`;
    gaps.push(gap('missing-outcomes', text, { count: unansweredLines.length }));
  }
  return gaps;
}

/** Faults hit all operations and processes now and then, whereas a recorder's mistake is systematic. */
function outcomeGaps({ names, op, process, status, result, table }: Columns): Gap[] {
  if (status.every((each) => each === OK)) return [];
  const tally = (column: Int32Array): Map<number, [number, number, number]> => {
    const counts = new Map<number, [number, number, number]>();
    column.forEach((id, row) => {
      if (!counts.has(id)) counts.set(id, [0, 0, 0]);
      counts.get(id)![status[row]!]! += 1;
    });
    return counts;
  };
  const isRead = names.map((name) => name === 'get' || name === 'read');
  const mayHideMisses = status.every((each, row) =>
    isRead[op[row]!] ? each === FAIL || table.value(result[row]!) !== null : each === OK,
  );
  const gaps = [...tally(op)].flatMap(([id, { [OK]: ok, [FAIL]: failed, [INFO]: unknown }]) => {
    const name = names[id]!;
    // A kind that never completes has a gap already.
    if (ok === 0) return [];
    if (mayHideMisses && failed > 0)
      return gap('missing-outcomes', `only reads fail, and no ${name} returns null`, { name });
    if (unknown < callsMin || unknown <= ok + failed) return [];
    return gap('missing-outcomes', `most calls of ${name} have an unknown outcome`, { name });
  });
  const unserved = [...tally(process)].find(
    ([, n]) => n[OK] === 0 && n[FAIL] + n[INFO] >= callsMin,
  );
  if (unserved === undefined) return gaps;
  const text = `no call of process ${showValue(table.value(unserved[0]))} succeeded`;
  return [...gaps, gap('missing-outcomes', text)];
}
