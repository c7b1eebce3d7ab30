/**
 * Reads the NDJSON file that a recorder wrote.
 *
 * Invariants:
 * - Any file yields either a recording or a UsageError with file and line.
 * - Memory use is bounded by the valid part of the file.
 * - The only lines skipped are those that a crash truncated, and each gets a note.
 */
import { createReadStream } from 'node:fs';
import { hasHeapFor, noteRetained, parsingBytes } from '../../base/limits/heapLimit.ts';
import { LineBlockSplitter, linesOfBlock } from '../../base/io/lineRuns.ts';
import { LineEndConverter } from '../../base/io/lineEnds.ts';
import { readHead } from '../../base/io/readHead.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { gunzipChunks, isGzip } from '../../base/io/gzip.ts';
import { decodeCutLine, decodeText, previewText, rejectUtf16 } from '../../base/io/utf8.ts';
import { EventReader, eventsMax } from './eventReader.ts';
import { loadMapping } from './logMapping.ts';
import { MappedReader } from './mappedReader.ts';
import { startsAsOtlp } from './otlp.ts';
import type { OtlpReaderOptions } from './otlpReader.ts';
import { OtlpRecordReader } from './otlpRecordReader.ts';
import { OtlpTextReader } from './otlpTextReader.ts';
import type { Recording } from './recording.ts';
import { StateLogReader, type StateLogOptions } from './stateLogReader.ts';
import type { TraceFormat } from './traceFormat.ts';

interface ReadRecordingOptions extends OtlpReaderOptions, StateLogOptions {
  /** The absolute path of a module that maps the file's lines to events. */
  readonly map?: string | undefined;
  /** Default: `otlp` if the text starts as OTLP or the mapping reads nothing else, and otherwise `lines`. */
  readonly format?: TraceFormat | undefined;
}

/** Roughly how much the parsed events take, for each byte of their text. */
const heapBytesPerByte = 16;

/** Reads and parses a recording for trace validation. */
export async function readRecording(
  path: string,
  options: ReadRecordingOptions,
): Promise<Recording> {
  const reader = await createReader(options, await readOpeningText(path, options));
  const splitter = new LineSplitter(options.name, options);
  for await (const bytes of readChunks(path, options)) {
    options.hash?.update(bytes);
    reader.lines(splitter.lines(bytes));
    noteRetained(heapBytesPerByte * bytes.length);
    if (reader.count > eventsMax) {
      throw new UsageError(
        'too-long',
        `${options.name} contains more than ${eventsMax} events`,
        'Use --follow, or record shorter runs, each from a known state (the recorder’s `state`).',
      );
    }
  }
  const { rest } = splitter;
  if (rest !== undefined) reader.readLastLine(rest);
  reader.end();
  return reader.recording();
}

/** `head` is the start of the text, if that is known yet. */
export async function createReader(options: ReadRecordingOptions, head = ''): Promise<EventReader> {
  const { format } = options;
  if (format === 'states' && !options.citesStates) {
    if (options.map === undefined) return new StateLogReader(options);
    const message = `${options.name} is declared with --format states, but a mapping makes events of its lines`;
    throw new UsageError('mapping', message, 'Omit either --format or --map.');
  }
  const mapping = options.map === undefined ? undefined : await loadMapping(options.map);
  const mapsOnlyOtlp = mapping !== undefined && mapping.map === undefined;
  if (format === 'lines' && mapsOnlyOtlp) {
    const message = `${options.name} is declared with --format lines, but the mapping reads only OTLP`;
    throw new UsageError(
      'mapping',
      message,
      'Give the mapping a default export, or omit --format.',
    );
  }
  const isOtlp = mapsOnlyOtlp || (format === undefined ? startsAsOtlp(head) : format === 'otlp');
  if (!isOtlp)
    return mapping === undefined ? new EventReader(options) : new MappedReader(mapping, options);
  const mapsOnlyText = mapping !== undefined && mapping.otlp === undefined;
  return mapsOnlyText
    ? new OtlpTextReader(mapping, options)
    : new OtlpRecordReader(mapping, options);
}

/** Yields the file's bytes, decompressed if it is gzipped. */
async function* readChunks(
  path: string,
  { name }: Pick<ReadRecordingOptions, 'name'>,
): AsyncIterable<Buffer> {
  const source = createReadStream(path, { highWaterMark: 1 << 18 });
  try {
    yield* isGzip(readHead(path, 2)) ? gunzipChunks(source, name) : source;
  } finally {
    source.destroy();
  }
}

/** The start of a file's text, from which to choose its format. */
export async function readOpeningText(
  path: string,
  options: Pick<ReadRecordingOptions, 'name'>,
): Promise<string> {
  for await (const bytes of readChunks(path, options)) {
    rejectUtf16(bytes, options.name);
    return previewText(new LineEndConverter().convert(bytes.subarray(0, 4096)));
  }
  return '';
}

const lineBytesMax = 16 << 20;

/** Splits UTF-8 chunks into lines, holding an incomplete line until its newline arrives. */
export class LineSplitter {
  readonly #name: string;
  readonly #lineEnds = new LineEndConverter();
  readonly #lineRuns = new LineBlockSplitter();
  readonly #decodeLine: typeof decodeCutLine;
  #line = 1;

  constructor(name: string, { map }: Pick<ReadRecordingOptions, 'map'>) {
    this.#name = name;
    // A restarted recorder ends the line that a crash has cut, which is then no JSON. A mapping
    // could take a Latin-1 letter at the end of a line for a part of a value.
    this.#decodeLine = map === undefined ? decodeCutLine : decodeText;
  }

  /** The lines that `bytes` completes. */
  *lines(bytes: Buffer): Generator<string> {
    for (const run of this.#lineRuns.split(this.#lineEnds.convert(bytes))) {
      for (const line of linesOfBlock(run)) {
        yield this.#checked(this.#decodeLine(line, this.#name, this.#line));
        this.#line += 1;
      }
    }
    if (this.#lineRuns.rest.length > lineBytesMax) this.#refuse(`${lineBytesMax} bytes`);
  }

  /** The text after the last newline, if there is any. */
  get rest(): string | undefined {
    const { rest } = this.#lineRuns;
    if (rest.length === 0) return undefined;
    return this.#checked(decodeCutLine(rest, this.#name, this.#line));
  }

  #checked(text: string): string {
    if (!hasHeapFor(parsingBytes(text))) this.#refuse('the heap has room for');
    return text;
  }

  #refuse(limit: string): never {
    const message = `${this.#name}:${this.#line}: the line is longer than ${limit}`;
    throw new UsageError('bad-trace', message, 'Write one event per line, with smaller values.');
  }
}
