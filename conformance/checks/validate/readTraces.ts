/**
 * Reads the files named on the command line as traces.
 *
 * Invariants:
 * - Every named file becomes part of a trace.
 * - A file that is not a recording is rejected by name before a JVM starts to validate the traces.
 */
import { createHash, type Hash } from 'node:crypto';
import { statSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { readItf } from '../../tla/graph/traces/itf.ts';
import { readNdjsonTraces } from '../../tla/graph/traces/ndjsonTrace.ts';
import { reserveHeap } from '../../base/limits/heapLimit.ts';
import { requireFile } from '../../project/config/specFiles.ts';
import { mergeRecordings, type MergedTrace } from '../../project/recording/mergeRecordings.ts';
import { omittedFileGaps } from '../../project/recording/omittedFiles.ts';
import { startsAsOtlp } from '../../project/recording/otlp.ts';
import {
  createReader,
  readOpeningText,
  readRecording,
} from '../../project/recording/readRecording.ts';
import type { Recording } from '../../project/recording/recording.ts';
import { mappedStateRecording, stateRecording } from '../../project/recording/stateRecording.ts';
import { decodeText, readDecompressed } from '../../base/io/textEncoding.ts';
import { UsageError } from '../../base/errors/usageError.ts';

export interface LoadedTraces {
  readonly traces: readonly MergedTrace[];
  /** A hash of everything that was read, for use in cache keys. */
  readonly key: string;
}

interface ReadTracesOptions {
  readonly modelValues: ReadonlySet<string>;
  /** The names of the spec's constants. */
  readonly constants?: readonly string[];
  readonly from?: string;
  readonly merge?: boolean;
  readonly sequential?: boolean;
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
  const { from: baseDirectory = process.cwd(), merge = false } = options;
  const hash = createHash('sha256').update(`${merge} ${options.sequential}\n`);
  const mappingFile = mappingPath(options.map, baseDirectory);
  const recordings: Recording[] = [];
  // A collector may rotate its file between a batch and its repetition.
  const shared = { ...options, hash, map: mappingFile, ...(merge && { seen: new Set<string>() }) };
  for (const path of new Set(paths.map((each) => resolve(baseDirectory, each)))) {
    requireFile(path, 'recording', 'Give a file that createRecorder wrote, or a trace in ITF.');
    const name = relative(baseDirectory, path) || path;
    hash.update(`\n${name}\n`);
    recordings.push(...(await readTraceFile(path, { ...shared, name })));
  }
  const omitted = mappingFile === undefined ? omittedFileGaps(recordings, baseDirectory) : [];
  if (omitted.length > 0) {
    hash.update(JSON.stringify(omitted));
    recordings[0] = { ...recordings[0]!, gaps: [...(recordings[0]!.gaps ?? []), ...omitted] };
  }
  return { traces: mergeRecordings(recordings, { merge }), key: hash.digest('hex') };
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

/**
 * Detects a file's format from its first characters. The file name matters only if they are
 * ambiguous.
 */
export function traceFormat(
  head: string,
  path: string,
  isMapped: boolean,
): 'itf' | 'states' | 'lines' {
  if (/^\s*\{\s*"format"\s*:\s*"bisim\.trace\./.test(head)) return 'states';
  if (/^\s*\{\s*("#meta"\s*:|"(vars|states)"\s*:\s*\[)/.test(head)) return 'itf';
  if (/"bisim"\s*:/.test(head) || startsAsOtlp(head)) return 'lines';
  if (/"vars"\s*:\s*\[/.test(head) && /"states"\s*:\s*\[/.test(head)) return 'itf';
  const itfName = isMapped ? /\.itf(\.json)?(\.gz)?$/i : /\.(itf|json)(\.gz)?$/i;
  return itfName.test(path) ? 'itf' : 'lines';
}

async function readTraceFile(path: string, file: ReadFileOptions): Promise<Recording[]> {
  const format = traceFormat(await readOpeningText(path, file), path, file.map !== undefined);
  if (format === 'lines') return [await readRecording(path, file)];
  if (statSync(path).size > stateFileBytesMax) {
    const message = `${file.name} is larger than ${stateFileBytesMax} bytes`;
    throw new UsageError('too-long', message, 'Record shorter runs.');
  }
  const bytes = readDecompressed(path, file.name);
  file.hash.update(bytes);
  reserveHeap(heapBytesPerStateByte * bytes.length);
  const text = decodeText(bytes);
  const options = { file: file.name, modelValues: file.modelValues };
  const traces = format === 'itf' ? [readItf(text, options)] : readNdjsonTraces(text, options);
  const recordings: Recording[] = [];
  for (const [i, trace] of traces.entries()) {
    const name = traces.length === 1 ? file.name : `${file.name}#${i + 1}`;
    recordings.push(
      file.map === undefined
        ? stateRecording(trace, name, file.constants)
        : mappedStateRecording(trace, await createReader({ ...file, name }), file.constants),
    );
  }
  return recordings;
}
