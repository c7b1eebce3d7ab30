/**
 * An operation without a status is taken to have succeeded, although a field that is not read may
 * say otherwise. This collects the rows that each such field sets apart, for a second reading.
 */
import { showValue } from '../../../base/text/showValue.ts';
import type { MarkedRows } from '../columns.ts';
import { isHttpError } from '../models/refusals.ts';
import { isSuccessWord } from '../models/resultUse.ts';
import { isAboutMissingKey, mayHoldOutcome, reportsError } from './foreign/statuses.ts';

type Mark = MarkedRows['mark'];

interface FieldSurvey {
  /** Set if its name or content is a word for an outcome. */
  wordType?: 'text' | 'other';
  /** Beyond `valuesMax`, only values that report an error are added. */
  readonly rowsByValue: Map<unknown, number[]>;
}

/** A field with more values is a measurement or an identifier, rather than a flag or a code. */
const valuesMax = 12;
const setWord = /^(?:true|t|yes|y)$/i;
const unsetWord = /^(?:false|f|no|n)$/i;

export class UnreadOutcomes {
  readonly #fields = new Map<string, FieldSurvey>();
  /** The lists that wait for the row of the record that was noted last. */
  #waiting: number[][] = [];

  /** Notes a record without a status. `read` has the names of the fields that were read. */
  note(record: Readonly<Record<string, unknown>>, read: ReadonlySet<string>): void {
    for (const name in record)
      if (!read.has(name) && (record[name] ?? '') !== '') this.#noteField(name, record[name]);
  }

  #noteField(name: string, content: unknown): void {
    if (!this.#fields.has(name)) this.#fields.set(name, { rowsByValue: new Map() });
    const field = this.#fields.get(name)!;
    const { rowsByValue } = field;
    if (!rowsByValue.has(content)) {
      if (rowsByValue.size > valuesMax && !reportsError(name, content)) return;
      rowsByValue.set(content, []);
      if (mayHoldOutcome(name, content))
        field.wordType ??= typeof content === 'string' ? 'text' : 'other';
    }
    this.#waiting.push(rowsByValue.get(content)!);
  }

  /** Gives the record that was noted last its row. */
  place(row: number): void {
    if (this.#waiting.length === 0) return;
    for (const rows of this.#waiting) rows.push(row);
    this.#waiting = [];
  }

  wordTypeOf(name: string): FieldSurvey['wordType'] {
    return this.#fields.get(name)?.wordType;
  }

  markedRows(name: string): MarkedRows[] {
    const field = this.#fields.get(name);
    if (field === undefined) return [];
    const values = [...field.rowsByValue.keys()];
    return (['set', 'unset', 'trouble'] as const).flatMap((mark) => {
      const marked = values.filter(
        (each) => markOf(name, each, values) === mark && !isAboutMissingKey(name, each),
      );
      if (marked.length === 0) return [];
      const rows = marked.flatMap((each) => field.rowsByValue.get(each)!);
      const isOutcomeWord = field.wordType !== undefined;
      return { name, mark, isOutcomeWord, sample: showValue(marked[0]), rows };
    });
  }
}

const numberOf = (value: unknown): number | undefined =>
  typeof value === 'number' || (typeof value === 'string' && /^\d+$/.test(value))
    ? Number(value)
    : undefined;

/** The other values of a field decide whether a number is a flag, an HTTP code or a measurement. */
function markOf(name: string, value: unknown, values: readonly unknown[]): Mark | undefined {
  if (reportsError(name, value)) return 'trouble';
  if (values.length > valuesMax) return undefined;
  if (value === 'unknown' && values.some(isSuccessWord)) return 'trouble';
  if (setWord.test(String(value))) return 'set';
  if (unsetWord.test(String(value))) return 'unset';
  const number = numberOf(value);
  if (number === undefined) return undefined;
  if (number === 0) return 'unset';
  const numbers = values.flatMap((each) => numberOf(each) ?? []);
  // A client writes 0 if it has got no response.
  const areHttpCodes = numbers.every((each) => each === 0 || (each >= 200 && each < 600));
  // Without a success beside it, a number such as 500 may also be a setting of every write.
  if (areHttpCodes && isHttpError(number))
    return numbers.some((each) => each >= 200 && each <= 204) ? 'trouble' : 'set';
  return numbers.includes(0) || numbers.every((each) => each === 1) ? 'set' : undefined;
}
