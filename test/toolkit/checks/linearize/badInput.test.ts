// Tests how the reader of history files handles unusual or malformed input. A history has one JSON
// line per operation, or one per invoke and return event. Status "info" means an unknown outcome,
// and `token` is the idempotency token that identifies the attempts of one operation.

import { describe, expect, it } from 'vitest';
import { checkLinearizable, kv, readHistory } from '../../../../conformance/history.ts';
import { operationAt } from '../../../../conformance/checks/linearize/columns.ts';
import type { Columns, ReadOptions } from '../../../../conformance/history.ts';

/** Reads a history whose bytes arrive in chunks of `chunkBytes`. */
async function read(
  bytes: string | Buffer,
  options: ReadOptions = {},
  chunkBytes = 1 << 16,
): Promise<Columns> {
  async function* chunks(): AsyncIterable<Uint8Array> {
    const all = Buffer.from(bytes as string);
    for (let at = 0; at < all.length; at += chunkBytes) yield all.subarray(at, at + chunkBytes);
  }
  return readHistory(chunks(), { name: 'h.jsonl', model: kv, ...options });
}

const putLine = (value: string, extraFields = ''): string =>
  `{"process":1,"op":"put","key":"k","value":${value},"invoke":1,"return":2,"status":"ok"${extraFields}}\n`;
const getLine = (result: string): string =>
  `{"process":1,"op":"get","key":"k","result":${result},"invoke":3,"return":4,"status":"ok"}\n`;

// Naive parsing makes different values equal: JSON.parse rounds large integers and turns 1e400 into
// Infinity, and all invalid UTF-8 decodes to the same replacement character.
describe('values that parsing could change', () => {
  it('distinguishes integers beyond 2^53, and leaves them unchanged inside strings', async () => {
    const differingByOne = await read(putLine('9007199254740993') + getLine('9007199254740992'));
    const equalIntegers = await read(
      putLine('{"id":-9007199254740993}') + getLine('{"id":-9007199254740993}'),
    );
    const text = await read(putLine('"9007199254740993 \\" 1e999"'));

    const { verdict, reason } = checkLinearizable(differingByOne, kv);
    expect([verdict, reason]).toEqual(['violation', expect.stringContaining('9007199254740992')]);
    expect(checkLinearizable(equalIntegers, kv).verdict).toBe('ok');
    expect(operationAt(text, 0).value).toBe('9007199254740993 " 1e999');
  });

  it.each([
    ['a number that overflows a double', '1e400', '1e400 cannot be represented exactly'],
    [
      'more digits than a double can hold',
      '0.123456789012345678901',
      'cannot be represented exactly',
    ],
    ['excessive nesting', '['.repeat(1e5) + ']'.repeat(1e5), 'more than 500 levels deep'],
  ])('rejects %s, with its line number', async (_name, value, message) => {
    await expect(read(putLine('1') + putLine(value))).rejects.toThrow(`h.jsonl:2: `);
    await expect(read(putLine('1') + putLine(value))).rejects.toThrow(message);
  });

  it('preserves decimals as other languages print them', async () => {
    const columns = await read(putLine('0.30000000000000004') + getLine('1.7976931348623157e308'));

    expect(operationAt(columns, 0).value).toBe(0.1 + 0.2);
    expect(operationAt(columns, 1).result).toBe(Number.MAX_VALUE);
  });

  it.each([
    ['1e+20', '100000000000000000000', 'ok'],
    ['1.2345678901234567e+19', '12345678901234567000.0', 'ok'],
    ['-1e16', '-10000000000000000', 'ok'],
    ['1e16', '10000000000000001', 'violation'],
  ])('compares %s and %s by value, regardless of notation', async (a, b, verdict) => {
    expect(checkLinearizable(await read(putLine(a) + getLine(b)), kv).verdict).toBe(verdict);
  });

  it('rejects invalid UTF-8, which would all decode to the same character', async () => {
    const bytes = Buffer.from(putLine('"?"') + getLine('"?"'), 'latin1');
    bytes[bytes.lastIndexOf('?')] = 0xff;

    const message = 'h.jsonl is not UTF-8 text (line 2)';
    await expect(read(bytes)).rejects.toThrow(message);
    // A crash cannot have caused this byte, so the line is not a truncated one.
    await expect(read(bytes.subarray(0, -1), { recover: true })).rejects.toThrow(message);
  });

  it('preserves __proto__, lone surrogates and NUL in values', async () => {
    const proto = await read(putLine('{"__proto__":{"a":1}}') + getLine('{"__proto__":{"a":2}}'));
    const loneSurrogates = await read(putLine('"\\ud800"') + getLine('"\\ud801"'));
    const nul = await read(putLine('"\\u0000"') + getLine('""'));

    for (const history of [proto, loneSurrogates, nul]) {
      expect(checkLinearizable(history, kv).verdict).toBe('violation');
    }
    expect(({} as { a?: number }).a).toBeUndefined();
  });
});

