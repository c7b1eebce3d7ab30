/**
 * Tests `screenBody`, a cheap scan that rejects an oversized request body before it is parsed. It
 * must reject only bodies that the full validation would also reject.
 */
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { apiErrorOf } from '../../../src/api/apiErrorOf.ts';
import { parseBody } from '../../../src/api/input/body.ts';
import { checkInput } from '../../../src/api/input/checkInput.ts';
import {
  isCostlyToParse,
  screenBody,
  screenedBytesMin,
} from '../../../src/api/input/screenBody.ts';
import { operations } from '../../../src/api/operations.ts';
import { parseAttributeMap } from '../../../src/item/json.ts';
import { attributesBytes, itemBytesMax } from '../../../src/item/size.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';
import { isLong } from '../../tier.ts';

const numRuns = isLong ? 200_000 : 300;

/** The name and message of the error that `check` throws, or `ok`. */
function verdict(check: () => unknown): string {
  try {
    check();
    return 'ok';
  } catch (thrown) {
    const { code, message } = apiErrorOf(thrown, (unexpected) => {
      throw unexpected;
    });
    return `${code}: ${message}`;
  }
}

const screen = (operation: string, body: string): string =>
  verdict(() => screenBody(operation, Buffer.from(body)));

const repeatWithCommas = (count: number, text: string): string =>
  `${text},`.repeat(count - 1) + text;
const numberList = (count: number): string =>
  `{"L":[${repeatWithCommas(count, '{"N":"123456"}')}]}`;
const text = (bytes: number): string => `{"S":"${'x'.repeat(bytes)}"}`;
const put = (value: string): string => `{"Item":{"v":${value}}}`;
const batch = (count: number, value: string): string =>
  `[${repeatWithCommas(count, `{"PutRequest":${put(value)}}`)}]`;

it.each<[string, () => string, RegExp]>([
  ['PutItem', () => put(numberList(100_000)), /Item size has exceeded/],
  ['PutItem', () => put(text(1 << 20)), /Item size has exceeded/],
  ['PutItem', () => put(`{"SS":[${repeatWithCommas(500_000, '""')}]}`), /Item size has exceeded/],
  ['PutItem', () => put('{"L":['.repeat(100)), /Nesting Levels/],
  ['PutItem', () => put('{"L":[{"N":"one"}]}'), /cannot be converted to a numeric value: one/],
  ['PutItem', () => put('{"L":[{}]}'), /AttributeValue is empty/],
  ['PutItem', () => put('{"S":"\\ud800"}'), /^Serialization: .*unpaired surrogate/],
  ['PutItem', () => `{"Item":${'['.repeat(1_000)}`, /^Serialization: Start of list/],
  ['GetItem', () => `{"Key":{"k":${numberList(300)}}}`, /does not match the schema/],
  [
    'GetItem',
    () => `{"AttributesToGet":[${repeatWithCommas(70_000, '"a"')}]}`,
    /too many parameters/,
  ],
  ['Scan', () => `{"FilterExpression":"${'('.repeat(5 << 20)}"}`, /parameters have exceeded/],
  ['Query', () => `{"ExpressionAttributeValues":{":v":${text(3 << 20)}}}`, /Values have exceeded/],
  ['ExecuteStatement', () => `{"Parameters":[${numberList(500_000)}]}`, /Item size has exceeded/],
  ['BatchWriteItem', () => `{"RequestItems":{"t":${batch(26, text(1))}}}`, /or equal to 25/],
  [
    'BatchWriteItem',
    () => `{"RequestItems":{"t":${batch(13, text(1))},"u":${batch(13, text(1))}}}`,
    /Too many items/,
  ],
  [
    'TransactWriteItems',
    () => `{"TransactItems":[${repeatWithCommas(11, `{"Put":${put(text(400_000))}}`)}]}`,
    /4 MB/,
  ],
])('rejects an oversize %s (%#)', (operation, body, message) => {
  expect(screen(operation, body())).toMatch(message);
});

it('limits the nesting and number of unknown parameters in every operation', () => {
  for (const operation of operations.keys())
    expect(screen(operation, `{"x":${'['.repeat(1_000)}`)).toMatch(/Nesting Levels/);
  expect(screen('DescribeLimits', `{"x":[${repeatWithCommas(70_000, '[]')}]}`)).toMatch(/too many/);
});

