/** An import is guarded if its binding may have a scratch database. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  mayBeginScratchCode,
  mayDeclareScratch,
} from '../../../../../conformance/base/userCode/scratchImport.ts';

const header = "import { scratchDatabase } from 'bisim/postgres';";

/** Returns the path of a file with this text, beside some modules that it may import. */
function writeEntry(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-sources-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = {
    'entry.ts': text,
    'app.ts': '',
    'other.ts': '',
    'kit.ts': "export * from 'bisim/postgres';",
    'shared.ts': `${header} import './app.ts'; export const db = scratchDatabase({}); export type Db = typeof db;`,
    'helpers.ts': `${header} export const open = (fake) => fake ?? scratchDatabase({});`,
  };
  for (const [name, source] of Object.entries(files)) writeFileSync(join(folder, name), source);
  return join(folder, 'entry.ts');
}

it.each([
  [true, "import { scratchDatabase as open } from 'bisim/postgres'; open({});"],
  [true, "import { db } from './shared.ts'; use(db);"],
  [true, "await import('./shared.ts');"],
  [true, "if (wanted) await import('./shared.ts');"],
  [true, "import { open } from './helpers.ts'; open();"],
  [true, "import { scratchDatabase } from './kit.ts'; scratchDatabase({});"],
  [false, "import './kit.ts';"],
  [false, "import type { Db } from './shared.ts'; let db: Db;"],
  [false, "// import './shared.ts';"],
  [false, "import { scratchDatabase } from './other.ts'; scratchDatabase();"],
])('a scratch database is possible (%s) in %s', (isPossible, text) => {
  expect(mayDeclareScratch(writeEntry(text))).toBe(isPossible);
});

it.each([
  ['app.ts', true],
  ['other.ts', false],
])('a config that imports %s is guarded: %s', (name, isGuarded) => {
  const config = writeEntry(`import './${name}'; export default { binding: 'shared.ts' };`);
  expect(mayBeginScratchCode(config)).toBe(isGuarded);
});
