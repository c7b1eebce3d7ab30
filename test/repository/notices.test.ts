// Every bundle, for Node or for the browser, takes its notices from `licenceText`.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';

const { licenceText } = (await import(
  join(import.meta.dirname, '../../scripts/rolldown.config.js')
)) as {
  licenceText: (moduleIds: readonly string[]) => string;
};

const root = mkdtempSync(join(tmpdir(), 'bisim-notices-'));
afterAll(() => rmSync(root, { recursive: true }));

/** Writes a package with one file, and returns the path of a module in it. */
function moduleIn(name: string, file: string, text: string): string {
  const folder = join(root, 'node_modules', name);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, file), text);
  return join(folder, 'lib/index.js');
}

it('names every inlined package, with or without a licence file', () => {
  const text = licenceText([
    moduleIn('filed', 'LICENSE.md', 'Its own terms'),
    moduleIn('@scope/bare', 'package.json', '{"license":"Apache-2.0","author":{"name":"Ann"}}'),
    moduleIn('filed/node_modules/nested', 'package.json', '{"license":"MIT"}'),
  ]);
  expect(text).toMatch(/^filed\s+Its own terms/m);
  expect(text).toMatch(/^@scope\/bare\s+Author: Ann/m);
  expect(text).toMatch(/^@scope\/bare\s+Apache License/m);
  expect(text).toMatch(/^nested\s+Licence: MIT/m);
});

it('refuses to inline a package that states no licence', () => {
  expect(() => licenceText([moduleIn('silent', 'package.json', '{}')])).toThrow('no licence');
});
