/** What a model does with a recorded result. */
import { isObject } from '../../../base/collections/isObject.ts';
import { sameValue } from '../interner.ts';
import type { ResultUse, Shape } from '../model.ts';

export const compared: ResultUse = { role: 'observation' };
export const write: ResultUse = { role: 'write' };
export const nothingCompared: ResultUse = { role: 'none' };

/** The whole result, as a name in `ResultUse.ignored`. */
export const wholeResult = 'result';

/** The operation can be refused, but what it returned makes no difference. */
export const comparedWithoutResult: ResultUse = { role: 'observation', ignored: [wholeResult] };
export const ignoredRead: ResultUse = { role: 'none', ignored: [wholeResult] };
const writeWithIgnoredResult: ResultUse = { role: 'write', ignored: [wholeResult] };

const successWord = /^(?:ok|success(?:ful)?|succeeded|done|ack|stored|)$/i;

export function isSuccessWord(result: unknown): boolean {
  return typeof result === 'string' && successWord.test(result);
}

/** Whether the result says no more than the status `ok` does. It may repeat the written value, or be `{ status: 'ok' }`. */
export function isAcknowledgement({ result, value }: Shape): boolean {
  if (result === null || result === undefined || result === true) return true;
  if (isSuccessWord(result) || sameValue(result, value)) return true;
  return isObject(result) && Object.entries(result).every(isSuccessField);
}

const isSuccessField = ([name, part]: readonly [string, unknown]): boolean =>
  /^(?:status|ok|success|acknowledged)$/i.test(name) && (part === true || isSuccessWord(part));

/** The use of the result of an operation that returns nothing. */
export function writeUse(operation: Shape): ResultUse {
  return isAcknowledgement(operation) ? write : writeWithIgnoredResult;
}

/** The use of the result of an operation that succeeded unless it returned false. */
export function flagUse(operation: Shape): ResultUse {
  return operation.result === false || isAcknowledgement(operation)
    ? compared
    : comparedWithoutResult;
}
