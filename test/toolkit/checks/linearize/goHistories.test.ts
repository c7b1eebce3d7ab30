// Tests reading the histories of Porcupine, a linearizability checker for Go. Go programs usually
// have one struct for all inputs and one for all outputs, so unused fields hold zero values.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { FileResult, LinearizeOptions } from '../../../../conformance/history.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-go-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function check(
  operations: readonly string[],
  options: LinearizeOptions = {},
): Promise<FileResult> {
  writeFileSync(join(folder, 'h.json'), `[${operations.join(',')}]`);
  const { files } = await linearizeFiles([join(folder, 'h.json')], options);
  return files[0]!;
}

const verdictOf = async (operations: readonly string[]): Promise<string> =>
  (await check(operations)).verdict;

/** Non-overlapping Porcupine operations, as Go's json.Marshal writes them. */
function marshal(calls: readonly (readonly [input: object, output: unknown])[]): string[] {
  return calls.map(([Input, Output], at) => {
    return JSON.stringify({ ClientId: at, Input, Call: 10 * at, Output, Return: 10 * at + 5 });
  });
}

describe('Porcupine operations whose unused fields hold zero values', () => {
  it.each([
    [
      'a boolean field selects the operation',
      (readValue: string) => [
        [
          { Put: false, K: 'a', V: '' },
          { Found: false, V: '', Unknown: false },
        ] as const,
        [
          { Put: true, K: 'a', V: 'x' },
          { Found: false, V: '', Unknown: false },
        ] as const,
        [
          { Put: false, K: 'a', V: '' },
          { Found: false, V: '', Unknown: true },
        ] as const,
        [
          { Put: false, K: 'a', V: '' },
          { Found: readValue !== '', V: readValue, Unknown: false },
        ] as const,
      ],
    ],
    [
      'the output is the bare value, and an empty string means absent',
      (readValue: string) => [
        [{ Key: 0, Write: false, Value: '' }, ''] as const,
        [{ Key: 0, Write: true, Value: 'x' }, null] as const,
        [{ Key: 0, Write: false, Value: '' }, readValue] as const,
      ],
    ],
  ])('%s', async (_name, calls) => {
    expect(await verdictOf(marshal(calls('x')))).toBe('ok');
    expect(await verdictOf(marshal(calls('')))).toBe('violation');
    expect(await verdictOf(marshal(calls('y')))).toBe('violation');
  });

  it('checks a register that starts at 0 and has no key', async () => {
    const get = { Op: 'get', Value: 0 };
    const set = { Op: 'set', Value: 7 };
    expect(
      await verdictOf(
        marshal([
          [get, 0],
          [set, 7],
          [get, 7],
        ]),
      ),
    ).toBe('ok');
    expect(
      await verdictOf(
        marshal([
          [get, 0],
          [set, 7],
          [get, 0],
        ]),
      ),
    ).toBe('violation');
  });

  it('treats an operation whose return time is the largest int64 as pending', async () => {
    const [put = '', get = ''] = marshal([
      [{ Op: 'put', Key: 'a', Value: 'x' }, {}],
      [{ Op: 'get', Key: 'a', Value: '' }, { Value: '' }],
    ]);
    expect(await verdictOf([put, get])).toBe('violation');
    const pending = put.replace('"Return":5', '"Return":9223372036854775807');
    expect(await verdictOf([pending, get])).toBe('ok');
  });
});

const put = { Op: 'put', Key: 'a', Value: 'x' };
const get = { Op: 'get', Key: 'a', Value: '' };
const unreadIn = ({ gaps }: FileResult): unknown[] =>
  gaps.filter(({ text }) => text.endsWith('is not read')).map(({ name }) => name);

