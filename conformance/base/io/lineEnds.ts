/**
 * Converts the line ends of a stream to line feeds. A carriage return ends a line even without a line
 * feed, as it does in an editor. Otherwise a pattern would match one event of such a line, and the
 * others would be lost.
 */
export class LineEndConverter {
  /** Whether the next chunk may start with the rest of a line end that was already converted. */
  #isAfterCarriageReturn = false;

  convert(chunk: Buffer): Buffer {
    if (chunk.length === 0 || !(this.#isAfterCarriageReturn || chunk.includes('\r'))) return chunk;
    const text = chunk.toString('latin1');
    const rest = this.#isAfterCarriageReturn ? text.replace(/^\r?\n/, '') : text;
    this.#isAfterCarriageReturn = text.endsWith('\r');
    // On Windows, a program that writes CRLF in text mode doubles the carriage return.
    return Buffer.from(rest.replaceAll(/\r\r?\n|\r/g, '\n'), 'latin1');
  }
}

export async function* withLineFeeds(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  const converter = new LineEndConverter();
  for await (const chunk of chunks) yield converter.convert(chunk);
}

/** The last character of a line end that was not converted. */
export const lineEnd: RegExp = /\n|\r(?!\r?\n)/g;

/** Keeps the bytes as they are, but splits no line end, so that `lineEnd` applies to each chunk. */
export async function* withWholeLineEnds(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  let held: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const bytes = held.length === 0 ? chunk : Buffer.concat([held, chunk]);
    const end = bytes.length - (/\r*$/.exec(bytes.subarray(-2).toString())?.[0].length ?? 0);
    held = Buffer.from(bytes.subarray(end));
    yield bytes.subarray(0, end);
  }
  yield held;
}
