/** What requests with PartiQL statements have in common. */
import type { Parameters } from '../input/parameters.ts';

/** Values for the question marks of a statement, as AWS writes them in JSON. */
export const parametersIn = (given: Parameters): readonly unknown[] =>
  given.list('Parameters') ?? [];

export const tellsFailedIn = (given: Parameters): boolean =>
  given.text('ReturnValuesOnConditionCheckFailure') === 'ALL_OLD';
