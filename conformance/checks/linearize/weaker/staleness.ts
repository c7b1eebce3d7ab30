/**
 * Measures how stale eventually consistent reads were, and which session guarantees they violated.
 * Both are only reported, unless the caller declares a bound.
 *
 * The versions of a key are identified by their values. Two writes are ordered by the log positions
 * that the server returned if both have one, and otherwise only if one ended before the other
 * began. A read that is reported as stale is therefore stale under every order of the writes. A
 * read that several writes may have served is measured against the freshest of them, and a read
 * that no write can have served is a violation.
 */
import { partitionPoint } from '../../../base/collections/partitionPoint.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { sessionGuarantees, type SessionGuarantee } from '../consistency.ts';
import { runSync } from '../coroutine.ts';
import { withFindings, type Accounting, type HistoryFindings } from '../evidence.ts';
import type { ResultUse } from '../model.ts';
import { ignoredRead, write } from '../models/resultUse.ts';
import { requireOneOf, type Operation } from '../../../project/binding/operation.ts';
import { operationText } from '../../../results/history/operationText.ts';
import { unwrittenReadText } from './eventualReads.ts';
import { findViolatingPairs, type ViolatingPair } from './violatingPairs.ts';
import { findOrderViolation, searchAmbiguousKeys } from './sessions.ts';
import {
  endOf,
  foldCandidateWrites,
  versionsOf,
  versionUse,
  withoutRetries,
  type Versions,
} from './versions.ts';

/** The requirements that {@link checkStaleness} enforces. */
export interface StalenessBounds {
  /**
   * Maximum time from the completion of a definitely newer write to the start of a read, in the
   * history's time unit. Default: unbounded.
   */
  readonly staleness?: number;
  /** Session guarantees to enforce on all operations, as in {@link checkSessions}. */
  readonly sessions?: readonly SessionGuarantee[];
  /** The initial value of every key. Default: null. */
  readonly init?: unknown;
}

export interface BrokenGuarantee {
  readonly guarantee: SessionGuarantee;
  readonly reason: string;
  /**
   * The session's earlier operation, and the later eventual read or write that violates the
   * guarantee.
   */
  readonly operations: readonly [Operation, Operation];
}

/** The result of {@link checkStaleness}. */
export interface StalenessReport {
  /** `unknown` occurs only with `sessions`, if the search for a write order exceeds 10 seconds. */
  readonly verdict: 'ok' | 'violation' | 'unknown';
  /** Number of eventual reads measured. Reads of values not yet written are excluded. */
  readonly reads: number;
  readonly staleReads: number;
  /** The stalest read, if any read was stale. */
  readonly worst?: { readonly staleness: number; readonly read: Operation };
  /** The first eventual read of a value that had not been written, which violates every bound. */
  readonly unwrittenRead?: Operation;
  /**
   * The violations of session guarantees within one session. Those that involve several sessions
   * appear only in `reason`.
   */
  readonly broken: readonly BrokenGuarantee[];
  /** Explains a `violation` or `unknown` verdict. */
  readonly reason?: string;
}

/**
 * Measures the staleness of reads marked `eventual` in a register history and checks it against
 * `bounds`. Writes are ordered by log position or else by real time, so concurrent writes without
 * positions never make each other stale.
 */
export function searchStaleness(
  history: readonly Operation[],
  bounds: StalenessBounds = {},
): StalenessReport & HistoryFindings {
  for (const each of bounds.sessions ?? [])
    requireOneOf('session guarantee', each, sessionGuarantees);
  const operations = withoutRetries(history);
  const report = measureAndCompare(operations, bounds);
  const accounting = stalenessAccounting(bounds);
  const boundGaps = report.verdict === 'violation' ? [] : looseBoundGaps(operations, bounds);
  const gaps = [...(accounting.gaps ?? []), ...boundGaps];
  return runSync(withFindings(report, history, { ...accounting, gaps }));
}

/** No read can be staler than the time from the first write to the last eventual read. */
function looseBoundGaps(
  history: readonly Operation[],
  { staleness, sessions = [] }: StalenessBounds,
): Gap[] {
  let [firstWrite, lastRead] = [Infinity, -Infinity];
  for (const operation of history) {
    if (operation.status !== 'ok') continue;
    if (isEventualRead(operation)) lastRead = Math.max(lastRead, operation.invoke);
    else if (operation.op !== 'get' && operation.op !== 'read')
      firstWrite = Math.min(firstWrite, endOf(operation));
  }
  const span = lastRead - firstWrite;
  if (staleness === undefined || span === -Infinity || span > staleness) return [];
  const text = `no read could exceed the bound ${staleness}: the last one begins ${Math.max(0, span)} time units after the first write`;
  const next =
    "Record a run that lasts longer than the bound, which is in the unit of the history's times.";
  // Session guarantees could still have failed.
  return [gap(sessions.length > 0 ? 'weak-workload' : 'nothing-checked', text, { next })];
}

