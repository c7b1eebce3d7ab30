/** Cases for invalid projections and placeholders, with AWS's error messages. */
import { get, key, put } from './case.ts';
import type { Case, Step } from './case.ts';

const a = { ':a': { N: '1' } };
const refused = (says: string, page: string, step: Step, message: string): Case => ({
  ...{ says, page, steps: [step] },
  refused: ['ValidationException', message],
});

const projected = (says: string, text: string, why: string): Case =>
  refused(
    says,
    'Expressions.ProjectionExpressions',
    get({ ProjectionExpression: text }),
    `Invalid ProjectionExpression: ${why}`,
  );
const names = (ExpressionAttributeNames: object): object => ({ ExpressionAttributeNames });
const values = (ExpressionAttributeValues: object): object => ({ ExpressionAttributeValues });
const is = { ConditionExpression: 'b = :a' };
const placeholders = 'Expressions.ExpressionAttributeNames';
const longest = '#'.padEnd(255, 'a');
const large = { S: 'x'.repeat(400_000) };
const sixLarge = Object.fromEntries([...'abcdef'].map((name) => [`:${name}`, large]));
const limits: readonly Case[] = [
  {
    ...{ says: 'The maximum length of any single expression attribute name is 255 bytes.' },
    ...{
      page: 'Limits',
      steps: [put({}), get({ ProjectionExpression: longest, ...names({ [longest]: 'k' }) })],
    },
    answer: { Item: key },
  },
  refused(
    'any single expression attribute name or expression attribute value is 255 bytes',
    'Limits',
    get({ ProjectionExpression: `${longest}a`, ...names({ [`${longest}a`]: 'k' }) }),
    'ExpressionAttributeNames contains invalid key: ',
  ),
  refused(
    'The maximum length of all substitution variables in an expression is 2 MB.',
    'Limits',
    put({}, { ConditionExpression: 'a IN (:a, :b, :c, :d, :e, :f)', ...values(sixLarge) }),
    'ExpressionAttributeNames and ExpressionAttributeValues have exceeded the maximum allowed size',
  ),
];

const others: readonly Case[] = [
  projected('Projected paths must be separated by commas', 'a b', 'Syntax error; token: "b", near: "a b"'),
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
    projected(
      `Names with other characters need a placeholder: ${text}`,
      text,
      `Syntax error; token: "${token}", near: "${near}"`,
    ),
  ),
  projected('A list index must be a number', 'a[b]', 'Syntax error; token: "b", near: "[b]"'),
  projected(
    'A projection cannot repeat a path',
    'a, b, a',
    'Two document paths overlap with each other; must remove or rewrite one of these paths; path one: [a], path two: [a]',
  ),
  projected('A projection cannot call functions', 'size(a)', 'Syntax error; token: "('),
  projected(
    'A projection cannot use reserved words',
    'a, Name',
    'Attribute name is a reserved keyword; reserved keyword: Name',
  ),
  refused(
    'ExpressionAttributeNames requires an expression',
    placeholders,
    get(names({ '#a': 'a' })),
    'ExpressionAttributeNames can only be specified when using expressions',
  ),
  refused(
    'ExpressionAttributeValues requires an expression in PutItem',
    placeholders,
    put({}, values(a)),
    'ExpressionAttributeValues can only be specified when using expressions: ConditionExpression is null',
  ),
  refused(
    'ExpressionAttributeValues requires an expression in UpdateItem',
    placeholders,
    ['UpdateItem', { TableName: 'plain', Key: key, ...values(a) }],
    'ExpressionAttributeValues can only be specified when using expressions: UpdateExpression and ConditionExpression are null',
  ),
  refused(
    'A name placeholder must begin with #',
    placeholders,
    get({ ProjectionExpression: 'a', ...names({ a: 'a' }) }),
    'ExpressionAttributeNames contains invalid key: Syntax error; key: "a"',
  ),
  refused(
    'A value placeholder must begin with :',
    placeholders,
    put({}, { ...is, ...values({ a: { N: '1' } }) }),
    'ExpressionAttributeValues contains invalid key: Syntax error; key: "a"',
  ),
  refused(
    'An unused name placeholder is rejected',
    placeholders,
    get({ ProjectionExpression: 'a', ...names({ '#a': 'a' }) }),
    'Value provided in ExpressionAttributeNames unused in expressions: keys: {#a}',
  ),
  refused(
    'An unused value placeholder is rejected',
    placeholders,
    put({}, { ...is, ...values({ ...a, ':b': { N: '1' } }) }),
    'Value provided in ExpressionAttributeValues unused in expressions: keys: {:b}',
  ),
  refused(
    'ExpressionAttributeNames cannot be empty',
    placeholders,
    get({ ProjectionExpression: 'a', ...names({}) }),
    'ExpressionAttributeNames must not be empty',
  ),
  refused(
    'ExpressionAttributeValues cannot be empty',
    placeholders,
    put({}, { ...is, ...values({}) }),
    'ExpressionAttributeValues must not be empty',
  ),
  refused(
    'A placeholder must have a valid attribute value',
    placeholders,
    put({}, { ...is, ...values({ ':a': { N: 'x' } }) }),
    '1 validation error detected: The parameter cannot be converted to a numeric value: x',
  ),
  refused(
    'A placeholder value cannot be an empty set',
    placeholders,
    ['Scan', { TableName: 'plain', FilterExpression: 'a = :a', ...values({ ':a': { SS: [] } }) }],
    'ExpressionAttributeValues contains invalid value: One or more parameter values were invalid: An string set  may not be empty for key :a',
  ),
];

export const refusedPlaceholders: readonly Case[] = [...limits, ...others];