describe("Porcupine's own fields", () => {
  const overlapping = (Value: string): string[] =>
    [
      { Input: put, Call: 0, Output: {}, Return: 50 },
      { Input: get, Call: 10, Output: { Value: 'x' }, Return: 20 },
      { Input: get, Call: 30, Output: { Value }, Return: 40 },
      { Input: get, Call: 30, Output: { Value }, Return: 40 },
    ].map((each) => JSON.stringify({ ClientId: 0, ...each }));

  it('need no clients, unless the level orders their calls', async () => {
    expect(await verdictOf(overlapping('x'))).toBe('ok');
    expect(await verdictOf(overlapping(''))).toBe('violation');
    const sequential = check(overlapping('x'), { consistency: 'sequential' });
    await expect(sequential).rejects.toThrow('the level needs their order');
  });

  it.each([{ Node: 'n1' }, [{ Node: 'n1' }], 7])('may have the metadata %j', async (Metadata) => {
    const events = [put, {}, get, { Value: 'x' }].map((Value, at) =>
      JSON.stringify({ ClientId: 0, Kind: at % 2 === 1, Value, Id: at >> 1, Metadata }),
    );
    const result = await check(events);
    expect(result.verdict).toBe('ok');
    expect(unreadIn(result)).toEqual([]);
  });

  it('are reported if they are unknown', async () => {
    const [line = ''] = marshal([[get, 'x']]);
    expect(unreadIn(await check([line.replace('{', '{"Retried":true,')]))).toEqual(['Retried']);
  });
});