const unmarkedRead: ResultUse = {
  ...ignoredRead,
  cause: {
    text: 'this level checks only the reads that are marked "eventual"',
    next: 'Check the other reads with --consistency linearizable, or mark them "eventual".',
  },
};

function stalenessAccounting({ staleness, sessions = [] }: StalenessBounds): Accounting {
  const usesProcesses = sessions.length > 0;
  const useOf = (operation: Operation): ResultUse => {
    const use = versionUse(operation);
    if (use.role !== 'observation' || usesProcesses || isEventualRead(operation)) return use;
    return operation.op === 'cas' ? write : unmarkedRead;
  };
  const gaps: Gap[] = [];
  if (staleness === undefined && !usesProcesses) {
    const next = 'Pass the bound as "staleness", or session guarantees as "sessions".';
    gaps.push(gap('nothing-checked', 'no bound was given, so any staleness passes', { next }));
  }
  const consistency = staleness === undefined ? 'staleness' : `staleness=${staleness}`;
  const skipsResult = (operation: Operation): boolean =>
    useOf(operation) === unmarkedRead || (operation.op === 'cas' && operation.result === false);
  return {
    consistency,
    useOf,
    skipsResult,
    isKeyed: true,
    usesRealTime: true,
    usesProcesses,
    gaps,
  };
}

function measureAndCompare(
  history: readonly Operation[],
  bounds: StalenessBounds,
): StalenessReport {
  // Matches each read with the writes that it may have read from. `false` allows repeated values.
  const versions = versionsOf(history, false, bounds.init);
  const measurements = measureStaleness(versions);
  const pairs = findViolatingPairs(versions);
  const { sessions = [] } = bounds;
  const guaranteeViolations = pairs
    .filter((each) => isReported(each) || sessions.includes(each.guarantee))
    .map(toBrokenGuarantee);
  const enforcedPair = pairs.find(({ guarantee }) => sessions.includes(guarantee));
  const reason =
    (measurements.unwrittenRead && unwrittenReadText(measurements.unwrittenRead)) ??
    (enforcedPair && toBrokenGuarantee(enforcedPair).reason) ??
    (sessions.length === 0 ? undefined : findOrderViolation(versions, sessions)?.reason) ??
    describeExcessStaleness(measurements.worst, bounds.staleness);
  if (reason !== undefined)
    return { verdict: 'violation', ...measurements, broken: guaranteeViolations, reason };
  const searchResult = searchAmbiguousKeys(versions, sessions);
  const report = { verdict: searchResult.verdict, ...measurements, broken: guaranteeViolations };
  return searchResult.reason === undefined ? report : { ...report, reason: searchResult.reason };
}

function measureStaleness(
  versions: Versions,
): Pick<StalenessReport, 'reads' | 'staleReads' | 'worst' | 'unwrittenRead'> {
  const { operations, keys, candidateWriters } = versions;
  const overwrites = indexOverwrites(versions);
  const keyOf = new Map(operations.map((operation, index) => [operation, keys[index] as number]));
  // The time by which a newer version had certainly been written.
  const overwrittenAt = (key: number | undefined, version?: Operation): number =>
    overwrites.get(key as number)?.overwriteTime(version) ?? Infinity;
  const lastOverwrittenAt = foldCandidateWrites(operations, -Infinity, (last, write) =>
    Math.max(last, overwrittenAt(keyOf.get(write), write)),
  );
  let [reads, staleReads] = [0, 0];
  let stalestRead: StalenessReport['worst'];
  let unwrittenRead: Operation | undefined;
  for (const [index, read] of operations.entries()) {
    const candidates = candidateWriters[index];
    if (!isEventualRead(read) || candidates === undefined) continue;
    if (candidates.startedCount === 0 && !candidates.isInitial) {
      unwrittenRead ??= read;
      continue;
    }
    const staleness =
      read.invoke -
      (candidates.startedCount === 0 ? overwrittenAt(keys[index]) : lastOverwrittenAt(candidates));
    reads += 1;
    if (staleness > 0) staleReads += 1;
    if (staleness > (stalestRead?.staleness ?? 0)) stalestRead = { staleness, read };
  }
  return {
    reads,
    staleReads,
    ...(stalestRead && { worst: stalestRead }),
    ...(unwrittenRead && { unwrittenRead }),
  };
}

