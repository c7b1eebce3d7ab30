/**
 * Streams a history file into the columnar form that the checkers use. Bisim's own format is JSON
 * Lines, with either one operation per line or separate invoke and return events. The adapters in
 * foreign/ handle other formats. Every error gives the file and line.
 *
 * A partly read file is never checked: any unreadable line is an error. The exception is a
 * truncated last line, which a killed recorder may leave behind, and which the `recover` option
 * skips.
 */
import { isAscii } from 'node:buffer';
import { createReadStream, statSync } from 'node:fs';
import { LineEndConverter, withLineFeeds, withWholeLineEnds } from '../../../base/io/lineEnds.ts';
import { LineBlockSplitter, linesOfBlock } from '../../../base/io/lineRuns.ts';
import { readHead } from '../../../base/io/readHead.ts';
import type { Columns } from '../columns.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { gunzipChunks, isGzip } from '../../../base/io/gzip.ts';
import { decodeCutLine, decodeText, previewText, rejectUtf16 } from '../../../base/io/utf8.ts';
import {
  HistoryFileError,
  LineReader,
  InvalidLineError,
  lineLengthMax,
  type ReadOptions,
} from './lineReader.ts';
import { checkForm, checkNotJepsen, type HistoryForm, type Revision } from './form.ts';
import { replayable, StreamTooLong } from './replayable.ts';

/**
 * Reads a complete history from a byte stream.
 * @throws {@link HistoryError} if the input is malformed.
 */
export async function readHistory(
  source: AsyncIterable<Uint8Array>,
  options: ReadOptions = {},
): Promise<Columns> {
  const open = replayable(source, options.name ?? 'history');
  return readEachWay(options, (each) =>
    readWhole(each, (reader) => readInto(reader, open(), each)),
  );
}

/** Reads a history, and again for each other reading that its file allows. */
async function readEachWay<Options extends ReadOptions>(
  options: Options,
  read: (options: Options) => Promise<Columns>,
): Promise<Columns> {
  const columns = await read(options);
  if (columns.doubts === undefined) return columns;
  const doubts = [];
  for (const doubt of columns.doubts) {
    try {
      const other = await read({ ...options, form: { ...options.form, ...doubt.other } });
      doubts.push({ ...doubt, columns: other });
    } catch (cause) {
      if (!(cause instanceof HistoryError)) throw cause;
      // Otherwise the file contradicts the other reading, which settles the doubt.
      if (doubt.isBinding === true || cause instanceof StreamTooLong) doubts.push(doubt);
    }
  }
  return { ...columns, doubts };
}

/**
 * Calls `read` until it needs no revision of the form. Each revision decides another choice, so
 * there are few passes, and most files need one.
 */
export async function readWhole(
  options: ReadOptions,
  read: (reader: LineReader) => Promise<Revision | undefined>,
  decided: Revision = {},
): Promise<Columns> {
  checkForm(options.form ?? {});
  const reader = new LineReader(options, decided);
  const revision = await withErrorExplained(read(reader));
  if (revision !== undefined) return readWhole(options, read, { ...decided, ...revision });
  const columns = reader.columns();
  const { arguments: declared } = reader.form;
  const source = declared ?? columns.inferredForm?.arguments;
  if (source === undefined || declared === 'calls') return columns;
  const { readsReturnCompletions, withUnknownValuesAssigned } =
    await import('./foreign/jepsenArguments.ts');
  if (source === 'completions') return withUnknownValuesAssigned(columns);
  if (!readsReturnCompletions(columns)) return columns;
  return readWhole(options, read, { ...decided, arguments: 'completions' });
}

async function withErrorExplained<T>(reading: Promise<T>): Promise<T> {
  try {
    return await reading;
  } catch (cause) {
    if (cause instanceof UsageError)
      throw new HistoryError(`${cause.message}. ${cause.next}`, { cause });
    if (!(cause instanceof InvalidLineError)) throw cause;
    const { explainLine } = await import('./historySchema.ts');
    const { file, line, kind, parsed } = cause;
    throw new HistoryFileError(file, line, explainLine(kind, parsed), cause);
  }
}

