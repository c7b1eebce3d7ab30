/** The interface and shared checks of adapters, which convert another program's records to ours. */

import type { Suggested } from '../../columns.ts';
import { HistoryError } from '../../operation.ts';
import { asking } from '../lineReader.ts';

export type Fields = Readonly<Record<string, unknown>>;

export interface Adapter {
  /**
   * Converts a record to records in Bisim's format. Returns none if it is not a client operation.
   */
  take(record: Fields): readonly Fields[];
  /** Called after the last record. Throws for problems that only the whole file reveals. */
  finish?(): void;
  /** The fields that `take` has ignored so far. */
  readonly unread?: Iterable<string>;
  /** The defaults that the source format implies. They are known once all records are converted. */
  readonly suggested?: Suggested | undefined;
}

const giving = ['put', 'write', 'append', 'add', 'enqueue', 'push'];

/**
 * Detects a field that no record of a history has. A record may omit a null, but if all omit the
 * field, it has an unknown name, and every operation would appear to read or write null.
 */
export class ToldFields {
  /** For each required field, whether any record had it. */
  readonly #told = new Map<string, boolean>();

  called(op: string, hasValue: boolean): void {
    if (giving.includes(op)) this.#note(`the value written by ${op}: name it "value"`, hasValue);
  }

  ended(op: string, hasResult: boolean): void {
    if (asking.includes(op)) this.#note(`the result of ${op}: name it "result"`, hasResult);
  }

  /** Notes whether a record that describes a whole operation has an end time. */
  timed(hasEnd: boolean): void {
    this.#note('the end time: name it "return"', hasEnd);
  }

  refuseUntold(): void {
    for (const [what, isTold] of this.#told) {
      if (!isTold) throw new HistoryError(`no field contains ${what}`);
    }
  }

  #note(what: string, isTold: boolean): void {
    this.#told.set(what, isTold || this.#told.get(what) === true);
  }
}
