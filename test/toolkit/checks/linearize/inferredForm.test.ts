// Small Jepsen histories whose verdict depends on a choice that the reader makes.
import { writeFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { isOpen } from '../../../../conformance/base/verdict/conclude.ts';
import { initByKey } from '../../../../conformance/history.ts';
import { linearizeFiles } from '../../withoutConfig.ts';

type Options = Parameters<typeof linearizeFiles>[1];
/** An operation, the value of its call, that of its completion, and other fields of both events. */
type Step = readonly [f: string, call: unknown, reply: unknown, fields?: Record<string, unknown>];

const folder = mkdtempSync(join(tmpdir(), 'bisim-form-'));
afterAll(() => rmSync(folder, { recursive: true }));

function fileOf(name: string, records: readonly object[]): string {
  const path = join(folder, name);
  writeFileSync(path, records.map((record) => `${JSON.stringify(record)}\n`).join(''));
  return path;
}

const eventsOf = ([f, call, reply, fields]: Step): object[] => [
  { process: 0, f, value: call, ...fields, type: 'invoke' },
  { process: 0, f, value: reply, type: 'ok', ...fields },
];

/** Returns the verdict, followed by the open gaps that are about the reading of the file. */
async function check(steps: readonly Step[], options: Options = {}): Promise<string[]> {
  const file = fileOf('history.jsonl', steps.flatMap(eventsOf));
  const { verdict, gaps } = await linearizeFiles([file], options);
  const ids = gaps.filter(isOpen).map(({ id }) => id);
  return [
    verdict,
    ...ids.filter((id) => ['ambiguous-form', 'undecided', 'ignored-field'].includes(id)),
  ];
}

const write = (call: unknown, reply = call): Step => ['write', call, reply];
const read = (result: unknown): Step => ['read', null, result];

describe('a write of nil', () => {
  it('does not store the previous value that it returns', async () => {
    const writes = [write(1, null), write(null, 1)];
    expect(await check([...writes, read(null)])).toEqual(['unknown', 'ambiguous-form']);
    expect(await check([...writes, read(1)])).toEqual(['unknown', 'undecided']);
    const declared = { form: { arguments: 'calls' } } as const;
    expect(await check([...writes, read(null)], declared)).toEqual(['ok']);
    expect(await check([...writes, read(1)], declared)).toEqual(['violation']);
  });

  it('stores the value of its completion if a read returns that, and no call has it', async () => {
    const steps = [read(null), write(1, null), write(null, 2), read(2)];
    expect(await check(steps)).toEqual(['ok']);
  });

  it('stores the value of its completion if other writes complete with theirs', async () => {
    expect(await check([write(1), write(null, 2), read(2)])).toEqual(['ok']);
  });

  it('does not store a word, if the other calls write numbers', async () => {
    const writes = [write(1), write(null, 'deleted')];
    expect(await check([...writes, read(null)])).toEqual(['unknown', 'ambiguous-form']);
    expect(await check([...writes, read(1)])).toContain('violation');
    expect(await check([...writes, read('deleted')])).toContain('ok');
  });

  it('does not store the reason for its timeout', async () => {
    const timeout: Step = ['write', null, { error: 'timeout' }, { type: 'info' }];
    expect(await check([write(1), timeout, read(null)])).toEqual(['ok']);
  });
});

it('keeps the argument of a call whose completion adds fields, but fills in no nil', async () => {
  const row = { name: 'tea', note: null };
  const steps = [write(row, { ...row, revision: 7 }), read(row)];
  expect(await check(steps)).toEqual(['unknown', 'ambiguous-form']);
});

it('reports a pass that needs a cas not to expect the nil of its call', async () => {
  const steps: Step[] = [write(1), ['cas', [null, 2], [1, 2]], read(2)];
  expect(await check(steps)).toEqual(['unknown', 'ambiguous-form']);
});

describe('independent keys', () => {
  const keyed: Step[] = [write(['a', 1]), write(['b', 2]), ['cas', ['a', [1, 3]], ['a', [1, 3]]]];

  it.each(['fail', 'info'])('survive a call without a value that ends with %s', async (type) => {
    expect(await check([...keyed, ['read', null, null, { type }]])).toContain('ok');
  });

  it('are shown by a cas, although reads name their keys only when they complete', async () => {
    expect(await check([...keyed, read(['b', 2])])).toEqual(['ok']);
    expect(await check([...keyed, read(['a', 1])])).toEqual(['violation']);
  });
});

describe('a process with a name', () => {
  const final = { process: 'final' };

  it('is a client if it drains the queue', async () => {
    const steps: Step[] = [
      ['enqueue', 1, 1],
      ['drain', null, [], final],
    ];
    expect(await check(steps, { model: 'queue' })).toEqual(['violation']);
  });

  it('is skipped only with a gap if it has results', async () => {
    const steps: Step[] = [write(1), read(1), write(2), ['final-read', null, 1, final]];
    expect(await check(steps)).toEqual(['unknown', 'ignored-field']);
  });
});

it.each([{ format: 'jepsen', keys: 'none' }, { order: 'lines' }] as const)(
  'checks the files beside an empty one with the form %j',
  async (form) => {
    const paths = [fileOf('empty', []), fileOf('full', [write(1), read(1)].flatMap(eventsOf))];
    const { files } = await linearizeFiles(paths, { form });
    expect(files.map(({ verdict }) => verdict)).toEqual(['unknown', 'ok']);
  },
);

describe.each([
  { consistency: 'session', eventual: false },
  { consistency: 'linearizable', eventual: true },
])('a key with its own initial value, checked with %j', ({ consistency, eventual }) => {
  it.each([
    ['a', 'ok'],
    ['b', 'violation'],
  ])('reads as the common one only once it is deleted: %s', async (deleted, expected) => {
    const operations = [
      { op: 'get', key: 'a', result: 5 },
      { op: 'delete', key: deleted },
      { op: 'get', key: 'a', result: 0, eventual },
    ];
    const records = operations.map((operation, at) => {
      return { ...operation, process: 1, invoke: 2 * at, return: 2 * at + 1, status: 'ok' };
    });
    const options = { consistency, init: initByKey({ a: 5 }, 0) };
    const { verdict } = await linearizeFiles([fileOf('deleted.jsonl', records)], options);
    expect(verdict).toBe(expected);
  });
});
