/** Lists the operations of a consistent history file that were not compared with each other. */
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { mixedUnitGaps } from '../../project/recording/timeUnits.ts';
import { FAIL, OK, operationAt, type Columns } from './columns.ts';
import { dependsOnRealTime, type Consistency } from './consistency.ts';
import { Interner } from './interner.ts';
import type { Model } from './model.ts';
import { toModelOperation } from './models/bigInts.ts';
import { guardModel } from './models/guardedModel.ts';

const processesMax = 100;

export function fileGaps(columns: Columns, model: Model, consistency: Consistency): Gap[] {
  return [
    ...(dependsOnRealTime(consistency) ? clockGaps(columns) : []),
    ...(columns.suggested?.nameless === true ? [] : isolationGaps(columns, model, consistency)),
    ...readerGaps(columns),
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
  if (files.length < 2 || files.some(({ activity }) => activity?.processes.length !== 1)) return [];
  const text = `the ${files.length} histories have one process each, and are checked separately`;
  const next = 'If the clients used the same system, concatenate their files.';
  // With one name throughout, they may be several runs of a single client.
  const isNote = new Set(files.map(({ activity }) => activity!.processes[0])).size < files.length;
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

function clockGaps({ hasMixedZones, invoke, end, origin = 0n }: Columns): Gap[] {
  if (hasMixedZones !== true) return mixedUnitGaps([invoke, end], Number(origin));
  return [gap('mixed-clocks', 'only some dates have a time zone, and the others are read as UTC')];
}

function readerGaps({ repeatedCalls, unansweredLines = [] }: Columns): Gap[] {
  const gaps: Gap[] = [];
  if (repeatedCalls !== undefined) {
    const text = 'a call has the token of another that succeeded, and counts as its retry';
    gaps.push(gap('merged-operations', text, { count: repeatedCalls }));
  }
  if (unansweredLines.length > 0) {
    const text = `a call has no response although the history goes on, first in line ${unansweredLines[0]}`;
    gaps.push(gap('missing-outcomes', text, { count: unansweredLines.length }));
  }
  return gaps;
}
