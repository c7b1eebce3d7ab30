/**
 * Values and request builders that several groups of API test cases share. The runner replaces the
 * string `KEY` with a partition key that is unique to the case.
 */
import { key } from './case.ts';
import type { Step } from './case.ts';

/** The prefix of many of DynamoDB's validation messages. */
export const invalidValuesPrefix = 'One or more parameter values were invalid: ';
export const S = (text: string): object => ({ S: text });
export const N = (text: string): object => ({ N: text });
export const B = (text: string): object => ({ B: text });
export const one = N('1');
export const stringSet = { SS: ['x'] };

export const legacyCondition = (
  ComparisonOperator: string,
  ...AttributeValueList: object[]
): object => {
  return { ComparisonOperator, AttributeValueList };
};

export const partitionCondition = {
  k: { ComparisonOperator: 'EQ', AttributeValueList: [{ S: 'KEY' }] },
};
/** Queries the `numbers` table with the legacy `KeyConditions`. */
export const query = (extra: object): Step => [
  'Query',
  { TableName: 'numbers', ConsistentRead: true, KeyConditions: partitionCondition, ...extra },
];
export const putNumbered = (n: string, extra: object = {}): Step => [
  'PutItem',
  { TableName: 'numbers', Item: { ...key, n: { N: n }, ...extra } },
];

/**
 * Queries the `numbers` table with a key condition expression instead of the legacy
 * `KeyConditions`.
 */
export const queryNumbers = (extra: object = {}): Step => [
  'Query',
  {
    TableName: 'numbers',
    ConsistentRead: true,
    KeyConditionExpression: 'k = :k',
    ExpressionAttributeValues: { ':k': key.k },
    ...extra,
  },
];
