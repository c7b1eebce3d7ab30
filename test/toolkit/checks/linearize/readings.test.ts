// A history that can be read in two ways gets one verdict from the command and from the library.

import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import {
  checkCausal,
  checkLinearizable,
  checkSequential,
  checkStaleness,
  kv,
  modelNamed,
  readHistoryFile,
  register,
  type HistoryForm,
  type Model,
  type Operation,
} from '../../../../conformance/history.ts';
import { calls, gapsOf, timedOut, type Call } from './calls.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-readings-'));
afterAll(() => rmSync(folder, { recursive: true }));

function fileOf(records: readonly object[] | string): string {
  const file = join(folder, 'history');
  const lines = typeof records === 'string' ? [records] : records.map((r) => JSON.stringify(r));
  writeFileSync(file, lines.join('\n'));
  return file;
}

/** The verdict of a file, which must be that of the library too. */
async function verdictOf(file: string, model: Model, form: HistoryForm = {}): Promise<string> {
  const { verdict } = await linearizeFiles([file], { model, form });
  const history = await readHistoryFile(file, { model, form });
  expect(checkLinearizable(history, model).verdict).toBe(verdict);
  return verdict;
}

describe('the reply of a write that is read', () => {
  const historyWith = (first: unknown, second: unknown): Operation[] =>
    calls(['put', 'a', first], ['put', 'b', second], ['get', null, 'b']);

  it.each([
    [true, false],
    [1, 0],
    [0, -1],
    [200, 409],
    [true, 503],
    [true, '503'],
    [true, 0],
    ['', 503],
    [[], 503],
    ['OK', 'READONLY'],
    ['OK', 'ERR code 7'],
    [{ ok: true }, { ok: false }],
    [{ ok: 1 }, { ok: 0 }],
    [{ $metadata: { httpStatusCode: 200 } }, { $metadata: { httpStatusCode: 412 } }],
    [{ error: null }, { error: 'disk full' }],
    [{ status: 'ok' }, { status: 'rejected' }],
  ])('blocks if it is not %j but %j', async (first, second) => {
    const file = fileOf(historyWith(first, second));
    expect(await verdictOf(file, kv)).toBe('unknown');
    expect(await verdictOf(file, kv, { replies: 'refusals' })).toBe('violation');
    expect(await verdictOf(file, kv, { replies: 'ignored' })).toBe('ok');
  });

  it.each([
    [0, 0],
    [1, 2],
    [399, 400],
    [201, 200],
    ['created', 'updated'],
    ['"9b2cf535"', '"5d41402a"'],
    [{ revision: 2 }, { revision: 3 }],
    [{ acknowledged: true }, { acknowledged: true, modifiedCount: 0 }],
    [null, 'a'],
  ])('passes if it is %j and then %j', async (first, second) => {
    expect(await verdictOf(fileOf(historyWith(first, second)), kv)).toBe('ok');
  });
});

describe('the library and the command agree', () => {
  const put: Call = ['put', 1];
  const get: Call = ['get', null, 1];

  it.each<[string, string, Operation[], string?]>([
    ['a read of another type', 'unknown', calls(put, ['get', null, '1'])],
    ['similar keys', 'unknown', calls(put, get, ['get', null, null, { key: 'k ' }])],
    ['a misspelled field', 'unknown', calls(put, ['get', null, 1, { reslt: 2 }])],
    [
      'the error of a timeout',
      'ok',
      calls(put, get, ['put', 2, null, { ...timedOut, error: 'x' }]),
    ],
    [
      'two units of time',
      'unknown',
      calls(
        ['put', 1, null, { invoke: 2e9, return: 2e12 }],
        ['get', null, null, { process: 2, invoke: 2e9 + 5, return: 2e12 + 5 }],
      ),
    ],
    [
      'a lock that two hold',
      'violation',
      calls(['acquire', null, 1], ['acquire', null, 1]),
      'mutex',
    ],
  ])('on %s: %s', async (_, verdict, history, name = 'kv') => {
    const model = modelNamed(name)!;
    expect(await verdictOf(fileOf(history), model)).toBe(verdict);
    expect(checkLinearizable(history, model).verdict).toBe(verdict);
  });

  it('on a list that is not closed', async () => {
    const file = fileOf(JSON.stringify(calls(put, get)).slice(0, -1));
    expect(await verdictOf(file, kv)).toBe('unknown');
    expect((await linearizeFiles([file], { recover: true })).verdict).toBe('ok');
  });
});

describe('a long Jepsen history whose times contradict its lines', { tags: 'slow' }, () => {
  const pair = (f: string, value: number, process: number, time: number): object[] => [
    { type: 'invoke', f, value: f === 'read' ? null : value, process, time },
    { type: 'ok', f, value, process, time: time + 5 },
  ];
  const padding = Array.from({ length: 25_000 }, (_, n) => pair('read', 2, 0, 100 + 10 * n)).flat();
  const readAt = (time: number): string =>
    fileOf([
      ...pair('write', 1, 0, 10),
      ...pair('read', 1, 1, time),
      ...pair('write', 2, 0, 30),
      ...padding,
    ]);

  it('passes if both orders do', async () => {
    expect(await verdictOf(readAt(32), register)).toBe('ok');
  });

  it('is inconclusive if a read is stale by its time', async () => {
    expect(await verdictOf(readAt(50), register)).toBe('unknown');
    expect(await verdictOf(readAt(50), register, { order: 'lines' })).toBe('ok');
  });
});

