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
