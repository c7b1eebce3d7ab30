/** Carries an error to another process. A clone would lose its class and its own fields, such as `code` and `next`. */
import { attempt } from '../../base/errors/attempt.ts';
import { ConformanceError } from '../../base/errors/conformanceError.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { ViolationError } from '../../base/errors/violationError.ts';
import { BindingError } from '../../project/binding/binding.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import { withoutPasswords } from '../../base/text/withoutPasswords.ts';

const errorClasses = [
  BindingError,
  ConformanceError,
  GraphError,
  HistoryError,
  ModelUndecided,
  SpecError,
  ValueError,
  EnvironmentError,
  ViolationError,
  UsageError,
  RangeError,
  SyntaxError,
  TypeError,
  Error,
];

export interface SentError {
  /** The first of `errorClasses` to which it belongs. */
  readonly classIndex: number;
  readonly fields: object;
  readonly cause?: SentError;
}

const causesMax = 5;

function fieldsOf({ name, message, stack, cause: _, ...rest }: Error): object {
  // An error of the user's code may hold a function.
  return (
    attempt(() => structuredClone({ ...rest, name, message, stack })) ?? { name, message, stack }
  );
}

/** A runner prints the causes too, and one of a driver may quote its URL. */
function redacted(fields: object): object {
  const redact = (value: unknown): unknown =>
    typeof value === 'string' ? withoutPasswords(value) : value;
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, redact(value)]));
}

export function toSentError(thrown: unknown, depth = 0): SentError {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const classIndex = errorClasses.findIndex((type) => error instanceof type);
  const hasCause = error.cause !== undefined && depth < causesMax;
  const fields = fieldsOf(error);
  const sent = { classIndex, fields: depth === 0 ? fields : redacted(fields) };
  return hasCause ? { ...sent, cause: toSentError(error.cause, depth + 1) } : sent;
}

export function fromSentError({ classIndex, fields, cause }: SentError): Error {
  const error = Object.assign(new Error('', cause && { cause: fromSentError(cause) }), fields);
  return Object.setPrototypeOf(error, errorClasses[classIndex]!.prototype) as Error;
}
