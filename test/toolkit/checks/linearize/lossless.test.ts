// Tests that reading a history keeps its values, its replies and the places of its operations.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, describe, expect, it } from 'vitest';
import { operationsOf } from '../../../../conformance/checks/linearize/columns.ts';
import { readingGaps } from '../../../../conformance/checks/linearize/evidence.ts';
import { HistoryFileError } from '../../../../conformance/checks/linearize/file/lineReader.ts';
import { readHistory } from '../../../../conformance/history.ts';
import { resultText } from './resultText.ts';
import type { FileResult, LinearizeOptions } from '../../../../conformance/history.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-lossless-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function check(text: string, options: LinearizeOptions = {}): Promise<FileResult> {
  writeFileSync(join(folder, 'h'), text);
  return (await linearizeFiles([join(folder, 'h')], { name: 'h', ...options })).files[0]!;
}

async function read(...chunks: string[]) {
  const columns = await readHistory(Readable.from(chunks.map((each) => Buffer.from(each))));
  // To be short, some samples have completions without calls.
  const gaps = readingGaps(columns).filter(({ text }) => !text.includes('has no call'));
  return { operations: operationsOf(columns), gaps, doubts: columns.doubts?.length };
}

// Each group has values that a careless reader would merge.
const integers = [
  ['7', '8', '-7'],
  ['9007199254740992', '9007199254740993'],
];
const numbers = [
  ...integers,
  ['0.1', '0.10000000000000000001'],
  ['[9007199254740992]', '[9007199254740993]'],
];
const json = [
  ...numbers,
  ['7', '"7"', '"007"'],
  ['null', '"null"', '""', 'false', '0'],
  ['{"a":1}', '{"a" :2,"a":1}'],
];
const edn = [
  ...numbers,
  ['7', '7.0', '"7"'],
  [':a', '#tag :a', '"a"', 'a', '\\a'],
  ['{1 2}', '{"1" 3 1 2}'],
  ['[##Inf 1]', '[##NaN 1]'],
];
const cells = [
  ...numbers,
  ['3.2', '3.20', '32e-1'],
  ['7', '007'],
  ['0', '-0'],
  ['1e998', '1e999'],
  ['true', 'TRUE'],
  ['none', 'nil'],
  ['a', '" a"'],
];

/** The name, the values, the lines of the operations, and a history that writes $W and reads $R. */
const formats: [string, string[][], number[], string][] = [
  [
    'operations',
    json,
    [1, 2],
    `{"process":1,"op":"put","key":"k","value":$W,"invoke":1,"return":2,"status":"ok"}
    {"process":1,"op":"get","key":"k","result":$R,"invoke":3,"return":4,"status":"ok"}`,
  ],
  [
    'events',
    json,
    [1, 3],
    `{"type":"invoke","process":1,"op":"put","key":"k","value":$W}
    {"type":"invoke","process":2,"op":"get","key":"k"}
    {"type":"return","process":2,"key":"k","status":"ok","result":$R}`,
  ],
  [
    'a wrapped list',
    json,
    [2, 3],
    `{"run":{"name":"{","id":9007199254740993},"history":[
    {"client":1,"op":"put","key":"k","value":$W,"start":1,"end":2},
    {"client":1,"op":"get","key":"k","output":$R,"start":3,"end":4}]}`,
  ],
  [
    'tagged unions',
    json,
    [1, 2],
    `{"client":1,"op":{"Put":{"key":"k","value":$W}},"start":1,"end":2}
    {"client":1,"op":{"Get":{"key":"k"}},"output":{"type":"get","value":$R},"start":3,"end":4}`,
  ],
  [
    'Porcupine',
    json,
    [1, 2],
    `[{"Input":{"IsPut":true,"Key":"k","Value":$W},"Call":1,"Return":2},
    {"Input":{"IsPut":false,"Key":"k"},"Output":{"Value":$R},"Call":3,"Return":4}]`,
  ],
  [
    'etcd',
    [['"a"', '"b"']],
    [1, 2],
    `{"Input":{"Type":"defragment"},"Call":1,"Return":2}
    {"Input":{"Type":"range","Range":{"Start":$W}},"Output":{"Range":{"KVs":[{"Key":$R,"Value":{"Value":$R}}]}},"Call":3,"Return":4}`,
  ],
  [
    'Jepsen in JSON',
    json,
    [1, 2],
    `{"type":"invoke","f":"write","process":1,"key":1,"value":$W}
    {"type":"ok","f":"read","process":2,"key":1,"value":$R,"result":$R}`,
  ],
  [
    'EDN',
    edn,
    [2, 3],
    `{:nodes #{1} :history [ ; {
    {:type :invoke :f :write :process 1 :key 1 :value $W}
    {:type :ok :f :read :process 2 :key 1 :value $R}]}`,
  ],
  [
    'a cas',
    integers,
    [1],
    `{:type :invoke :f :cas :process 1 :value [$W [$W $W]]}
    {:type :ok :f :cas :process 1 :value [$R [$R $R]]}`,
  ],
  [
    'Elle',
    edn,
    [2],
    `{:type :invoke :f :txn :process 1 :value [[:w $W $W] [:r $W nil]]}
    {:type :ok :f :txn :process 1 :value [[:w $R $R] [:r $R $R]]}`,
  ],
  [
    'a Jepsen log',
    edn,
    [1, 3],
    '0 :invoke :write [1 $W]\n1 :invoke :read [$W nil]\n1 :ok :read [$R $R]',
  ],
  [
    'a table',
    cells,
    [2, 3],
    'client,op,key,value,result,start,end\n1,put,k,$W,,1,2\n1,get,k,,$R,3,4',
  ],
  [
    'a table of events',
    cells,
    [2],
    'client,type,op,key,value,time\n1,call,put,$W,$W,1\n1,ok,put,$R,$R,2',
  ],
  ['Plume', integers, [1, 2], 'w(1,$W,1,1)\nr($R,$R,2,2)'],
  ['dbcop', numbers, [1, 2], '[[{"events":[["w",1,$W]]}],\n[{"events":[["r",$R,$R]]}]]'],
];

