/** Values and request builders that several groups of cases share. */
import { key } from './case.ts';
import type { Step } from './case.ts';

export const invalid = 'One or more parameter values were invalid: ';
export const S = (text: string): object => ({ S: text });
export const N = (text: string): object => ({ N: text });
export const B = (text: string): object => ({ B: text });
export const one = N('1');
export const set = { SS: ['x'] };

export const listed = (ComparisonOperator: string, ...AttributeValueList: object[]): object => {
  return { ComparisonOperator, AttributeValueList };
};

export const partition = { k: { ComparisonOperator: 'EQ', AttributeValueList: [{ S: 'KEY' }] } };
export const query = (more: object): Step => [
  'Query',
  { TableName: 'numbers', ConsistentRead: true, KeyConditions: partition, ...more },
];
export const inNumbers = (n: string, more: object = {}): Step => [
  'PutItem',
  { TableName: 'numbers', Item: { ...key, n: { N: n }, ...more } },
];

/**
 * Queries the `numbers` table with a key condition expression instead of the legacy
 * `KeyConditions`.
 */
export const queryNumbers = (more: object = {}): Step => [
  'Query',
  {
    ...{ TableName: 'numbers', ConsistentRead: true, KeyConditionExpression: 'k = :k' },
    ExpressionAttributeValues: { ':k': key.k },
    ...more,
  },
];
