/**
 * Runs the tests of the loader and of `Temporal` again, on the Node that `npm run test:package` has
 * installed. Unlike Node 20, it strips types itself.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const otherNode = process.env['BISIM_OTHER_NODE'];

const files = [
  'test/toolkit/base/loadModule.test.ts',
  'test/toolkit/base/temporal.isolated.test.ts',
  'test/toolkit/base/userCode/javaScriptImports.test.ts',
  'test/toolkit/base/userCode/modules.test.ts',
  'test/toolkit/base/userCode/projectBuild.test.ts',
];

it.skipIf(otherNode === undefined)("passes the loader's tests on the other Node", () => {
  const args = ['node_modules/vitest/vitest.mjs', 'run', '--maxWorkers=1', '--reporter=dot'];
  const { status, stdout, stderr } = spawnSync(join(otherNode!, 'node'), [...args, ...files], {
    cwd: root,
    env: { ...process.env, NO_COLOR: '1' },
    encoding: 'utf8',
  });
  expect(status, stdout + stderr).toBe(0);
  // Some builds of Node omit Temporal.
  const probe = spawnSync(join(otherNode!, 'node'), ['-e', 'Temporal.Now']);
  const counts =
    probe.status === 0 ? `${files.length} passed` : `${files.length - 1} passed | 1 skipped`;
  expect(stdout).toContain(`Test Files  ${counts} (${files.length})`);
});
