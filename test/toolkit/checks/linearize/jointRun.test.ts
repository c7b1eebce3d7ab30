// Several files are checked both apart and as one run, unless it is known which they are.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { linearizeFiles } from '../../withoutConfig.ts';
import { gapsOf } from './calls.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-joint-'));
afterAll(() => rmSync(folder, { recursive: true }));

type History = readonly object[];

function save(histories: readonly History[]): string[] {
  return histories.map((history, at) => {
    const file = join(folder, `h${at}`);
    writeFileSync(file, history.map((each) => JSON.stringify(each)).join('\n'));
    return file;
  });
}

const call = (process: number, op: string, invoke: number): object => ({
  process,
  op,
  key: 'k',
  invoke,
  return: invoke + 2,
  status: 'ok',
});
const put = (process: number, time: number, value: unknown): object => ({
  ...call(process, 'put', time),
  value,
});
const get = (process: number, time: number, result: unknown): object => ({
  ...call(process, 'get', time),
  result,
});

const writer = [put(0, 10, 1), get(1, 20, 1)];
const writeEvents = [
  { type: 'invoke', process: 0, op: 'put', key: 'k', value: 1, time: 10 },
  { type: 'return', process: 0, status: 'ok', time: 12 },
];
const jepsenRun = (value: number): History => [
  { type: 'invoke', f: 'write', value, process: 0, time: 10 },
  { type: 'ok', f: 'write', value, process: 0, time: 20 },
  { type: 'invoke', f: 'read', value: null, process: 0, time: 30 },
  { type: 'ok', f: 'read', value, process: 0, time: 40 },
];
/** A call of one of Jepsen's clients, which `field` orders. */
const jepsenCall = (
  process: number,
  f: string,
  value: unknown,
  field: string,
  at: number,
): History => [
  { type: 'invoke', f, value: f === 'read' ? null : value, process, [field]: at },
  { type: 'ok', f, value, process, [field]: at + 1 },
];
const jepsenWriter = (field: string): History => [
  ...jepsenCall(0, 'write', 1, field, 0),
  ...jepsenCall(0, 'read', 1, field, 2),
];
const porcupineRun = (value: string): History => [
  { ClientId: 0, Input: { op: 'put', key: 'k', value }, Call: 10, Output: {}, Return: 20 },
  { ClientId: 0, Input: { op: 'get', key: 'k' }, Call: 30, Output: { value }, Return: 40 },
];

it.each([
  {
    title: 'simultaneous nodes that number their clients alike',
    files: [[...writer, put(0, 50, 2), get(1, 60, 2)], [get(0, 30, null)]],
    gap: 'separate-files',
    merged: 'violation',
    apart: 'ok',
  },
  {
    title: 'a rotated log that repeats a write',
    files: [writer, [get(1, 30, null), put(0, 40, 1), get(1, 50, 1)]],
    gap: 'separate-files',
    merged: 'violation',
    apart: 'ok',
  },
  {
    title: 'files that spell a key differently',
    files: [writer, [{ ...get(2, 30, null), key: 'K' }]],
    gap: 'separate-files',
    merged: 'unknown',
    apart: 'ok',
  },
  {
    title: "a read of another file's write",
    files: [writer, [get(2, 30, 1)]],
    gap: 'undecided',
    merged: 'ok',
    apart: 'violation',
  },
  {
    title: 'a file of writes that another reads',
    files: [writeEvents, [get(2, 30, 1)]],
    gap: 'undecided',
    merged: 'ok',
    apart: 'violation',
  },
  {
    title: 'a file of writes that another misses',
    files: [writeEvents, [get(2, 30, null)]],
    gap: 'undecided',
    merged: 'violation',
    apart: 'unknown',
  },
])('asks for a flag for $title', async ({ files, gap, merged, apart }) => {
  const paths = save(files);
  const result = await linearizeFiles(paths, {});
  expect(result.verdict).toBe('unknown');
  expect([...new Set(gapsOf(result))]).toEqual([gap]);
  expect((await linearizeFiles(paths, { merge: true })).verdict).toBe(merged);
  expect((await linearizeFiles(paths, { separate: true })).verdict).toBe(apart);
});

