/** Compares cycles of imports with Node's own ES modules. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { SourceTree, tsconfig } from './sourceTree.ts';

type Modules = Readonly<Record<string, string>>;

/** `index` runs while `a` is still loading. */
const cycle = (index: string, a: string, result = 'Object.entries(index)'): Modules => ({
  main: `import './a.js'; import * as index from './index.js'; export const result = ${result};`,
  index,
  a: `import './index.js'; ${a}`,
});

const changed = '[index.x, index.change(), index.x]';

const programs: Readonly<Record<string, Modules>> = {
  'a default import': cycle(
    `import x from './a.js'; export { x, x as y, x as default, x as 'a b' };`,
    `export default 1;`,
  ),
  'a named import': cycle(
    `export { z as default, w }; import { x as z, default as w } from './a.js';`,
    `export const x = 1; export default 2;`,
  ),
  'a namespace': cycle(
    `import x, * as z from './a.js'; export { z, x }; export * as y from './a.js';`,
    `export const z = 1, b = 2; export default 3;`,
  ),
  'an export from': cycle(
    `export { default, default as z, x as y } from './a.js';`,
    `export const x = 1; export default 2;`,
  ),
  'stars of stars': {
    ...cycle(`export * from './a.js'; export const m = 0;`, `export * from './b.js';`),
    b: `export * from './index.js'; export const z = 1, m = 2, b = 3; export default 4;`,
  },
  'a name that returns to its index': {
    ...cycle(`export * from './b.js'; export * from './a.js';`, `export { x } from './index.js';`),
    b: `export const x = 1;`,
  },
  'nested index files': {
    main: `import { twice, limit } from './index.js'; export const result = [twice, limit];`,
    index: `export * from './models.js';`,
    models: `export * from './base.js'; export * from './user.js';`,
    base: `export const limit = 3;`,
    user: `import { limit } from './index.js'; export const twice = 2 * limit;`,
  },
  'a name that returns through two index files': {
    main: `import { x } from './index.js'; export const result = x;`,
    index: `export * from './models.js'; export * from './base.js';`,
    models: `export * from './user.js';`,
    base: `export const x = 3;`,
    user: `export { x } from './index.js';`,
  },
  'a reassigned default': cycle(
    `import x, { change } from './a.js'; export { x, change };`,
    `let x = 1; export { x as default }; export function change() { [x] = [5]; return x++; }`,
    changed,
  ),
  'a default expression, which is a copy': cycle(
    `import x, { change } from './a.js'; export { x, change };`,
    `let x = 1; export default x; export const change = () => (x = 2);`,
    changed,
  ),
  'a reassigned function': cycle(
    `export * from './a.js';`,
    `export function x() {} export const change = () => (x = 2);`,
    changed,
  ),
  'hoisted functions that are called early': {
    ...cycle(
      `export * from './b.js'; import f from './a.js'; export { f }; export * from './a.js';`,
      `export default function () { return 1; } export function g() { return 2; }`,
    ),
    b: `import { f, g } from './index.js'; export const early = [f(), g()];`,
  },
};

const withExtension = (modules: Modules, extension: string): Modules =>
  Object.fromEntries(Object.entries(modules).map(([name, text]) => [name + extension, text]));

function resultInNode(modules: Modules): string {
  const files = { ...withExtension(modules, '.js'), 'package.json': { type: 'module' } };
  const script = `import('./main.js').then(({ result }) => console.log(JSON.stringify(result)))`;
  const { root } = new SourceTree(files);
  return execFileSync(process.execPath, ['-e', script], { cwd: root, encoding: 'utf8' }).trim();
}

it.each(Object.entries(programs))('links %s as Node does', async (_, modules) => {
  const expected = resultInNode(modules);
  const typed = withExtension(modules, '.ts');
  const requiring = { 'entry.ts': `export const { result } = require('./main.ts');` };
  const trees = {
    typescript: new SourceTree(typed),
    javascript: new SourceTree(withExtension(modules, '.js'), 'main.js'),
    required: new SourceTree({ ...typed, ...requiring }, 'entry.ts'),
  };
  for (const [name, tree] of Object.entries(trees)) {
    expect(JSON.stringify(await tree.result()), name).toBe(expected);
    expect(JSON.stringify(await tree.result()), `${name}, cached`).toBe(expected);
  }
});

const reexportedDefault = (result: string): Modules =>
  withExtension(cycle(`import x from './a.js'; export { x };`, `export default 1;`, result), '.ts');

it('lets a binding replace a re-exported default', async () => {
  expect(await new SourceTree(reexportedDefault('(index.x = 2, index.x)')).result()).toBe(2);
});

it("lets Node's mock replace a re-exported default function", async () => {
  const tree = new SourceTree({
    'main.ts': `import { mock } from 'node:test'; import * as index from './index.js';
      mock.method(index, 'send', () => 2); export const result = index.send();`,
    'index.ts': `import send from './send.js'; export { send };`,
    'send.ts': 'export default () => 1;',
  });
  expect(await tree.result()).toBe(2);
});

it.each([
  [{ module: 'commonjs' }, undefined],
  [{ module: 'commonjs', noEmit: true }, 1],
])('loses a default only where the build of tsc does: %j', async (options, expected) => {
  const tree = new SourceTree({ ...reexportedDefault('index.x'), ...tsconfig(options) });
  expect(await tree.result()).toBe(expected);
});
