/** Tests what importing the package does to the user's own process. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { installation, repository } from '../released/unpack.ts';

const cwd = installation();
const manifest = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')) as {
  exports: object;
};
const entries = Object.keys(manifest.exports)
  .filter((path) => !path.endsWith('.json') && !path.includes('*'))
  .map((path) => path.replace('.', 'bisim'));

it('patches nothing when any entry point is imported', async () => {
  const script = `import { createRequire } from 'node:module';
    const require = createRequire(import.meta.url);
    const modules = ['net', 'tls', 'dgram', 'http', 'https', 'child_process', 'worker_threads', 'events', 'timers', 'crypto', 'fs'];
    const holders = { globalThis, process, Date, Math, Error, Promise, ...Object.fromEntries(modules.map((name) => [name, require(name)])) };
    const functionsOf = (name, holder) => Object.entries(Object.getOwnPropertyDescriptors(holder))
      .filter(([, { value }]) => typeof value === 'function').map(([key, { value }]) => [name + '.' + key, value]);
    const read = () => new Map(Object.entries(holders).flatMap((each) => functionsOf(...each))
      .flatMap(([name, value]) => [[name, value], ...functionsOf(name, value.prototype ?? {})]));
    const before = read();
    for (const entry of ${JSON.stringify(entries)}) await import(entry);
    const after = read();
    const changed = [...before.keys()].filter((name) => after.get(name) !== before.get(name));
    // Node gives a promise an id only while an async hook is enabled.
    if (Object.getOwnPropertySymbols(Promise.resolve()).length > 0) changed.push('async hooks');
    console.log(changed.join());`;
  writeFileSync(join(cwd, 'imports.mjs'), script);
  expect((await execa(process.execPath, ['imports.mjs'], { cwd })).stdout).toBe('');
});

it.each([
  ['postgres', 'scratchDatabase'],
  ['dynamodb', 'scratchTables'],
])('refuses a scratch store of bisim/%s, and gives the line to write', async (entry, name) => {
  writeFileSync(join(cwd, 'shop.mjs'), `import { ${name} } from 'bisim/${entry}';\n${name}({});`);
  const { stderr } = await execa(process.execPath, ['shop.mjs'], { cwd, reject: false });
  expect(stderr).toContain(`${name} at shop.mjs:2 works only in Bisim's own process`);
  expect(stderr).toContain("conformanceSuite('./shop.mjs')");
});

it('says what to write in place of the option `here`', async () => {
  const script =
    "import { replayBinding } from 'bisim'; await replayBinding('a.js', { here: true })";
  writeFileSync(join(cwd, 'here.mjs'), script);
  const { stderr } = await execa(process.execPath, ['here.mjs'], { cwd, reject: false });
  expect(stderr).toContain('has no option `here`: remove it');
});
