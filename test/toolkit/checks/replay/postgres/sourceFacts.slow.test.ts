/** An import is guarded only if its binding is certain to have a scratch database. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  entriesBegunBy,
  readSourceFacts,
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
    'shared.ts': `${header} import './app.ts'; export const db = scratchDatabase({}); export type Db = typeof db;`,
    'helpers.ts': `${header}
      export const always = () => scratchDatabase({});
      export function sometimes(fake) { if (fake) return fake; return scratchDatabase({}); }
      export const never = (n) => never(n);`,
  };
  for (const [name, source] of Object.entries(files)) writeFileSync(join(folder, name), source);
  return join(folder, 'entry.ts');
}

it.each([
  [true, "import { scratchDatabase as open } from 'bisim/postgres'; open({});"],
  [true, "import { db } from './shared.ts'; use(db);"],
  [true, "await import('./shared.ts');"],
  [true, "import { always } from './helpers.ts'; const db = always();"],
  [true, `${header} export default { start: () => (db ??= scratchDatabase({})) };`],
  [false, "import { Db } from './shared.ts'; let db: Db;"],
  [false, "// import './shared.ts';"],
  [false, "if (wanted) await import('./shared.ts');"],
  [false, "import { never, sometimes } from './helpers.ts'; never(sometimes({}));"],
  [false, `${header} const db = wanted && scratchDatabase({});`],
])('a scratch database is certain (%s) in %s', (isCertain, text) => {
  expect(readSourceFacts([writeEntry(text)]).hasScratch).toBe(isCertain);
});

it('finds the URL of the real database', () => {
  const entry = writeEntry(`${header} const url = 'postgres:///shop'; scratchDatabase({ url });`);
  expect(readSourceFacts([entry]).realUrls()).toContain('postgres:///shop');
});

it.each([
  ['app.ts', true],
  ['other.ts', false],
])('a config that imports %s is guarded: %s', (name, isGuarded) => {
  const config = writeEntry(`import './${name}'; export default { binding: 'shared.ts' };`);
  expect(readSourceFacts(entriesBegunBy(config)).hasScratch).toBe(isGuarded);
});
