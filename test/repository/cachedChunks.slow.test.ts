/** Bundles small programs with the plugin that turns chunks into scripts, and runs them. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { ToyProject } from '../toolkit/toyProject.ts';

const root = join(import.meta.dirname, '../..');
const padding = `export const padding = '${'x'.repeat(50_000)}';`;

/** Prints what the function `main` of main.js returns. */
function bundleAndRun(files: Record<string, string>) {
  const project = new ToyProject(files);
  onTestFinished(() => project.remove());
  const dir = join(project.root, 'out');
  const input = {
    main: join(project.root, 'main.js'),
    loader: 'dist/conformance/base/cache/codeCache.js',
  };
  const script = `
    import { build } from 'rolldown';
    import { cachedChunks } from './scripts/build/cachedChunks.js';
    const minify = { compress: false, mangle: false };
    const plugins = [cachedChunks({ loader: 'loader.js', uncached: /^$/, minify })];
    await build({ ...${JSON.stringify({ input, platform: 'node', output: { dir } })}, plugins });
    const { main } = await import(${JSON.stringify(pathToFileURL(join(dir, 'main.js')))});
    console.log(JSON.stringify(await main()));`;
  return execa(process.execPath, ['--input-type=module', '-e', script], {
    cwd: root,
    env: { BISIM_CACHE: join(project.root, 'own cache') },
  });
}

it('keeps the meaning of a module in its script', async () => {
  const { stdout } = await bundleAndRun({
    'later.js': "export const word = 'later';",
    'main.js': `${padding}
      import os, { hostname } from 'node:os';
      import { syncBuiltinESMExports } from 'node:module';
      export async function main() {
        os.hostname = () => 'replaced';
        const isReplacedEarly = hostname() === 'replaced';
        syncBuiltinESMExports();
        return {
          isReplacedEarly,
          host: hostname(),
          shadowed: ['local'].map((hostname) => ({ hostname })),
          isStrict: this === undefined,
          frame: new Error().stack.split('\\n')[1],
          url: import.meta.url,
          text: 'import(import.meta) …',
          word: (await import('./later.js')).word,
        };
      }`,
  });
  expect(JSON.parse(stdout)).toEqual({
    isReplacedEarly: false,
    host: 'replaced',
    shadowed: [{ hostname: 'local' }],
    isStrict: true,
    frame: expect.stringContaining('main-script.js'),
    url: expect.stringMatching(/out\/main\.js$/),
    text: 'import(import.meta) …',
    word: 'later',
  });
});

it('fails the build on an exported variable, whose changes would be lost', async () => {
  const main = `${padding} export let count = 0; export const main = () => count++;`;
  await expect(bundleAndRun({ 'main.js': main })).rejects.toThrow('exports the variable count');
});
