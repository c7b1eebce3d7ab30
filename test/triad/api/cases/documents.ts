/** Cases for typical updates and projections of nested counters, lists, maps and sets. */
import { attributes, get, key, put, update } from './case.ts';
import type { Case } from './case.ts';

const docPage = 'Expressions.UpdateExpressions';
const N = (n: number): object => ({ N: String(n) });
const L = (...elements: number[]): object => ({ L: elements.map(N) });
const M = (entries: object): object => ({ M: entries });

type Row = readonly [before: object, expression: string, values: object | undefined, after: object];
const validUpdates: readonly Row[] = [
  [{}, 'SET a = if_not_exists(a, :a) + :b', { ':a': N(0), ':b': N(1) }, { a: N(1) }],
  [{ a: N(7) }, 'SET a = if_not_exists(a, :a) + :b', { ':a': N(0), ':b': N(1) }, { a: N(8) }],
  [{ a: N(7), b: N(2) }, 'SET a = a - b', undefined, { a: N(5), b: N(2) }],
  [{ a: N(7) }, 'SET a = :a - a', { ':a': N(10) }, { a: N(3) }],
  [{ a: N(7), b: N(2) }, 'SET a = b, b = a', undefined, { a: N(2), b: N(7) }],
  [{ a: N(7) }, 'SET b = a REMOVE a', undefined, { b: N(7) }],
  [{ a: { N: '9007199254740993' } }, 'ADD a :a', { ':a': N(1) }, { a: { N: '9007199254740994' } }],
  [{ a: { N: '0.1' } }, 'SET a = a + :a', { ':a': { N: '0.2' } }, { a: { N: '0.3' } }],
  [{ a: M({}) }, 'SET a.b = :a', { ':a': N(1) }, { a: M({ b: N(1) }) }],
  [
    { a: M({ b: M({ c: N(1) }) }) },
    'SET a.b.c = a.b.c + :a, a.b.d = :a',
    { ':a': N(1) },
    { a: M({ b: M({ c: N(2), d: N(1) }) }) },
  ],
  [{ a: M({ b: N(1), c: N(1) }) }, 'REMOVE a.b', undefined, { a: M({ c: N(1) }) }],
  [{ a: M({ b: N(1) }) }, 'REMOVE a.b, a.c', undefined, { a: M({}) }],
  [
    { a: M({ b: { SS: ['x', 'y'] } }) },
    'DELETE a.b :a',
    { ':a': { SS: ['x'] } },
    { a: M({ b: { SS: ['y'] } }) },
  ],
  [{ a: M({ b: { SS: ['x'] } }) }, 'DELETE a.b :a', { ':a': { SS: ['x'] } }, { a: M({}) }],
  [{ a: M({ b: N(1) }) }, 'ADD a.b :a, a.c :a', { ':a': N(2) }, { a: M({ b: N(3), c: N(2) }) }],
  [{ a: L(1, 2, 3) }, 'SET a[1] = :a', { ':a': N(9) }, { a: L(1, 9, 3) }],
  [{ a: L(1, 2, 3) }, 'SET a[3] = :a', { ':a': N(9) }, { a: L(1, 2, 3, 9) }],
  [{ a: L(1, 2, 3) }, 'REMOVE a[0]', undefined, { a: L(2, 3) }],
  [{ a: L(1, 2, 3) }, 'REMOVE a[0], a[2], a[7]', undefined, { a: L(2) }],
  [{ a: L(1, 2, 3) }, 'SET a[2] = a[0] REMOVE a[0]', undefined, { a: L(2, 1) }],
  [{ a: L(1) }, 'SET a = list_append(a, :a)', { ':a': L(2, 3) }, { a: L(1, 2, 3) }],
  [{}, 'SET a = list_append(if_not_exists(a, :e), :a)', { ':a': L(1), ':e': L() }, { a: L(1) }],
  [{ a: L(1), b: L(2) }, 'SET c = list_append(a, b)', undefined, { a: L(1), b: L(2), c: L(1, 2) }],
  [
    { a: { L: [M({ b: N(1) })] } },
    'SET a[0].b = :a',
    { ':a': N(2) },
    { a: { L: [M({ b: N(2) })] } },
  ],
  [{ a: { L: [L(1, 2)] } }, 'REMOVE a[0][0]', undefined, { a: { L: [L(2)] } }],
  [{ a: { NS: ['1'] } }, 'ADD a :a', { ':a': { NS: ['1.0', '2'] } }, { a: { NS: ['1', '2'] } }],
  [{ a: N(1) }, 'SET a = :a', { ':a': { NULL: true } }, { a: { NULL: true } }],
  [{ a: N(1) }, 'set b = :a remove a add c :a', { ':a': N(2) }, { b: N(2), c: N(2) }],
  [{}, 'DELETE a :a', { ':a': { SS: ['x'] } }, {}],
];

