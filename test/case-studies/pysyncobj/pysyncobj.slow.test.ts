/** The searches install PySyncObj from PyPI and take minutes, so `npm run case-studies` has them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { clusterBugs } from './study.ts';

const read = (path: string): string => readFileSync(join(import.meta.dirname, path), 'utf8');

it('drives PySyncObj with at most 120 lines', () => {
  expect(read('adapter.py').trimEnd().split('\n').length).toBeLessThanOrEqual(120);
});

it.each(clusterBugs)('lists $name in the README with its version and rule', (bug) => {
  const row = new RegExp(`^\\| \`${bug.name}\` +\\| ${bug.version} .*\`${bug.rule}\``, 'm');
  expect(read('README.md')).toMatch(row);
});
