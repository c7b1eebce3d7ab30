// Tests reading histories that other tools wrote: Jepsen and Elle (EDN, JSON or logs), Porcupine,
// etcd's robustness tests, and CSV. In the samples, SEEN is a placeholder for the result of a read.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { packTar } from 'modern-tar';
import { afterAll, describe, expect, it } from 'vitest';
import { readHistory } from '../../../../conformance/history.ts';
import { operationAt } from '../../../../conformance/checks/linearize/columns.ts';
import type { FileResult, LinearizeOptions, Operation } from '../../../../conformance/history.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-foreign-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function check(
  name: string,
  content: string | Uint8Array,
  options: LinearizeOptions = {},
): Promise<FileResult> {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), content);
  const { files } = await linearizeFiles([join(folder, name)], options);
  return files[0] as FileResult;
}

async function readOperations(
  text: string | Uint8Array,
  chunkBytes = 1 << 16,
): Promise<Operation[]> {
  async function* chunks(): AsyncIterable<Uint8Array> {
    const all = Buffer.from(text as string);
    for (let at = 0; at < all.length; at += chunkBytes) yield all.subarray(at, at + chunkBytes);
  }
  const columns = await readHistory(chunks(), { name: 'h' });
  return Array.from({ length: columns.count }, (_, row) => operationAt(columns, row));
}

const registerEdn = `{:process 0, :type :invoke, :f :write, :value 1, :time 10, :index 0}
{:process 0, :type :ok, :f :write, :value 1, :time 20, :index 1}
{:process :nemesis, :type :info, :f :start, :value "cut {off", :time 25, :index 2}
{:process 1, :type :invoke, :f :read, :value nil, :time 30, :index 3}
{:process 1, :type :ok, :f :read, :value SEEN, :time 40, :index 4}
`;

const registerJsonEvents = (seen: unknown) => [
  { process: 0, type: 'invoke', f: 'write', value: 1 },
  { process: 0, type: 'ok', f: 'write', value: 1 },
  { process: 1, type: 'invoke', f: 'read', value: null },
  { process: 1, type: 'ok', f: 'read', value: seen },
];

/** A put at revision 2, and a read that reports `revision` as the key's last modification. */
const etcdOperations = (revision: number) => [
  {
    ClientId: 1,
    Call: 10,
    Return: 20,
    Input: {
      Type: 'txn',
      Range: null,
      Txn: {
        Conditions: null,
        OperationsOnSuccess: [
          { Type: 'put-operation', Put: { Key: 'a', Value: { Value: '7' }, LeaseID: 0 } },
        ],
      },
    },
    Output: { Txn: { Failure: false, Results: [{ KVs: null, Deleted: 0 }] }, Revision: 2 },
  },
  {
    ClientId: 2,
    Call: 30,
    Return: 40,
    Input: { Type: 'range', Range: { Start: 'a', End: '', Limit: 0, Revision: 0 } },
    Output: {
      Range: { KVs: [{ Key: 'a', Value: { Value: '7' }, ModRevision: revision }], Count: 1 },
      Revision: 2,
    },
  },
];

const csv = `Client ID,Operation,Key,Value,Start (ms),End (ms)
1,PUT,x,1,0.5,0.75
2,GET,x,SEEN,1.0,1.5
`;

/** Jepsen's final report repeats lines of the history, without the logger's name. */
const jepsenLog = (seen: string): string => `lein test
INFO  jepsen.util - 0\t:invoke\t:write\t4
INFO  jepsen.util - 0\t:ok\t:write\t4
INFO  jepsen.util - 1\t:invoke\t:read\tnil
INFO  jepsen.util - 1\t:ok\t:read\t${seen}
Linearizable prefix was:
0\t:invoke\t:write\t4
0\t:ok\t:write\t4
Followed by:
0\t:invoke\t:write\t4
`;

