/** Parameters shared by the requests that contain PartiQL statements. */
import type { Parameters } from '../input/parameters.ts';

/** The values for a statement's `?` placeholders, in DynamoDB JSON. */
export const parametersIn = (given: Parameters): readonly unknown[] =>
  given.list('Parameters') ?? [];

export const tellsFailedIn = (given: Parameters): boolean =>
  given.text('ReturnValuesOnConditionCheckFailure') === 'ALL_OLD';
