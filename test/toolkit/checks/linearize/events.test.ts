/** Tests files of calls and responses, as the recorders of Go, C++, Rust and Java programs write them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { HistoryError, kv, readHistoryFile } from '../../../../conformance/history.ts';
import { operationAt } from '../../../../conformance/checks/linearize/columns.ts';
import type { FileResult, LinearizeOptions, Model } from '../../../../conformance/history.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-events-'));
const file = join(folder, 'h');
afterAll(() => rmSync(folder, { recursive: true }));

type Content = string | readonly object[];

function save(content: Content): string {
  const isText = typeof content === 'string';
  writeFileSync(
    file,
    isText ? content : content.map((each) => `${JSON.stringify(each)}\n`).join(''),
  );
  return file;
}

async function check(content: Content, options: LinearizeOptions = {}): Promise<FileResult> {
  const { files } = await linearizeFiles([save(content)], options);
  return files[0]!;
}

const verdictOf = async (content: Content, options?: LinearizeOptions): Promise<string> =>
  (await check(content, options)).verdict;

const openGaps = ({ gaps }: FileResult): string[] =>
  gaps.filter(({ isNote, accepted }) => !isNote && !accepted).map(({ id }) => id);

const namesRetypedRead = ({ gaps }: FileResult): boolean =>
  gaps.some(({ id, name }) => id === 'ambiguous-form' && name === 'types');

const timed = (events: readonly object[], name = 'time'): object[] =>
  events.map((event, at) => ({ ...event, [name]: 10 * (at + 1) }));

describe('a read that is called with a value', () => {
  const event = (type: string, op: string, value: unknown, rest = {}): object => ({
    type,
    client: 1,
    op,
    key: 'a',
    value,
    ...rest,
  });
  const write = (value: unknown): object[] => [
    event('call', 'write', value),
    event('return', 'write', 0),
  ];
  const read = (argument: unknown, result: unknown, rest = {}): object[] => [
    event('call', 'read', argument),
    event('return', 'read', result, rest),
  ];

  it.each([0, '', -1, false, 41])('%j has the result of its response', async (argument) => {
    const writes = [...write(40), ...write(41)];
    const fresh = await check(timed([...writes, ...read(argument, 41)]));
    expect(fresh.verdict).toBe('ok');
    expect(openGaps(fresh)).toEqual([]);
    expect(await verdictOf(timed([...writes, ...read(argument, 40)]))).toBe('violation');
  });

  it('may return zero for a key that is missing, which has a gap', async () => {
    const result = await check(timed([...read(0, 0), ...write(1), ...read(0, 1)]));
    expect(result.verdict).toBe('ok');
    expect(openGaps(result)).toContain('inferred-initial-state');
    expect(await verdictOf(timed([...write(1), ...read(0, 0)]))).toBe('violation');
  });

  it('tells a written zero from a key that was not found', async () => {
    expect(await verdictOf(timed([...write(0), ...read(0, 0, { found: true })]))).toBe('ok');
    expect(await verdictOf(timed([...write(0), ...read(0, 0, { found: false })]))).toBe(
      'violation',
    );
  });

  it('returns null if its response omits the result field that others have', async () => {
    const result = await check(timed([...read(0, 0), ...write(1), ...read(0, 0, { result: 1 })]));
    expect(result.verdict).toBe('ok');
    expect(openGaps(result)).toEqual([]);
  });

  it('may return a value in the format of Bisim too', async () => {
    const events = (value: number): object[] => [
      { type: 'invoke', process: 1, op: 'write', value: 1 },
      { type: 'return', process: 1, status: 'ok' },
      { type: 'invoke', process: 1, op: 'read', value: 0 },
      { type: 'return', process: 1, status: 'ok', value },
    ];
    expect(await verdictOf(events(1))).toBe('ok');
    expect(await verdictOf(events(2))).toBe('violation');
  });

  it('needs no key in a whole operation, if that value is zero', async () => {
    const written = { client: 1, op: 'write', value: 1, output: 0, start: 1, end: 2 };
    const seen = { client: 1, op: 'read', value: 0, output: 1, start: 3, end: 4 };
    expect(await verdictOf([written, seen])).toBe('ok');
  });

  it('keeps the values of writes if the result is declared to be in the same field', async () => {
    const events = [event('call', 'write', 1), event('return', 'write', 1), ...read(0, 1)];
    expect(await verdictOf(timed(events), { form: { fields: { result: 'value' } } })).toBe('ok');
  });
});

describe('events that an id pairs', () => {
  interface Spelling {
    readonly call: object;
    readonly response: object;
    readonly id?: string;
    readonly time?: string | null;
    readonly op?: string;
  }
  const client = { client_id: 4 };
  const porcupine = { call: { kind: 'call', ...client }, response: { kind: 'return', ...client } };

  /** The first put never returns, and the id 2 is used again. */
  function history(result: unknown, spelling: Spelling = porcupine): object[] {
    const { call, response, id = 'id', time = 'time_ns', op = 'op' } = spelling;
    const events = [
      { ...call, [id]: 1, [op]: 'put', key: 'a', value: 11 },
      { ...call, [id]: 2, [op]: 'put', key: 'a', value: 12 },
      { ...response, [id]: 2 },
      { ...call, [id]: 2, [op]: 'get', key: 'a' },
      { ...response, [id]: 2, result },
    ];
    return time === null ? events : timed(events, time);
  }

  it.each<[string, Spelling]>([
    ['kind and time_ns', porcupine],
    ['op_id and timestamp_us', { ...porcupine, id: 'op_id', time: 'timestamp_us' }],
    ['no times', { ...porcupine, time: null }],
    ['the operation in type', { ...porcupine, op: 'type', time: 't' }],
    ['boolean kinds', { call: { Kind: false }, response: { Kind: true }, id: 'Id', time: 'ts' }],
    ['numbered kinds', { call: { type: 1, ...client }, response: { type: 2 }, id: 'requestId' }],
    ['process first', { call: { process: 1, op: '', kind: 'call' }, response: { kind: 'ret' } }],
    ['threads', { call: { type: 'invoke', thread: 1 }, response: { type: 'ok', thread: 1 } }],
    [
      'the format of Bisim',
      {
        call: { type: 'invoke', process: 1 },
        response: { type: 'return', status: 'ok' },
        id: 'request_id',
        time: 'time',
      },
    ],
  ])('may have %s', async (_name, spelling) => {
    expect(await verdictOf(history(11, spelling))).toBe('ok');
    expect(await verdictOf(history(13, spelling))).toBe('violation');
    expect(await verdictOf(history(null, spelling))).toBe('violation');
  });

  it('are read in the same way with the form that was inferred', async () => {
    const { inferredForm } = await check(history(11));
    expect(inferredForm).toMatchObject({ pairs: 'id', fields: { type: 'kind', time: 'time_ns' } });
    expect(await verdictOf(history(11), { form: inferredForm! })).toBe('ok');
  });

  it("may be Porcupine's own", async () => {
    const events = (Value: string): object[] => [
      { ClientId: 0, Kind: false, Value: { Op: 'put', Key: 'a', Value: 'x' }, Id: 0 },
      { ClientId: 0, Kind: true, Value: { Value: '' }, Id: 0 },
      { ClientId: 0, Kind: false, Value: { Op: 'get', Key: 'a', Value: '' }, Id: 1 },
      { ClientId: 0, Kind: true, Value: { Value }, Id: 1 },
    ];
    expect(await verdictOf(JSON.stringify(events('x')))).toBe('ok');
    expect(await verdictOf(JSON.stringify(events('')))).toBe('violation');
  });

  const put = (id: number, client: number, value: number, kind = 'kind'): object => ({
    [kind]: 'call',
    id,
    client,
    op: 'put',
    key: 'a',
    value,
  });
  const get = (id: number, client: number, kind = 'kind'): object => ({
    [kind]: 'call',
    id,
    client,
    op: 'get',
    key: 'a',
  });
  const reply = (id: number, client: number, result: unknown = null, kind = 'kind'): object => ({
    [kind]: 'return',
    id,
    client,
    result,
  });

  it.each([1, 2])('refuse an id of two open calls, the second by client %i', async (second) => {
    await expect(check(timed([put(7, 1, 1), put(7, second, 2)]))).rejects.toThrow(
      ':2: the id 7 is also that of the call in line 1, which is still open',
    );
  });

  it('may be numbered by each process', async () => {
    const events = (kind: string): object[] =>
      timed([put(1, 1, 5, kind), get(1, 2, kind), reply(1, 2, 5, kind), reply(1, 1, null, kind)]);
    expect(await verdictOf(events('type'))).toBe('ok');
    expect(await verdictOf(events('kind'), { form: { pairs: 'process' } })).toBe('ok');
  });

  it('are paired by their process if the ids only count events', async () => {
    const events = [
      put(1, 1, 5, 'type'),
      reply(2, 1, null, 'type'),
      get(3, 1, 'type'),
      reply(4, 1, 5, 'type'),
    ];
    const result = await check(timed(events));
    expect(result.verdict).toBe('ok');
    expect(openGaps(result)).not.toContain('ambiguous-form');
  });

  it('have a gap or an error if one response has the wrong id', async () => {
    const events = (kind: string): object[] =>
      timed([put(1, 1, 5, kind), reply(1, 1, null, kind), get(2, 1, kind), reply(9, 1, 5, kind)]);
    expect(openGaps(await check(events('type')))).toContain('ambiguous-form');
    await expect(check(events('kind'))).rejects.toThrow(':4: no open call has the id 9');
  });

  it('may overlap in one process, unless the level needs their order', async () => {
    const events = timed([put(1, 1, 5), get(2, 1), reply(2, 1, null), reply(1, 1)]);
    expect(await verdictOf(events)).toBe('ok');
    await expect(check(events, { consistency: 'sequential' })).rejects.toThrow(
      ':2: this call overlaps that of its process in line 1',
    );
  });

  it('have an unknown outcome after an error without a status', async () => {
    const events = [put(1, 1, 5), { ...reply(1, 1), err: 'deadline' }, get(2, 1), reply(2, 1)];
    const result = await check(timed(events));
    expect(result.verdict).toBe('ok');
    expect(openGaps(result)).toContain('decisive-assumption');
  });

  it('are not ordered by their lines if an unknown field may be the time', async () => {
    const events = history(11, { ...porcupine, time: 'wall' });
    await expect(check(events)).rejects.toThrow('--field time=wall');
    expect(await verdictOf(events, { form: { fields: { time: 'wall' } } })).toBe('ok');
    expect(await verdictOf(events, { form: { order: 'lines' } })).toBe('ok');
  });

  it('are read or refused, whatever their fields hold', async () => {
    const content = fc.constantFrom(
      0,
      1,
      2,
      '',
      null,
      true,
      false,
      'call',
      'return',
      'get',
      {},
      [],
    );
    const names = [
      'kind',
      'type',
      'id',
      'client',
      'op',
      'value',
      'result',
      'ts',
      'err',
      'Kind',
      'Id',
      'Value',
    ];
    const changes = fc.dictionary(fc.constantFrom(...names), content, { maxKeys: 2 });
    const property = fc.property(fc.array(changes, { maxLength: 5 }), async (all) => {
      const events = history(11).map((event, at) => ({ ...event, ...all[at] }));
      await readHistoryFile(save(events)).catch((cause: unknown) => {
        expect(cause).toBeInstanceOf(HistoryError);
        expect(String(cause)).not.toContain('cannot be read');
      });
    });
    await fc.assert(property, { numRuns: 300 });
  });
});