describe('the inputs and outputs of Porcupine', () => {
  it('are reported for each unknown field that is set, even if an event has its name', async () => {
    const events = [{ ...get, Id: 9, Seq: 3, Expected: '' }, { Value: '' }].map((Value, at) =>
      JSON.stringify({ ClientId: 0, Kind: at === 1, Value, Id: 0 }),
    );
    expect(unreadIn(await check(events))).toEqual(['Id', 'Seq']);
  });

  it.each([
    ['ok', { Ok: false, Exists: true, Value: 'x' }],
    ['ok', { Err: '', Text: 'x' }],
    ['ok', { Ok: false, Value: 'x' }],
    ['violation', { Err: '<nil>', Value: 'y' }],
    ['violation', { Err: 'ErrNoKey', Value: '' }],
    ['violation', {}],
    ['unknown', { Err: 'timeout', Value: '' }],
    ['unknown', { Err: {}, Value: '' }],
  ])('give %s if a read after a write returns %j', async (verdict, output) => {
    expect(
      await verdictOf(
        marshal([
          [put, {}],
          [get, output],
        ]),
      ),
    ).toBe(verdict);
  });

  it.each([
    ['ok', 'x'],
    ['violation', 'y'],
  ])('give %s if a cas omits its flag, and a read then returns %j', async (verdict, Value) => {
    const cas = { Op: 'cas', Key: 'a', From: 'other', To: 'y' };
    const history = marshal([
      [{ ...put, Value: 'w' }, {}],
      [{ ...cas, From: 'w', To: 'x' }, { Ok: true }],
      [cas, {}],
      [get, { Value }],
    ]);
    expect(await verdictOf(history)).toBe(verdict);
    await expect(check(history.toSpliced(1, 1))).rejects.toThrow('may mean false or no result');
  });

  it('do not omit a zero that another read shows', async () => {
    const history = marshal([
      [{ ...put, Value: '' }, {}],
      [get, { Value: '' }],
      [get, {}],
    ]);
    expect((await check(history)).verdict).toBe('violation');
  });

  it('start without a value if an empty output differs from a zero', async () => {
    const history = marshal([
      [get, {}],
      [{ ...put, Value: '' }, {}],
      [get, { Value: '' }],
    ]);
    expect((await check(history)).verdict).toBe('ok');
  });

  it.each([
    ['ok', 'y'],
    ['violation', 'z'],
  ])('are empty if they have only an unset error: %s', async (verdict, Value) => {
    const cas = { ...get, Op: 'cas' };
    const history = marshal([
      [{ ...put, Value: 'x' }, { Err: '' }],
      [
        { ...cas, From: 'x', To: 'y' },
        { Ok: true, Err: '' },
      ],
      [{ ...cas, From: Value === 'z' ? 'y' : 'q', To: 'z' }, { Err: '' }],
      [get, { Value, Err: '' }],
    ]);
    expect((await check(history)).verdict).toBe(verdict);
  });

  it('leave the outcome of a cas open if its output is only an error', async () => {
    const history = marshal([
      [{ ...put, Value: 'w' }, {}],
      [{ ...get, Op: 'cas', From: 'w', To: 'x' }, { Err: 'timeout' }],
      [get, { Value: 'x' }],
    ]);
    expect((await check(history)).gaps).toContainEqual(
      expect.objectContaining({ id: 'ignored-field', name: 'Output.Err' }),
    );
  });

  it('may omit a zero that was written', async () => {
    const history = marshal([
      [get, {}],
      [put, {}],
      [{ ...put, Value: '' }, {}],
      [get, {}],
    ]);
    expect(await verdictOf(history)).toBe('ok');
    expect(await verdictOf(history.toSpliced(2, 1))).toBe('violation');
  });

  it.each([
    ['ok', true, 1],
    ['violation', true, 2],
    ['violation', false, 1],
  ])('give %s if a first cas from zero returns %s, and a read %d', async (verdict, Ok, Value) => {
    const history = marshal([
      [get, {}],
      [{ Op: 'cas', Key: 'a', From: 0, To: 1 }, { Ok }],
      [get, { Value }],
    ]);
    expect(await verdictOf(history)).toBe(verdict);
    expect(await verdictOf(history.slice(1))).toBe(verdict);
  });

  it('may omit a zero that is declared as the initial value', async () => {
    const history = marshal([
      [get, {}],
      [{ ...put, Value: 1 }, {}],
      [get, { Value: 1 }],
      [get, {}],
    ]);
    expect((await check(history.slice(0, 3), { init: 0 })).verdict).toBe('ok');
    expect((await check(history, { init: 0 })).verdict).toBe('violation');
  });

  it('start without a value if a flag tells a missing key from a zero', async () => {
    const history = marshal([
      [get, { Found: false, Value: 0 }],
      [{ ...put, Value: 0 }, {}],
      [get, { Found: true, Value: 0 }],
    ]);
    expect(await verdictOf(history)).toBe('ok');
    expect(await verdictOf(history.toSpliced(1, 1))).toBe('violation');
  });

  it('ignore a flag Ok that is false even beside a value', async () => {
    const history = marshal([
      [{ ...put, Value: 0 }, {}],
      [get, { Ok: false, Value: 0 }],
      [{ ...put, Value: 1 }, {}],
      [get, { Ok: false, Value: 1 }],
    ]);
    expect(await verdictOf(history)).toBe('ok');
    expect(await verdictOf(history.slice(0, 2))).toBe('violation');
  });

  it.each([{ Found: true }, { Found: true, Value: null }, { Ok: true }])(
    'are refused if a key may hold a zero, and a read returns %j',
    async (output) => {
      const history = marshal([
        [{ ...put, Value: 0 }, {}],
        [get, output],
      ]);
      await expect(check(history)).rejects.toThrow('may mean zero or a missing key');
    },
  );

  it('do not start with a zero for a cas if reads have a flag for a missing key', async () => {
    const history = marshal([
      [{ Op: 'cas', Key: 'a', From: 0, To: 1 }, { Ok: true }],
      [get, { Found: true, Value: 1 }],
    ]);
    expect(await verdictOf(history)).toBe('violation');
  });

  it('may mark the calls that failed in an unknown field', async () => {
    const history = marshal([
      [put, {}],
      [{ ...put, Value: 'y', Rejected: true }, {}],
      [get, { Value: 'x' }],
    ]);
    expect(await verdictOf(history)).toBe('unknown');
  });

  it('may have the status in the input', async () => {
    const history = marshal([
      [{ ...put, Status: 'ok' }, {}],
      [{ ...put, Value: 'y', Status: 'fail' }, {}],
      [{ ...get, Status: 'ok' }, { Value: 'x' }],
    ]);
    expect(await verdictOf(history)).toBe('ok');
  });

  it('may say that a write was refused, unless the flag is never set', async () => {
    const writes = (Ok: boolean): string[] =>
      marshal([
        [put, { Ok }],
        [{ ...put, Value: 'y' }, { Ok: false }],
        [get, { Value: 'x' }],
      ]);
    expect(await verdictOf(writes(false))).toBe('violation');
    expect((await check(writes(true), { form: { replies: 'refusals' } })).verdict).toBe('ok');
  });

  it.each([
    ['result=NAME', { result: 'Text' }, put, { Term: 1, Text: 'x' }],
    ['value=Payload', { value: 'Payload' }, { Op: 'put', Key: 'a', Payload: 'x' }, { Value: 'x' }],
  ])('may need --field %s', async (flag, fields, input, output) => {
    const history = marshal([
      [input, null],
      [{ Op: 'get', Key: 'a' }, output],
    ]);
    await expect(check(history)).rejects.toThrow(`--field ${flag}`);
    expect((await check(history, { form: { fields } })).verdict).toBe('ok');
  });

  it('keep an integer beyond 2^53', async () => {
    const history = marshal([
      [put, null],
      [get, 'x'],
    ]).map((line) => line.replace('"x"', '9007199254740993'));
    expect(await verdictOf(history)).toBe('ok');
  });
});

