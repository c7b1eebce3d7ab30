/** Tests the text encoding of items and keys: values round-trip, and keys keep their order. */
import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fromBase64, toBase64 } from '../../../src/item/base64.ts';
import { attributesToJson, parseAttributeMap } from '../../../src/item/json.ts';
import { encodeKeyValue } from '../../../src/item/keyText.ts';
import type { KeyValue } from '../../../src/item/keyText.ts';
import { normalizeNumber } from '../../../src/item/number.ts';
import { attributesBytes, itemBytesMax, textBytes } from '../../../src/item/size.ts';
import { decodeStoredItem, encodeStoredItem } from '../../../src/item/storedText.ts';
import { compareValues, equalAttributes } from '../../../src/item/value.ts';
import type { Value } from '../../../src/item/value.ts';
import { valueBytesMax } from '../../../src/services/requests/requestLimits.ts';
import { bytes, items, keysOf, texts } from './values.ts';
import { forAll } from '../../forAll.ts';

describe('an item', () => {
  forAll([items])('is read back as it was stored', (item) => {
    expect(equalAttributes(decodeStoredItem(encodeStoredItem(item)), item)).toBe(true);
  });

  it('round-trips with a set of 130,000 elements', () => {
    const value = Array.from({ length: 130_000 }, (_, i) =>
      String.fromCodePoint(0x4e00 + (i % 20_000), 48 + Math.floor(i / 20_000)),
    );
    const item = new Map<string, Value>([['s', { type: 'SS', value }]]);
    expect(equalAttributes(decodeStoredItem(encodeStoredItem(item)), item)).toBe(true);
  });

  forAll([items])('round-trips through JSON with any attribute names', (item) => {
    const json = JSON.parse(JSON.stringify(attributesToJson(item))) as unknown;
    expect(equalAttributes(parseAttributeMap(json), item)).toBe(true);
  });

  const smallestValues: readonly Value[] = [
    { type: 'NULL', value: true },
    { type: 'S', value: '' },
    { type: 'S', value: '\u0001' },
    { type: 'B', value: '\u00ff' },
    { type: 'N', value: normalizeNumber('-1e-130') },
    { type: 'N', value: normalizeNumber('1e125') },
    { type: 'L', value: [] },
    { type: 'M', value: new Map() },
  ];
  it.each(smallestValues)('of the maximum size fits in the store when made of %j', (value) => {
    // A list itself takes 3 bytes, and below, the attribute's name takes 1 more.
    const elementBytes = attributesBytes(new Map([['', { type: 'L', value: [value] }]])) - 3;
    const list = Array.from({ length: Math.floor((itemBytesMax - 4) / elementBytes) }, () => value);
    const item = new Map<string, Value>([['l', { type: 'L', value: list }]]);
    expect(attributesBytes(item)).toBeLessThanOrEqual(itemBytesMax);
    expect(Buffer.byteLength(encodeStoredItem(item))).toBeLessThanOrEqual(valueBytesMax);
  });
});

describe('the stored format', () => {
  const json = {
    s: { S: 'ä' },
    e: { S: '' },
    n: { N: '-12.5' },
    z: { N: '0' },
    b: { B: 'AP8=' },
    t: { BOOL: true },
    f: { BOOL: false },
    null: { NULL: true },
    ss: { SS: ['x', ''] },
    ns: { NS: ['1', '1000'] },
    bs: { BS: ['AA=='] },
    l: { L: [{ S: 'x' }] },
    m: { M: {} },
  };
  const text =
    'd:1:ss1:ä1:ee1:nn-125e5l;1:zn;1:bb2:\u0000\u00ff1:tt1:ff4:nullz2:ssS2:1:x0:' +
    '2:nsN2:1e5k;1e5n;2:bsB1:1:\u00001:ll1:s1:x1:mm0:';

  it('decodes and encodes a fixed example unchanged', () => {
    expect(attributesToJson(decodeStoredItem(text))).toEqual(json);
    expect(encodeStoredItem(parseAttributeMap(json))).toBe(text);
  });

  it.each<[KeyValue['type'], string, string]>([
    ['S', 'ä', 'ä'],
    ['N', '0', '1'],
    ['N', '12.5', '2501125'],
    ['N', '-12.5', '0498874~'],
    ['B', '\u0000\u00ff', '-Ew'],
  ])('encodes the key %s %j to its fixed stored form', (type, value, key) => {
    expect(encodeKeyValue({ type, value })).toBe(key);
  });
});

describe('a key', () => {
  forAll([
    fc
      .constantFrom('S' as const, 'N' as const, 'B' as const)
      .chain((type) => fc.tuple(keysOf(type), keysOf(type))),
  ])('sorts in the same order whether it is compared as encoded text or as a value', ([a, b]) => {
    const encodedOrder = Buffer.compare(
      Buffer.from(encodeKeyValue(a)),
      Buffer.from(encodeKeyValue(b)),
    );
    expect(encodedOrder).toBe(Math.sign(compareValues(a, b)!));
  });
});

forAll([bytes])('base64 encoding and decoding agree with Node', (binary) => {
  const text = Buffer.from(binary, 'latin1').toString('base64');
  expect(toBase64(binary)).toBe(text);
  expect(fromBase64(text)).toBe(binary);
});

forAll([texts])('the size of a string is its UTF-8 length', (text) => {
  expect(textBytes(text)).toBe(Buffer.byteLength(text));
});

describe('a number', () => {
  it.each([
    ['1.50', '1.5'],
    ['-0', '0'],
    ['1e3', '1000'],
    ['0.1e-2', '0.001'],
    ['12345678901234567890123456789012345678', '12345678901234567890123456789012345678'],
  ])('%s is normalized to %s', (text, normalized) => {
    expect(normalizeNumber(text)).toBe(normalized);
  });

  it.each([
    ['', 'cannot be converted'],
    ['1 2', 'cannot be converted'],
    ['+-5', 'cannot be converted'],
    ['0x10', 'cannot be converted'],
    ['Infinity', 'cannot be converted'],
    ['1e126', 'Number overflow'],
    ['1e999999999', 'Number overflow'],
    ['1e-131', 'Number underflow'],
    ['123456789012345678901234567890123456789', 'more than 38 significant digits'],
  ])('%s is rejected', (text, message) => {
    expect(() => normalizeNumber(text)).toThrow(message);
  });
});