describe.each(formats)('%s', (_name, groups, lines, template) => {
  const same = (value: string): string => template.replaceAll(/\$[WR]/g, value);

  it('changes the parsed history, or reports it, if any part of a reply changes', async () => {
    const places = [...template.matchAll(/\$R/g)].map(({ index }) => index);
    for (const [value = '', ...others] of groups) {
      const original = await read(same(value));
      expect(original.gaps, value).toEqual([]);
      const texts = others.flatMap((other) =>
        places.map((place) =>
          template.replaceAll(/\$[WR]/g, (_, at) => (at === place ? other : value)),
        ),
      );
      for (const text of texts) {
        const changed = await read(text).catch((error: unknown) => {
          expect(error, text).toBeInstanceOf(HistoryFileError);
        });
        expect(changed, text).not.toEqual(original);
      }
    }
  });

  it('keeps the line of each operation, however the text is chunked', async () => {
    const text = same(groups === json || groups === edn ? String.raw`"\\\"{\\"` : '7');
    const { operations } = await read(...text.split(''));

    expect(operations.map(({ sourceLocation }) => sourceLocation?.line)).toEqual(lines);
  });
});

const table = (...rows: string[]): string =>
  ['client,op,key,value,result,start,end', ...rows].join('\n');

it.each([
  ['unknown', 'ok', 'violation', ['1,put,k,3.2,,1,2', '1,put,k,3.20,,3,4', '2,get,k,,3.2,5,6']],
  ['ok', 'ok', 'ok', ['2,get,k,,3.20,5,6', '1,put,k,3.2,,1,2', '1,put,k,3.20,,3,4']],
  ['unknown', 'violation', 'ok', ['1,put,1.1,a,,1,2', '1,put,1.10,b,,3,4', '2,get,1.1,,a,5,6']],
  ['ok', 'ok', 'ok', ['1,put,1,1.0,,1,2', '2,get,1,,1.0,3,4']],
  [
    'unknown',
    'ok',
    'violation',
    ['1,put,k,3.2,,1,2', '1,put,k,3.20,,3,4', '2,get,k,,3.2,5,6', '2,put,j,[1],,7,8'],
  ],
  [
    'unknown',
    'ok',
    'error',
    ['1,put,k,3.2,,1,2', '1,put,k,3.20,,3,4', '2,cas,k,"[3.20,4]",true,5,6'],
  ],
  ['ok', 'error', 'ok', ['1.1,put,k,a,,1,4', '1.10,get,k,,a,2,5']],
  ['unknown', 'ok', 'violation', ['1,put,k,1,,1,2', '2,get,k,,1.0,3,4']],
  ['unknown', 'ok', 'violation', ['1,put,k,none,,1,2', '2,get,k,,,3,4']],
  ['ok', 'ok', 'error', ['1,add,k,1,,1,2', '1,add,k,1.0,,3,4', '2,read,k,,2,5,6']],
])('a table is %s, %s with equal spellings, and %s with distinct ones: %j', async (...row) => {
  const [inferred, equal, distinct, rows] = row;
  const verdictOf = (form: LinearizeOptions['form'] & {}): Promise<string> =>
    check(table(...rows), { form }).then(
      ({ verdict }) => verdict,
      () => 'error',
    );

  expect(await verdictOf({})).toBe(inferred);
  expect(await verdictOf({ spellings: 'equal' })).toBe(equal);
  expect(await verdictOf({ spellings: 'distinct' })).toBe(distinct);
});