const invalidPathMessage =
  'The document path provided in the update expression is invalid for update';
const missingAttributeMessage =
  'The provided expression refers to an attribute that does not exist in the item';
const wrongTypeMessage = 'An operand in the update expression has an incorrect data type';
const invalidUpdates: readonly (readonly [object, string, object | undefined, string])[] = [
  [{}, 'SET a.b = :a', { ':a': N(1) }, invalidPathMessage],
  [{ a: N(1) }, 'SET a.b = :a', { ':a': N(1) }, invalidPathMessage],
  [{ a: M({}) }, 'SET a[0] = :a', { ':a': N(1) }, invalidPathMessage],
  [{ a: L(1) }, 'SET a.b = :a', { ':a': N(1) }, invalidPathMessage],
  [{}, 'REMOVE a.b', undefined, invalidPathMessage],
  [{}, 'SET a = a + :a', { ':a': N(1) }, missingAttributeMessage],
  [{}, 'SET a = b', undefined, missingAttributeMessage],
  [{ a: L(1) }, 'SET b = a[1]', undefined, missingAttributeMessage],
  [{}, 'SET a = list_append(a, :a)', { ':a': L(1) }, missingAttributeMessage],
  [{ a: { S: 'x' } }, 'SET a = a + :a', { ':a': N(1) }, wrongTypeMessage],
  [{ a: N(1) }, 'SET a = list_append(a, :a)', { ':a': L(1) }, wrongTypeMessage],
  [{ a: { S: 'x' } }, 'ADD a :a', { ':a': N(1) }, wrongTypeMessage],
  [{ a: { SS: ['x'] } }, 'ADD a :a', { ':a': { NS: ['1'] } }, wrongTypeMessage],
  [{ a: N(1) }, 'DELETE a :a', { ':a': { NS: ['1'] } }, wrongTypeMessage],
  [
    { a: { N: '9e125' } },
    'ADD a :a',
    { ':a': { N: '9e125' } },
    'Number overflow. Attempting to store a number with magnitude larger than supported range',
  ],
];

const describeUpdate = (before: object, expression: string): string =>
  `${expression} on ${JSON.stringify(before)}`;
const projections: readonly (readonly [paths: string, found: object])[] = [
  ['a.b', { a: M({ b: L(1, 2) }) }],
  ['a.b[1]', { a: M({ b: L(2) }) }],
  ['a.c, a.b[0]', { a: M({ b: L(1), c: N(3) }) }],
  ['a.b[7], a.x', {}],
  ['l[2], l[0]', { l: L(1, 3) }],
  ['#dotted', { 'x.y': N(1) }],
];

export const documents: readonly Case[] = [
  ...validUpdates.map(([before, expression, values, after]): Case => ({
    title: describeUpdate(before, expression),
    docPage,
    steps: [put(before), update(expression, values)],
    response: attributes(after),
  })),
  ...invalidUpdates.map(([before, expression, values, message]): Case => ({
    title: `Rejects ${describeUpdate(before, expression)}`,
    docPage,
    steps: [put(before), update(expression, values)],
    expectedError: ['ValidationException', message],
  })),
  ...projections.map(([ProjectionExpression, expectedItem]): Case => ({
    title: `Projects ${ProjectionExpression}`,
    docPage: 'Expressions.ProjectionExpressions',
    steps: [
      put({ a: M({ b: L(1, 2), c: N(3) }), l: L(1, 2, 3), 'x.y': N(1) }),
      get({
        ProjectionExpression,
        ...(ProjectionExpression === '#dotted' && {
          ExpressionAttributeNames: { '#dotted': 'x.y' },
        }),
      }),
    ],
    response: { Item: expectedItem },
  })),
  {
    title: 'An update that only removes attributes does not create an item',
    docPage: 'API_UpdateItem',
    steps: [update('REMOVE a'), get()],
    response: {},
  },
  {
    title: 'An update creates the item if it does not exist',
    docPage: 'API_UpdateItem',
    steps: [update('ADD a :a', { ':a': N(1) }), get()],
    response: { Item: { ...key, a: N(1) } },
  },
];