const rowWritesAndSetRead = (seen: string): string =>
  `${[1, 2, 3].map((row) => `{:process 0, :type :invoke, :f :write, :value ${row}}{:process 0, :type :ok, :f :write, :value ${row}}`).join('\n')}
{:process 1, :type :invoke, :f :read}{:process 1, :type :ok, :f :read, :value ${seen}}`;

/** Each row has a name, the expected model, a valid history, and a variant that is a violation. */
const histories: readonly (readonly [string, string, string, string])[] = [
  [
    'Jepsen’s EDN',
    'register',
    registerEdn.replace('SEEN', '1'),
    registerEdn.replace('SEEN', 'nil'),
  ],
  [
    ...(['an EDN list with comments', 'register'] as const),
    `; ok } here\n(${registerEdn.replace('SEEN', '1')})`,
    `[${registerEdn.replace('SEEN', '2')}]`,
  ],
  [
    ...(['tagged EDN', 'register'] as const),
    registerEdn.replace('SEEN', '1').replaceAll('{:', '#jepsen.history.Op{:'),
    registerEdn.replace('SEEN', '2').replaceAll('{:', '#jepsen.history.Op{:'),
  ],
  [
    'a JSON array',
    'register',
    JSON.stringify(registerJsonEvents(1)),
    JSON.stringify(registerJsonEvents(2)),
  ],
  [
    ...(['multi-line JSON', 'register'] as const),
    registerJsonEvents(1)
      .map((each) => JSON.stringify(each, null, 2))
      .join('\n'),
    JSON.stringify({ history: registerJsonEvents(null), name: 'x' }, null, 2),
  ],
  [
    ...(['a Jepsen log', 'register'] as const),
    'starting\n0\t:invoke\t:write\t4\n0\t:ok\t:write\t4\n1 :invoke :read nil\n1 :ok :read 4',
    '0\t:invoke\t:write\t4\n0\t:ok\t:write\t4\n1 :invoke :read nil\n1 :ok :read 3\n',
  ],
  [
    ...(['a Jepsen log that ends with the checker’s report', 'register'] as const),
    jepsenLog('4'),
    jepsenLog('3'),
  ],
  [
    ...(['rows that are written singly and read as a set', 'set'] as const),
    rowWritesAndSetRead('#{1 2 3}'),
    rowWritesAndSetRead('#{1}'),
  ],
  [
    ...(['reads of a counter that never changes', 'counter'] as const),
    '{:process 0, :type :invoke, :f :read}{:process 0, :type :ok, :f :read, :value 0}',
    '{:process 0, :type :invoke, :f :read}{:process 0, :type :ok, :f :read, :value 0}{:process 0, :type :invoke, :f :add, :value 1}{:process 0, :type :ok, :f :add, :value 1}{:process 0, :type :invoke, :f :read}{:process 0, :type :ok, :f :read, :value 0}',
  ],
  [
    ...(['Porcupine’s key-value log', 'kv'] as const),
    '{:process 0, :type :invoke, :f :get, :key "7", :value nil}\n{:process 0, :type :ok, :f :get, :key "7", :value ""}',
    '{:process 0, :type :invoke, :f :get, :key "7", :value nil}\n{:process 0, :type :ok, :f :get, :key "7", :value "a"}',
  ],
  [
    ...(['etcd’s operations', 'etcd'] as const),
    etcdOperations(2)
      .map((each) => JSON.stringify(each))
      .join('\n'),
    etcdOperations(3)
      .map((each) => JSON.stringify(each, null, 2))
      .join('\n'),
  ],
  ['a CSV file', 'kv', csv.replace('SEEN', '1'), csv.replace('SEEN', '2')],
  [
    ...(['a CSV file exported from a spreadsheet', 'kv'] as const),
    `Run of Monday;;;;;\r\n${csv.replace('SEEN', '1').replaceAll(',', ';').replaceAll('.', ',').replaceAll('\n', '\r\n')};;;;;`,
    csv.replace('SEEN', '""').replaceAll(',', '\t'),
  ],
  [
    ...(['locks', 'mutex'] as const),
    '{:process 0, :type :invoke, :f :acquire}{:process 0, :type :ok, :f :acquire}',
    '{:process 0, :type :invoke, :f :release}{:process 0, :type :ok, :f :release}',
  ],
  [
    ...(['Elle transactions', 'transactions'] as const),
    '[{"process":0,"type":"ok","value":[["w",1,1]]},{"process":1,"type":"ok","value":[["r",1,1]]}]',
    '[{"process":0,"type":"fail","value":[["w",1,1]]},{"process":1,"type":"ok","value":[["r",1,1]]}]',
  ],
  [
    ...(['transactions by session, one access per line', 'transactions'] as const),
    'w(1,0,0,0)\nw(2,0,0,0)\nw(1,9,7,1)\nr(2,0,8,2)\nr(1,9,8,2)\nr(1,9,8,3)\n',
    'w(1,9,7,1)\nw(1,8,7,2)\nr(1,8,8,3)\nr(1,9,8,4)',
  ],
  [
    ...(['transactions by session in JSON', 'transactions'] as const),
    '{"params":{"id":1},"data":[[{"events":[["w",1,9]],"committed":true}],[{"events":[["r",1,9],["r",2,null]],"committed":true},{"events":[["r",1,9]],"committed":true}]]}',
    '[[{"events":[{"Write":{"variable":1,"version":9}}],"committed":false}],[{"events":[{"Read":{"variable":1,"version":9}}],"committed":true}]]',
  ],
];

