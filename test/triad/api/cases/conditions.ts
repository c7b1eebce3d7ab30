/** Cases for condition expressions. Most titles are quotations from AWS's documentation. */
import { attributes, get, put } from './case.ts';
import type { Case } from './case.ts';

const docPage = 'Expressions.OperatorsAndFunctions';
const item = {
  a: { N: '5' },
  s: { S: 'Company' },
  l: { L: [{ S: 'x' }, { N: '1' }] },
  colours: { SS: ['Red', 'Blue'] },
  b: { B: 'AQL/' },
};

/** Builds a case that expects a conditional put on `item` to succeed exactly if `holds` is true. */
const conditionCase = (
  title: string,
  condition: string,
  values: object | undefined,
  holds: boolean,
): Case => ({
  title,
  docPage,
  steps: [
    put(item),
    put(
      { done: { BOOL: true } },
      {
        ConditionExpression: condition,
        ReturnValues: 'ALL_OLD',
        ...(values && { ExpressionAttributeValues: values }),
      },
    ),
  ],
  ...(holds
    ? { response: attributes(item) }
    : { expectedError: ['ConditionalCheckFailedException'] as const }),
});
const five = { ':a': { N: '5' } };

export const conditions: readonly Case[] = [
  conditionCase('a = b - true if a is equal to b', 'a = :a', { ':a': { N: '5.0' } }, true),
  conditionCase('a = b - a value is equal to itself', ':a = :a', five, true),
  conditionCase('The operand of a function may be in parentheses', 'size((l)) < :a', five, true),
  conditionCase('The only operand of IN may be in parentheses', 'a IN ((:a))', five, true),
  conditionCase('a <> b - true if a is not equal to b', 'a <> :a', five, false),
  conditionCase('a < b - true if a is less than b', 'a < :a', { ':a': { N: '10' } }, true),
  conditionCase(
    'a <= b - true if a is less than or equal to b',
    'a <= :a',
    { ':a': { N: '-5' } },
    false,
  ),
  conditionCase(
    'a >= b - true if a is greater than or equal to b',
    'a >= :a',
    { ':a': { S: '1' } },
    false,
  ),
  conditionCase(
    'a BETWEEN b AND c - true if a is greater than or equal to b, and less than or equal to c.',
    'a BETWEEN :a AND :b',
    { ...five, ':b': { N: '6' } },
    true,
  ),
  conditionCase(
    'a IN (b, c, d) - true if a is equal to any value in the list',
    'a IN (:b, :a)',
    { ...five, ':b': { S: 'x' } },
    true,
  ),
  conditionCase(
    'True if the item contains the attribute specified by path.',
    'attribute_exists(l[1])',
    undefined,
    true,
  ),
  conditionCase(
    'True if the attribute specified by path does not exist in the item.',
    'attribute_not_exists(l[2]) AND attribute_not_exists(k)',
    undefined,
    false,
  ),
  conditionCase(
    'True if the attribute at the specified path is of a particular data type.',
    'attribute_type(l, :a)',
    { ':a': { S: 'L' } },
    true,
  ),
  conditionCase(
    'True if the attribute specified by path begins with a particular substring.',
    'begins_with(s, :a)',
    { ':a': { S: 'Comp' } },
    true,
  ),
  conditionCase(
    'Check whether the product is available in red.',
    'contains(colours, :a)',
    { ':a': { S: 'Red' } },
    true,
  ),
  conditionCase(
    'If the attribute is of type Binary, size returns the number of bytes in the attribute value.',
    'size(b) = :a',
    { ':a': { N: '3' } },
    true,
  ),
  conditionCase(
    'If the attribute is of type List or Map, size returns the number of child elements.',
    'size(l) > :a',
    { ':a': { N: '2' } },
    false,
  ),
  conditionCase('a OR b AND c: evaluates to true', 'a = :a OR a = :a AND s = :a', five, true),
  conditionCase('(a OR b) AND c: evaluates to false', '(a = :a OR a = :a) AND s = :a', five, false),
  conditionCase('NOT a - true if a is false; false if a is true.', 'NOT a = :a', five, false),
  {
    title: 'These function names are case-sensitive.',
    docPage,
    steps: [put({}, { ConditionExpression: 'Attribute_Exists(k)' })],
    expectedError: [
      'ValidationException',
      'Invalid ConditionExpression: Invalid function name; function: Attribute_Exists',
    ],
  },
  {
    title:
      'Use the ReturnValuesOnConditionCheckFailure parameter to get the item attributes for an operation that failed a condition check.',
    docPage: 'API_DeleteItem',
    steps: [
      put({ a: { N: '1' } }),
      [
        'DeleteItem',
        {
          TableName: 'plain',
          Key: { k: { S: 'KEY' } },
          ConditionExpression: 'attribute_not_exists(a)',
        },
      ],
    ],
    expectedError: ['ConditionalCheckFailedException', 'The conditional request failed'],
  },
  {
    title: "Don't use any of these words as attribute names in expressions.",
    docPage: 'ReservedWords',
    steps: [put({}, { ConditionExpression: 'attribute_exists(status)' })],
    expectedError: [
      'ValidationException',
      'Invalid ConditionExpression: Attribute name is a reserved keyword; reserved keyword: status',
    ],
  },
  {
    title: 'The attributes to retrieve can include scalars, sets, or elements of a JSON document.',
    docPage: 'API_GetItem',
    steps: [put(item), get({ ProjectionExpression: 'l[1], a, nothing' })],
    response: { Item: { l: { L: [{ N: '1' }] }, a: { N: '5' } } },
  },
];