/** The number of bytes from which the format is detected. It exceeds any header or log line. */
const headBytes = 1 << 16;

/** Reads one file into `reader`, or returns a revision of its form. A history may span several files. */
export async function readInto(
  reader: LineReader,
  source: AsyncIterable<Uint8Array>,
  { name = 'history', recover = false, history }: ReadOptions,
): Promise<Revision | undefined> {
  reader.startFile(name, history === undefined ? name : name.replace(/#\d+$/, ''));
  let { head, stream } = await peek(source, headBytes);
  if (isGzip(head)) ({ head, stream } = await peek(gunzipChunks(stream, name), headBytes));
  rejectUtf16(head, name);
  const isDeclared = reader.form.format !== undefined || reader.form.fields !== undefined;
  if (isDeclared || !nativeLineStart.test(head.toString('latin1', 0, 200))) {
    const { formatOf } = await import('./detectFormat.ts');
    const format = formatOf(previewText(new LineEndConverter().convert(head)), reader.form);
    if (format !== 'lines') {
      const { readForeign } = await import('./foreign/foreignHistory.ts');
      const selection = history === undefined ? {} : { history };
      // In these formats, a quoted value may contain a carriage return, which must stay as it is.
      const hasRawValues = format === 'csv' || format === 'edn';
      const bytes = hasRawValues ? withWholeLineEnds(stream) : withLineFeeds(stream);
      return readForeign(bytes, format, { name, recover, reader, ...selection });
    }
  }
  checkSingleHistory(history, name);
  const isBlank = previewText(head).trim() === '';
  if (!isBlank) checkNotJepsen(reader.form, name);
  await readLines(reader, withLineFeeds(stream), name);
  return undefined;
}

/** Throws if a history other than the first is requested from a format that holds only one. */
export function checkSingleHistory(history: number | undefined, name: string): void {
  if (history !== undefined && history > 1)
    throw new HistoryError(`${name}: the file contains one history`);
}

/** The usual start of a line in Bisim's format. A match skips format detection. */
const nativeLineStart =
  /^\s*\{"(?:process":[^,]*,"op".*"invoke"|type":"(?:invoke|return)","process":[^,]*,"op")/;

async function readLines(
  reader: LineReader,
  source: AsyncIterable<Buffer>,
  name: string,
): Promise<void> {
  const lines = new LineBlockSplitter();
  for await (const chunk of source) {
    for (const block of lines.split(chunk)) feedLines(reader, block, name);
    if (lines.rest.length > lineLengthMax)
      reader.failNextLine(
        `the line is longer than ${lineLengthMax} bytes: write one operation per line`,
      );
  }
  if (lines.rest.length > 0) reader.addLastLine(decodeCutLine(lines.rest, name, reader.nextLine));
}

/** Any line may start with a byte order mark, as in files that were joined. */
function feedLines(reader: LineReader, block: Buffer, name: string): void {
  if (isAscii(block)) {
    for (const line of block.toString('latin1', 0, block.length - 1).split('\n')) reader.line(line);
    return;
  }
  for (const line of linesOfBlock(block)) reader.line(decodeText(line, name, reader.nextLine));
}

const chunkBytes = 1 << 20;

/**
 * Reads the first chunk synchronously, because creating a stream costs more than checking a short
 * file. The rest is streamed, so that other tasks can run between chunks.
 */
async function* readChunks(path: string): AsyncIterable<Uint8Array> {
  const firstChunk = readFirstChunk(path);
  if (firstChunk !== undefined) yield firstChunk;
  if (firstChunk !== undefined && firstChunk.length < chunkBytes) return;
  const startOption = firstChunk === undefined ? {} : { start: firstChunk.length };
  yield* createReadStream(path, { ...startOption, highWaterMark: chunkBytes });
}

/**
 * Reads the first chunk of a regular, non-empty file. Returns undefined otherwise, because a pipe
 * may block and can be read only once.
 */
function readFirstChunk(path: string): Buffer | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isFile() !== true || stats.size === 0) return undefined;
  return readHead(path, Math.min(stats.size, chunkBytes));
}

/**
 * Reads a history file, detecting its format. `path` may also be `-` for standard input, the
 * directory of a test run, or `split.json#2` for the second history in a file.
 * @throws {@link HistoryError} if the input is unreadable or malformed.
 */
export async function readHistoryFile(path: string, options: ReadOptions = {}): Promise<Columns> {
  let stream: (() => AsyncIterable<Uint8Array>) | undefined;
  const open = (file: string, name: string): AsyncIterable<Uint8Array> => {
    if (file !== '-' && statSync(file, { throwIfNoEntry: false })?.isFile() === true)
      return readChunks(file);
    stream ??= replayable(file === '-' ? process.stdin : readChunks(file), name);
    return stream();
  };
  return readEachWay({ name: path, ...options }, (each) => readPath(path, each, open));
}

/** Reads several files as one history. Only their times can order the calls of different files. */
export async function readMergedFiles(
  files: readonly { readonly path: string; readonly name: string }[],
  options: ReadOptions,
): Promise<Columns> {
  const read = (each: ReadOptions): Promise<Columns> =>
    readWhole(each, async (reader) => {
      for (const { path, name } of files) {
        if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true)
          throw new HistoryError(`${name}: only a regular file can be merged with others`);
        const revision = await readInto(reader, readChunks(path), { ...each, name });
        if (revision !== undefined) return revision;
      }
      return undefined;
    });
  const first = await readHistoryFile(files[0]!.path, { ...options, name: files[0]!.name });
  const isJepsen = (first.declaredForm?.order ?? first.inferredForm?.order) === 'lines';
  if (!isJepsen && first.timeSource === 'lines')
    throw new HistoryError(`${files[0]!.name}: the history has no times, so it cannot be merged`);
  const hasOnlyIndexes = first.spans?.index !== undefined && first.spans.time === undefined;
  const order = hasOnlyIndexes ? 'index' : 'time';
  const form: HistoryForm = isJepsen ? { ...options.form, order } : { ...options.form };
  return readEachWay({ ...options, form }, read);
}