const tarArchive = await packTar([{ header: { name: 'h.jsonl', size: 3 }, body: '{}\n' }]);

describe('histories from other programs, detected by content', () => {
  it.each(histories)('%s: model %s', async (name, model, valid, violating) => {
    // These formats have no times.
    const level = name.includes('by session') ? { consistency: 'strong-session-serializable' } : {};
    const [good, bad] = [await check('x', valid, level), await check('x', violating, level)];

    expect([good.verdict, good.model, bad.verdict]).toEqual(['ok', model, 'violation']);
  });

  it.each(histories)('%s, however the bytes are chunked', async (_name, _model, text) => {
    const unchunked = await readOperations(text);

    for (const chunkBytes of [1, 3, 17])
      expect(await readOperations(text, chunkBytes)).toEqual(unchunked);
  });

  it('reads gzip, and a byte order mark', async () => {
    const text = registerEdn.replace('SEEN', '2');

    for (const bytes of [gzipSync(text), Buffer.from(`\ufeff${text}`)]) {
      expect((await check('x', bytes)).reason).toContain('nothing ever wrote 2');
    }
  });

  it('infers the initial balances of a bank from reads, and accepts events without a process', async () => {
    const bankEdn = (
      seen: string,
    ): string => `{:type :invoke, :f :transfer, :value {:from 0, :to 1, :amount 5}}
      {:type :ok, :f :transfer, :value {:from 0, :to 1, :amount 5}}
      {:type :invoke, :f :read} {:type :ok, :f :read, :value {0 5, 1 15}}
      {:type :invoke, :f :transfer, :value {:from 1, :to 0, :amount 1}}
      {:type :invoke, :f :read}
      {:type :ok, :f :transfer, :value {:from 1, :to 0, :amount 1}}
      {:type :ok, :f :read, :value ${seen}}`;

    expect(await check('x', bankEdn('{0 6, 1 14}'))).toMatchObject({
      verdict: 'ok',
      model: 'bank',
    });
    expect((await check('x', bankEdn('{0 5, 1 14}'))).verdict).toBe('violation');
  });

  it('reads CRLF, and numbers as spreadsheets write them', async () => {
    const text = csv.replace('SEEN', '7').replace('0.5', '5E-01').replaceAll('\n', '\r\n');

    expect((await check('x', text)).reason).toContain('nothing ever wrote 7');
  });

  it('reads a folder with one file per client as one history', async () => {
    const [put, get] = etcdOperations(2).map((each) => JSON.stringify(each)) as [string, string];
    await check('run/client-1/operations.json', put);
    await expect(check('run/client-2/operations.json', get)).rejects.toThrow('pass the directory');

    const { files } = await linearizeFiles([join(folder, 'run')], {});

    expect(files[0]).toMatchObject({ verdict: 'ok', operations: 2, model: 'etcd' });
  });

  it('requires an etcd transaction to have exactly one result per step', async () => {
    const transactionWithResults = (results: readonly object[]): string => {
      const Txn = { Conditions: [{ Key: 'a', ExpectedRevision: 9 }], OperationsOnFailure: null };
      const Output = { Txn: { Failure: true, Results: results }, Revision: 1 };
      return JSON.stringify({ Call: 1, Return: 2, Input: { Type: 'txn', Txn }, Output });
    };

    expect((await check('x', transactionWithResults([]))).verdict).toBe('ok');
    expect((await check('x', transactionWithResults([{ Deleted: 0 }]))).verdict).toBe('violation');
  });

  it('cites the completion of a read, which has its value, and the call of a write', async () => {
    const text = registerEdn.replace('SEEN', 'nil');
    const { operationsInvolved } = await check('x', text);
    expect(operationsInvolved?.map(({ sourceLocation }) => sourceLocation?.line)).toEqual([1, 5]);
  });

  it('reads the lines of a process with a name in history.txt', async () => {
    const text = jepsenLog('5').replaceAll('- 1\t', '- :reader\t');
    expect((await check('x', text)).verdict).toBe('violation');
  });

  it('refuses a step of a transaction that has a further element', async () => {
    const text = '{:process 0 :type :invoke :f :txn :value [[:w 1 2 {:if 1}]]}';
    await expect(check('x', text)).rejects.toThrow('expected a step [kind key value]');
  });

  it("reads dbcop's version 0 as the initial value", async () => {
    const text = '[[{"events":[["r",1,0],["w",1,1]],"committed":true}]]';
    expect((await check('x', text, { consistency: 'serializable' })).verdict).toBe('ok');
  });

  it('needs no key for a single register, but requires one on every line if any line has one', async () => {
    const write = { process: 1, op: 'write', value: 1, invoke: 1, return: 2, status: 'ok' };
    const read = { process: 1, op: 'read', result: 2, invoke: 3, return: 4, status: 'ok' };
    const lines = (...all: readonly object[]): string =>
      all.map((operation) => JSON.stringify(operation)).join('\n');

    const keyless = await check('x', lines(write, read));

    expect([keyless.verdict, keyless.model]).toEqual(['violation', 'register']);
    await expect(check('x', lines({ ...write, key: 'a' }, read))).rejects.toThrow(
      ':2: field "key": expected on all lines or on none',
    );
  });

  it('reads several registers from one history whose values are [key value] pairs', async () => {
    const keyed = `{:process 0, :type :invoke, :f :write, :value [3 1]}
      {:process 0, :type :ok, :f :write, :value [3 1]}
      {:process 1, :type :invoke, :f :cas, :value [3 [1 2]]}
      {:process 1, :type :ok, :f :cas, :value [3 [1 2]]}
      {:process 2, :type :invoke, :f :read, :value [3 nil]}
      {:process 2, :type :ok, :f :read, :value [3 2]}`;

    const seen = await readOperations(keyed);

    expect(seen.map(({ key, value, result }) => [key, value, result])).toEqual([
      [3, 1, null],
      [3, [1, 2], true],
      [3, null, 2],
    ]);
  });
});

