/**
 * `bisim init` adds a tarball of bisim to a project unless its package.json already takes bisim
 * from within the project.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { needsToolkit } from '../../../../conformance/ui/commands/init/projectSetup.ts';

it.each([
  ['^0.1.0', true],
  ['latest', true],
  ['file:../bisim.tgz', true],
  ['file:vendor/bisim.tgz', false],
  ['workspace:*', false],
])('for a dependency on bisim at %s, init adds its own tarball: %s', (bisim, expected) => {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-manifest-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'package.json');
  writeFileSync(path, JSON.stringify({ devDependencies: { bisim } }));
  expect(needsToolkit(path)).toBe(expected);
});
