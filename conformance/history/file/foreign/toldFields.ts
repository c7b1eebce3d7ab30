/**
 * What the fields of a whole history never tell. A record may leave out what is null, but where none
 * has the field, it has a name that is not known, and every operation would seem to be of null.
 */
import { HistoryError } from '../../operation.ts';
import { asking } from '../lineReader.ts';

const giving = ['put', 'write', 'append', 'add', 'enqueue', 'push'];

export class ToldFields {
  /** By what is to be told whether any record did. */
  readonly #told = new Map<string, boolean>();

  called(op: string, hasValue: boolean): void {
    if (giving.includes(op)) this.#note(`the value written by ${op}: name it "value"`, hasValue);
  }

  ended(op: string, hasResult: boolean): void {
    if (asking.includes(op)) this.#note(`the result of ${op}: name it "result"`, hasResult);
  }

  /** Of an operation that has both its times in one record. */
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