it.each(['linearizable', 'sequential', 'causal'])(
  '%s shows lines and dates',
  async (consistency) => {
    const at = (second: number): string => `2026-02-03 09:00:0${second}.50+01:00`;
    const rows = ['put,k,a,', 'put,k,b,', 'get,k,,a'].map(
      (call, i) => `1,${call},${at(2 * i)},${at(2 * i + 1)}`,
    );

    const result = await check(table(...rows), { consistency, timeline: {} });

    expect(result.operationsInvolved?.at(-1)?.sourceLocation).toEqual({
      file: 'h',
      line: 4,
      invoke: at(4),
      return: at(5),
    });
    expect(resultText(result)).toContain(`[${at(4)},${at(5)}] at h:4`);
    expect(result.timeline).toContain(`${at(4)} to ${at(5)} at h:4`);
    expect(result.gaps).toEqual([]);
  },
);

it('shows the numbers of a table as written', async () => {
  const result = await check(
    table('1,put,1.10,3.20,,1,2', '1,put,1.10,1e3,,3,4', '2,get,1.10,,3.20,5,6'),
  );

  expect(result.reason).toContain('get 1.10 = 3.20 by 2 [5,6] is stale: put 1.10 1e3');
});

it('matches the steps of a reply by key, in the order of each key', async () => {
  const call = '{:type :invoke :f :txn :value [[:r :x nil] [:w :x 3] [:r :y nil]]}';
  const reply = (steps: string) => read(`${call}\n{:type :ok :f :txn :value [${steps}]}`);

  for (const steps of ['[:r :y 2] [:r :x 1] [:w :x 3]', '[:r :y 2] [:r :x 1]'])
    expect((await reply(steps)).operations[0]!.result).toEqual([1, 2]);
  for (const steps of ['[:w :x 3] [:r :x 1] [:r :y 2]', '[:r :x 1] [:w :x 3]', '7'])
    await expect(reply(steps)).rejects.toThrow(':2: the reply');
});

it('matches a numeric key that the reply spells as a string', async () => {
  const history = await read(
    '{:type :invoke :f :txn :value [[:r 1 nil]]}\n{:type :ok :f :txn :value [[:r "1" 5]]}',
  );
  expect(history.operations[0]!.result).toEqual([5]);
  expect(history.gaps).toMatchObject([{ id: 'ignored-field', name: 'key of a response' }]);
});

it.each([
  ['{"op":"get","key":1,"output":{"value":7,"found":false},"start":1,"end":2}', 'output.value'],
  ['{"Input":{"Op":"get"},"Output":{"Value":7,"Found":false},"Call":1,"Return":2}', 'Output.Value'],
  ['{:type :ok :f :write :value 007 :error {:a 1 "a" 2}}', 'earlier a'],
])('reads %s and reports %s', async (text, name) => {
  const id = name === 'earlier a' ? 'suspect-input' : 'ignored-field';
  expect((await read(text)).gaps).toMatchObject([{ id, name }]);
});

it('names the file of each operation in a directory', async () => {
  const files = ['1,put,k,a,,1,2', '2,get,k,,,3,4'].map((row, at) => {
    mkdirSync(join(folder, `client-${at}`));
    writeFileSync(join(folder, `client-${at}/operations.json`), table(row));
    return `${folder}/client-${at}/operations.json`;
  });

  const { operationsInvolved = [] } = await linearizeFiles([folder], {});

  expect(operationsInvolved.map(({ sourceLocation }) => sourceLocation?.file)).toEqual(files);
});

it.each([
  ['CSV full of quotes', table(`1,put,k,${'"'.repeat(2_000_002)},,1,2`)],
  ['CSV', table('1,put,k,"a,,1,2', `${'\n'.repeat(100_001)}",,3,4`)],
  ['EDN', ['1', '"a', '2'].map((value) => `{:type :ok :f :write :value ${value}}`).join('\n')],
  ['JSON', `[{"type":"ok","f":"write","value":1},\n    {"type":"ok},\n    {"type":"ok"}]`],
])('refuses an unclosed quote in %s with its line, even with recover', async (_name, text) => {
  await expect(check(text, { recover: true })).rejects.toThrow(/^h:2: .*quote/);
});

it('names the line of a syntax error within a JSON document', async () => {
  await expect(check('[[{"events":[]},\n{"events":[["w,1,1]]}\n]]')).rejects.toThrow(/^h:2: /);
});
