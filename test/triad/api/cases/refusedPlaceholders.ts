/** Cases for invalid projections and placeholders, with AWS's error messages. */
import { get, key, put } from './case.ts';
import type { Case, Step } from './case.ts';

const numberPlaceholder = { ':a': { N: '1' } };
const errorCase = (title: string, docPage: string, step: Step, message: string): Case => ({
  title,
  docPage,
  steps: [step],
  expectedError: ['ValidationException', message],
});

const projectionErrorCase = (title: string, text: string, reason: string): Case =>
  errorCase(
    title,
    'Expressions.ProjectionExpressions',
    get({ ProjectionExpression: text }),
    `Invalid ProjectionExpression: ${reason}`,
  );
const names = (ExpressionAttributeNames: object): object => ({ ExpressionAttributeNames });
const values = (ExpressionAttributeValues: object): object => ({ ExpressionAttributeValues });
const condition = { ConditionExpression: 'b = :a' };
const placeholdersPage = 'Expressions.ExpressionAttributeNames';
const longestName = '#'.padEnd(255, 'a');
const largeValue = { S: 'x'.repeat(400_000) };
const sixLargeValues = Object.fromEntries([...'abcdef'].map((name) => [`:${name}`, largeValue]));
const limitCases: readonly Case[] = [
  {
    title: 'The maximum length of any single expression attribute name is 255 bytes.',
    docPage: 'Limits',
    steps: [put({}), get({ ProjectionExpression: longestName, ...names({ [longestName]: 'k' }) })],
    response: { Item: key },
  },
  errorCase(
    'A name placeholder of more than 255 bytes is rejected',
    'Limits',
    get({ ProjectionExpression: `${longestName}a`, ...names({ [`${longestName}a`]: 'k' }) }),
    'ExpressionAttributeNames contains invalid key: ',
  ),
  errorCase(
    'The maximum length of all substitution variables in an expression is 2 MB.',
    'Limits',
    put({}, { ConditionExpression: 'a IN (:a, :b, :c, :d, :e, :f)', ...values(sixLargeValues) }),
    'ExpressionAttributeNames and ExpressionAttributeValues have exceeded the maximum allowed size',
  ),
];

const invalidCases: readonly Case[] = [
  projectionErrorCase(
    'Projected paths must be separated by commas',
    'a b',
    'Syntax error; token: "b", near: "a b"',
  ),
  ...(
    [
      ['_type', '_', '_type'],
      ['__typename', '_', '__'],
      ['a, _id', '_', ', _id'],
      ['dummy-id', '-', 'dummy-id'],
      ['#day_2021-03-03', '-', '#day_2021-0'],
      ['1st', '1', '1st'],
    ] as const
  ).map(([text, token, near]) =>
    projectionErrorCase(
      `Names with other characters need a placeholder: ${text}`,
      text,
      `Syntax error; token: "${token}", near: "${near}"`,
    ),
  ),
  projectionErrorCase(
    'A list index must be a number',
    'a[b]',
    'Syntax error; token: "b", near: "[b]"',
  ),
  projectionErrorCase(
    'A projection cannot repeat a path',
    'a, b, a',
    'Two document paths overlap with each other; must remove or rewrite one of these paths; path one: [a], path two: [a]',
  ),
  projectionErrorCase('A projection cannot call functions', 'size(a)', 'Syntax error; token: "('),
  projectionErrorCase(
    'A projection cannot use reserved words',
    'a, Name',
    'Attribute name is a reserved keyword; reserved keyword: Name',
  ),
  errorCase(
    'ExpressionAttributeNames requires an expression',
    placeholdersPage,
    get(names({ '#a': 'a' })),
    'ExpressionAttributeNames can only be specified when using expressions',
  ),
  errorCase(
    'ExpressionAttributeValues requires an expression in PutItem',
    placeholdersPage,
    put({}, values(numberPlaceholder)),
    'ExpressionAttributeValues can only be specified when using expressions: ConditionExpression is null',
  ),
  errorCase(
    'ExpressionAttributeValues requires an expression in UpdateItem',
    placeholdersPage,
    ['UpdateItem', { TableName: 'plain', Key: key, ...values(numberPlaceholder) }],
    'ExpressionAttributeValues can only be specified when using expressions: UpdateExpression and ConditionExpression are null',
  ),
  errorCase(
    'A name placeholder must begin with #',
    placeholdersPage,
    get({ ProjectionExpression: 'a', ...names({ a: 'a' }) }),
    'ExpressionAttributeNames contains invalid key: Syntax error; key: "a"',
  ),
  errorCase(
    'A value placeholder must begin with :',
    placeholdersPage,
    put({}, { ...condition, ...values({ a: { N: '1' } }) }),
    'ExpressionAttributeValues contains invalid key: Syntax error; key: "a"',
  ),
  errorCase(
    'An unused name placeholder is rejected',
    placeholdersPage,
    get({ ProjectionExpression: 'a', ...names({ '#a': 'a' }) }),
    'Value provided in ExpressionAttributeNames unused in expressions: keys: {#a}',
  ),
  errorCase(
    'An unused value placeholder is rejected',
    placeholdersPage,
    put({}, { ...condition, ...values({ ...numberPlaceholder, ':b': { N: '1' } }) }),
    'Value provided in ExpressionAttributeValues unused in expressions: keys: {:b}',
  ),
  errorCase(
    'ExpressionAttributeNames cannot be empty',
    placeholdersPage,
    get({ ProjectionExpression: 'a', ...names({}) }),
    'ExpressionAttributeNames must not be empty',
  ),
  errorCase(
    'ExpressionAttributeValues cannot be empty',
    placeholdersPage,
    put({}, { ...condition, ...values({}) }),
    'ExpressionAttributeValues must not be empty',
  ),
  errorCase(
    'A placeholder must have a valid attribute value',
    placeholdersPage,
    put({}, { ...condition, ...values({ ':a': { N: 'x' } }) }),
    '1 validation error detected: The parameter cannot be converted to a numeric value: x',
  ),
  errorCase(
    'A placeholder value cannot be an empty set',
    placeholdersPage,
    ['Scan', { TableName: 'plain', FilterExpression: 'a = :a', ...values({ ':a': { SS: [] } }) }],
    'ExpressionAttributeValues contains invalid value: One or more parameter values were invalid: An string set  may not be empty for key :a',
  ),
];

export const refusedPlaceholders: readonly Case[] = [...limitCases, ...invalidCases];
