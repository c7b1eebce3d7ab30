/** Tests histories from third-party recorders, whose fields have other names or other meanings. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readHistoryFile } from '../../../../conformance/history.ts';
import type { FileResult } from '../../../../conformance/history.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-recorders-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function check(name: string, content: string): Promise<FileResult> {
  writeFileSync(join(folder, name), content);
  const { files } = await linearizeFiles([join(folder, name)], {});
  return files[0] as FileResult;
}

/** The value of a read's invoke event, which has the key but not yet the result. */
const readInvokeValue = (value: unknown): unknown =>
  Array.isArray(value) ? [value[0], null] : null;

describe('histories from third-party recorders', () => {
  const eventPair = (f: string, value: unknown, identity: object = { process: 0 }): unknown[] => [
    { ...identity, type: 'invoke', f, value: f === 'read' ? readInvokeValue(value) : value },
    { ...identity, type: 'ok', f, value },
  ];

  const invokeEvent = (f: string): unknown => ({ process: 0, type: 'invoke', f, value: null });

  it.each<[string, unknown[], string]>([
    [
      'the key and the cas arguments in one list',
      [
        ...eventPair('write', ['a', 1]),
        ...eventPair('cas', ['a', 1, 2]),
        ...eventPair('read', ['a', 2]),
      ],
      'ok',
    ],
    [
      'numbers that are read back as strings',
      [...eventPair('write', 83), ...eventPair('write', 84), ...eventPair('read', '84')],
      'unknown',
    ],
    [
      'a stale number that is read back as a string',
      [...eventPair('write', 83), ...eventPair('write', 84), ...eventPair('read', '83')],
      'violation',
    ],
    [
      'the result of a read already in its invoke event',
      [{ process: 0, type: 'invoke', f: 'read', value: 7 }, ...eventPair('read', 7).slice(1)],
      'violation',
    ],
    [
      'a separate result field for reads',
      [
        ...eventPair('write', 5),
        invokeEvent('read'),
        { process: 0, type: 'ok', f: 'read', result: 5 },
      ],
      'ok',
    ],
    [
      'interleaved annotations and unknown outcomes',
      [
        { type: 'info', event: 'phase', phase: 'drive' },
        { process: 1, type: 'invoke', f: 'write', value: 1 },
        { type: 'info', event: 'phase', phase: 'heal' },
        { process: 1, type: 'unknown', f: 'write', value: 1 },
        ...eventPair('read', 1),
      ],
      'ok',
    ],
    [
      'clients instead of processes',
      [
        { client: 1, type: 'invoke', f: 'write', value: 1 },
        { client: 2, type: 'invoke', f: 'write', value: 1 },
        { client: 2, type: 'ok', f: 'write', value: 1 },
        ...eventPair('write', 2, { client: 2 }),
        ...eventPair('read', 1, { client: 2 }),
        { client: 1, type: 'ok', f: 'write', value: 1 },
      ],
      'ok',
    ],
  ])('reads Jepsen events with %s', async (_name, events, verdict) => {
    await expect(check('events', JSON.stringify(events))).resolves.toMatchObject({ verdict });
  });

  const put = { op: 'put', key: 'x', call: 0, return: 10 };
  const get = { op: 'get', key: 'x', call: 20, return: 30 };
  const [client1, client2] = [{ client: 1 }, { client: 2 }];

  it.each<[string, unknown, string]>([
    [
      'the result field holds the status',
      [
        { ...client1, ...put, value: '1', result: 'ok' },
        { ...client2, ...get, value: '1', result: 'ok' },
      ],
      'ok',
    ],
    [
      'the result field holds results, and a read returned the string "ok"',
      [
        { ...client1, ...put, value: 'ok', result: null },
        { ...client2, ...get, value: null, result: 'ok' },
      ],
      'ok',
    ],
    [
      'the arguments are a list',
      [
        { ...client1, ...put, args: ['1'], output: null },
        { ...client2, ...get, args: [], output: '1' },
      ],
      'ok',
    ],
    [
      'the key is one of the arguments',
      [
        { ...client1, op: 'put', call: 0, return: 10, args: ['x', '1'], output: null },
        { ...client2, op: 'get', call: 20, return: 30, args: ['y'], output: '1' },
      ],
      'violation',
    ],
    [
      'the end time is called ret, and results have a found flag',
      [
        { ...client1, op: 'put', key: 'x', value: 1, call: 0, ret: 5, ok: true, result: null },
        {
          ...client2,
          op: 'get',
          key: 'x',
          call: 6,
          ret: 7,
          ok: true,
          result: { value: 1, found: true },
        },
        {
          ...client2,
          op: 'get',
          key: 'y',
          call: 8,
          ret: 9,
          ok: true,
          result: { value: '', found: false },
        },
      ],
      'ok',
    ],
    [
      'a cas has its expected value in a separate field',
      [
        { ...client1, op: 'cas', key: 'x', value: 2, expect: null, call: 0, ret: 5, result: null },
        { ...client2, op: 'get', key: 'x', call: 6, ret: 7, result: 2 },
        { ...client2, op: 'put', key: 'x', value: 3, call: 8, ret: null, ok: null, result: null },
      ],
      'ok',
    ],
    [
      'writes return "ok" and reads return values',
      [
        { ...client1, ...put, arg: 1, result: 'ok' },
        { ...client1, op: 'cas', key: 'x', call: 11, return: 12, arg: [7, 2], result: false },
        { ...client2, ...get, arg: null, result: 1 },
        { ...client1, ...get, key: 'y', arg: null, result: null },
      ],
      'ok',
    ],
    [
      'other lists appear beside the operations',
      {
        nodes: [{ id: 'n1', value: 0 }],
        operations: [
          { ...put, value: 1 },
          { ...get, value: 2 },
        ],
      },
      'violation',
    ],
    [
      'a pending call has no end time, and there are no processes',
      [
        { kind: 'write', value: 7, call: 0 },
        { kind: 'read', value: 7, call: 1, return: 2 },
        { kind: 'read', value: null, call: 3, return: 4 },
      ],
      'violation',
    ],
    [
      'the end time is called complete',
      [
        { ...client1, op: 'write', value: 1, invoke: 1, complete: 3, result: 'OK' },
        { ...client2, op: 'read', invoke: 4, complete: 5, result: 1 },
      ],
      'ok',
    ],
    [
      'a read of a missing key returns "NotFound"',
      [
        { ...client2, ...get, call: 0, return: 1, result: 'NotFound' },
        { ...client1, ...put, call: 2, value: 'a', result: null },
        { ...client2, ...get, result: 'a' },
      ],
      'unknown',
    ],
    [
      'an empty queue returns "<empty>"',
      [
        { ...client2, op: 'deq', call: 0, return: 1, output: '<empty>' },
        { ...client1, op: 'enq', call: 2, return: 3, value: 'a', output: '' },
        { ...client2, op: 'deq', call: 4, return: 5, output: 'a' },
      ],
      'unknown',
    ],
    [
      'a read returns "(nil)" after a write',
      [
        { ...client1, ...put, value: 'a', result: null },
        { ...client2, ...get, result: '(nil)' },
      ],
      'violation',
    ],
    [
      'the initial value appears beside the operations',
      { initial: 7, history: [{ ...client1, ...get, value: 7 }] },
      'ok',
    ],
    [
      'there are no processes',
      [
        { ...put, value: '1' },
        { ...get, value: '2' },
      ],
      'violation',
    ],
    [
      'the first line is metadata',
      [{ recorder: 3 }, { ...client1, ...put, value: 1 }, { ...client2, ...get, value: 1 }],
      'ok',
    ],
    [
      'the type of a return event is its status',
      [
        { type: 'invoke', process: 1, op: 'write', key: 'x', value: 1, time: 1 },
        { type: 'ok', process: 1, op: 'write', key: 'x', value: 1, time: 2 },
        { type: 'invoke', process: 2, op: 'read', key: 'x', time: 3 },
        { type: 'ok', process: 2, op: 'read', key: 'x', value: 1, time: 4 },
      ],
      'ok',
    ],
  ])('reads records in which %s', async (_name, records, verdict) => {
    const lines = Array.isArray(records) ? records : [records];
    const text = lines.map((record) => `${JSON.stringify(record)}\n`).join('');
    await expect(check('named', text)).resolves.toMatchObject({ verdict });
  });

  const enqueue = { ...client1, method: 'enq', argument: 'x', invoke: 0, response: 1 };
  const increment = { ...client1, method: 'inc', invoke: 0, response: 4, result: 1 };

  it.each<[string, readonly object[], string]>([
    ['queue', [enqueue, { ...client2, method: 'deq', invoke: 2, response: 3, result: 'x' }], 'ok'],
    ['queue', [enqueue, { ...client2, method: 'deq', invoke: 2, response: 3 }], 'refused'],
    [
      'counter',
      [increment, { ...client2, method: 'get', invoke: 2, response: 3, result: 1 }],
      'ok',
    ],
    ['counter', [increment, { ...increment, ...client2 }], 'violation'],
  ])(
    'reads a %s history with abbreviated operation names and "response" as the end time',
    async (model, records, verdict) => {
      const outcome = check('short', JSON.stringify(records));
      if (verdict !== 'refused') await expect(outcome).resolves.toMatchObject({ model, verdict });
      else
        await expect(outcome).rejects.toThrow(
          'no field contains the result of dequeue: name it "result"',
        );
    },
  );

  it.each([
    [
      'an end time',
      'the end time: name it "return"',
      { ...client1, ...put, return: undefined, value: 1 },
    ],
    [
      'the value that a put wrote',
      'the value written by put: name it "value"',
      { ...client1, ...put, content: 1 },
    ],
    [
      'the result of a get',
      'the result of get: name it "result"',
      { ...client1, ...get, content: 1 },
    ],
  ])(
    'rejects a history without %s, and suggests a name for the field',
    async (_title, message, record) => {
      await expect(check('untold', JSON.stringify([record]))).rejects.toThrow(message);
    },
  );

  it('reads a history whose only value is an integer beyond 2^53', async () => {
    const text = '[{"kind":"read","value":9007199254740993,"call":1,"return":2}]';
    const { reason } = await check('large', text);
    expect(reason).toContain('nothing ever wrote 9007199254740993');
  });

  it('rejects events that never contain the written value', async () => {
    const events = eventPair('write', 5).map((event) => ({
      ...(event as object),
      value: undefined,
    }));
    await expect(check('bare', JSON.stringify(events))).rejects.toThrow(
      'no field contains the value written by write',
    );
  });

  it('takes the initial value from a header line, and skips comments', async () => {
    const read = { ...client1, ...get, result: 4 };
    const text = `# a run\n{"initial": 4}\n\n# its only read\n${JSON.stringify(read)}\n#`;
    await expect(check('commented', text)).resolves.toMatchObject({ verdict: 'ok' });
    await expect(check('commented', text.replace(': 4', ': 5'))).resolves.toMatchObject({
      verdict: 'violation',
    });
  });

  it('checks each of several histories in one file, or only the selected one', async () => {
    const common = { process: 1, key: 'k', invoke: 0, return: 1, status: 'ok' };
    const write = { ...common, op: 'put', value: 1, result: null };
    const read = (result: unknown) => ({ ...common, op: 'get', invoke: 2, return: 3, result });
    const lists = [[write, read(1)], [write, read(2)], [read(null)]];
    const histories = lists.map((operations) => ({ operations }));
    const jsonLines = lists.map((history) => JSON.stringify({ history })).join('\n');
    for (const [name, text] of Object.entries({
      one: JSON.stringify({ histories }),
      lined: jsonLines,
    })) {
      writeFileSync(join(folder, name), text);
      const all = await linearizeFiles([join(folder, name)], {});
      expect(all.verdict).toBe('violation');
      expect(all.files.map(({ file, verdict }) => [basename(file), verdict])).toEqual([
        [`${name}#1`, 'ok'],
        [`${name}#2`, 'violation'],
        [`${name}#3`, 'ok'],
      ]);
      const checkNth = (at: number) => linearizeFiles([join(folder, `${name}#${at}`)], {});
      await expect(checkNth(3)).resolves.toMatchObject({ verdict: 'ok', operations: 1 });
      await expect(checkNth(4)).rejects.toThrow(`${name}#4: the file contains 3 histories`);
      await expect(readHistoryFile(join(folder, name))).rejects.toThrow('contains 3 histories');
    }
  });

  it('names the Kafka workload in the error for a history of logs with offsets', async () => {
    const event = (f: string, value: unknown, type = 'ok') => ({ type, f, value, process: 0 });
    const sendEvents = [
      event('send', [['send', 0, 1]], 'invoke'),
      event('send', [['send', 0, [0, 1]]]),
    ];
    const pollEvents = [
      event('poll', [['poll']], 'invoke'),
      event('poll', [['poll', { 0: [[0, 1]] }]]),
    ];
    for (const events of [
      [...sendEvents, ...pollEvents],
      [...sendEvents, ...pollEvents].map((e) => ({ ...e, f: 'txn' })),
    ])
      await expect(check('logs', JSON.stringify(events))).rejects.toThrow(
        "Jepsen's Kafka workload",
      );
  });

  it('checks a store of numbers that uses the command names of Redis', async () => {
    const events = (secondIncrementResult: unknown): string =>
      JSON.stringify(
        [
          eventPair('get', null),
          eventPair('set', 1000),
          eventPair('incr', 1001).with(0, invokeEvent('incr')),
          eventPair('incr', secondIncrementResult).with(0, invokeEvent('incr')),
          eventPair('get', '1002').with(0, invokeEvent('get')),
        ].flatMap((pair) => pair.map((event) => ({ ...(event as object), key: 'k' }))),
      );
    const model = 'numbers';
    await expect(check('n', events(1002))).resolves.toMatchObject({ model, verdict: 'ok' });
    await expect(check('n', events(1003))).resolves.toMatchObject({ model, verdict: 'violation' });
  });

  it('cannot check sequential consistency if no field contains the process', async () => {
    await check('nameless', `${JSON.stringify([{ ...put, value: 1 }])}\n`);
    const pending = linearizeFiles([join(folder, 'nameless')], { consistency: 'sequential' });
    await expect(pending).rejects.toThrow('no field contains the process: name it "process"');
  });
});
