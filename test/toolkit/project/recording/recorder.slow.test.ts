/**
 * Tests the recorder, with which a program logs the spec actions that it takes, including after a
 * crash, a disk failure or an invalid value. Also tests the reader of recordings, which must cope
 * with arbitrary files.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { change, createRecorder, modelValue } from '../../../../conformance/recorder.ts';
import type { TlaValue } from '../../../../conformance/recorder.ts';
import { decodeValue } from '../../../../conformance/project/recording/decodeValue.ts';
import { encodeValue } from '../../../../conformance/project/recording/encodeValue.ts';
import { EventReader } from '../../../../conformance/project/recording/eventReader.ts';
import { groupRuns, mergeRuns } from '../../../../conformance/project/recording/mergeRecordings.ts';
import { readRecording } from '../../../../conformance/project/recording/readRecording.ts';
import type { Recording } from '../../../../conformance/project/recording/recording.ts';
import { UsageError } from '../../../../conformance/base/errors/usageError.ts';
import { ValueTable } from '../../../../conformance/tla/value/table.ts';
import { header, Recordings } from '../../checks/validate/voting.ts';
import { isLong } from '../../../tier.ts';
import { forAll } from '../../../forAll.ts';

const recordings = new Recordings();
afterAll(() => recordings.remove());

const modelValues = new Set(['a1', 'None']);
const read = (path: string): Promise<Recording> =>
  readRecording(path, { name: 'run', modelValues });

const linesOf = (path: string): unknown[] =>
  readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);

describe('createRecorder', () => {
  it('writes a header, then one line per action, without buffering', () => {
    const file = recordings.path('plain');
    const recorder = createRecorder({ file, process: 'p1', run: 'r' });
    recorder.record('Accept', { r: 'x', b: 2 }, { votes: new Set([1]), best: modelValue('a1') });
    expect(linesOf(file)).toEqual([
      { bisim: 'trace', version: 1, process: 'p1', run: 'r', clock: 0 },
      {
        clock: 1,
        process: 'p1',
        action: 'Accept',
        args: { r: 'x', b: 2 },
        changed: { votes: { '#set': [1] }, best: 'a1' },
      },
    ]);
    recorder.close();
  });

  it('buffers lines up to batchBytes, and writes them on flush and close', () => {
    const file = recordings.path('batched');
    const recorder = createRecorder({ file, process: 'p', batchBytes: 1000 });
    recorder.record('A');
    expect(linesOf(file)).toHaveLength(1);
    recorder.flush();
    expect(linesOf(file)).toHaveLength(2);
    for (let i = 0; i < 40; i++) recorder.record('A');
    expect(linesOf(file).length).toBeGreaterThan(20);
    recorder.close();
    expect(linesOf(file)).toHaveLength(42);
  });

  it('orders events of several processes causally, regardless of the order of the files', async () => {
    const [one, two] = ['one', 'two'].map((process) =>
      createRecorder({ file: recordings.path(process), process, run: 'r' }),
    ) as [ReturnType<typeof createRecorder>, ReturnType<typeof createRecorder>];
    for (let i = 0; i < 5; i++) one.record('Work');
    one.record('Send');
    const sentClock = one.send();
    two.receive(sentClock);
    two.record('Receive');
    one.receive(two.send());
    one.record('Reply');
    two.close();
    one.close();
    const files = [await read(recordings.path('two')), await read(recordings.path('one'))];
    const actionsOf = (order: readonly Recording[]): string[] =>
      mergeRuns(groupRuns(order, false)).flatMap(({ events }) =>
        events.map(({ actions }) => actions.join()),
      );
    expect(actionsOf(files).slice(-3)).toEqual(['Send', 'Receive', 'Reply']);
    expect(actionsOf([...files].reverse())).toEqual(actionsOf(files));
  });

  it('resumes after a truncated line left by an earlier process of the same name, with a later clock', async () => {
    const file = recordings.path('again');
    const first = createRecorder({ file, process: 'p' });
    first.record('A');
    first.record('B');
    first.close();
    appendFileSync(file, '{"clock":3,"process":"p","act');
    const second = createRecorder({ file, process: 'p' });
    second.record('C');
    second.close();
    const { events, notes } = await read(file);
    expect(events.map(({ actions }) => actions[0])).toEqual(['A', 'B', 'C']);
    expect(events.map(({ clock }) => clock)).toEqual([1, 2, expect.toSatisfy((c) => c > 3)]);
    expect(notes.join('\n')).toMatch(
      /run:4: skipped a truncated line.*\n.*restarted its recording/,
    );
  });

  it('never throws into the program, and writes nothing after an error', () => {
    const errors: string[] = [];
    const file = recordings.path('broken');
    const recorder = createRecorder({
      file,
      process: 'p',
      onError: ({ message }) => errors.push(message),
    });
    recorder.record('A', { x: 1 });
    recorder.record('B', { x: 0.5 });
    recorder.record('C', { x: 1 });
    recorder.close();
    expect(errors).toEqual(['x is 0.5, which is not a TLA+ value']);
    expect(recorder.error?.message).toBe(errors[0]);
    expect(linesOf(file).slice(1)).toMatchObject([{ action: 'A' }, { bisim: 'stopped' }]);

    mkdirSync(recordings.path('folder'));
    const unwritable = createRecorder({ file: recordings.path('folder'), process: 'p' });
    unwritable.record('A');
    unwritable.close();
    expect(unwritable.error?.message).toContain('EISDIR');
    const rethrowing = {
      onError: (error: Error): never => {
        throw error;
      },
    };
    expect(() =>
      createRecorder({ file: recordings.path('folder'), process: 'p', ...rethrowing }),
    ).toThrow('EISDIR');
  });

  it.skipIf(!existsSync('/dev/full'))('survives a full disk', () => {
    const recorder = createRecorder({ file: '/dev/full', process: 'p' });
    recorder.record('A');
    recorder.close();
    expect(recorder.error?.message).toContain('ENOSPC');
  });

  it('stops at its size limit, and the reader reports that', async () => {
    const file = recordings.path('bound');
    const recorder = createRecorder({ file, process: 'p', maxBytes: 500 });
    for (let i = 0; i < 100; i++) recorder.record('Step', { i });
    recorder.close();
    expect(statSync(file).size).toBeLessThan(650);
    const { events, notes } = await read(file);
    expect(events.length).toBeGreaterThan(2);
    expect(notes.join()).toContain('the recorder stopped here: the recording reached its limit');
  });

  it('leaves a readable file when its process is killed', async () => {
    const file = recordings.path('killed');
    const recorder = fileURLToPath(
      new URL('../../../../dist/conformance/recorder.js', import.meta.url),
    );
    const program = `
      const { createRecorder } = await import(${JSON.stringify(recorder)});
      const recorder = createRecorder({ file: ${JSON.stringify(file)}, process: 'p' });
      for (let i = 0; ; i++) {
        recorder.record('Step', { i: i % 1000 }, { x: new Set([i % 7]) });
        if (i === 2000) process.stdout.write('enough');
        if (i % 64 === 0) await new Promise((resolve) => setImmediate(resolve));
      }`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', program]);
    await once(child.stdout, 'data');
    child.kill('SIGKILL');
    await once(child, 'close');
    const { events, notes } = await read(file);
    expect(events.length).toBeGreaterThan(2000);
    expect(events.map(({ clock }) => clock)).toEqual(events.map((_, i) => i + 1));
    expect(notes.length).toBeLessThanOrEqual(1);
  });

  it('imports no package, so production code can include it', async () => {
    const visitedFiles = new Set<string>();
    const checkImports = (url: URL): void => {
      if (visitedFiles.has(url.href)) return;
      visitedFiles.add(url.href);
      for (const [, name = ''] of readFileSync(url, 'utf8').matchAll(/from '([^']+)'/g)) {
        if (name.startsWith('.')) checkImports(new URL(name, url));
        else expect(name).toMatch(/^node:/);
      }
    };
    checkImports(new URL('../../../../conformance/recorder.ts', import.meta.url));
    expect(visitedFiles.size).toBeLessThan(12);
  });
});

const fieldNames = fc.oneof(
  fc.string(),
  fc.constantFrom('#set', '#map', '__proto__', 'constructor', 'a'),
);
const { value } = fc.letrec<{ value: TlaValue }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 4, withCrossShrink: true },
    fc.boolean(),
    fc.integer({ min: -(2 ** 31) + 1, max: 2 ** 31 - 1 }),
    fc.string({ unit: 'binary' }),
    fc.constantFrom('None', '"', '\\', 'é', '\n').map((text) => text),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.array(tie('value'), { maxLength: 4 }).map((all) => new Set(all)),
    fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 3 }).map((all) => new Map(all)),
    fc.dictionary(fieldNames, tie('value'), { maxKeys: 4 }),
  ),
}));

describe('values in recordings', () => {
  it.each<[string, (inner: TlaValue) => TlaValue]>([
    ['a field', (inner) => inner],
    ['a sequence', (inner) => [inner]],
    ['a set', (inner) => new Set([inner])],
    ['a function', (inner) => new Map([[1, inner]])],
    ['a record that is written as a function', (inner) => ({ '#odd': inner })],
  ])('are traversed only once before a cycle through %s is rejected', (_, wrap) => {
    let reads = 0;
    const cyclic = {
      get large(): number {
        return ++reads;
      },
      again: 0 as TlaValue,
    };
    cyclic.again = wrap(cyclic);
    expect(() => encodeValue(cyclic, 'x')).toThrow(/x\.again.* is in a cycle/);
    expect(reads).toBe(1);
  });

  it('may contain the same part twice, and are rejected if nested too deeply', () => {
    const part = [1];
    expect(encodeValue([part, [part]], 'x')).toEqual([[1], [[1]]]);
    const deep = Array.from({ length: 201 }).reduce<TlaValue>((inner) => [inner], 0);
    expect(() => encodeValue(deep, 'x')).toThrow(/nested too deep/);
  });

  const withEqualKeys = new Map<TlaValue, TlaValue>([
    [{}, 1],
    [new Map(), 2],
  ]);

  forAll([value], { examples: [[withEqualKeys]] })(
    'round-trip through encoding and decoding, unless a function repeats a key',
    (original) => {
      const table = new ValueTable();
      const expected = idOrErrorCode(table, original);
      const encoded = JSON.parse(JSON.stringify(encodeValue(original, 'x'))) as unknown;
      const decode = () => decodeValue(encoded, 'x', { modelValues: new Set() });
      if (expected === 'duplicate-key') expect(decode).toThrow(/occurs twice/);
      else expect(table.intern(decode())).toBe(expected);
    },
  );

  forAll([fc.json()])('decode to a value or throw BadValueError, for any JSON', (json) => {
    const recorded = JSON.parse(json) as unknown;
    try {
      decodeValue(recorded, 'x', { modelValues });
    } catch (error) {
      expect((error as Error).name).toBe('BadValueError');
    }
  });
});

/**
 * The interned id of a value, or the error code if it has none, such as for a Map with a duplicate
 * key.
 */
