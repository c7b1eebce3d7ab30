/**
 * The error for text or a JavaScript value that is not a valid TLA+ value. `code` is stable and
 * meant for programs, the message is for people, and `next` tells the user what to do.
 */
import { shareClass } from '../../base/errors/sharedClass.ts';

export type ValueErrorCode =
  | 'syntax'
  | 'depth'
  | 'duplicate-key'
  | 'infinite-set'
  | 'too-large'
  | 'not-a-value'
  | 'frozen';

export class ValueError extends Error {
  readonly code: ValueErrorCode;
  readonly next: string;

  constructor(code: ValueErrorCode, message: string, next: string) {
    super(message);
    this.name = 'ValueError';
    this.code = code;
    this.next = next;
  }
}
shareClass(ValueError, 'ValueError');

/** Says what to use instead of a JavaScript value that TLA+ lacks. */
export function replacementFor(value: unknown): string {
  if (value === null || value === undefined)
    return "replace a missing value, such as SQL's NULL, with what the spec has for it, as in `row.owner ?? 'none'` or `row.owner ?? modelValue('Nil')`";
  if (value instanceof Date)
    return "convert a Date to an integer in the spec's unit of time, as in `Math.floor((date.getTime() - startMs) / tickMs)`";
  if (typeof value !== 'number')
    return 'use booleans, integers, strings, arrays, plain objects, Map, Set, modelValue()';
  return Number.isFinite(value) && !Number.isInteger(value)
    ? "scale or round a fraction to an integer in the spec's unit, as in `Math.round(price * 100)`"
    : 'use integers only, and a bigint outside the safe range';
}
