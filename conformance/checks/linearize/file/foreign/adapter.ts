/**
 * The interface and shared checks of adapters, which convert the records of another program's
 * history file to Bisim's format.
 */

import type { FormatDefaults } from '../../columns.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';
import { valueReturningOps } from '../lineReader.ts';

export type Fields = Readonly<Record<string, unknown>>;

export interface Adapter {
  /**
   * Converts a record to records in Bisim's format. Returns none if it is not a client operation.
   */
  convert(record: Fields): readonly Fields[];
  /** Called after the last record. Throws for problems that only the whole file reveals. */
  finish?(): void;
  /** The fields that `convert` has ignored so far. */
  readonly ignoredFields?: Iterable<string>;
  /** The defaults that the source format implies. They are known once all records are converted. */
  readonly formatDefaults?: FormatDefaults | undefined;
}

const writeOperations = ['put', 'write', 'append', 'add', 'enqueue', 'push'];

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
