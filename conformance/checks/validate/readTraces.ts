/**
 * Reads the files named on the command line as traces.
 *
 * Invariants:
 * - Every named file becomes part of a trace.
 * - A file that is not a recording is rejected by name before a JVM starts to validate the traces.
 * - A file with nothing to check is rejected only if all the others are like it.
 */
import { createHash, type Hash } from 'node:crypto';
import { statSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { readItf } from '../../tla/graph/traces/itf.ts';
import { readNdjsonTraces } from '../../tla/graph/traces/ndjsonTrace.ts';
import { reserveHeap } from '../../base/limits/heapLimit.ts';
import { requireFile } from '../../project/config/specFiles.ts';
import { findJointRuns } from '../../project/recording/jointRuns.ts';
import { groupRuns, mergeRuns, type MergedTrace } from '../../project/recording/mergeRecordings.ts';
import { emptyRecording, NoEventsError } from '../../project/recording/noEventsError.ts';
import { omittedFileGaps } from '../../project/recording/omittedFiles.ts';
import { withoutCommonName } from '../../project/recording/processNames.ts';
import {
  createReader,
  readOpeningText,
  readRecording,
} from '../../project/recording/readRecording.ts';
import type { Recording } from '../../project/recording/recording.ts';
import type { RepeatedLogs, ResentOptions } from '../../project/recording/resentRecords.ts';
import { mappedStateRecording, stateRecording } from '../../project/recording/stateRecording.ts';
import {
  assumedFormatText,
  holdsStates,
  traceFormat,
  type TraceFormat,
} from '../../project/recording/traceFormat.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { readDecompressed } from '../../base/io/gzip.ts';
import { decodeText } from '../../base/io/utf8.ts';
import {
  isResendingDoubt,
  jointReadings,
  repeatedReading,
  type OtherReading,
} from './otherReadings.ts';

export interface LoadedTraces {
  readonly traces: readonly MergedTrace[];
  /** The other ways to read them, where the user has not said which is meant. */
  readonly readings: readonly OtherReading[];
  /** A hash of everything that was read, for use in cache keys. */
  readonly key: string;
}

/** What the user can state about the files, in place of what would be inferred from them. */
export interface TraceDeclarations {
  /** Treats all files as one run. Default: false. */
  readonly merge?: boolean;
  /**
   * Treats each file that names no run as a run of its own. Default: files that may be one run must
   * also pass as one.
   */
  readonly separate?: boolean;
  /**
   * Whether the lines of a process keep their order although their times overlap, for files whose
   * header does not say. Default: a run that matches only in another order has a gap.
   */
  readonly sequential?: boolean;
  /** The format of all files. Default: what the start of each file suggests, or else its name. */
  readonly format?: TraceFormat;
  /** The tick of the clocks that wrote dates or OTLP, from 1. Default: inferred from each file. */
  readonly precisionNs?: number;
  /**
   * What it means if a log record of OTLP has no id, and equals one of an earlier batch. Default: the
   * run must pass in both ways.
   */
  readonly repeatedLogs?: RepeatedLogs;
}

interface ReadTracesOptions extends TraceDeclarations, Pick<ResentOptions, 'doubtful'> {
  readonly modelValues: ReadonlySet<string>;
  readonly hasQuintUnit?: boolean;
  /** The names of the spec's constants. */
  readonly constants?: readonly string[];
  /** The names of the spec's variables. */
  readonly variables?: readonly string[];
  readonly from?: string;
  /** The parameters of one of the spec's actions, by which OTLP is read without a mapping. */
  readonly parametersOf?: (action: string) => readonly string[] | undefined;
  readonly map?: string;
}

const stateFileBytesMax = 256 << 20;
/** Roughly how much a parsed file of states takes, for each byte of its text. */
const heapBytesPerStateByte = 6;

export async function readTraces(
  paths: readonly string[],
  options: ReadTracesOptions,
): Promise<LoadedTraces> {
  if (paths.length === 0) {
    throw new UsageError('no-traces', 'no trace is named', 'Name at least one recording.');
  }
  const { merge = false, separate = false } = options;
  if (merge && separate) {
    const message = 'the files cannot be both one run and separate runs';
    throw new UsageError('merge', message, 'Pass either --merge or --separate.');
  }
  const { sequential, format, precisionNs, repeatedLogs } = options;
  const declared = JSON.stringify([merge, separate, sequential, format, precisionNs, repeatedLogs]);
  const hash = createHash('sha256').update(declared);
  const runs = await readRuns(paths, options, hash);
  const joint = separate ? [] : findJointRuns(runs);
  const traces = mergeRuns(runs);
  const readings = joint.flatMap((each) => jointReadings(each, runs, options.map !== undefined));
  if (traces.some(({ gaps }) => gaps?.some(isResendingDoubt))) {
    for (const doubtful of ['resent', 'distinct'] as const) {
      const others = await readRuns(paths, { ...options, doubtful }, hash);
      readings.push(...traces.flatMap((each, i) => repeatedReading(each, i, others[i]!, doubtful)));
    }
  }
  const mayBePart = new Set(joint.flatMap(({ indexes }) => indexes));
  return {
    traces: traces.map(({ gaps = [], rejectionNotes = [], ...trace }, i) => ({
      ...trace,
      gaps: gaps.filter((each) => !isResendingDoubt(each)),
      rejectionNotes: mayBePart.has(i) ? [...rejectionNotes, mergeHint] : rejectionNotes,
    })),
    readings,
    key: hash.digest('hex'),
  };
}

const mergeHint =
  'each file is checked as a run of its own; if the files come from the nodes of one run, pass --merge';

/** Returns the recordings of each run, and adds all that it reads to `hash`. */
async function readRuns(
  paths: readonly string[],
  options: ReadTracesOptions,
  hash: Hash,
): Promise<Recording[][]> {
  const { from: baseDirectory = process.cwd(), merge = false } = options;
  const mappingFile = mappingPath(options.map, baseDirectory);
  const recordings: Recording[] = [];
  const emptyFiles: NoEventsError[] = [];
  // A collector may rotate its file between a batch and its repetition.
  const shared = { ...options, hash, map: mappingFile, ...(merge && { seen: new Set<string>() }) };
  for (const path of new Set(paths.map((each) => resolve(baseDirectory, each)))) {
    requireFile(path, 'recording', 'Give a file that createRecorder wrote, or a trace in ITF.');
    const name = relative(baseDirectory, path) || path;
    hash.update(`\n${name}\n`);
    try {
      recordings.push(...(await readTraceFile(path, { ...shared, name })));
    } catch (error) {
      if (!(error instanceof NoEventsError)) throw error;
      emptyFiles.push(error);
      recordings.push(error.recording);
    }
  }
  if (emptyFiles.length === recordings.length) throw emptyFiles[0]!;
  const omitted = mappingFile === undefined ? omittedFileGaps(recordings, baseDirectory) : [];
  if (omitted.length > 0) {
    hash.update(JSON.stringify(omitted));
    recordings[0] = { ...recordings[0]!, gaps: [...(recordings[0]!.gaps ?? []), ...omitted] };
  }
  // The parts of a rotated log share their name too, and must not be merged as concurrent processes.
  const keepsNames = mappingFile === undefined || merge;
  return groupRuns(keepsNames ? recordings : withoutCommonName(recordings), merge);
}

export function mappingPath(
  mappingFile: string | undefined,
  baseDirectory: string,
): string | undefined {
  if (mappingFile === undefined) return undefined;
  return requireFile(
    resolve(baseDirectory, mappingFile),
    'mapping',
    'Give --map a TypeScript or JavaScript file.',
  );
}

interface ReadFileOptions extends Omit<ReadTracesOptions, 'map'> {
  readonly map: string | undefined;
  readonly name: string;
  readonly hash: Hash;
}

async function readTraceFile(path: string, file: ReadFileOptions): Promise<Recording[]> {
  const format = traceFormat(await readOpeningText(path, file), file);
  if (format === 'state-log') return [await readRecording(path, file)];
  const isDeclared = file.format !== undefined;
  const assumption = assumedFormatText(file.name, format);
  try {
    const recordings = holdsStates(format)
      ? await readStateFile(path, format, file)
      : [await readRecording(path, file)];
    // Without a mapping, a file that can be read in one format cannot be read in another.
    if (isDeclared || format === 'lines' || file.map === undefined) return recordings;
    return recordings.map((each) => ({ ...each, notes: [...each.notes, assumption] }));
  } catch (error) {
    if (!(error instanceof GraphError)) throw error;
    const { code, message, next, cause } = error;
    // A file of NDJSON may hold further traces, which must not be lost with the empty one.
    if (code === 'no-states' && format === 'itf')
      throw new NoEventsError(code, message, next, emptyRecording(file.name));
    throw isDeclared ? error : new GraphError(code, message, `${next} ${assumption}.`, cause);
  }
}

/** Reads a file that is parsed as a whole. */
export function readStateText(path: string, name: string, hash?: Hash): string {
  if (statSync(path).size > stateFileBytesMax) {
    const message = `${name} is larger than ${stateFileBytesMax} bytes`;
    throw new UsageError('too-long', message, 'Record shorter runs.');
  }
  const bytes = readDecompressed(path, name);
  hash?.update(bytes);
  reserveHeap(heapBytesPerStateByte * bytes.length);
  return decodeText(bytes, name);
}

async function readStateFile(
  path: string,
  format: TraceFormat,
  file: ReadFileOptions,
): Promise<Recording[]> {
  const text = readStateText(path, file.name, file.hash);
  // Before a mapping, the name of a field need not mean what it does in the spec.
  const constants = file.map === undefined ? file.constants : undefined;
  const { modelValues, hasQuintUnit } = file;
  const options = { file: file.name, modelValues, hasQuintUnit, constants };
  const traces = format === 'itf' ? [readItf(text, options)] : readNdjsonTraces(text, options);
  const recordings: Recording[] = [];
  for (const [i, trace] of traces.entries()) {
    const name = traces.length === 1 ? file.name : `${file.name}#${i + 1}`;
    recordings.push(
      file.map === undefined
        ? stateRecording(trace, name, file.constants)
        : mappedStateRecording(
            trace,
            await createReader({ ...file, name, citesStates: true }),
            file.constants,
          ),
    );
  }
  return recordings;
}
