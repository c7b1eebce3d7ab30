/**
 * Finds a failed operation that would explain a violation had it taken effect, since timeouts are
 * often recorded as failures. This is only a possibility: where values repeat, some failed write
 * explains almost any stale read.
 */
import { FAIL } from '../columns.ts';
import { partitionIds } from '../search/partitionIds.ts';
import type { Turns } from '../turns.ts';
import type { CoreFinder } from './contradiction.ts';
import type { Violation } from './whatIsWrong.ts';
import { operationAt } from '../columns.ts';

interface FailedAfterAll {
  readonly reason: string;
  /** The row that is recorded as failed. */
  readonly row: number;
}

/** So many failed operations are tried: the last ones, and the last that wrote what was seen. */
const triedMax = 12;

export function* failedAfterAll(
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
