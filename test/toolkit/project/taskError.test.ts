// Tests the advice and the category that a command gives an error.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { SpecError } from '../../../conformance/tla/spec/specError.ts';
import { taskError } from '../../../conformance/project/tasks/taskError.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-task-'));
  process.env['BISIM_CACHE'] = join(folder, 'home/.cache/bisim');
});
afterEach(() => {
  delete process.env['BISIM_CACHE'];
  rmSync(folder, { recursive: true, force: true });
});

const permissionError = (path: string): Error =>
  Object.assign(new Error(`EACCES: permission denied, mkdir '${path}'`), { code: 'EACCES', path });

it.each([
  ['moving the cache if its parent folder cannot be written', 'home/.cache', 'Point BISIM_CACHE'],
  [
    'moving the cache if a file in it cannot be written',
    'home/.cache/bisim/results/a',
    'Point BISIM_CACHE',
  ],
  [
    'fixing the permissions of a folder whose name only resembles that of the cache',
    'home/.cache/bisimilar',
    'Make that file',
  ],
  ['fixing the permissions of a project folder that cannot be written', 'specs', 'Make that file'],
])('advises %s', (_title, path, next) => {
  const reported = taskError(
    'check',
    new Error('no', { cause: permissionError(join(folder, path)) }),
  );
  // `next` is the error's advice on what to do next.
  expect(reported).toMatchObject({ exit: 'environment', next: expect.stringContaining(next) });
});

it.each([
  ['an error', Object.assign(new Error('no'), { next: 'bob', diagnostic: { file: 'a.ts' } })],
  ['an object', { next: 'bob', diagnostic: { file: 'a.ts' } }],
  ['null', null],
])("takes no advice, place or category from %s that the user's code throws", (_title, thrown) => {
  const { exit, next, diagnostic } = taskError('replay', thrown);
  expect({ exit, next, diagnostic }).toEqual({ exit: 'inconclusive' });
});

it('reports a mistake in a spec with its advice and its place', () => {
  const place = { file: 'A.tla', line: 3 };
  const reported = taskError('check', new SpecError('evaluation', 'no', 'Correct it.', place));
  expect(reported).toMatchObject({ exit: 'usage', next: 'Correct it.', diagnostic: place });
});
