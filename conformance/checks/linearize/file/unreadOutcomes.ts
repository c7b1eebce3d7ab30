/**
 * An operation without a status is taken to have succeeded, although a field that is not read may
 * say otherwise. This collects the rows that each such field sets apart, for a second reading.
 */
import { showValue } from '../../../base/text/showValue.ts';
import { reportsTrouble } from '../models/refusals.ts';
import type { MarkedRows } from '../columns.ts';
import { isAboutMissingKey, mayHoldOutcome } from './foreign/statuses.ts';

type Mark = MarkedRows['mark'];

interface FieldSurvey {
  /** Set if its name or content is a word for an outcome. */
  wordType?: 'text' | 'other';
  /** False once it has held anything else, since 0 and 1 among other numbers are no flags. */
  isFlag: boolean;
  readonly groups: Map<Mark, { readonly sample: string; readonly rows: number[] }>;
}

const flagMarks = new Map<unknown, Mark>([
  [true, 'set'],
  [1, 'set'],
  [false, 'unset'],
  [0, 'unset'],
]);

export class UnreadOutcomes {
  readonly #fields = new Map<string, FieldSurvey>();
  /** The lists that wait for the row of the record that was noted last. */
  #waiting: number[][] = [];

  /** Notes a record without a status. `read` has the names of the fields that were read. */
  note(record: object, read: ReadonlySet<string>): void {
    for (const [name, content] of Object.entries(record))
      if (!read.has(name) && (content ?? '') !== '') this.#noteField(name, content);
  }

  #noteField(name: string, content: unknown): void {
    const field: FieldSurvey = this.#fields.get(name) ?? { isFlag: true, groups: new Map() };
    this.#fields.set(name, field);
    if (field.wordType === undefined && mayHoldOutcome(name, content))
      field.wordType = typeof content === 'string' ? 'text' : 'other';
    field.isFlag &&= flagMarks.has(content);
    const mark = field.isFlag ? flagMarks.get(content) : reportsTrouble(content) && 'trouble';
    if (!mark || isAboutMissingKey(name, content)) return;
    if (!field.groups.has(mark)) field.groups.set(mark, { sample: showValue(content), rows: [] });
    this.#waiting.push(field.groups.get(mark)!.rows);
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
    const isOutcomeWord = field.wordType !== undefined;
    return [...field.groups]
      .filter(([mark]) => field.isFlag || mark === 'trouble')
      .map(([mark, group]) => ({ name, mark, isOutcomeWord, ...group }));
  }
}