describe('timestamp formats', () => {
  const line = (invoke: unknown, end: unknown, fields = '"op":"put","value":1'): string =>
    `{"process":${JSON.stringify(invoke)},${fields},"key":"k","invoke":${JSON.stringify(invoke)},` +
    `"return":${JSON.stringify(end)},"status":"ok"}\n`;

  it.each([
    ['seconds as fractions', 12.25, 12.5, 12.75, 13, [12.25, 12.75]],
    [
      'dates',
      '2026-01-05T10:00:12.25Z',
      '2026-01-05 10:00:13',
      '2026-01-05T11:00:12.5+01:00',
      '2026-01-05T10:00:14Z',
      [0.25, 0.5],
    ],
    [
      'decimals of nineteen digits',
      '1767607212.000000001',
      '1767607212.5',
      '1767607212.000000002',
      '1767607213',
      [1e-9, 2e-9],
    ],
  ])('%s', async (_name, a, b, c, d, expected) => {
    const parsed = await readOperations(line(a, b) + line(c, d));

    expect(parsed.map(({ invoke }) => invoke)).toEqual(expected);
  });

  it('nanoseconds since 1970, in a CSV file', async () => {
    const text =
      'process,op,key,value,start_ns,end_ns\n1,put,x,1,1767607212345678901,1767607212345678999\n';

    expect(await readOperations(text)).toMatchObject([{ invoke: 0, return: 98 }]);
  });
});