it.each<[string, object]>([
  ['--field process=who', { who: 1, event: 'start', op: 'get', time: 1 }],
  ['--field invoke=t0', { client: 1, op: 'get', result: 1, t0: 1, end: 2 }],
  ['--field op=verb', { client: 1, kind: 'call', verb: 'get', time: 1 }],
  ['--field value=body', { client: 1, op: 'put', key: 1, body: 1, start: 1, end: 2 }],
  [
    '--field key=sku',
    { process: 1, op: 'put', sku: 1, value: 1, invoke: 1, return: 2, status: 'ok' },
  ],
  ['--field process=who', { type: 'invoke', who: 1, op: 'get' }],
])('a refusal for a missing field shows %s', async (flag, record) => {
  await expect(check([record])).rejects.toThrow(flag);
});

it('reads a history that is wrapped in one long line', async () => {
  const operations = Array.from({ length: 1500 }, (_, at) => ({
    client: 1,
    op: 'read',
    result: null,
    start: 2 * at,
    end: 2 * at + 1,
  }));
  await expect(check(JSON.stringify({ operations }))).resolves.toMatchObject({ operations: 1500 });
});

describe('a read of another type than was written, in EDN', () => {
  const edn = (written: string, read: string, f = 'write'): string => `
    {:type :invoke :process 0 :f :${f} :value ${written}}
    {:type :ok :process 0 :f :${f} :value ${written}}
    {:type :invoke :process 1 :f :read :value nil}
    {:type :ok :process 1 :f :read :value ${read}}`;

  it.each([
    ['25', '25.0'],
    [':a', '"a"'],
  ])('%s as %s is inconclusive, unless the conversion is declared', async (written, read) => {
    const text = edn(written, read);
    const result = await check(text);
    expect(result.verdict).toBe('unknown');
    expect(namesRetypedRead(result)).toBe(true);
    expect(await verdictOf(text, { form: { types: 'converted' } })).toBe('ok');
  });

  it('is inconclusive for a number as a string, unless declared or accepted', async () => {
    const text = edn('25', '"25"');
    expect(await verdictOf(text)).toBe('unknown');
    expect(await verdictOf(text, { form: { types: 'converted' } })).toBe('ok');
    expect(
      await verdictOf(text, { gaps: { accept: { 'ambiguous-form:types': 'a store of strings' } } }),
    ).toBe('ok');
  });

  it('is inconclusive for the model that parses numbers too', async () => {
    expect(await verdictOf(edn('25', '"25"'), { model: 'numbers' })).toBe('unknown');
  });

  it('is a violation if the converted value is wrong too', async () => {
    expect(await verdictOf(edn('25', '"26"'))).toBe('violation');
  });

  it('is not a second spelling of an integer', async () => {
    const result = await check(edn('25', '25N'));
    expect(result.verdict).toBe('ok');
    expect(namesRetypedRead(result)).toBe(false);
  });
});

