/** Splits UTF-8 chunks into lines, holding an incomplete line until its newline arrives. */
import { LineRuns, linesOfRun } from '../sources/lineRuns.ts';
import { UsageError } from '../sources/usageError.ts';

const lineBytesMax = 16 << 20;
const decoder = new TextDecoder('utf-8');

export class LineSplitter {
  readonly #name: string;
  readonly #runs = new LineRuns();
  #line = 1;

  constructor(name: string) {
    this.#name = name;
  }

  /** The lines that `bytes` completes. */
  *lines(bytes: Buffer): Generator<string> {
    for (const run of this.#runs.runs(bytes)) {
      for (const line of linesOfRun(run)) {
        this.#line += 1;
        yield decoded(line);
      }
    }
    if (this.#runs.rest.length > lineBytesMax) {
      const message = `${this.#name}:${this.#line}: the line is longer than ${lineBytesMax} bytes`;
      throw new UsageError('bad-trace', message, 'Write one event per line.');
    }
  }

  /** The text after the last newline, if there is any. */
  get rest(): string | undefined {
    if (this.#runs.rest.length === 0) return undefined;
    const text = decoded(this.#runs.rest);
    // A mapping would receive the whole log as one line, and might check only its first event.
    if (this.#line === 1 && text.includes('\r')) {
      const message = `${this.#name}: lines end with a carriage return alone`;
      throw new UsageError('bad-trace', message, 'Convert the line endings to LF or CRLF.');
    }
    return text;
  }
}

function decoded(bytes: Uint8Array): string {
  const text = decoder.decode(bytes);
  return text.endsWith('\r') ? text.slice(0, -1) : text;
}