describe("the reports of etcd's robustness tests", () => {
  type Exchange = readonly [input: object, output: object];
  const transaction = (Txn: object, Revision: number, Failure = false): Exchange => [
    { Type: 'txn', Range: null, Txn },
    {
      Txn: { Failure, Results: Failure ? [] : [{ KVs: null, Count: 0, Deleted: 0 }] },
      Revision,
      'member-id': 'ab',
    },
  ];
  const putStep = {
    Type: 'put-operation',
    Range: { Start: '', Limit: 0 },
    Put: { Key: 'a', Value: { Value: '1' }, LeaseID: 0 },
  };
  const write = transaction({ OperationsOnSuccess: [putStep] }, 2);
  const range = (options: object, Value: object = { Value: '1' }): Exchange => [
    { Type: 'range', Range: { Start: 'a', End: 'b', Limit: 0, Revision: 0, ...options } },
    { Range: { KVs: [{ Key: 'a', Value, ModRevision: 2, Version: 1 }], Count: 1 }, Revision: 2 },
  ];
  const compact = (Revision: number, ClientError = ''): Exchange => [
    { Type: 'compact', Compact: { Revision } },
    { ClientError, Revision: -1 },
  ];
  const LeaseID = { '#bigint': '7587892135813287938' };
  const leased: Exchange[] = [
    [
      { Type: 'leaseGrant', LeaseGrant: { LeaseID } },
      { LeaseGrant: { LeaseID: 0 }, Revision: 2 },
    ],
    transaction({ OperationsOnSuccess: [{ ...putStep, Put: { ...putStep.Put, LeaseID } }] }, 3),
    [
      { Type: 'leaseRevoke', LeaseRevoke: { LeaseID } },
      { LeaseRevoke: {}, Revision: 4 },
    ],
  ];
  const versionCondition = { Key: 'a', ExpectedRevision: 2, ExpectedVersion: 5 };

  it.each<[string, string, Exchange[]]>([
    ['ok', 'lists only keys', [range({ KeysOnly: true }, {})]],
    ['ok', 'gets only a key', [range({ KeysOnly: true, End: '' }, {})]],
    ['violation', 'lists values in place of keys', [range({ KeysOnly: true })]],
    ['ok', 'lists without an end', [range({ End: '\0' })]],
    ['ok', 'reads at a negative revision', [range({ Revision: -1 })]],
    ['violation', 'reads at a future revision', [range({ Revision: 3 })]],
    ['violation', 'reads at a compacted revision', [compact(2), range({ Revision: 1 })]],
    ['ok', 'has a new option that is unset', [range({ CountOnly: false })]],
    [
      'ok',
      'compacts once',
      [compact(2), compact(2, 'mvcc: required revision has been compacted'), range({})],
    ],
    ['ok', 'revokes a lease of 64 bits', leased],
    ['violation', 'compacts twice', [compact(2), compact(2)]],
    [
      'ok',
      'compares a version first',
      [transaction({ Conditions: [versionCondition] }, 2, true), range({})],
    ],
    [
      'violation',
      'fails a put without a condition',
      [transaction({ OperationsOnSuccess: [putStep] }, 3, true)],
    ],
  ])('give %s if a client %s', async (verdict, _, exchanges) => {
    expect(await verdictOf(marshal([write, ...exchanges]))).toBe(verdict);
  });

  it.each<[string, Exchange]>([
    ['"CountOnly" of a range', range({ CountOnly: true })],
    ['"Lease" of a value', range({}, { Lease: 7 })],
    ['"PrevKV" of a step', transaction({ OperationsOnSuccess: [{ ...putStep, PrevKV: true }] }, 2)],
    ['started empty', transaction({ OperationsOnSuccess: [putStep] }, 9)],
    ['no read at revision 1', range({})],
    ['neither an "Error" nor a "Range"', [range({})[0], { Range: null }]],
  ])('are refused with %s', async (message, exchange) => {
    await expect(check(marshal([exchange]))).rejects.toThrow(message);
  });

  it("have a model that refuses an unknown option in Bisim's format too", async () => {
    const call = {
      process: 1,
      op: 'range',
      value: { prefix: 'a', reverse: true },
      result: { count: 0 },
    };
    const line = JSON.stringify({ ...call, invoke: 1, return: 2, status: 'ok' });
    await expect(check([line])).rejects.toThrow('has no "reverse" in a range');
  });
});
