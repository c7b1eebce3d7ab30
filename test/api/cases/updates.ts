import { attributes, get, put, update } from './case.ts';
import type { Case } from './case.ts';

const page = 'Expressions.UpdateExpressions';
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
  says: `A sum may be in parentheses: ${sum}`,
  page: 'https://github.com/floci-io/floci/issues/802',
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
  ...{ says: `The parent of a nested attribute must exist: ${title}`, page, steps },
  refused: [
    'ValidationException',
    'The document path provided in the update expression is invalid for update',
  ],
}));

export const updates: readonly Case[] = [
  {
    says: 'Removing a nested attribute of an absent item does nothing',
    page,
    steps: [update('REMOVE a.b'), update('DELETE a.b :a', setValue), get()],
    response: {},
  },
  ...parenthesizedSums,
  ...missingParents,
  {
    says: 'DELETE from a missing nested set does nothing.',
    page,
    steps: [put({ a: nestedMaps(1) }), update('DELETE a.b :a', setValue)],
    response: attributes({ a: nestedMaps(1) }),
  },
  {
    says: 'If any of these attribute already exist, they are overwritten by the new values.',
    page,
    steps: [
      put({ a: { S: 'old' } }),
      update('SET a = :a, b = :b', { ':a': { N: '1' }, ':b': { BOOL: true } }),
    ],
    response: attributes({ a: { N: '1' }, b: { BOOL: true } }),
  },
  {
    says: 'If the element does not already exist, SET will append the new element at the end of the list.',
    page,
    steps: [put({ a: list('Hammer') }), update('SET a[9] = :a', { ':a': { S: 'Nails' } })],
    response: attributes({ a: list('Hammer', 'Nails') }),
  },
  {
    says: 'If you add multiple elements in a single SET operation, the elements are sorted in order by element number.',
    page,
    steps: [
      put({ a: list('0') }),
      update('SET a[7] = :b, a[5] = :a', { ':a': { S: '1' }, ':b': { S: '2' } }),
    ],
    response: attributes({ a: list('0', '1', '2') }),
  },
  {
    says: 'You can add to or subtract from an existing numeric attribute.',
    page,
    steps: [put({ a: { N: '52' } }), update('SET a = a - :a', { ':a': { N: '15' } })],
    response: attributes({ a: { N: '37' } }),
  },
  {
    says: 'The function takes two lists as input, and appends list2 to list1.',
    page,
    steps: [
      put({ a: list('Hammer') }),
      update('SET a = list_append(:a, a)', { ':a': list('Chisel') }),
    ],
    response: attributes({ a: list('Chisel', 'Hammer') }),
  },
  {
    says: 'If the item does not contain an attribute at the specified path, then if_not_exists evaluates to value; otherwise, it evaluates to path.',
    page,
    steps: [
      put({ a: { N: '1' } }),
      update('SET a = if_not_exists(a, :a), b = if_not_exists(b, :a)', { ':a': { N: '100' } }),
    ],
    response: attributes({ a: { N: '1' }, b: { N: '100' } }),
  },
  {
    says: 'After removing Hammer and Nails, the remaining elements are shifted.',
    page,
    steps: [
      put({ a: list('Chisel', 'Hammer', 'Nails', 'Hacksaw') }),
      update('REMOVE a[1], a[2], b'),
    ],
    response: attributes({ a: list('Chisel', 'Hacksaw') }),
  },
  {
    says: 'If the attribute is a number, and the value you are adding is also a number, then the value is mathematically added to the existing attribute.',
    page,
    steps: [put({ a: { N: '0.1' } }), update('ADD a :a, b :a', { ':a': { N: '0.2' } })],
    response: attributes({ a: { N: '0.3' }, b: { N: '0.2' } }),
  },
  {
    says: 'If the attribute is a set, and the value you are adding is also a set, then the value is appended to the existing set.',
    page,
    steps: [put({ a: { SS: ['x'] } }), update('ADD a :a', { ':a': { SS: ['x', 'y'] } })],
    response: attributes({ a: { SS: ['x', 'y'] } }),
  },
  {
    says: 'The ADD action only supports number and set data types.',
    page,
    steps: [update('ADD a :a', { ':a': { S: 'x' } })],
    refused: ['ValidationException', 'Invalid UpdateExpression: Incorrect operand type'],
  },
  {
    says: 'Use the DELETE action in an update expression to remove one or more elements from a set.',
    page,
    steps: [
      put({ a: { NS: ['1', '2'] }, b: { SS: ['x'] } }),
      update('DELETE a :a, b :b', { ':a': { NS: ['1', '7'] }, ':b': { SS: ['x'] } }),
    ],
    response: attributes({ a: { NS: ['2'] } }),
  },
  {
    says: 'However, each action keyword can appear only once.',
    page,
    steps: [update('SET a = :a SET b = :a', { ':a': { N: '1' } })],
    refused: [
      'ValidationException',
      'Invalid UpdateExpression: The "SET" section can only be used once',
    ],
  },
  {
    says: 'UPDATED_NEW - Returns only the updated attributes, as they appear after the UpdateItem operation.',
    page: 'API_UpdateItem',
    steps: [
      put({ a: { N: '1' }, b: { N: '1' } }),
      update('SET a = :a', { ':a': { N: '2' } }, { ReturnValues: 'UPDATED_NEW' }),
    ],
    response: { Attributes: { a: { N: '2' } } },
  },
  {
    says: "Edits an existing item's attributes, or adds a new item to the table if it does not already exist.",
    page: 'API_UpdateItem',
    steps: [['UpdateItem', { TableName: 'plain', Key: { k: { S: 'KEY' } } }], get()],
    response: { Item: { k: { S: 'KEY' } } },
  },
  {
    says: 'These data types can be nested within each other, up to 32 levels deep: the limit also applies to updates.',
    page: 'HowItWorks.NamingRulesDataTypes',
    steps: [
      put({ a: nestedMaps(31) }),
      update(`SET a${'.a'.repeat(30)} = :a`, { ':a': nestedMaps(3) }),
    ],
    refused: ['ValidationException', 'Nesting Levels have exceeded supported limits'],
  },
  {
    says: 'You cannot use UpdateItem to update any primary key attributes.',
    page: 'WorkingWithItems',
    steps: [update('SET k = :a', { ':a': { S: 'x' } })],
    refused: [
      'ValidationException',
      'One or more parameter values were invalid: Cannot update attribute k. This attribute is part of the key',
    ],
  },
];
