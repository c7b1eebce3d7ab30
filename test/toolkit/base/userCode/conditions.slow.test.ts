/** Compares the loader with Node, in processes that have conditions. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { SourceTree } from './sourceTree.ts';

const dist = join(import.meta.dirname, '../../../../dist');
const loader = pathToFileURL(join(dist, 'conformance/base/userCode/loadModule.js')).href;
const source = `import exported from 'limits';
import imported from '#limits';
import { required } from './required.cjs';
export const result = [exported, imported, (await import('limits')).default, ...required];`;
const targets = (folder: string) => ({
  'my own': { import: `${folder}/import.cjs`, require: `${folder}/require.cjs` },
  default: `${folder}/build.cjs`,
});
const versions = ['import', 'require', 'build'].map((name) => [
  `limits/${name}.cjs`,
  `module.exports = '${name}';`,
]);

it.for([
  { flags: ['-C', 'my own'], variable: '' },
  { flags: [], variable: '--no-warnings --conditions="my own"' },
])('resolves as Node does with %j', async ({ flags, variable }) => {
  const required = "exports.required = [require('limits'), require('#limits')];";
  const tree = new SourceTree({
    ...Object.fromEntries(versions),
    'package.json': { imports: { '#limits': targets('./limits') } },
    'limits/package.json': { exports: targets('.') },
    'main.mjs': source,
    'required.cjs': required,
    'main.ts': source.replace('.cjs', '.cts'),
    'required.cts': required,
    'print.mjs': `import { loadModule } from '${loader}';
      const modules = [await import('./main.mjs'), await loadModule(process.argv[2])];
      console.log(modules.map(({ result }) => result.join(' ')).join('\\n'));`,
  });
  tree.link('node_modules/limits', 'limits');
  const args = [...flags, tree.path('print.mjs'), tree.path('main.ts')];
  const { stdout } = await execa(process.execPath, args, { env: { NODE_OPTIONS: variable } });
  const [ofNode, ofLoader] = stdout.split('\n');
  expect(ofNode).toBe('import import import require require');
  expect(ofLoader).toBe(ofNode);
});

it("does not run a package's default if the file of a condition is missing", async () => {
  const tree = new SourceTree({
    'node_modules/limits/package.json': { exports: { mine: './gone.js', default: './build.js' } },
    'node_modules/limits/build.js': 'exports.limit = 3;',
    'main.ts': "export { limit } from 'limits';",
    'load.mjs': `await (await import('${loader}')).loadModule(process.argv[2]);`,
  });
  const args = ['-C', 'mine', tree.path('load.mjs'), tree.path('main.ts')];
  await expect(execa(process.execPath, args)).rejects.toThrow(/Cannot find module .*gone\.js/);
});
