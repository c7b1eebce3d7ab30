/** Cases for update expressions. Most titles are quotations from AWS's documentation. */
import { attributes, get, put, update } from './case.ts';
import type { Case } from './case.ts';

const docPage = 'Expressions.UpdateExpressions';
const list = (...texts: string[]): object => ({ L: texts.map((S) => ({ S })) });

/** Returns maps nested `levels` deep. */
const nestedMaps = (levels: number): object =>
  levels === 0 ? { S: 'x' } : { M: { a: nestedMaps(levels - 1) } };

const parenthesizedSums = [
  '(a - :a)',
  '(if_not_exists(a, :a) - :a)',
  '((a) - (:a))',
  '(a) - (:a)',
].map((sum): Case => ({
  title: `A sum may be in parentheses: ${sum}`,
  docPage: 'https://github.com/floci-io/floci/issues/802',
  steps: [put({ a: { N: '5' } }), update(`SET a = ${sum}, b = a`, { ':a': { N: '1' } })],
  response: attributes({ a: { N: '4' }, b: { N: '5' } }),
}));

const setValue = { ':a': { SS: ['x'] } };
const missingParents = Object.entries({
  'REMOVE from a missing map': [put({}), update('REMOVE a.b')],
  'DELETE from a missing map': [put({}), update('DELETE a.b :a', setValue)],
  'DELETE with a list index into a map': [
    put({ a: nestedMaps(1) }),
    update('DELETE a[0] :a', setValue),
  ],
}).map(([title, steps]): Case => ({
  title: `The parent of a nested attribute must exist: ${title}`,
  docPage,
  steps,
  expectedError: [
    'ValidationException',
    'The document path provided in the update expression is invalid for update',
  ],
}));

export const updates: readonly Case[] = [
  {
    title: 'Removing a nested attribute of an absent item does nothing',
    docPage,
    steps: [update('REMOVE a.b'), update('DELETE a.b :a', setValue), get()],
    response: {},
  },
  ...parenthesizedSums,
  ...missingParents,
  {
    title: 'DELETE from a missing nested set does nothing.',
    docPage,
    steps: [put({ a: nestedMaps(1) }), update('DELETE a.b :a', setValue)],
    response: attributes({ a: nestedMaps(1) }),
  },
  {
    title: 'SET overwrites attributes that already exist.',
    docPage,
    steps: [
      put({ a: { S: 'old' } }),
      update('SET a = :a, b = :b', { ':a': { N: '1' }, ':b': { BOOL: true } }),
    ],
    response: attributes({ a: { N: '1' }, b: { BOOL: true } }),
  },
  {
    title:
      'If the element does not already exist, SET will append the new element at the end of the list.',
    docPage,
    steps: [put({ a: list('Hammer') }), update('SET a[9] = :a', { ':a': { S: 'Nails' } })],
    response: attributes({ a: list('Hammer', 'Nails') }),
  },
  {
    title:
      'If you add multiple elements in a single SET operation, the elements are sorted in order by element number.',
    docPage,
    steps: [
      put({ a: list('0') }),
      update('SET a[7] = :b, a[5] = :a', { ':a': { S: '1' }, ':b': { S: '2' } }),
    ],
    response: attributes({ a: list('0', '1', '2') }),
  },
  {
    title: 'You can add to or subtract from an existing numeric attribute.',
    docPage,
    steps: [put({ a: { N: '52' } }), update('SET a = a - :a', { ':a': { N: '15' } })],
    response: attributes({ a: { N: '37' } }),
  },
  {
    title: 'list_append takes two lists as input, and appends the second to the first.',
    docPage,
    steps: [
      put({ a: list('Hammer') }),
      update('SET a = list_append(:a, a)', { ':a': list('Chisel') }),
    ],
    response: attributes({ a: list('Chisel', 'Hammer') }),
  },
  {
    title:
      'If the item does not contain an attribute at the specified path, then if_not_exists evaluates to value; otherwise, it evaluates to path.',
    docPage,
    steps: [
      put({ a: { N: '1' } }),
      update('SET a = if_not_exists(a, :a), b = if_not_exists(b, :a)', { ':a': { N: '100' } }),
    ],
    response: attributes({ a: { N: '1' }, b: { N: '100' } }),
  },
  {
    title: 'After removing Hammer and Nails, the remaining elements are shifted.',
    docPage,
    steps: [
      put({ a: list('Chisel', 'Hammer', 'Nails', 'Hacksaw') }),
      update('REMOVE a[1], a[2], b'),
    ],
    response: attributes({ a: list('Chisel', 'Hacksaw') }),
  },
  {
    title:
      'If the attribute is a number, and the value you are adding is also a number, then the value is mathematically added to the existing attribute.',
    docPage,
    steps: [put({ a: { N: '0.1' } }), update('ADD a :a, b :a', { ':a': { N: '0.2' } })],
    response: attributes({ a: { N: '0.3' }, b: { N: '0.2' } }),
  },
  {
    title:
      'If the attribute is a set, and the value you are adding is also a set, then the value is appended to the existing set.',
    docPage,
    steps: [put({ a: { SS: ['x'] } }), update('ADD a :a', { ':a': { SS: ['x', 'y'] } })],
    response: attributes({ a: { SS: ['x', 'y'] } }),
  },
  {
    title: 'The ADD action only supports number and set data types.',
    docPage,
    steps: [update('ADD a :a', { ':a': { S: 'x' } })],
    expectedError: ['ValidationException', 'Invalid UpdateExpression: Incorrect operand type'],
  },
  {
    title:
      'Use the DELETE action in an update expression to remove one or more elements from a set.',
    docPage,
    steps: [
      put({ a: { NS: ['1', '2'] }, b: { SS: ['x'] } }),
      update('DELETE a :a, b :b', { ':a': { NS: ['1', '7'] }, ':b': { SS: ['x'] } }),
    ],
    response: attributes({ a: { NS: ['2'] } }),
  },
  {
    title: 'Each action keyword can appear only once.',
    docPage,
    steps: [update('SET a = :a SET b = :a', { ':a': { N: '1' } })],
    expectedError: [
      'ValidationException',
      'Invalid UpdateExpression: The "SET" section can only be used once',
    ],
  },
  {
    title:
      'UPDATED_NEW - Returns only the updated attributes, as they appear after the UpdateItem operation.',
    docPage: 'API_UpdateItem',
    steps: [
      put({ a: { N: '1' }, b: { N: '1' } }),
      update('SET a = :a', { ':a': { N: '2' } }, { ReturnValues: 'UPDATED_NEW' }),
    ],
    response: { Attributes: { a: { N: '2' } } },
  },
  {
    title:
      "Edits an existing item's attributes, or adds a new item to the table if it does not already exist.",
    docPage: 'API_UpdateItem',
    steps: [['UpdateItem', { TableName: 'plain', Key: { k: { S: 'KEY' } } }], get()],
    response: { Item: { k: { S: 'KEY' } } },
  },
  {
    title:
      'These data types can be nested within each other, up to 32 levels deep: the limit also applies to updates.',
    docPage: 'HowItWorks.NamingRulesDataTypes',
    steps: [
      put({ a: nestedMaps(31) }),
      update(`SET a${'.a'.repeat(30)} = :a`, { ':a': nestedMaps(3) }),
    ],
    expectedError: ['ValidationException', 'Nesting Levels have exceeded supported limits'],
  },
  {
    title: 'You cannot use UpdateItem to update any primary key attributes.',
    docPage: 'WorkingWithItems',
    steps: [update('SET k = :a', { ':a': { S: 'x' } })],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: Cannot update attribute k. This attribute is part of the key',
    ],
  },
];
