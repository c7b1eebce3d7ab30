/**
 * An operation without a status is taken to have succeeded, although a field that is not read may
 * say otherwise. This collects the rows that each such field sets apart, for a second reading.
 */
import { showValue } from '../../../base/text/showValue.ts';
import type { MarkedRows } from '../columns.ts';
import { isHttpError, isTroubleText } from '../models/refusals.ts';
import { isAboutMissingKey, mayHoldOutcome } from './foreign/statuses.ts';

type Mark = MarkedRows['mark'];

interface FieldSurvey {
  /** Set if its name or content is a word for an outcome. */
  wordType?: 'text' | 'other';
  /** Beyond `valuesMax`, only texts that report an error are added. */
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
      if (rowsByValue.size > valuesMax && !isErrorText(content)) return;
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
    const markOf = markerOf(values);
    return (['set', 'unset', 'trouble'] as const).flatMap((mark) => {
      const marked = values.filter(
        (each) => markOf(each) === mark && !isAboutMissingKey(name, each),
      );
      if (marked.length === 0) return [];
      const rows = marked.flatMap((each) => field.rowsByValue.get(each)!);
      const isOutcomeWord = field.wordType !== undefined;
      return { name, mark, isOutcomeWord, sample: showValue(marked[0]), rows };
    });
  }
}

/** Also true for `ConditionalCheckFailedException` and `ECONNRESET`. */
const isErrorText = (content: unknown): boolean =>
  typeof content === 'string' &&
  (/^E[A-Z]{5,}$/.test(content) || isTroubleText(content.replaceAll(/(?=[A-Z][a-z])/g, ' ')));

const isHttpSuccess = (code: number): boolean => code >= 200 && code < 300;

/** Decides from all values of a field whether it is a flag, a code or a text. */
function markerOf(values: readonly unknown[]): (value: unknown) => Mark | undefined {
  if (values.every((each) => setWord.test(String(each)) || unsetWord.test(String(each))))
    return (value) => (setWord.test(String(value)) ? 'set' : 'unset');
  if (values.length > valuesMax || !values.every(Number.isInteger))
    return (value) => (isErrorText(value) ? 'trouble' : undefined);
  const codes = values as readonly number[];
  if (codes.some(isHttpSuccess) && codes.every((each) => isHttpSuccess(each) || isHttpError(each)))
    return (value) => (isHttpError(value as number) ? 'trouble' : undefined);
  if (codes.includes(0) || codes.every((each) => each === 1))
    return (value) => (value === 0 ? 'unset' : 'set');
  return () => undefined;
}