describe('on generated items', () => {
  const string = fc.string({ unit: 'grapheme', maxLength: 5 });
  const number = fc.oneof(
    fc.integer().map(String),
    fc.constantFrom('-0.00100', '+1.50E10', '1000000', '0', '.5', '1e-20'),
  );
  const binary = fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('base64'));
  const { value } = fc.letrec<{ value: object }>((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.record({ S: string, N: fc.constant(null) }),
      fc.record({ N: number }),
      fc.record({ B: binary }),
      fc.record({ BOOL: fc.boolean() }),
      fc.constant({ NULL: true }),
      fc.record({ SS: fc.uniqueArray(string, { minLength: 1 }) }),
      fc.record({ NS: fc.tuple(number), BS: fc.constant(null) }),
      fc.record({ L: fc.array(tie('value'), { maxLength: 3 }) }),
      fc.record({ M: fc.dictionary(string, tie('value'), { maxKeys: 3 }) }),
    ),
  }));
  const escapeNonAscii = (json: string): string =>
    json.replace(/[^\0-~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const bodyOf = (Item: object, isEscaped: boolean): string =>
    (isEscaped ? escapeNonAscii : String)(JSON.stringify({ TableName: 'abc', Item }, null, 1));

  it('accepts every item of exactly the maximum size', { tags: 'full' }, async () => {
    const property = fc.property(value, fc.boolean(), (v, isEscaped) => {
      const padding = itemBytesMax - attributesBytes(parseAttributeMap({ v, p: { S: '' } }));
      const body = bodyOf({ v, p: { S: 'x'.repeat(padding) } }, isEscaped);
      expect(screen('PutItem', body)).toBe('ok');
    });
    await fc.assert(property, { seed: 1, numRuns: numRuns / 3 });
  });

  it('rejects a corrupted body only if the full checks do, and all malformed JSON', async () => {
    const insertion = fc.constantFrom('', ...'{}[]",:\\0-e \n\0', 'null', 'true', '\\u', '"L"');
    const edit = fc.tuple(fc.nat(), fc.nat(2), insertion);
    const property = fc.property(
      value,
      fc.boolean(),
      edit,
      (v, isEscaped, [position, deleteCount, inserted]) => {
        const letters = [...bodyOf({ v }, isEscaped)];
        const body = letters.toSpliced(position % letters.length, deleteCount, inserted).join('');
        const fullValidationResult = verdict(() => {
          const json = parseBody(body);
          checkInput('PutItem', json);
          parseAttributeMap(json['Item']);
        });
        const passesScreening = screen('PutItem', body) === 'ok';
        if (fullValidationResult === 'ok') expect(passesScreening).toBe(true);
        if (verdict(() => parseBody(body)) !== 'ok') expect(passesScreening).toBe(false);
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 5 * numRuns });
  });
});

describe('an endpoint', () => {
  let endpoint: StartedEndpoint;
  beforeAll(async () => {
    endpoint = await startedEndpoint();
    const table = {
      TableName: 'large',
      BillingMode: 'PAY_PER_REQUEST',
      KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    };
    await sendRequest(endpoint.url, 'CreateTable', JSON.stringify(table));
  });
  afterAll(() => endpoint.close());

  it('does not parse a body that it must reject', async () => {
    const parse = vi.spyOn(JSON, 'parse');
    const answers = [
      await sendRequest(endpoint.url, 'PutItem', put(numberList(100_000))),
      await sendRequest(endpoint.url, 'NoSuchOperation', put(numberList(100_000))),
    ];
    expect(parse.mock.calls.filter(([json]) => json.length >= screenedBytesMin)).toHaveLength(0);
    parse.mockRestore();
    expect(answers.map(({ status }) => status)).toEqual([400, 400]);
  });

  const key = '"Key":{"k":{"S":"a"}}';
  const update = (value: string): string =>
    `${key},"UpdateExpression":"SET v = :v","ExpressionAttributeValues":{":v":${value}}`;
  const errorOf = async (operation: string, members: string): Promise<string> => {
    const { json } = await sendRequest(endpoint.url, operation, `{"TableName":"large",${members}}`);
    return (json as { message: string }).message;
  };

  it.each<[string, () => string, RegExp]>([
    ['GetItem', () => `"Key":{"k":${text(2 << 20)}}`, /Size of hashkey/],
    ['Scan', () => `"FilterExpression":"${'a,['.repeat(2 << 20)}"`, /expression size: 6291456$/],
    ['UpdateItem', () => update(text(3 << 20)), /allowed size; size: 3145730$/],
  ])(
    'leaves a large %s request that has few values to the full validation',
    async (operation, members, message) => {
      expect(await errorOf(operation, members())).toMatch(message);
    },
  );

  it.each<[string, (value: string) => string]>([
    ['GetItem', (value) => `"Key":{"k":${value}}`],
    ['Scan', (value) => `"ExclusiveStartKey":{"k":${value}}`],
    ['PutItem', (value) => `"Item":{"k":{"S":"a"},"v":${value}}`],
    ['UpdateItem', update],
    ['UpdateItem', (value) => `${key},"AttributeUpdates":{"v":{"Value":${value}}}`],
  ])(
    'gives %s the same error for many values as for one long value (%#)',
    { tags: 'full' },
    async (operation, members) => {
      const unscreened = await errorOf(operation, members(`{"L":[${text(3 << 20)}]}`));
      expect(await errorOf(operation, members(numberList(500_000)))).toBe(
        unscreened.replace(/; size: \d+$/, ''),
      );
    },
  );

  it('stores a valid large batch', { tags: 'full' }, async () => {
    const v: unknown = JSON.parse(numberList(30_000));
    const large = [...'abc'].map((S) => ({ PutRequest: { Item: { k: { S }, v } } }));
    const body = JSON.stringify({ RequestItems: { large } });
    expect(isCostlyToParse(Buffer.from(body))).toBe(true);
    expect((await sendRequest(endpoint.url, 'BatchWriteItem', body)).json).toEqual({
      UnprocessedItems: {},
    });
  });
});
