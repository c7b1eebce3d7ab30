/** Carries an error to another process. A clone would lose its class and its own fields, such as `code` and `next`. */
import { ConformanceError } from '../../base/errors/conformanceError.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { HistoryError } from '../../base/errors/historyError.ts';
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { BindingError } from '../../project/binding/binding.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { ValueError } from '../../tla/value/valueError.ts';

const errorClasses = [
  BindingError,
  ConformanceError,
  GraphError,
  HistoryError,
  ModelUndecided,
  SpecError,
  ValueError,
  EnvironmentError,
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
}

export function toSentError(thrown: unknown): SentError {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const classIndex = errorClasses.findIndex((type) => error instanceof type);
  const { name, message, stack, ...rest } = error;
  try {
    return { classIndex, fields: structuredClone({ ...rest, name, message, stack }) };
  } catch {
    // An error of the user's code may hold a function.
    return { classIndex, fields: { name, message, stack } };
  }
}

export function fromSentError({ classIndex, fields }: SentError): Error {
  const error = Object.assign(new Error(), fields);
  return Object.setPrototypeOf(error, errorClasses[classIndex]!.prototype) as Error;
}
