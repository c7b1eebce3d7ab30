// Tests the advice that a command gives after a permission error.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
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
