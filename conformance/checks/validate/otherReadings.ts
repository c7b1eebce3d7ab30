/**
 * Some inputs can be read in two ways, and the user has not said which is meant: files as one run
 * or as several, a constant as the header or as the cfg gives it, a record as resent or as new, and
 * overlapping lines as concurrent or as sequential. Such an input is checked in both ways.
 *
 * Invariants:
 * - A run passes without a gap only if it matches under each of its readings.
 * - A run is rejected only if no equally likely reading matches.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { reorderedLines, sortByTime } from '../../project/recording/lanes.ts';
import type { JointRuns } from '../../project/recording/jointRuns.ts';
import { mergeRun, mergeRuns, type MergedTrace } from '../../project/recording/mergeRecordings.ts';
import { asSequential } from '../../project/recording/processOrder.ts';
import type { Recording } from '../../project/recording/recording.ts';
import type { RepeatedLogs } from '../../project/recording/resentRecords.ts';
import { joinParts, rotationOrders } from '../../project/recording/rotatedLogs.ts';
import { rejectionLine } from '../../results/rejectionSummary.ts';
import type { DecodedRun } from './decodeRun.ts';
import { isMatched, type TraceResult } from './verdict.ts';

export interface OtherReading {
  /** The positions of the runs that it reads differently. */
  readonly indexes: readonly number[];
  /** Returns the run that they then are, or undefined if that is unknown. */
  readonly read: () => DecodedRun | undefined;
  /** What to report if they match, and that run does not. */
  readonly gap: Gap;
  /** Completes "the run passes if …". Present if this reading is as likely as the first. */
  readonly condition?: string;
  /** Ends its search for an order after this many steps without progress. Default: a full search. */
  readonly stallMax?: number | undefined;
}

/** It is `unknown` if the search gave up, so that higher limits may give another answer. */
export type ReadingVerdict = 'matched' | 'rejected' | 'unknown';

type Judge = (run: MergedTrace, stallMax: number | undefined) => Promise<ReadingVerdict>;

/**
 * Independent runs without times have countless orders, and a full search would take minutes to
 * give up. A search for one run is short, since --merge can still ask for the full one.
 */
const jointStallMax = 20_000;

export async function withOtherReadings(
  first: readonly TraceResult[],
  readings: readonly OtherReading[],
  judge: Judge,
): Promise<{ readonly results: readonly TraceResult[]; readonly hasGivenUp: boolean }> {
  const results = [...first];
  let hasGivenUp = false;
  const pending = [...readings, ...first.flatMap(sequentialReading)];
  for (const reading of pending) {
    const { indexes, condition } = reading;
    const rejected = indexes.filter((i) => results[i]!.rejection !== undefined);
    const areMatched = indexes.every((i) => isMatched(results[i]!));
    const mayBeExplained = rejected.length > 0 && condition !== undefined;
    if (!areMatched && !mayBeExplained) continue;
    const { verdict, conflict } = await judgeReading(reading, judge);
    hasGivenUp ||= verdict === 'unknown';
    if (areMatched && verdict !== 'matched')
      results[indexes[0]!] = withGap(results[indexes[0]!]!, reading.gap);
    if (areMatched && verdict === 'matched') pending.push(...conflict);
    if (mayBeExplained && verdict === 'matched')
      for (const i of rejected) results[i] = undecided(results[i]!, condition, reading.gap.next);
  }
  return { results, hasGivenUp };
}

interface JudgedReading {
  readonly verdict: ReadingVerdict;
  /** The same reading with the cfg's constants, if those of its header differ. */
  readonly conflict: readonly OtherReading[];
}

/** A reading that is invalid, such as one whose constants fail an assumption, is rejected. */
async function judgeReading(reading: OtherReading, judge: Judge): Promise<JudgedReading> {
  const rejected = { verdict: 'rejected', conflict: [] } as const;
  try {
    const run = reading.read();
    if (run === undefined) return rejected;
    return {
      verdict: await judge(run, reading.stallMax),
      conflict: constantsReading(run, reading),
    };
  } catch (error) {
    if (error instanceof UsageError) return rejected;
    throw error;
  }
}

/** Several readings of a run may share a gap, or ask the same question about its files. */
function withGap(result: TraceResult, added: Gap): TraceResult {
  const { gaps = [] } = result;
  const isRepeated = gaps.some(
    (each) => each === added || (each.id === 'separate-files' && added.id === each.id),
  );
  return isRepeated ? result : { ...result, gaps: [...gaps, added] };
}