describe('a reply that wraps its status and value', () => {
  const operation = (at: number, input: object, output: object): object => ({
    client: 1,
    call: at,
    return_time: at + 1,
    input: { key: 'a', ...input },
    output,
  });
  const put = (at: number, value: unknown, status = 'ok'): object =>
    operation(at, { type: 'Put', value }, { status });
  const get = (at: number, output: object): object => operation(at, { type: 'Get' }, output);

  it('gives the result of a read', async () => {
    const writes = [put(10, 'x'), put(20, 'y')];
    expect(await verdictOf([...writes, get(30, { status: 'ok', value: 'y' })])).toBe('ok');
    expect(await verdictOf([...writes, get(30, { status: 'ok', value: 'x' })])).toBe('violation');
  });

  it('gives the status of a write', async () => {
    const read = get(30, { status: 'ok', value: 'y' });
    expect(await verdictOf([put(10, 'x'), put(20, 'y', 'failed'), read])).toBe('violation');
  });

  it('gives the result of a read to a built-in model that is named', async () => {
    const history = [put(10, 'x'), get(20, { status: 'ok', value: 'x' })];
    expect(await verdictOf(history, { model: 'kv' })).toBe('ok');
  });

  it('reaches a custom model whole', async () => {
    const model: Model = {
      name: 'cell',
      operations: ['put', 'get'],
      init: null,
      step(state, { op, value, result }) {
        if (op === 'put') return value;
        return (result as { value?: unknown }).value === state ? state : undefined;
      },
    };
    const found = get(20, { status: 'ok', value: 'x' });
    expect(await verdictOf([put(10, 'x'), found], { model })).toBe('ok');
    expect(await verdictOf([put(10, 'x'), found, get(30, { status: 'rejected' })], { model })).toBe(
      'violation',
    );
  });

  it('reaches a copy of a built-in model whole, if that has its own `step`', async () => {
    const step: Model['step'] = (state, each) => {
      const result = (each.result as { value?: unknown }).value ?? null;
      return kv.step(state, { ...each, result });
    };
    const history = [put(10, 'x'), get(20, { status: 'ok', value: 'x' })];
    expect(await verdictOf(history, { model: { ...kv, step } })).toBe('ok');
  });

  it('is read whole without a model', async () => {
    const replies = [{ status: 'ok', value: 1 }, { status: 'rejected' }];
    const records = replies.map((reply, at) => get(10 * at, reply));
    const history = await readHistoryFile(save(records));
    expect(replies.map((_, row) => operationAt(history, row).result)).toEqual(replies);
  });

  it('is not unwrapped if such objects are written', async () => {
    const write = put(10, { status: 'ok', value: 'x' });
    expect(await verdictOf([write, get(20, { status: 'ok', value: 'x' })])).toBe('ok');
    expect(await verdictOf([write, get(20, { status: 'failed', value: 'x' })])).toBe('violation');
  });
});

