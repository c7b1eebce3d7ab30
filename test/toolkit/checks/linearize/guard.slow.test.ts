// Tests the guards around a user-defined model (a sequential specification against which histories
// are checked). A model that is malformed, throws or hangs must never produce a wrong verdict. The
// command exits with 1 for a violation, 4 if undecided and 130 after SIGINT.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { searchLinearizable } from '../../../../conformance/checks/linearize/linearizability.ts';
import type { Model, Operation } from '../../../../conformance/history.ts';
import { modelFor } from '../../../../conformance/checks/linearize/userModel.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-models-'));
afterAll(() => rmSync(folder, { recursive: true }));

const history: Operation[] = [
  { process: 1, op: 'push', value: 1, invoke: 0, return: 1, status: 'ok' },
  { process: 1, op: 'push', value: 2, invoke: 2, return: 3, status: 'ok' },
  { process: 1, op: 'pop', result: 2, invoke: 4, return: 5, status: 'ok' },
];

const stack: Model = {
  name: 'stack',
  operations: ['push', 'pop'],
  init: [],
  step: (state, { op, value, result }) => {
    const items = state as unknown[];
    if (op === 'push') return [...items, value];
    return items.at(-1) === result ? items.slice(0, -1) : undefined;
  },
};
const throwError = (): never => {
  throw new Error('boom');
};

