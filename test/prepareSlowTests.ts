/**
 * Runs once, before all tests. Only the slow and long tiers may use the packages of test/tools and the
 * type declarations, so both are provided when a file of those tiers is selected.
 */
import { spawnSync } from 'node:child_process';
import { join, relative } from 'node:path';
import type { TestProject } from 'vitest/node';

const root = join(import.meta.dirname, '..');

function runScript(script: string, argument: string): void {
  const { status } = spawnSync(process.execPath, [script, argument], {
    cwd: root,
    stdio: ['ignore', 2, 2],
  });
  // The script has said why. After an exception, Vitest would add that it found no test files.
  if (status !== 0) process.exit(status ?? 1);
}

export function setup({ vitest }: TestProject): void {
  const file = vitest.state.getPaths().find((path) => /\.(slow|long)\.test\.ts$/.test(path));
  if (file === undefined) return;
  const script = process.env['npm_lifecycle_event'] ?? '';
  const runner = script === 'test' ? 'npm test --' : 'vitest run';
  const command = script.startsWith('test:')
    ? `npm run ${script}`
    : `${runner} ${relative(root, file)}`;
  runScript('scripts/installTools.js', command);
  runScript('scripts/build.js', '--package');
}
