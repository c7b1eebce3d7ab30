/**
 * What a model does with a recorded result, and the rule for results that all models and all file
 * formats share: a flag is `true` or `false`, and no other value stands for either.
 */
import { isObject } from '../../value/isObject.ts';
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

/** Whether the result says no more than the status `ok` does. It may repeat the written value. */
export function isAcknowledgement({ result, value }: Shape): boolean {
  if (result === null || result === undefined || result === true) return true;
  if (isSuccessWord(result) || sameValue(result, value)) return true;
  return isObject(result) && Object.keys(result).length === 0;
}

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

/** Refuses a result such as 0, which probably means false, but would count as a success. */
export function flagProblem({ op, result, status }: Shape): string | undefined {
  const looksFalse = result === 0 || (typeof result === 'string' && /^(?:0|false)$/i.test(result));
  if (status !== 'ok' || !looksFalse) return undefined;
  return `field "result": expected true or false, as the operation is ${op}`;
}