/** The gap is fatal, since accepting it would let a run pass that may have been rightly rejected. */
function undecided(result: TraceResult, condition: string, next: string): TraceResult {
  const { rejection, ...rest } = result;
  const text = `the run passes if ${condition}, but otherwise fails: ${rejectionLine(rejection!)}`;
  return withGap(rest, gap('undecided', text, { next }));
}

function listed(recordings: readonly Recording[]): string {
  const files = recordings.map(({ file }) => file);
  return files.length > 2 ? `${files[0]} and ${files.length - 1} other files` : files.join(' and ');
}

/** Only logs that a mapping reads may have been rotated. A recording has a header, and continues no other file. */
export function jointReadings(
  { indexes, mayAllBeOne }: JointRuns,
  runs: readonly (readonly Recording[])[],
  areMapped: boolean,
): OtherReading[] {
  const recordings = indexes.flatMap((i) => runs[i]!);
  const orders = mayAllBeOne && areMapped ? rotationOrders(recordings) : [];
  const files = listed(recordings);
  const text = mayAllBeOne
    ? `${files} pass as separate runs, but no match was found for them as one run`
    : `${files} pass as separate runs, but some of them may be one run`;
  const next = mayAllBeOne
    ? oneRunAdvice(recordings, orders.length > 0)
    : 'Name the "run" in each header, or pass --separate if each file is a run of its own.';
  const read = (): MergedTrace | undefined => {
    const [run] = mayAllBeOne ? mergeRuns([recordings]) : [];
    // Times in different units put the files in an order that means nothing.
    return run?.gaps?.some(({ id }) => id === 'mixed-clocks') ? undefined : run;
  };
  const merged = {
    indexes,
    read,
    gap: gap('separate-files', text, { next }),
    condition: `${files} are one run`,
    stallMax: jointStallMax,
  };
  const partsText = `${files} pass as separate runs, but may be parts of one log, and fail one after another`;
  const rotated = orders.map((parts) => ({
    indexes,
    read: () => mergeRun([joinParts(parts)]),
    gap: gap('separate-files', partsText, { next }),
    condition: `${files} are parts of one log`,
  }));
  return [merged, ...rotated];
}

/** A merge of the parts of one log could reorder the lines at their ends, and so avoid a bug. */
function oneRunAdvice(recordings: readonly Recording[], mayBeRotated: boolean): string {
  if (mayBeRotated)
    return 'If they are parts of one log, join them into one file, oldest first. Pass --separate if they are separate runs, and --merge if they are the processes of one.';
  return recordings.some(({ isRenamed }) => isRenamed)
    ? 'If they are one run, remove the common `process` from the mapping and pass --merge. Otherwise pass --separate.'
    : 'Pass --merge if they are one run, and --separate if they are not. A "run" in each header says the same.';
}

export const isResendingDoubt = ({ id }: Gap): boolean => id === 'repeated-span';

/** `reread` has the files of `trace`, with the records that are in doubt read as `doubtful`. */
export function repeatedReading(
  trace: MergedTrace,
  index: number,
  reread: readonly Recording[],
  doubtful: RepeatedLogs,
): OtherReading[] {
  const doubt = trace.gaps?.find(isResendingDoubt);
  if (doubt === undefined) return [];
  // A mapping that takes whole batches cannot be given only some of their records.
  const isSettled = !reread.some(({ gaps }) => gaps?.some(isResendingDoubt));
  const read = (): MergedTrace | undefined => (isSettled ? mergeRun(reread) : undefined);
  return [
    { indexes: [index], read, gap: doubt, condition: `its repeated records are ${doubtful}` },
  ];
}

export function decodedReading(
  reading: OtherReading,
  decode: (run: MergedTrace) => MergedTrace,
): OtherReading {
  const read = (): MergedTrace | undefined => {
    const run = reading.read();
    return run && decode(run);
  };
  return { ...reading, read };
}

export function constantsReading(
  { conflict, ...run }: DecodedRun,
  { indexes, stallMax }: Pick<OtherReading, 'indexes' | 'stallMax'>,
): OtherReading[] {
  if (conflict === undefined) return [];
  const read = (): MergedTrace => ({ ...run, constants: conflict.values });
  return [{ indexes, stallMax, read, gap: conflict.gap }];
}

/** The lines of each process keep their order, if the match has relied on another. */
function sequentialReading(result: TraceResult, index: number): OtherReading[] {
  const { trace, events } = result.trace;
  const order = isMatched(result) ? events.map(({ event }) => event) : [];
  const read = (): MergedTrace => ({ ...trace, events: sortByTime(asSequential(order)) });
  return reorderedLines(order).map((each) => ({ indexes: [index], read, gap: each }));
}