function idOrErrorCode(table: ValueTable, input: TlaValue): unknown {
  try {
    return table.intern(input);
  } catch (error) {
    return (error as { code?: string }).code;
  }
}

describe('readRecording', () => {
  const rejectionOf = async (text: string): Promise<string> => {
    const file = recordings.path('refused');
    writeFileSync(file, text);
    const error: unknown = await read(file).then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    expect(error).toBeInstanceOf(UsageError);
    return (error as Error).message;
  };
  const headerLine = `${JSON.stringify(header)}\n`;

  it('rejects a malformed recording, with the line number', async () => {
    expect(await rejectionOf('')).toBe('run:1: the file is empty: not a recording');
    expect(await rejectionOf('noise\n')).toContain('run:1: not one JSON value');
    expect(await rejectionOf('noise')).toContain('run:1: there is no header line');
    expect(await rejectionOf('{"clock":1,"action":"A"}\n')).toContain('no header line');
    expect(await rejectionOf(`${headerLine}[1]\n`)).toBe('run:2: not a JSON object');
    expect(await rejectionOf(`${headerLine}{"clock":1,"action":""}\n`)).toContain(
      'run:2: the action is ""',
    );
    expect(await rejectionOf(`${headerLine}{"clock":1,"action":"A","args":3}\n`)).toContain(
      'args must be an object',
    );
    expect(
      await rejectionOf(`${headerLine}{"clock":2,"action":"A"}\n{"clock":2,"action":"A"}\n`),
    ).toContain('run:3: the clock goes from 2 to 2');
    expect(await rejectionOf(`${headerLine}oops\n{"clock":2,"action":"A"}\n`)).toContain(
      'run:2: not one JSON',
    );
    expect(await rejectionOf(`${headerLine.replace('1', '9')}`)).toContain(
      'unsupported recording version 9',
    );
  });

  it('rejects integers outside the range of TLC, with line and variable', async () => {
    const line = (changed: string): string =>
      `${headerLine}{"clock":1,"action":"A","changed":${changed}}\n`;
    expect(await rejectionOf(line('{"t":2147483648}'))).toContain(
      "run:2: t is 2147483648: TLC's integers are limited to ±2147483647",
    );
    expect(await rejectionOf(line('{"t":[0,{"#bigint":"-99999999999999999999"}]}'))).toContain(
      't[1] is -9999',
    );
    expect(await rejectionOf(line('{"t":{"a":1.5}}'))).toContain(
      't.a is 1.5, which is not an integer',
    );
    expect(await rejectionOf(line('{"t":null}'))).toContain('t is null');
  });

  const validLines = [
    { ...header, state: { x: 1 } },
    { clock: 1, action: ['A', 'B'], args: [{ a: { '#set': [1] } }, {}], changed: {} },
    { clock: 2, action: 'A', changed: { x: { '#change': [{ at: ['r'], put: { '#tup': [] } }] } } },
  ];
  const text = validLines.map((line) => `${JSON.stringify(line)}\n`).join('');
  // Replaces `cut` characters at offset `at` with the text `put`.
  const corruption = fc.record({
    at: fc.nat(text.length),
    cut: fc.nat(12),
    put: fc.oneof(fc.string(), fc.constantFrom('\n', '"#set":', '{', ']', 'null', '-1', '1e400')),
  });
  const runs = isLong ? 1_000_000 : 500;

  forAll([fc.array(corruption, { maxLength: 4 })], { numRuns: runs })(
    'returns events or throws a usage error, however the bytes are corrupted',
    (changes) => {
      let corrupted = text;
      for (const { at, cut, put } of changes) {
        corrupted = corrupted.slice(0, at) + put + corrupted.slice(at + cut);
      }
      const reader = new EventReader({ name: 'run', modelValues });
      const lines = corrupted.split('\n');
      const last = lines.pop() ?? '';
      try {
        for (const line of lines) reader.line(line);
        if (last !== '') reader.readLastLine(last);
        reader.end();
        expect(reader.recording().events.length).toBeLessThanOrEqual(lines.length);
      } catch (error) {
        expect(error).toBeInstanceOf(UsageError);
      }
    },
    600_000,
  );

  it('skips a truncated last line, and reports it', async () => {
    const file = recordings.path('torn');
    writeFileSync(file, `${headerLine}{"clock":1,"action":"A"}\n{"clock":2,"act`);
    const { events, notes } = await read(file);
    expect(events).toHaveLength(1);
    expect(notes).toEqual(['run:3: skipped a truncated line, probably left by a crash']);
  });

  it('reads model values by name, and partial changes', async () => {
    const file = recordings.path('parts');
    const recorder = createRecorder({ file, process: 'p' });
    const none = modelValue('None');
    recorder.record('A', {}, { log: change().put(['a1'], none).append([1], ['b']).add([2]) });
    recorder.close();
    const { events } = await read(file);
    expect(events[0]!.changed!.get('log')).toEqual({
      kind: 'parts',
      parts: [
        { kind: 'put', path: [modelValue('a1')], value: none },
        { kind: 'append', path: ['b'], value: [1] },
        { kind: 'add', path: [], value: new Set([2]) },
      ],
    });
  });
});