describe('errors for unreadable input give the location and a remedy', () => {
  it.each([
    [
      'a truncated object',
      '[{"process":1,"type":"ok","f":"read"},\n{"proc',
      ':2: the record that starts here is truncated; use --recover',
    ],
    [
      'a value among objects',
      '[{"process":1,"type":"ok","f":"read"},\n 7]',
      ':2: expected an object, one for each operation or event, found 7',
    ],
    [
      'broken EDN',
      '{:type :ok, :f :read, :process 1}\n{:type :ok :f}',
      ':2: invalid EDN: a map has a key without a value',
    ],
    ['an unclosed quote', `${csv}3,get,"x`, ':4: a quote is never closed'],
    [
      'more cells than columns',
      `${csv}3,get,x,1,2,3,4,5`,
      ':4: 8 cells for 6 columns: quote any cell that contains a ","',
    ],
    [
      'reads that do not fit a register',
      '{:type :invoke :f :write :value 4}{:type :ok :f :write :value 4}{:type :invoke :f :read}{:type :ok :f :read :value #{4 5}}',
      'reads return lists or maps, but single values are written: pass a file',
    ],
    [
      'an event of an unknown type',
      '{"process":1,"type":"ok","f":"read","value":1}\n{"process":1,"type":"done","f":"read"}',
      ':2: field "type": expected invoke, ok, fail, info, found "done"',
    ],
    [
      'an ambiguous status',
      'client,op,key,value,start,end,status\n1,put,x,1,1,2,error',
      ':2: status "error" does not say whether it took effect',
    ],
    [
      'a CSV file without times',
      'client,op,key,value\n1,put,x,1',
      ':2: no field contains the start time: name it "invoke"',
    ],
    [
      'operations that no model has',
      '{"process":1,"op":"fly","invoke":1,"return":2,"status":"ok"}',
      'no model has all the operations fly',
    ],
    [
      'an unsupported compression format',
      Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 1, 2]),
      'If it is compressed or an archive, unpack it first',
    ],
    ['a compressed tar archive', gzipSync(tarArchive), 'is not UTF-8 text'],
    [
      'a truncated gzip file',
      gzipSync(registerEdn.repeat(50)).subarray(0, 60),
      'the compressed file is truncated',
    ],
    [
      'a get whose key is in an unexpected field',
      '{"id":1,"process":"c","f":"get","call":1,"return":2,"input":"k1","output":"v1"}',
      ':1: get has "k1" as its input, and no field contains the key: name it "key"',
    ],
    ['a file that is not a history', 'hello\nworld\n', ':1: '],
  ])('%s', async (_name, text, message) => {
    await expect(check('x', text)).rejects.toThrow(message);
  });
});
