/** The interface and shared checks of adapters, which convert another program's records to ours. */

import type { Suggested } from '../../columns.ts';
import { HistoryError } from '../../operation.ts';
import { asking } from '../lineReader.ts';

export type Fields = Readonly<Record<string, unknown>>;

export interface Adapter {
  /** The lines of our own format that a record stands for: none for what no client did. */
  take(record: Fields): readonly Fields[];
  /** Refuses what only all records together show. */
  finish?(): void;
  /** The fields that `take` has ignored so far. */
  readonly unread?: Iterable<string>;
  /** What the program means, known once all records are taken. */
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

  /** Notes an operation that has both of its times in one record. */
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