it('a pass is blocked if its second reading reaches a limit', () => {
  // Apart, each key has two calls. As one key, they have no legal order, which takes long to show.
  const onKey = (at: number): Call[] => {
    const key = `k${' '.repeat(at)}`;
    return [
      ['append', `${at},`, null, { key, process: at, invoke: 0, return: 1 }],
      ['get', null, `${at},`, { key, process: at, invoke: 2, return: 3 }],
    ];
  };
  const history = calls(...Array.from({ length: 12 }, (_, at) => onKey(at)).flat());
  const model: Model = { ...kv, step: (state, operation) => kv.step(state, operation) };
  const { verdict, reason } = checkLinearizable(history, model, { maxSteps: 500 });
  expect(verdict).toBe('unknown');
  expect(reason).toContain('passes with names=exact, but has no verdict with names=merged');
});

it('a read that is not marked eventual must meet the bound of staleness too', () => {
  const history = calls(
    ['put', 1],
    ['put', 2],
    ['get', null, 2, { eventual: true }],
    ['get', null, 1],
  );
  expect(gapsOf(checkStaleness(history, { staleness: 1 }))).toContain(
    'ignored-result:unmarked reads',
  );
});

describe('an eventual read of a value that was never written', () => {
  const eventual = { eventual: true };
  const start: Call[] = [
    ['put', 1],
    ['get', null, 1, eventual],
  ];

  it.each([
    ['violation', 'is marked', calls(...start, ['get', null, 7, eventual]), null],
    ['unknown', 'is not marked', calls(...start, ['get', null, 7]), null],
    ['violation', 'is null', calls(...start, ['get', null, null, eventual]), 0],
  ])('has the verdict %s if it %s', async (verdict, _, history, init) => {
    const file = await linearizeFiles([fileOf(history)], { consistency: 'staleness=1', init });
    expect(file.verdict).toBe(verdict);
    expect(checkStaleness(history, { staleness: 1, init }).verdict).toBe(verdict);
  });
});

it('the library refuses a file that lacks the order of a process, as the command does', async () => {
  const file = fileOf([
    { type: 'invoke', process: 1, op: 'put', key: 'k', value: 1, id: 1, time: 1 },
    { type: 'invoke', process: 1, op: 'get', key: 'k', id: 2, time: 2 },
    { type: 'return', process: 1, status: 'ok', result: 1, id: 2, time: 3 },
    { type: 'return', process: 1, status: 'ok', id: 1, time: 4 },
  ]);
  const problem = 'the level needs their order';
  await expect(linearizeFiles([file], { consistency: 'sequential' })).rejects.toThrow(problem);
  const history = await readHistoryFile(file);
  expect(() => checkSequential(history, kv)).toThrow(problem);
});

it('the library refuses a list in which the calls of a process overlap', () => {
  const history = calls(['put', 1, null, { return: 9 }], ['get', null, null]);
  expect(() => checkSequential(history, kv)).toThrow('the level needs their order');
  expect(() => checkCausal(history)).toThrow('the level needs their order');
  expect(checkLinearizable(history, kv).verdict).toBe('ok');
});

describe.each([
  ['a number', (value: unknown): unknown => value],
  ['a copy of an object', (value: unknown): unknown => ({ value })],
])('replies=ignored, with a model whose state is %s', (_, stateOf) => {
  const cell: Model = {
    name: 'cell',
    operations: ['store', 'load', 'peek'],
    init: stateOf(0),
    step(state, { op, value, result }) {
      if (op === 'store') return stateOf(value);
      const isWrong = op === 'load' && JSON.stringify(stateOf(result)) !== JSON.stringify(state);
      return isWrong ? undefined : structuredClone(state);
    },
  };
  const checked: Call[] = [
    ['store', 1, 17],
    ['load', null, 1],
  ];
  const form = { replies: 'ignored' } as const;

  it('waives the result of an operation that changes the state', async () => {
    expect(await verdictOf(fileOf(calls(...checked)), cell)).toBe('unknown');
    expect(await verdictOf(fileOf(calls(...checked)), cell, form)).toBe('ok');
  });

  it('does not waive that of a read', async () => {
    const file = fileOf(calls(...checked, ['peek', null, 99]));
    expect(await verdictOf(file, cell, form)).toBe('unknown');
  });
});

describe.each([
  [
    'EDN',
    '{:type :invoke :f :read :value nil :process 0}\n{:type :ok :f :read :value nil :process 0}\n{:type :invoke :process 0 :f :write :value "caf',
  ],
  ['a Jepsen log', '0 :invoke :read nil\n0 :ok :read nil\n0 :invoke :write "caf'],
  [
    'the last cell of a table',
    'client,op,key,start,end,value\n0,put,k,1,2,é\n0,get,k,3,4,é\n0,get,k,5,6,caf',
  ],
])('a character that a crash cut in %s', (_, text) => {
  const endingWith = (...bytes: number[]): string => {
    const file = fileOf(text);
    appendFileSync(file, Uint8Array.from(bytes));
    return file;
  };

  it.each([[[0xc3]], [[0xe2, 0x82, 0, 0]]])('is a cut line with recover: %j', async (bytes) => {
    const result = await linearizeFiles([endingWith(...bytes)], { recover: true });
    expect(result.verdict).toBe('ok');
    expect(gapsOf(result)).toContain('truncated-history');
  });

  it('is an error without it', async () => {
    await expect(linearizeFiles([endingWith(0xc3)], {})).rejects.toThrow('is not UTF-8');
  });

  it('does not excuse bytes that no character starts with', async () => {
    const result = linearizeFiles([endingWith(0xff)], { recover: true });
    await expect(result).rejects.toThrow(`is not UTF-8 text (line ${text.split('\n').length})`);
  });
});