describe('the types of values in EDN', () => {
  /** Each call is an operation, its value, and the value of its completion if that differs. */
  const jepsen = (...calls: string[][]): string =>
    calls
      .flatMap(([f, value, completion = value]) => [
        `{:type :invoke :process 0 ${f === '' ? '' : `:f :${f}`} :value ${value}}\n`,
        `{:type :ok :process 0 ${f === '' ? '' : `:f :${f}`} :value ${completion}}\n`,
      ])
      .join('');
  const retyped = jepsen(['write', ':a'], ['read', 'nil', '"a"']);

  it.each([
    ['a map', jepsen(['write', '{:x 1}'], ['read', 'nil', '{:x 1.0}'])],
    ['a value that is also a key', jepsen(['write', '[1 1.0]'], ['read', '[1 nil]', '[1 1]'])],
    ['a set', jepsen(['add', '1'], ['add', '2'], ['read', 'nil', '[1.0 2]'])],
    ['a transaction', jepsen(['', '[[:append 1 5]]'], ['', '[[:r 1 nil]]', '[[:r 1 [5.0]]]'])],
    ['the keys of a map', jepsen(['write', '{:x 1}'], ['read', 'nil', '{"x" 1}'])],
    [
      'values that were both written',
      jepsen(['write', ':a'], ['write', '"a"'], ['read', 'nil', ':a']),
    ],
    ['a wrapped history', `{:history [${retyped}]}`],
    ['a log', '0 :invoke :write :a\n0 :ok :write :a\n0 :invoke :read nil\n0 :ok :read "a"\n'],
    [
      'a whole operation',
      `{:process 0 :op :write :value :a :invoke 1 :return 2 :status :ok}
       {:process 1 :op :read :result "a" :invoke 3 :return 4 :status :ok}`,
    ],
  ])('are compared in %s', async (_name, text) => {
    expect(namesRetypedRead(await check(text))).toBe(true);
    expect(namesRetypedRead(await check(text, { form: { types: 'converted' } }))).toBe(false);
  });

  it.each([
    ['a sum', jepsen(['add', '0.5'], ['add', '0.5'], ['read', 'nil', '1.0'], ['add', '1'])],
    ['a size', jepsen(['enqueue', '1.0'], ['size', 'nil', '1'], ['dequeue', 'nil', '1.0'])],
    ['a key and its value', jepsen(['write', '[1 1.0]'], ['read', '[1 nil]', '[1 1.0]'])],
  ])('may differ in %s', async (_name, text) => {
    const result = await check(text);
    expect(result.verdict).toBe('ok');
    expect(namesRetypedRead(result)).toBe(false);
  });
});