function indexOverwrites({ operations, keys, writes }: Versions): Map<number, OverwriteIndex> {
  const byKey = new Map<number, OverwriteIndex>();
  operations.forEach((operation, index) => {
    if (writes[index] !== true || operation.status !== 'ok') return;
    const overwrites = byKey.get(keys[index] as number) ?? new OverwriteIndex();
    byKey.set(keys[index] as number, overwrites);
    overwrites.add(operation);
  });
  return byKey;
}

function isEventualRead({ op, eventual }: Operation): boolean {
  return eventual === true && (op === 'get' || op === 'read');
}

/** Whether the pair is reported even if the caller does not require its guarantee. */
function isReported({ guarantee, later }: ViolatingPair): boolean {
  const isWriteGuarantee = guarantee === 'monotonic-writes' || guarantee === 'writes-follow-reads';
  return isWriteGuarantee || isEventualRead(later);
}

function toBrokenGuarantee({ guarantee, earlier, later }: ViolatingPair): BrokenGuarantee {
  const reason = `${operationText(later)} breaks ${guarantee}: its version is older than that of the same session's earlier ${operationText(earlier)}`;
  return { guarantee, reason, operations: [earlier, later] };
}

function describeExcessStaleness(
  stalestRead: StalenessReport['worst'],
  bound = Infinity,
): string | undefined {
  if (stalestRead === undefined || stalestRead.staleness <= bound) return undefined;
  return `${operationText(stalestRead.read)} is stale by ${stalestRead.staleness}, the bound is ${bound}`;
}

interface SortedWrites {
  /** The sort key of each write, a log position or a call time, in ascending order. */
  readonly sortKeys: Float64Array;
  /** The earliest end time among the writes from this index onwards. */
  readonly end: Float64Array;
}

/**
 * Finds the earliest time at which a version of one key was certainly overwritten, in O(log n).
 * Writes are sorted by log position, if they have one, and by call time.
 */
class OverwriteIndex {
  readonly #writes: Operation[] = [];
  #indexes:
    | { withPosition: SortedWrites; byCallTime: SortedWrites; withoutPosition: SortedWrites }
    | undefined;

  /** Adds a write, which must have completed. */
  add(write: Operation): void {
    this.#writes.push(write);
  }

  /**
   * Returns the earliest end of a write that is certainly newer than `version`. Pass `undefined`
   * for the initial value.
   */
  overwriteTime(version: Operation | undefined): number {
    this.#indexes ??= this.#buildIndexes();
    const { withPosition, byCallTime, withoutPosition } = this.#indexes;
    if (version === undefined) return byCallTime.end[0] ?? Infinity;
    const versionEnd = endOf(version);
    if (version.position === undefined) return earliestEndAfter(byCallTime, versionEnd);
    // Positions decide if both writes have one, and time otherwise.
    return Math.min(
      earliestEndAfter(withPosition, version.position),
      earliestEndAfter(withoutPosition, versionEnd),
    );
  }

  #buildIndexes() {
    const withPosition = this.#writes.filter(({ position }) => position !== undefined);
    const withoutPosition = this.#writes.filter(({ position }) => position === undefined);
    return {
      withPosition: sortWrites(withPosition, ({ position }) => position as number),
      byCallTime: sortWrites(this.#writes, ({ invoke }) => invoke),
      withoutPosition: sortWrites(withoutPosition, ({ invoke }) => invoke),
    };
  }
}

function sortWrites(
  writes: readonly Operation[],
  sortKey: (write: Operation) => number,
): SortedWrites {
  const sorted = [...writes].sort((a, b) => sortKey(a) - sortKey(b));
  const end = Float64Array.from(sorted, (write) => write.return as number);
  for (let i = end.length - 2; i >= 0; i -= 1) {
    end[i] = Math.min(end[i] as number, end[i + 1] as number);
  }
  return { sortKeys: Float64Array.from(sorted, sortKey), end };
}

/** Returns the earliest end among the writes whose sort key exceeds `bound`. */
function earliestEndAfter({ sortKeys, end }: SortedWrites, bound: number): number {
  return end[partitionPoint(sortKeys, (each) => !(each > bound))] ?? Infinity;
}