it.each([
  ['files that pass in both ways', 'ok', [writer, [put(2, 30, 2), get(2, 40, 2)]]],
  [
    'simultaneous clients of one name that pass in both ways',
    'ok',
    [writer, [put(0, 11, 1), get(1, 21, 1)]],
  ],
  ['files that fail in both ways', 'violation', [writer, [get(2, 30, 7)]]],
  ["Jepsen's runs", 'ok', [jepsenRun(1), jepsenRun(2)]],
  ["Porcupine's runs", 'ok', [porcupineRun('a'), porcupineRun('b')]],
])('needs no flag for %s', async (_, verdict, files) => {
  expect((await linearizeFiles(save(files), {})).verdict).toBe(verdict);
});

it.each([
  ['another client', 1, 'time'],
  ['another client', 1, 'index'],
  ['the same client', 0, 'time'],
  ['the same client', 0, 'index'],
])("finds a stale read by %s (%i) in Jepsen's next file, by its %s", async (_, process, field) => {
  const files = save([jepsenWriter(field), jepsenCall(process, 'read', null, field, 4)]);
  const options = { model: 'register' };
  expect(gapsOf(await linearizeFiles(files, options))).toContain('separate-files');
  expect((await linearizeFiles(files, { ...options, merge: true })).verdict).toBe('violation');
  expect((await linearizeFiles(files, { ...options, separate: true })).verdict).toBe('ok');
});

it("passes Jepsen's runs that repeat an index, although their times follow each other", async () => {
  const numbered = (start: number): History =>
    [
      ...jepsenCall(0, 'read', null, 'time', start),
      ...jepsenCall(0, 'write', 1, 'time', start + 2),
    ].map((event, index) => ({ ...event, index }));
  expect((await linearizeFiles(save([numbered(0), numbered(100)]), {})).verdict).toBe('ok');
});

it("finds a stale read in the file of another of Porcupine's clients", async () => {
  const reader = porcupineRun('a')
    .slice(1)
    .map((each) => ({ ...each, ClientId: 1, Output: { value: '' } }));
  const result = await linearizeFiles(save([porcupineRun('a'), reader]), {});
  expect(gapsOf(result)).toContain('separate-files');
});

it("does not pass two parts of one of Jepsen's runs because a third file repeats a client", async () => {
  const staleReader = jepsenCall(1, 'read', null, 'time', 4);
  const files = save([jepsenWriter('time'), staleReader, jepsenWriter('time')]);
  const options = { model: 'register' };
  expect(gapsOf(await linearizeFiles(files, options))).toContain('separate-files');
  expect((await linearizeFiles(files, { ...options, separate: true })).verdict).toBe('ok');
});

it("does not fail a part of one of Jepsen's runs because a third file repeats a client", async () => {
  const reader = [...jepsenCall(1, 'read', 1, 'time', 4), ...jepsenCall(1, 'read', 2, 'time', 8)];
  const writer = [...jepsenWriter('time'), ...jepsenCall(0, 'write', 2, 'time', 6)];
  const files = save([writer, reader, jepsenWriter('time')]);
  const options = { model: 'register' };
  expect((await linearizeFiles(files, options)).verdict).toBe('unknown');
  expect((await linearizeFiles(files, { ...options, separate: true })).verdict).toBe('violation');
});

it('merges the parts of a run beside a whole one', async () => {
  const result = await linearizeFiles(save([writer, jepsenRun(1), [get(2, 30, null)]]), {});
  expect(gapsOf(result)).toContain('separate-files');
});

it('does not merge events without times into operations that have them', async () => {
  const untimed = writeEvents.map(({ time: _, ...event }) => event);
  const result = linearizeFiles(save([writer, untimed]), { merge: true });
  await expect(result).rejects.toThrow('field "time"');
});