describe('the responses of other recorders', () => {
  const call = (id: number, op: string, value?: unknown): object => ({
    type: 'call',
    id,
    client: 1,
    op,
    key: 'a',
    value,
  });
  const reply = (id: number, rest = {}): object => ({ type: 'return', id, ...rest });
  const afterPut = (value: number, response: object): object[] =>
    timed([call(1, 'put', value), reply(1), call(2, 'get'), reply(2, response)]);

  it.each(['OK', '<nil>'])('have a known outcome with the error %j', async (Err) => {
    expect(await verdictOf(afterPut(1, { value: 1, Err }))).toBe('ok');
    expect(await verdictOf(afterPut(1, { value: 2, Err }))).toBe('violation');
  });

  it.each([{ found: false }, { Err: 'ErrNoKey' }])('lose a written zero with %j', async (flag) => {
    expect(await verdictOf(afterPut(0, { value: 0, ...flag }))).toBe('violation');
    expect(await verdictOf(timed([call(1, 'get'), reply(1, { value: 0, ...flag })]))).toBe('ok');
  });

  it('have no result after a timeout, if only an id leads to their call', async () => {
    const result = await check(afterPut(1, { value: 0, error: 'timeout' }));
    expect(result.verdict).not.toBe('violation');
    expect(openGaps(result)).toContain('decisive-assumption');
  });

  it('do not answer another pipelined call if they are repeated', async () => {
    const repeated = reply(2, { client: 1 });
    await expect(
      check(timed([call(1, 'get'), call(2, 'put', 1), repeated, repeated])),
    ).rejects.toThrow(':4: no open call of process 1 has the id 2');
  });

  it('may answer two calls that differ only in their ids', async () => {
    const calls = [1, 2].map((id) => ({ ...call(id, 'get'), time: 1 }));
    const replies = [1, 2].map((id) => reply(id, { result: null, time: 2 }));
    expect(await verdictOf([...calls, ...replies])).toBe('ok');
  });

  it('are paired by their process if only the kind is declared', async () => {
    const events = [
      { kind: 'call', id: 1, client: 1, op: 'get', key: 'a' },
      { kind: 'return', id: 2, client: 1, result: null },
    ];
    expect(await verdictOf(timed(events), { form: { fields: { type: 'kind' } } })).toBe('ok');
  });

  it('show an id that pairs nothing as unread, since it may be a key', async () => {
    const { gaps } = await check([
      { type: 'invoke', process: 1, op: 'read', id: 'x' },
      { type: 'return', process: 1, status: 'ok', result: null },
    ]);
    expect(gaps).toContainEqual(expect.objectContaining({ id: 'suspect-input', name: 'id' }));
  });

  it('have a gap if an unread time contradicts their lines', async () => {
    const events = [
      { type: 'invoke', process: 2, op: 'read', time_ns: 10 },
      { type: 'return', process: 2, status: 'ok', result: null, time_ns: 11 },
      { type: 'invoke', process: 1, op: 'write', value: 1, time_ns: 1 },
      { type: 'return', process: 1, status: 'ok', time_ns: 2 },
    ];
    expect(openGaps(await check(events))).toContain('ambiguous-form');
    expect(await verdictOf(events, { form: { fields: { time: 'time_ns' } } })).toBe('violation');
    const byLines = await check(events, { form: { format: 'records', order: 'lines' } });
    expect(openGaps(byLines)).not.toContain('ambiguous-form');
  });

  it.each<[string, object[]]>([
    ['--field type=dir', [{ dir: 'call', client: 1, op: 'get', time: 1 }]],
    ['--field id=seq', timed([call(1, 'get'), { type: 'return', seq: 1, value: 1 }])],
    ['--field op=NAME', [{ type: 'invoke', process: 1, verb: 'put', value: 1 }]],
    [
      '--form format=records',
      [
        { type: 'invoke', process: 1, op: 'read' },
        { type: 'return', process: 1, result: null },
      ],
    ],
  ])('are refused with the advice %s', async (flag, events) => {
    await expect(check(events)).rejects.toThrow(flag);
  });
});
