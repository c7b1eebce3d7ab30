/** Parameters shared by the requests that contain PartiQL statements. */
import type { Parameters } from '../input/parameters.ts';

/** The values for a statement's `?` placeholders, in DynamoDB JSON. */
export const placeholderValues = (input: Parameters): readonly unknown[] =>
  input.list('Parameters') ?? [];

export const wantsOldOnFailure = (input: Parameters): boolean =>
  input.text('ReturnValuesOnConditionCheckFailure') === 'ALL_OLD';