async function readPath(
  path: string,
  namedOptions: ReadOptions & { readonly name: string },
  open: (file: string, name: string) => AsyncIterable<Uint8Array>,
): Promise<Columns> {
  try {
    if (path !== '-' && statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) {
      const { readFolder } = await import('./foreign/folder.ts');
      return await readFolder(path, namedOptions, (file, each) => readPath(file, each, open));
    }
    const { file, ...selection } = path.includes('#')
      ? (await import('./multipleHistories.ts')).parseHistoryPath(path)
      : { file: path };
    const options = { ...namedOptions, ...selection };
    return await readWhole(options, (reader) =>
      readInto(reader, open(file, options.name), options),
    );
  } catch (cause) {
    if (cause instanceof HistoryError) throw cause;
    const message = cause instanceof Error ? cause.message : String(cause);
    throw new HistoryError(`${namedOptions.name}: cannot be read: ${message}`, { cause });
  }
}

interface PeekedStream {
  /** The first bytes of the stream: at least the requested number, unless the stream is shorter. */
  readonly head: Buffer;
  /** The whole stream, including the first bytes. */
  readonly stream: AsyncIterable<Buffer>;
}

/** Reads the start of a stream without consuming it, so that its format can be detected. */
async function peek(source: AsyncIterable<Uint8Array>, bytes: number): Promise<PeekedStream> {
  const iterator = source[Symbol.asyncIterator]();
  const buffered: Buffer[] = [];
  let size = 0;
  let hasEnded = false;
  while (size < bytes && !hasEnded) {
    const step = await iterator.next();
    if (step.done === true) hasEnded = true;
    else {
      buffered.push(bufferOf(step.value));
      size += step.value.length;
    }
  }
  async function* replayStream(): AsyncIterable<Buffer> {
    try {
      yield* buffered;
      while (!hasEnded) {
        const step = await iterator.next();
        if (step.done === true) return;
        yield bufferOf(step.value);
      }
    } finally {
      await iterator.return?.();
    }
  }
  const [first = Buffer.alloc(0)] = buffered;
  return { head: buffered.length > 1 ? Buffer.concat(buffered) : first, stream: replayStream() };
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
