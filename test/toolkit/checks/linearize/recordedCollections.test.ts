// Tests files as people record them: Jepsen's set and queue workloads, tables and timeouts.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readHistory } from '../../../../conformance/history.ts';
import { operationAt } from '../../../../conformance/checks/linearize/columns.ts';
import type { FileResult, LinearizeOptions } from '../../../../conformance/history.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-recorded-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function check(
  lines: readonly string[],
  options: LinearizeOptions = {},
): Promise<FileResult> {
  const file = join(folder, 'h');
  writeFileSync(file, `${lines.join('\n')}\n`);
  return (await linearizeFiles([file], options)).files[0]!;
}

const event = (process: number, type: string, f: string, value: unknown = 'nil'): string =>
  `{:type :${type}, :f :${f}, :value ${String(value)}, :process ${process}}`;
const call = (f: string, value: unknown, result = value, type = 'ok', process = 0): string[] => [
  event(process, 'invoke', f, value),
  event(process, type, f, result),
];

describe("Jepsen's workloads", () => {
  const enqueues = [1, 2, 3].flatMap((value) => call('enqueue', value));

  it.each([
    ['[1 2 3]', undefined, undefined],
    ['[1 2]', 'lost-element', 3],
    ['[2 1 3]', 'reordered-element', 2],
    ['[1 2 2 3]', 'duplicated-element', 2],
    ['[1 2 3 4]', 'phantom-element', 4],
  ])('checks a drain that returns %s', async (drained, anomaly, element) => {
    const found = await check([...enqueues, ...call('drain', 'nil', drained)]);
    expect([found.model, found.anomaly, found.element]).toEqual(['queue', anomaly, element]);
    expect([found.verdict, found.gaps]).toEqual([anomaly ? 'violation' : 'ok', []]);
  });

  it('lets concurrent drains interleave', async () => {
    const drains = (first: string): string[] => [
      event(0, 'invoke', 'drain'),
      event(1, 'invoke', 'drain'),
      event(0, 'ok', 'drain', first),
      event(1, 'ok', 'drain', '[2]'),
    ];
    const found = await check([...enqueues, ...drains('[1 3]')]);
    expect([found.verdict, found.gaps.map(({ id }) => id)]).toEqual(['ok', ['coarse-times']]);
    expect(await check([...enqueues, ...drains('[1]')])).toMatchObject({ element: 3 });
  });

  it('reads a drain that logs its own dequeues, and one of an independent key', async () => {
    const logged = (...values: number[]): string[] => [
      ...enqueues,
      event(0, 'invoke', 'drain'),
      ...values.flatMap((value) => call('dequeue', 'nil', value)),
      ...call('dequeue', 'nil', ':exhausted', 'fail'),
      event(0, 'ok', 'drain', ':exhausted'),
    ];
    expect((await check(logged(1, 2, 3))).verdict).toBe('ok');
    expect(await check(logged(1, 2))).toMatchObject({ anomaly: 'lost-element', element: 3 });
    const keyed = [...call('enqueue', '[7 1]'), ...call('drain', '[7 nil]', '[7 []]')];
    expect(await check(keyed)).toMatchObject({ key: 7, element: 1 });
  });

  it('does not expect a drain to see what was enqueued after its last dequeue', async () => {
    const [dequeue, exhausted] = call('dequeue', 'nil', ':exhausted', 'fail');
    const history = [
      event(0, 'invoke', 'drain'),
      dequeue!,
      ...call('enqueue', 1, 1, 'ok', 1),
      exhausted!,
      event(0, 'ok', 'drain', ':exhausted'),
    ];
    expect((await check(history)).verdict).toBe('ok');
  });

  it('refuses a drain of unknown outcome', async () => {
    const [invocation, timeout] = call('drain', 'nil', 'nil', 'info');
    await expect(check([...enqueues, invocation!, timeout!])).rejects.toThrow(/:8: a drain has/);
    await expect(check([...enqueues, invocation!])).rejects.toThrow('a drain has an unknown');
  });

  it.each([
    ['#{1 2 3}', 'ok'],
    ['#{1 2}', 'ok'],
    ['[3 1]', 'violation'],
    ['[1 2 4]', 'violation'],
  ])('checks a set that is read as %s', async (members, verdict) => {
    const adds = [...call('add', 1), ...call('add', 2), ...call('add', 4, 4, 'fail')];
    const history = [...adds, ...call('add', 3, 3, 'info', 1), ...call('read', 'nil', members)];
    expect(await check(history)).toMatchObject({ model: 'set', verdict });
  });

  it('reads a last read that omits the key of its call', async () => {
    const adds = [0, 1, 2].flatMap((value) => call('add', `[0 ${value}]`));
    const found = await check([...adds, ...call('read', '[0 nil]', '[0 1 2]')]);
    expect(found).toMatchObject({ model: 'set', verdict: 'ok' });
  });

  it('names the element in the timeline of a long history', async () => {
    const values = Array.from({ length: 60 }, (_, at) => 100 + at);
    const drained = `[${values.filter((value) => value !== 142).join(' ')}]`;
    const history = [
      ...values.flatMap((v) => call('enqueue', v)),
      ...call('drain', 'nil', drained),
    ];
    const { timeline } = await check(history, { timeline: {} });
    expect(timeline).toContain('element 142 is lost');
    expect(timeline).toContain('Offending operations');
  });

  it('shows one anomaly of each kind, and counts the others', async () => {
    const transactions = Array.from({ length: 30 }, (_, key) =>
      call('txn', `[[:w ${key} 1] [:r ${key} nil]]`, `[[:w ${key} 1] [:r ${key} nil]]`),
    );
    const phantom = call('txn', '[[:r 50 nil]]', '[[:r 50 9]]');
    const { reason, notes = [] } = await check([...transactions.flat(), ...phantom]);
    expect(reason).toMatch(/^internal: .* null for key 0$/);
    expect(notes.slice(0, 2)).toEqual([
      expect.stringMatching(/^also phantom: /),
      'anomalies found: 30 internal, 1 phantom',
    ]);
  });
});

