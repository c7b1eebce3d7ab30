/**
 * Fuzzes every operation with requests generated from its input schema, whose values are valid,
 * almost valid or of the wrong type. Each request must succeed or get a client error, and must
 * cause no internal error.
 *
 * The long tier (BISIM_LONG=1) sends 10,000 requests per operation (15 CPU minutes).
 */
import * as fc from 'fast-check';
import { Client } from 'undici';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { inputs } from '../../../src/api/input/inputs.ts';
import type { Shape, Structure } from '../../../src/api/input/shape.ts';
import { sharedTables } from './cases/tables.ts';
import { sendRequest, headersFor, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';
import { isLong } from '../../tier.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const [numRuns, timeoutMs] = isLong ? [10_000, 3_600_000] : [15, 180_000];

const names = [
  'k',
  'n',
  's',
  'b',
  'a',
  '__proto__',
  'constructor',
  'toString',
  'hasOwnProperty',
  '',
];
const name = fc.constantFrom(...names);
const words = [
  'a',
  'b',
  'k',
  'size',
  '#a',
  '#b',
  ':a',
  ':b',
  '(',
  ')',
  ',',
  '.',
  '[0]',
  '[99]',
  '<>',
  '>=',
  '=',
  '<',
  '+',
  '-',
  'SET',
  'REMOVE',
  'ADD',
  'DELETE',
  'AND',
  'OR',
  'NOT',
  'IN',
  'BETWEEN',
  'if_not_exists(a, :a)',
  'list_append(a, :a)',
  'attribute_exists(a)',
  'contains(a, :a)',
  'a = :a',
  'SET a = :a',
  'REMOVE a',
  'k = :a',
  '__proto__',
  'constructor',
  '/* a */',
  '\u0000',
];
const expression = fc
  .array(fc.constantFrom(...words), { maxLength: 12 })
  .map((all) => all.join(' '));
const statement = fc
  .array(
    fc.constantFrom(
      'SELECT * FROM plain',
      'WHERE k = ?',
      "WHERE k = 'a'",
      'INSERT INTO plain VALUE',
      'SET a = 1',
      "{'k': 'a'}",
      'UPDATE plain',
      'DELETE FROM plain',
      'REMOVE a',
      'RETURNING ALL OLD *',
      '<<',
      '>>',
      '[',
      ']',
      '"a"',
      "'",
      '?',
      'AND',
      'ORDER BY k',
      '--',
      ';',
    ),
    { maxLength: 6 },
  )
  .map((all) => all.join(' '));

const numberTexts = fc.oneof(
  fc.constantFrom('1', '0', '-0', '007.10', '1e125', '-1e-130', '9'.repeat(38)),
  fc.integer().map(String),
);
const invalidNumbers = ['', 'x', '1e126', '1e-131', '1e999999999', '9'.repeat(39), 'NaN'];
const bytes = fc.uint8Array().map((all) => Buffer.from(all).toString('base64'));

const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 4, depthSize: 'small' },
    fc.record({ S: fc.oneof(name, fc.string({ unit: 'binary' })) }),
    fc.record({ N: numberTexts }),
    fc.record({ B: bytes }),
    fc.record({ BOOL: fc.boolean() }),
    fc.constant({ NULL: true }),
    fc.record({ SS: fc.uniqueArray(name, { minLength: 1 }) }),
    fc.record({ NS: fc.uniqueArray(fc.nat().map(String), { minLength: 1 }) }),
    fc.record({ L: fc.array(tie('value')) }),
    fc.record({ M: fc.dictionary(name, tie('value')) }),
  ),
}));
const invalidValue = fc.oneof(
  fc.record({ N: fc.constantFrom(...invalidNumbers) }),
  fc.record({ B: fc.string() }),
  fc.constantFrom({}, null, { NULL: false }, { SS: [] }, { S: 'a', N: '1' }, { X: 'a' }),
  fc.constantFrom({ NS: ['1', '1.0'] }, { L: [null] }, { M: null }, { M: { a: {} } }),
);
const text = fc.constantFrom('a', 'b', 'c').map((S) => ({ S }));
const key = fc.record({ k: text });
const item = fc
  .tuple(fc.dictionary(name, value), key)
  .map(([attributes, keyAttributes]) => ({ ...attributes, ...keyAttributes }));

const tables = fc.constantFrom(
  'plain',
  'plain',
  'plain',
  'numbers',
  'texts',
  'none',
  'constructor',
);

/** Generates plausible values for a string parameter, based on its name. */
function arbitraryString(parameterName: string): fc.Arbitrary<string> {
  if (parameterName.endsWith('Expression')) return expression;
  if (parameterName === 'Statement') return statement;
  if (parameterName === 'ExpressionAttributeNames') return fc.constantFrom('#a', '#b');
  if (parameterName === 'ExpressionAttributeValues') return fc.constantFrom(':a', ':b');
  return parameterName === 'TableName' || parameterName === 'RequestItems' ? tables : name;
}

