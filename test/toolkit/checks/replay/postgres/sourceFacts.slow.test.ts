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
    'clients.ts': `import pg from 'pg'; import Redis from 'ioredis';
      export const pool = new pg.Pool();
      export const cache = new Redis();
      export default class Audit { client = pool; }`,
    'index.ts': "export * from './clients.ts'; export { default as Audit } from './clients.ts';",
    'clients.cjs': `const { Pool } = require('pg');
      const pool = new Pool(), cache = new (require('ioredis'))();
      module.exports = { pool, cache };`,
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

const wrapsPostgres = (text: string): boolean => {
  const wrapped = text.replace(/WRAP\((.*?)\);/, 'runtime.interleave($1, { external: true });');
  return readSourceFacts([writeEntry(`${header} ${wrapped}`)]).externalFiles().length > 0;
};

it.each([
  "import { pool, cache } from './index.ts'; WRAP(STORE);",
  "import * as clients from './clients.ts'; WRAP(clients.STORE);",
  "import { pool, cache } from './clients.ts'; WRAP({ get: (key) => STORE.get(key) });",
  "import { pool, cache } from './clients.ts'; let shared; shared ??= STORE; WRAP({ shared });",
  "import { pool, cache } from './clients.ts'; function wrap(store) { WRAP(store); } wrap(STORE);",
  "import * as all from './clients.ts'; const open = async () => ({ pool: all.pool, cache: all.cache }); const { pool, cache } = await open(); WRAP(STORE);",
  "import { pool, cache } from './clients.cjs'; WRAP(STORE);",
])('tells an external pool from an external cache in %s', (text) => {
  expect(wrapsPostgres(text.replace('STORE', 'pool'))).toBe(true);
  expect(wrapsPostgres(text.replace('STORE', 'cache'))).toBe(false);
});

it.each([
  "import { Audit } from './index.ts'; WRAP(new Audit());",
  "const { pool } = await import('./clients.ts'); WRAP(pool);",
])('finds an external pool in %s', (text) => expect(wrapsPostgres(text)).toBe(true));