describe('a user-defined model', () => {
  it('is executed and determines the verdict', () => {
    expect(searchLinearizable(history, stack).verdict).toBe('ok');
    expect(searchLinearizable([...history, history[2] as Operation], stack).verdict).toBe(
      'violation',
    );
  });

  it('may be an instance of a class with private fields', () => {
    class Stack implements Model {
      readonly name = 'stack';
      readonly operations = stack.operations;
      readonly init = [];
      readonly #base = stack;
      step(state: unknown, operation: Operation): unknown {
        return this.#base.step(state, operation);
      }
      pure({ op }: Operation): boolean {
        return op === 'look' && this.#base.name !== '';
      }
      partition(): unknown {
        return this.#base.name;
      }
    }
    expect(searchLinearizable(history, new Stack()).verdict).toBe('ok');
  });

  let stepCallCount = 0;
  it.each<[string, Partial<Model>, string]>([
    ['throws in step', { step: throwError }, 'model stack: step fails on push 1'],
    ['throws in partition', { partition: throwError }, 'partition fails on push 1'],
    ['throws in hash', { hash: throwError }, 'hash fails: boom'],
    ['throws in equal', { hash: () => 1, equal: throwError }, 'equal fails: boom'],
    ['hashes to NaN', { hash: () => NaN }, 'hash returned NaN'],
    ['is asynchronous', { step: () => Promise.resolve([]) }, 'returned a promise'],
    [
      'mutates its input state',
      { step: (state, { value }) => ((state as unknown[]).push(value), state) },
      'step mutates its input state',
    ],
    [
      'mutates its input map',
      {
        init: new Map(),
        step: (state, { value }) => new Map((state as Map<unknown, unknown>).set(value, 1)),
      },
      'step mutates its input state',
    ],
    ['is nondeterministic', { step: () => (stepCallCount += 1) }, 'step is nondeterministic'],
  ])('that %s causes an error instead of a verdict', (_name, overrides, message) => {
    expect(() => searchLinearizable(history, { ...stack, ...overrides })).toThrow(message);
  });

  it.each([
    ['no object', '5', 'is not an object'],
    ['no name', '{}', 'name is not a string'],
    ['no operations', "{ name: 's', operations: [] }", 'operations are not a list'],
    ['no initial state', "{ name: 's', operations: ['a'] }", 'without init'],
    [
      'a function as initial state',
      "{ name: 's', operations: ['a'], init() {} }",
      'init is a func',
    ],
    ['no step', "{ name: 's', operations: ['a'], init: 0 }", 'without a function step'],
    [
      'a hash that is not a function',
      "{ name: 's', operations: ['a'], init: 0, step() {}, hash: 1 }",
      'hash',
    ],
  ])('with %s is rejected when it is loaded', async (name, text, message) => {
    const file = `${name.replaceAll(' ', '-')}.ts`;
    writeFileSync(join(folder, file), `export const model = ${text};`);
    await expect(modelFor(`./${file}`, folder)).rejects.toThrow(message);
  });

  /** Starts `bisim linearize` with a model whose step prints "stepping" and then loops forever. */
  function spawnHangingCheck(...flags: string[]) {
    writeFileSync(
      join(folder, 'endless.ts'),
      `import { writeSync } from 'node:fs';
       export const model = { name: 's', operations: ['push', 'pop'], init: 0,
         step() { writeSync(1, 'stepping'); for (;;); } };`,
    );
    writeFileSync(
      join(folder, 'h.jsonl'),
      history.map((operation) => `${JSON.stringify({ key: null, ...operation })}\n`).join(''),
    );
    const cli = fileURLToPath(new URL('../../../../dist/conformance/cli.js', import.meta.url));
    const args = [cli, 'linearize', 'h.jsonl', '--model', './endless.ts', ...flags];
    return spawn(process.execPath, args, { cwd: folder, stdio: ['ignore', 'pipe', 'ignore'] });
  }

  it('that never returns is stopped by the first signal', { tags: 'full' }, async () => {
    const child = spawnHangingCheck();
    await once(child.stdout, 'data');
    child.kill('SIGINT');

    expect(await once(child, 'close')).toEqual([130, null]);
  });

  it('that exceeds the time limit leaves the history undecided', async () => {
    const child = spawnHangingCheck('--timeout', '50ms');
    child.stdout.resume();

    expect(await once(child, 'close')).toEqual([4, null]);
  });

  it(
    'that hangs on one history does not hide a violation in another',
    { tags: 'full' },
    async () => {
      writeFileSync(
        join(folder, 'sometimes.ts'),
        `export const model = { name: 's', operations: ['push', 'pop'], init: 0,
         step(state, { value }) { if (value === 9) for (;;); return undefined; } };`,
      );
      const line = (value: number): string =>
        JSON.stringify({ history: [{ key: null, ...history[0], value, result: null }] });
      writeFileSync(join(folder, 'two.jsonl'), `${line(1)}\n${line(9)}\n`);
      const cli = fileURLToPath(new URL('../../../../dist/conformance/cli.js', import.meta.url));
      const args = [cli, 'linearize', 'two.jsonl', '--model', './sometimes.ts', '--timeout', '1s'];
      const child = spawn(process.execPath, args, { cwd: folder, stdio: 'ignore' });

      expect(await once(child, 'close')).toEqual([1, null]);
    },
  );

  it('that leaves no time for an explanation still shows where the search stopped', () => {
    const wrong = [...history, { ...history[2]!, invoke: 6, return: 7 }];
    const result = searchLinearizable(wrong, { ...stack, init: [] }, { limitMs: 0 });
    expect(result).toMatchObject({
      reason: 'no order of the 4 operations is legal: none gets past pop = 2 by 1 [6,7]',
      longestPrefix: { placed: 3, state: '[1]', refused: [{ operation: { invoke: 6 } }] },
    });
    expect(result.notes).toEqual([
      'no further explanation: the time limit or its own CPU budget was reached',
    ]);
  });

  /** Checks a violation with a model that waits for `waitMs` when it is asked for the reason. */
  async function explainSlowly(waitMs: number, limit: string): Promise<unknown> {
    writeFileSync(
      join(folder, 'slow.ts'),
      `export const model = { name: 's', operations: ['push', 'pop'], init: 0,
         step: (state, { op }) => (op === 'push' ? state + 1 : undefined),
         whyNot: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${waitMs}) };`,
    );
    writeFileSync(
      join(folder, 'slow.jsonl'),
      history.map((each) => JSON.stringify(each)).join('\n'),
    );
    const cli = fileURLToPath(new URL('../../../../dist/conformance/cli.js', import.meta.url));
    const args = [
      cli,
      'linearize',
      'slow.jsonl',
      '--model',
      './slow.ts',
      '--timeout',
      limit,
      '--json',
    ];
    return json(spawn(process.execPath, args, { cwd: folder }).stdout);
  }

  it(
    'that hangs during the explanation keeps the longest legal prefix, with a note',
    { tags: 'full' },
    async () => {
      expect(await explainSlowly(Infinity, '2s')).toMatchObject({
        exitCode: 1,
        files: [
          {
            longestPrefix: { placed: 2, refused: [{ operation: { op: 'pop' } }] },
            notes: [expect.stringContaining('no further explanation')],
          },
        ],
      });
    },
  );

  it(
    'that is slow may use the rest of the time limit for the explanation',
    { tags: 'full' },
    async () => {
      expect(await explainSlowly(2500, '60s')).toMatchObject({ files: [{ minimal: true }] });
    },
  );

  it('that is interrupted in one file does not hide the violation in another', async () => {
    writeFileSync(
      join(folder, 'late.ts'),
      `import { writeSync } from 'node:fs';
       export const model = { name: 's', operations: ['push', 'pop'], init: 0,
         step(state, { value }) { if (value === 9) { writeSync(2, 'hangs'); for (;;); } } };`,
    );
    for (const value of [1, 9]) {
      const line = JSON.stringify({ key: null, ...history[0], value, result: null });
      writeFileSync(join(folder, `${value}.jsonl`), `${line}\n`);
    }
    const cli = fileURLToPath(new URL('../../../../dist/conformance/cli.js', import.meta.url));
    const flags = ['--model', './late.ts', '--workers', '1', '--json'];
    const args = [cli, 'linearize', '1.jsonl', '9.jsonl', '9.jsonl', ...flags];
    const child = spawn(process.execPath, args, { cwd: folder });
    const report = json(child.stdout);
    await once(child.stderr, 'data');
    child.kill('SIGINT');

    expect(await once(child, 'close')).toEqual([130, null]);
    expect(await report).toMatchObject({
      files: [{ verdict: 'violation' }, { verdict: 'unknown' }, { verdict: 'unknown' }],
    });
  });
});
