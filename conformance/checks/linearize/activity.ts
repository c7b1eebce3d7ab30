/**
 * Notices histories that seem to be parts of one run, and checks them as one. A stale read in one
 * client's file passes if the write that it missed is in another.
 */
import { HistoryError } from '../../base/errors/historyError.ts';
import { printable } from '../../base/text/printable.ts';
import { verdictBeforePolicy } from '../../base/verdict/conclude.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { OK, operationAt, type Columns } from './columns.ts';
import { accessesOf } from './firstReads.ts';
import type { CheckedHistory } from './linearizability.ts';
import { keyText } from './models/initByKey.ts';

const processesMax = 100;
/** Independent runs of one workload repeat their first writes. */
const sampledRowsMax = 100;

/** The first processes and writes of a history, and when its completed calls ran. */
export interface Activity {
  readonly processes: readonly string[];
  readonly writes: readonly string[];
  readonly period: { readonly from: number; readonly to: number };
}

export function activityOf(columns: Columns): Activity {
  const { process, invoke, end, status, table, origin } = columns;
  const ids = new Set<number>();
  const period = { from: Infinity, to: -Infinity };
  for (let row = 0; row < status.length; row += 1) {
    if (ids.size < processesMax) ids.add(process[row]!);
    if (status[row] !== OK) continue;
    period.from = Math.min(period.from, invoke[row]!);
    period.to = Math.max(period.to, end[row]!);
  }
  const start = Number(origin ?? 0);
  return {
    processes: [...ids].map((id) => String(table.value(id))),
    writes: firstWrites(columns),
    period: { from: start + period.from, to: start + period.to },
  };
}

function firstWrites(columns: Columns): string[] {
  const length = Math.min(columns.count, sampledRowsMax);
  const writes = Array.from({ length }, (_, row) => operationAt(columns, row))
    .filter(({ op, value }) => op !== 'txn' || Array.isArray(value))
    .flatMap(accessesOf)
    .filter(({ isRead, value }) => !isRead && value !== null)
    .map(({ key, value }) => `${keyText(key)}=${keyText(value)}`);
  return [...new Set(writes)];
}

const areDistinct = (names: readonly string[]): boolean => new Set(names).size === names.length;

function seemOneRun(parts: readonly Activity[]): boolean {
  const processes = parts.flatMap((each) => each.processes);
  const haveOwnProcesses = areDistinct(processes);
  if (haveOwnProcesses && processes.length === parts.length) return true;
  const periods = parts.map(({ period }) => period).sort((a, b) => a.from - b.from);
  // As in a rotated log, each file begins about where another ends.
  const areConsecutive = periods.slice(1).every(({ from, to }, at) => {
    const earlier = periods[at]!;
    return from > (earlier.from + earlier.to) / 2 && from - earlier.to < to - from;
  });
  const areSimultaneous = periods.every(({ from }) => from <= periods[0]!.to);
  const haveOwnWrites = areDistinct(parts.flatMap((each) => each.writes));
  return haveOwnProcesses ? areSimultaneous || haveOwnWrites : areConsecutive && haveOwnWrites;
}

interface RunFlags {
  readonly merge?: boolean | undefined;
  readonly separate?: boolean | undefined;
}

export function checkRunFlags({ merge, separate }: RunFlags): void {
  if (merge === true && separate === true)
    throw new HistoryError('--merge and --separate contradict each other: pass only one');
}

export const mergedName = (files: readonly string[]): string => files.join(' + ');

/** Returns the gap of files that pass apart, seem to be one run, and do not pass together. */
export async function separateFileGaps(
  results: readonly { readonly activity?: Activity }[],
  { files, separate }: RunFlags & { readonly files: readonly string[] },
  checkMerged: () => Promise<readonly CheckedHistory[]>,
): Promise<Gap[]> {
  const parts = results.flatMap(({ activity }) => activity ?? []);
  // The histories within one file are separate by its format.
  const areCandidates =
    files.length > 1 && [parts, results].every(({ length }) => length === files.length);
  if (separate === true || !areCandidates || !seemOneRun(parts)) return [];
  const problem = await mergeProblem(checkMerged);
  if (problem === undefined) return [];
  const text = `the ${files.length} histories seem to be one run, and ${printable(problem)}`;
  return [gap('separate-files', text)];
}

async function mergeProblem(
  checkMerged: () => Promise<readonly CheckedHistory[]>,
): Promise<string | undefined> {
  try {
    const merged = (await checkMerged())[0]!;
    if (verdictBeforePolicy(merged) === 'ok') return undefined;
    const outcome = merged.verdict === 'violation' ? 'fail together' : 'have no verdict together';
    return `${outcome}: ${merged.reason}`;
  } catch (cause) {
    if (!(cause instanceof HistoryError)) throw cause;
    return `cannot be checked together: ${cause.message}`;
  }
}