describe('files written by other programs', () => {
  it('reads a byte order mark, CRLF and blank lines, however the bytes are chunked', async () => {
    const text = `\ufeff${putLine('"ä"')}   \n\n${getLine('"ä"')}`.replaceAll('\n', '\r\n');

    for (const chunkBytes of [1, 2, 5, 1000])
      expect((await read(text, {}, chunkBytes)).count).toBe(2);
  });

  it('says what it expected for timestamps too far apart, an array line and an unknown event type', async () => {
    const farApartTimes = putLine('1').replace('"invoke":1', '"invoke":1700000000000000001');

    await expect(read(farApartTimes)).rejects.toThrow(
      'the time is more than 2^53 away from the first timestamp: use a coarser time unit',
    );
    await expect(read('[1]\n')).rejects.toThrow('expected an object, one for each operation');
    await expect(read('{"type":"done","process":1}\n')).rejects.toThrow(
      'field "type": expected "invoke" or "return", found "done"',
    );
  });

  it('requires timestamps on all events or on none', async () => {
    const invoke = '{"type":"invoke","process":1,"op":"put","key":"k","value":1,"time":100}\n';
    const returnEvent = '{"type":"return","process":1,"status":"ok"}\n';

    await expect(read(invoke + returnEvent)).rejects.toThrow(
      'h.jsonl:2: field "time": expected on all',
    );
  });
});

describe('retries', () => {
  const attemptLine = (status: string, timeFields: string, value = '"a"'): string => {
    const put = putLine(value, `,"token":"t"`).replace('"status":"ok"', `"status":"${status}"`);
    return put.replace('"invoke":1,"return":2', timeFields);
  };

  it('count as failed if every attempt failed, and as unknown if an attempt has an unknown outcome and none succeeded', async () => {
    const failed = await read(
      attemptLine('fail', '"invoke":1,"return":2') + attemptLine('fail', '"invoke":5,"return":6'),
    );
    const unknownOutcome = await read(
      attemptLine('info', '"invoke":1') + attemptLine('fail', '"invoke":5,"return":6'),
    );
    const succeeded = await read(
      attemptLine('ok', '"invoke":5,"return":9') + attemptLine('fail', '"invoke":1,"return":2'),
    );

    // The status column encodes ok as 0, failed as 1 and an unknown outcome as 2.
    expect([failed, unknownOutcome, succeeded].map(({ status }) => status[0])).toEqual([1, 2, 0]);
    expect([succeeded.invoke[0], succeeded.end[0]]).toEqual([1, 9]);
  });

  it('are merged into one operation in the event format too', async () => {
    const call = '"op":"put","key":"k","value":1,"token":"t"';
    const columns = await read(
      `{"type":"invoke","process":1,${call},"time":1}\n` +
        '{"type":"return","process":1,"status":"info","time":4}\n' +
        `{"type":"invoke","process":1,${call},"time":5}\n` +
        '{"type":"return","process":1,"status":"ok","time":7}\n',
    );

    expect([columns.count, columns.invoke[0], columns.end[0]]).toEqual([1, 1, 7]);
  });

  it.each([
    [
      'a different value',
      attemptLine('ok', '"invoke":5,"return":6', '"b"'),
      'two different operations',
    ],
    ['a return before its call', attemptLine('ok', '"invoke":5,"return":4'), 'before its invoke'],
  ])('are rejected if they have %s', async (_name, second, message) => {
    const first = attemptLine('ok', '"invoke":1,"return":2');
    await expect(read(first + second)).rejects.toThrow(`h.jsonl:2: `);
    await expect(read(first + second)).rejects.toThrow(message);
  });

  it('are rejected if a cas gets two different results, and do not disable the check for duplicates', async () => {
    const cas = (result: boolean, at: number): string =>
      `{"process":${at},"op":"cas","key":"k","value":[1,2],"result":${result},` +
      `"invoke":${at},"return":${at + 1},"status":"ok","token":"t"}\n`;

    await expect(read(cas(true, 1) + cas(false, 5))).rejects.toThrow('true and then false');
    const withOverlappingPuts = cas(true, 1) + cas(true, 5) + putLine('7') + putLine('8');
    await expect(read(withOverlappingPuts)).rejects.toThrow('h.jsonl:4: duplicate');
  });
});
