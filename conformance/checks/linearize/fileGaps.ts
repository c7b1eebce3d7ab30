/** Lists the operations of a consistent history file that were not compared with each other. */
import { gap, type Gap, type GapDetails } from '../../base/verdict/findings.ts';
import { mixedClockGaps } from '../../project/recording/clockGaps.ts';
import { mixedZonesText, precisionText } from '../../project/recording/times.ts';
import { FAIL, INFO, OK, operationAt, type Columns } from './columns.ts';
import { dependsOnRealTime, type Consistency } from './consistency.ts';
import { Interner } from './interner.ts';
import { showValue } from '../../base/text/showValue.ts';
import type { Model } from './model.ts';
import { toModelOperation } from './models/bigInts.ts';
import { guardModel } from './models/guardedModel.ts';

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
  const next =
    'Record a run in which several clients use the same key. A custom model must not partition by client.';
  return [gap('weak-workload', 'no two processes use the same key or partition', { next })];
}

function clockGaps({ hasMixedZones, tickNs, invoke, end, origin = 0n }: Columns): Gap[] {
  // A whole second is long enough to hide most stale reads.
  const id = tickNs === 1e9 ? 'coarse-times' : 'suspect-input';
  const next =
    'Write all dates with the same number of digits. If the shorter ones are exact, pass --form dates=exact.';
  const coarse = tickNs ? [gap(id, precisionText(tickNs), { next })] : [];
  if (hasMixedZones) return [gap('mixed-clocks', mixedZonesText), ...coarse];
  return [...mixedClockGaps([invoke, end], Number(origin)), ...coarse];
}

function outcomeGap(text: string, details: GapDetails = {}): Gap {
  const next =
    'Record every response: a timeout as "info", and "not found" as "ok" with the result null.';
  return gap('suspect-input', text, { ...details, next });
}

function readerGaps({ repeatedCalls, unansweredLines = [] }: Columns): Gap[] {
  const gaps: Gap[] = [];
  if (repeatedCalls !== undefined) {
    const text = 'a call has the token of another that succeeded, and counts as its retry';
    gaps.push(gap('merged-operations', text, { count: repeatedCalls }));
  }
  if (unansweredLines.length > 0) {
    const text = `a call has no response although later events were recorded, first in line ${unansweredLines[0]}`;
    gaps.push(outcomeGap(text, { count: unansweredLines.length }));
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
      return outcomeGap(`only reads fail, and no ${name} returns null`, { name });
    if (unknown < callsMin || unknown <= ok + failed) return [];
    return outcomeGap(`most calls of ${name} have an unknown outcome`, { name });
  });
  const unserved = [...tally(process)].find(
    ([, n]) => n[OK] === 0 && n[FAIL] + n[INFO] >= callsMin,
  );
  if (unserved === undefined) return gaps;
  const text = `no call of process ${showValue(table.value(unserved[0]))} succeeded`;
  return [...gaps, outcomeGap(text)];
}