/** Generates values of a shape. If `allowsInvalid` is set, some parts are invalid. */
function arbitraryOf(
  shape: Shape,
  parameterName: string,
  allowsInvalid: boolean,
): fc.Arbitrary<unknown> {
  const wellTyped = (): fc.Arbitrary<unknown> => {
    const inner = (innerShape: Shape): fc.Arbitrary<unknown> =>
      arbitraryOf(innerShape, parameterName, allowsInvalid);
    switch (shape.kind) {
      case 'text':
        return shape.oneOf === undefined
          ? arbitraryString(parameterName)
          : fc.constantFrom(...shape.oneOf);
      case 'number':
        return fc.integer({ min: shape.min ?? 0, max: (shape.min ?? 0) + 200 });
      case 'flag':
        return fc.boolean();
      case 'value':
        return allowsInvalid ? fc.oneof(value, invalidValue) : value;
      case 'list':
        if (parameterName === 'Keys') return fc.array(key, { minLength: 1, maxLength: 3 });
        return fc.array(inner(shape.element), { minLength: shape.min ?? 0, maxLength: 3 });
      case 'map':
        if (parameterName === 'Key') return key;
        if (parameterName === 'Item') return item;
        return fc.dictionary(arbitraryString(parameterName), inner(shape.element), {
          minKeys: 1,
          maxKeys: 3,
        });
      case 'structure':
        return arbitraryStructure(shape, allowsInvalid);
    }
  };
  if (!allowsInvalid) return wellTyped();
  return fc.oneof({ weight: 20, arbitrary: wellTyped() }, { weight: 1, arbitrary: fc.jsonValue() });
}

/** Includes few optional parameters, because most of them exclude others. */
function arbitraryStructure(
  { name: parameterName, members }: Structure,
  allowsInvalid: boolean,
): fc.Arbitrary<object> {
  const allMembers = [...members.values()];
  const required = allMembers.filter(({ isRequired }) => isRequired);
  const optional = allMembers.filter(({ isRequired }) => !isRequired);
  // A write request has exactly one of its members.
  const exactlyOne = { minLength: 1, maxLength: 1 };
  const countLimits = ['WriteRequest', 'TransactWriteItem'].includes(parameterName)
    ? exactlyOne
    : { maxLength: Math.min(3, optional.length) };
  const arbitraries = new Map(
    allMembers.map(({ name, shape }) => [name, arbitraryOf(shape, name, allowsInvalid)]),
  );
  return fc
    .subarray(optional, countLimits)
    .chain((chosen) =>
      fc.record(
        Object.fromEntries(
          [...required, ...chosen].map(({ name }) => [name, arbitraries.get(name)!]),
        ),
      ),
    );
}

describe('an endpoint', () => {
  let endpoint: StartedEndpoint;
  let connection: Client;
  beforeAll(async () => {
    endpoint = await startedEndpoint();
    connection = new Client(endpoint.url);
    for (const table of sharedTables)
      await sendRequest(endpoint.url, 'CreateTable', JSON.stringify(table));
  });
  afterAll(async () => {
    await connection.close();
    await endpoint.close();
  });

  /** Reuses one connection, because `fetch` would take longer than the endpoint itself. */
  async function send(operation: string, request: object): Promise<[number, string]> {
    const sent = { headers: headersFor(operation), body: JSON.stringify(request) };
    const { statusCode, body } = await connection.request({ method: 'POST', path: '/', ...sent });
    const json = JSON.parse((await body.text()) || '{}') as { readonly __type?: string };
    return [statusCode, json.__type ?? ''];
  }

  /**
   * Recreates a deleted table. Otherwise all later requests would only report that it is missing.
   */
  async function recreateTable({ TableName }: { readonly TableName?: unknown }): Promise<void> {
    const table = sharedTables.find((each) => 'TableName' in each && each.TableName === TableName);
    if (table !== undefined) expect(await send('CreateTable', table)).toEqual([200, '']);
  }

  // DeleteTable runs last, so that the other operations find the tables and their items.
  const sortRank = ([operation]: readonly [string, Structure]): number =>
    Number(operation === 'DeleteTable');
  const operations = [...inputs].sort((a, b) => sortRank(a) - sortRank(b));
  it.each(operations)(
    'handles any %s request without an internal error',
    async (operation, input) => {
      const anyRequest = fc.oneof(
        arbitraryStructure(input, false),
        arbitraryStructure(input, true),
      );
      const requests = fc.property(anyRequest, async (request) => {
        const response = await send(operation, request);
        expect(response.join(' ')).toMatch(/^(200 |400 .*#[A-Z][A-Za-z]+Exception)$/);
        if (operation === 'DeleteTable' && response[1].endsWith('#ResourceNotFoundException'))
          await recreateTable(request);
      });
      await fc.assert(requests, { seed, numRuns });
      expect(endpoint.warnings).toEqual([]);
    },
    timeoutMs,
  );
});
