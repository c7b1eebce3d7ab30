/** Formats operations for messages and reports. */
import { showValue } from '../../base/text/showValue.ts';
import type { Operation } from '../../project/binding/operation.ts';
import { printable } from '../../base/text/printable.ts';

/** Operations whose result is empty or ignored. */
const operationsWithoutResult = new Set(['put', 'append', 'delete', 'write']);
/** Operations that may or may not return the new count. */
const counterOperations = new Set(['increment', 'decrement']);

/** Formats an operation, for example `get "k" = "a" by 4 [13,16]`. */
export function operationText(operation: Operation): string {
  return callText(operation) + printable(` by ${operation.process} [${timesOf(operation).join()}]`);
}

/** Stands for the time of a call or a response that was not recorded. */
export const unknownTime = '?';

/** The times of the call and the response, as the file spells them. */
export function timesOf({ invoke, return: end, sourceLocation }: Operation): (string | number)[] {
  return [
    sourceLocation?.invoke ?? invoke,
    end === null ? unknownTime : (sourceLocation?.return ?? end),
  ];
}

/** Appends the operation's file and line to a text, if it has them. */
export function withLocation(text: string, { sourceLocation: at }: Operation): string {
  return at === undefined ? text : `${text} at ${at.file}:${at.line}`;
}

/** Formats an operation without its process and times. */
export function callText(operation: Operation): string {
  const { op, key, value, result, status, sourceLocation: at } = operation;
  const name = (key ?? null) === null ? op : `${op} ${at?.key ?? showValue(key)}`;
  const valueText =
    value === null || value === undefined ? '' : ` ${at?.value ?? showValue(value)}`;
  const resultText = status === 'info' ? '' : ` = ${at?.result ?? showValue(result)}`;
  const isResultEmpty =
    (result ?? null) === null && (valueText !== '' || counterOperations.has(op));
  const hidesResult = isResultEmpty || operationsWithoutResult.has(op) || status === 'fail';
  return printable(`${name}${valueText}${hidesResult ? '' : resultText}`);
}