describe('tables', () => {
  const header = 'client,op,key,value,start,end';
  const row = (value: string, at = 1): string => `1,put,k,${value},${2 * at},${2 * at + 1}`;

  it.each([
    ['a quote in an unquoted cell', [row('5" disk'), row('3" disk', 2)], ':2: a cell has a stray'],
    ['an opening quote', [row('"a'), row('b', 2)], ':2: a quote is never closed'],
    ['two opening quotes', [row('"a'), row('"b', 2)], /:2: .* closing quote on line 3/],
    ['text after a quoted cell', [row('a'), row('"b"c', 2)], ':3: a cell continues after'],
  ])('refuses %s', async (_name, rows, message) => {
    await expect(check([header, ...rows])).rejects.toThrow(message);
  });

  async function* chunksOf(...chunks: string[]): AsyncIterable<Uint8Array> {
    for (const chunk of chunks) yield Buffer.from(chunk);
  }

  it('reads quoted cells that contain delimiters, quotes and line breaks', async () => {
    const rows = [row(' "a,""b""\n\nc" '), row('["d"]', 2), row('""', 3)];
    const text = ['A 5" title', header, ...rows].join('\r\n');
    const columns = await readHistory(chunksOf(...text));
    const values = [0, 1, 2].map((at) => operationAt(columns, at).value);
    expect(values).toEqual(['a,"b"\n\nc', ['d'], null]);
    expect([...columns.line!]).toEqual([3, 6, 7]);
  });

  it.each([
    ['a table', `${header}\n1,put,k,`],
    ['a log', '0 :invoke :write 1\n'],
    ['a list of transactions', 'w(1,1,0,0)\n'],
  ])('refuses an oversized line in %s', { tags: 'slow' }, async (_name, start) => {
    const megabytes = Array<string>(65).fill('x'.repeat(2 ** 20));
    await expect(readHistory(chunksOf(start, ...megabytes))).rejects.toThrow(
      ':2: the line is longer than',
    );
  });
});

describe('times', () => {
  const line = (status: string, invoke: string, end: string, op = 'put'): string =>
    `{"process":1,"op":"${op}","key":"k","value":"a","result":"a","invoke":${invoke},"return":${end},"status":"${status}"}`;
  const nanos = (offset: number): string => `17985816760000000${10 + offset}`;

  it.each([nanos(1), '9223372036854775807', '0'])(
    'ignores the end %s of a timeout',
    async (end) => {
      const history = [line('info', nanos(0), end), line('ok', nanos(5), nanos(6), 'get')];
      expect((await check(history)).verdict).toBe('ok');
    },
  );

  it.each([
    [[line('ok', nanos(0), nanos(40)), line('ok', nanos(30), nanos(50))]],
    [[line('ok', nanos(0), nanos(1)), line('ok', nanos(40), nanos(30))]],
    [[line('ok', nanos(30), nanos(40)), line('ok', nanos(30), nanos(40))]],
  ])('cites lines in an error, and no converted time', async (history) => {
    await expect(check(history)).rejects.toThrow(/\/h:2: \D*(?:(?:process|line) 1\D*)*$/);
  });
});
