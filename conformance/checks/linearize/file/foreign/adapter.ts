/**
 * The interface and shared checks of adapters, which convert the records of another program's
 * history file to Bisim's format.
 */

import type { FormatDefaults } from '../../columns.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';
import { valueReturningOps } from '../lineReader.ts';
import type { Revision } from '../form.ts';
import { missingFieldText, type DeclaredFields, type Field } from './fieldNames.ts';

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
  /** Whether a record that names no process, operation or value is a response all the same. */
  isResponse?(record: Fields): boolean;
  /** Called after the last record. Returns a result if the file must be read again, in that form. */
  revision?(): Promise<Revision | undefined>;
  /** Returns the records that were still waiting. Throws for problems of the whole file. */
  finish?(): readonly ConvertedRecord[];
  /** The defaults that the source format implies. They are known once all records are converted. */
  readonly formatDefaults?: FormatDefaults | undefined;
}

/** What Go and C++ write for a field that is unused, and return for a key that is missing. */
export const isZero = (value: unknown): boolean => value === '' || value === 0;

/** Whether a field of a Go struct has its zero value, at any depth. */
export function isUnset(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return !value;
  return Array.isArray(value) ? value.length === 0 : Object.values(value).every(isUnset);
}

export const resultlessOperations: readonly string[] = [
  'put',
  'write',
  'append',
  'delete',
  'enqueue',
  'push',
];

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
  /** Whether any record had each required field. The key describes the field in the error. */
  readonly #required = new Map<string, { readonly field: Field; readonly isPresent: boolean }>();

  noteCall(op: string, hasValue: boolean): void {
    if (writeOperations.includes(op)) this.#note(`the value written by ${op}`, 'value', hasValue);
  }

  noteResult(op: string, hasResult: boolean): void {
    if (valueReturningOps.includes(op)) this.#note(`the result of ${op}`, 'result', hasResult);
  }

  /** Notes whether a record that describes a whole operation has an end time. */
  noteEndTime(hasEnd: boolean): void {
    this.#note('the end time', 'return', hasEnd);
  }

  /** `keys` are those of all records, among which the error suggests one. */
  checkAllPresent(keys?: Iterable<string>, declared?: DeclaredFields): void {
    for (const [description, { field, isPresent }] of this.#required) {
      if (!isPresent) throw new HistoryError(missingFieldText(description, field, keys, declared));
    }
  }

  #note(description: string, field: Field, isPresent: boolean): void {
    if (!this.#required.get(description)?.isPresent)
      this.#required.set(description, { field, isPresent });
  }
}
