/** Collects the lines of a file of OTLP into batches. A batch ends where its brackets are balanced. */
import { UsageError } from '../../base/errors/usageError.ts';
import { hasHeapFor, parsingBytes } from '../../base/limits/heapLimit.ts';
import { isJson, repeatedKeys, repeatedKeyText } from '../../base/text/exactJson.ts';
import { BadValueError } from './decodeValue.ts';
import { BadRecordError, jsonTokens, recordsOf, type LocatedRecord } from './otlp.ts';
import { citation } from './recording.ts';

export interface OtlpBatch {
  readonly text: string;
  /** The line on which the batch starts. */
  readonly line: number;
  readonly records: readonly LocatedRecord[];
}

const batchLengthMax = 64 << 20;
const linesPerHeapCheck = 1 << 14;
const formatAdvice =
  'Give the JSON that an OTLP exporter wrote. See docs/bisim/reference/traces.md.';

/** One batch, from its first line until its last. */
export class OpenBatch {
  readonly #file: string;
  readonly #firstLine: number;
  readonly #lines: string[] = [];
  #length = 0;
  /** An estimate of the memory that parsing the lines will take. */
  #heapBytes = 0;
  #openBrackets = 0;

  constructor(file: string, firstLine: number) {
    this.#file = file;
    this.#firstLine = firstLine;
  }

  /** Returns the parsed batch if this line completes it. */
  addLine(text: string, line: number): OtlpBatch | undefined {
    this.#lines.push(text);
    this.#length += text.length;
    if (this.#length > batchLengthMax)
      this.#refuse(`this batch is longer than ${batchLengthMax >> 20} MB`);
    this.#countBrackets(text, line);
    const isComplete = this.#openBrackets <= 0;

    this.#heapBytes += parsingBytes(text);
    const isHeapCheckDue = isComplete || this.#lines.length % linesPerHeapCheck === 0;
    if (isHeapCheckDue && !hasHeapFor(this.#heapBytes))
      this.#refuse('this batch is longer than the heap has room for');
    return isComplete ? this.#parse() : undefined;
  }

  refuseAsUnclosed(): never {
    this.#refuse('the batch that starts here is not closed');
  }

  #countBrackets(text: string, line: number): void {
    for (const [token] of text.matchAll(jsonTokens)) {
      if (token === '{' || token === '[') this.#openBrackets += 1;
      else if (token === '}' || token === ']') this.#openBrackets -= 1;
      else if (token.length === 1 || !token.endsWith('"'))
        this.#refuse('a string is not closed on this line', { line });
    }
  }

  #parse(): OtlpBatch {
    const text = this.#lines.join('\n');
    if (!isJson(text)) this.#refuse('the batch that starts here is not valid JSON');
    const [repeated] = repeatedKeys(text);
    if (repeated !== undefined) this.#refuse(repeatedKeyText(repeated));
    try {
      return { text, line: this.#firstLine, records: recordsOf(text, this.#firstLine) };
    } catch (error) {
      if (error instanceof BadRecordError) this.#refuse(error.message, error.at);
      if (error instanceof BadValueError) this.#refuse(error.message);
      throw error;
    }
  }

  #refuse(problem: string, at: { line: number; part?: string } = { line: this.#firstLine }): never {
    const place = citation({ file: this.#file, ...at });
    throw new UsageError('bad-trace', `${place}: ${problem}`, formatAdvice);
  }
}
