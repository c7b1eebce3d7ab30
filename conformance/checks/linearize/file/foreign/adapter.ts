/**
 * The interface and shared checks of adapters, which convert the records of another program's
 * history file to Bisim's format.
 */

import type { FormatDefaults } from '../../columns.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';
import { valueReturningOps } from '../lineReader.ts';
import type { Revision } from '../form.ts';

export type Fields = Readonly<Record<string, unknown>>;

/** A symbol, so that the reader does not take it for a field of the file. */
export const origin: unique symbol = Symbol('origin');

/** A record in Bisim's format. */
export type ConvertedRecord = Fields & {
  readonly [origin]?: {
    /** Its line, if that is not the line of the record that was just converted. */
    readonly line?: number;
    /** Set if the call was not recorded, so that its time is only a lower bound. */
    readonly isTimeUnknown?: boolean;
  };
};

export interface Adapter {
  /** Returns no records if this one is not a client operation, or must wait for a later one. */
  convert(record: Fields, line: number): readonly ConvertedRecord[];
  /** Called after the last record. Returns a result if the file must be read again, in that form. */
  revision?(): Promise<Revision | undefined>;
  /** Returns the records that were still waiting. Throws for problems of the whole file. */
  finish?(): readonly ConvertedRecord[];
  /** The defaults that the source format implies. They are known once all records are converted. */
  readonly formatDefaults?: FormatDefaults | undefined;
}

export const writeOperations: readonly string[] = [
  'put',
  'write',
  'append',
  'add',
  'enqueue',
  'push',
];

/**
 * Detects a required field that no record of a history has. A single record may omit a field whose
 * value is null. If every record omits it, the file probably calls it by an unrecognized name, and
 * every operation would appear to read or write null.
 */
export class RequiredFieldTracker {
  /**
   * Whether any record had each required field. The key is the field's description in the error
   * message.
   */
  readonly #isPresentByField = new Map<string, boolean>();

  noteCall(op: string, hasValue: boolean): void {
    if (writeOperations.includes(op))
      this.#note(`the value written by ${op}: name it "value"`, hasValue);
  }

  noteResult(op: string, hasResult: boolean): void {
    if (valueReturningOps.includes(op))
      this.#note(`the result of ${op}: name it "result"`, hasResult);
  }

  /** Notes whether a record that describes a whole operation has an end time. */
  noteEndTime(hasEnd: boolean): void {
    this.#note('the end time: name it "return"', hasEnd);
  }

  checkAllPresent(): void {
    for (const [description, isPresent] of this.#isPresentByField) {
      if (!isPresent) throw new HistoryError(`no field contains ${description}`);
    }
  }

  #note(description: string, isPresent: boolean): void {
    if (!this.#isPresentByField.get(description))
      this.#isPresentByField.set(description, isPresent);
  }
}
