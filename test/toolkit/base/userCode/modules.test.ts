import { describe, expect, it } from 'vitest';
import { ParseError } from '../../../../conformance/base/userCode/compiler/parseError.ts';
import { SourceTree, tsconfig, type Files } from './sourceTree.ts';

/** Each has the result 1, although some builds refuse it. */
const lenientPrograms: Readonly<Record<string, Files>> = {
  'a cycle that calls a hoisted function': {
    'main.ts': `import { b } from './b'; export function a() { return 1 } export const result = b;`,
    'b.ts': `import { a } from './main.js'; export const b = a();`,
  },
  'a cycle that reads a constant too early': {
    'main.ts': `import { b } from './b.ts'; export const a = 2; export const result = b;`,
    'b.ts': `import { a } from './main'; export const b = a ?? 1;`,
  },
  'a cycle through an index': {
    'main.ts': `import { a } from './a'; import { b } from './b'; export { a, b as result };`,
    'a.ts': `export const a = 1;`,
    'b.ts': `import { a } from './main'; export const b = a;`,
  },
  'a replaced export': {
    'main.ts': `import * as a from './a'; import { f } from './a'; a.f = () => 1; export const result = f();`,
    'a.ts': `export function f() { return 2 }`,
  },
  'top-level await': {
    'main.ts': `export * from './a';`,
    'a.ts': `export const result = await (await import('./b')).default;`,
    'b.ts': `export default Promise.resolve(1);`,
  },
  'a name that is used above its import': {
    'main.ts': `export const result: A = a; import { a } from './a'; import { A } from 'types';`,
    'a.ts': `export const a = 1;`,
  },
  'a function that uses a name above its import': {
    'main.ts': `const read = () => a; export const result = read(); import { a } from './a';`,
    'a.ts': `export const a = 1;`,
  },
  'JSON with a key default': {
    'main.ts': `import limits from './limits.json'; export const result = limits.default;`,
    'limits.json': { default: 1 },
  },
  'JSON that holds only a number': {
    'main.ts': `import limit from './limit.json'; export const result = limit;`,
    'limit.json': '1',
  },
  'variables with the names of CommonJS': {
    'main.ts': `import { createRequire } from 'node:module';
      const require = createRequire(import.meta.url), __dirname = import.meta.dirname;
      const exports = { module: require(__dirname + '/a.json') }, { module } = exports;
      export const result = module.a;`,
    'a.json': { a: 1 },
  },
  'require beside import': {
    'main.ts': `import a from './a.json' with { type: 'json' }; export const result = a.a * require('./b').b;`,
    'a.json': { a: 1 },
    'b.ts': `import c = require('./c'); export const b = c;`,
    'c.ts': `export = 1;`,
  },
  'comments that the compiler treats specially': {
    'main.ts': `#!/usr/bin/env node\n/// <reference types="node" />\n/*! a\n// b */\n\nexport const result = 1; // c`,
  },
  'namespaces and enums beside import.meta': {
    'main.ts': `export const enum E { A = 1 } export namespace N { export const a = import.meta.url && E.A }
      export class C { url = import.meta.url; constructor(readonly a: number) {} }
      export const result = new C(N.a).a;`,
  },
  'a frozen CommonJS export with a key default': {
    'main.ts': `import sizes from './sizes.cjs'; export const result = sizes.default;`,
    'sizes.cjs': `module.exports = Object.freeze({ default: 1 });`,
  },
  'a CommonJS export that has a method then': {
    'main.ts': `import app from './app.cjs'; export const result = app.port;`,
    'app.cjs': `const app = { port: 1, then: (done) => done(2) }; module.exports = app;`,
  },
};

describe.each([
  ['no tsconfig', {}],
  ['a CommonJS tsconfig', tsconfig({ module: 'commonjs' })],
])('with %s', (_, config) => {
  it.each(Object.entries(lenientPrograms))('%s loads', async (_name, files) => {
    expect(await new SourceTree({ ...config, ...files }).result()).toBe(1);
  });
});

it('keeps the text of literals, and the lines of stack frames', async () => {
  const source = [
    'interface Erased {',
    '}',
    'export const text = `a',
    '  ${"b\\',
    'c\u2028"}\r',
    '`;',
    'export const result = Array.of(',
    '  text,',
    '  line(),',
    '  line(),',
    ');',
    'export function line() { return new Error().stack.split("\\n")[2].split(":").at(-2) }',
  ];
  const tree = new SourceTree({ 'main.ts': source.join('\n') });
  // JavaScript also ends a line at U+2028.
  expect(await tree.result()).toEqual(['a\n  bc\u2028\n', '10', '11']);
});

it.each(['const = 1;', 'let a; let a;', 'break;', '@sealed function f() {}'])(
  'reports a syntax error with its line: %s',
  async (line) => {
    const tree = new SourceTree({ 'main.ts': `import './a';`, 'a.ts': `\n\n${line}` });
    await expect(tree.result()).rejects.toMatchObject({
      cause: expect.any(ParseError),
      message: expect.stringContaining(`${tree.path('a.ts')}:3:`),
    });
  },
);

describe('an import', () => {
  const esModules = { 'package.json': { type: 'module' } };

  it.each([
    ['CommonJS', {}, ['function', 1, 1]],
    ['an ES module', esModules, ['object', 0, undefined]],
  ])('of CommonJS behaves as it does in %s', async (_, manifest, expected) => {
    const tree = new SourceTree({
      ...manifest,
      ...tsconfig({ module: 'nodenext' }),
      'node_modules/counter/package.json': {},
      'node_modules/counter/index.js': `exports.__esModule = true; exports.count = 0;
        exports.add = exports.default = () => exports.count++; exports['hid' + 'den'] = 1;`,
      'main.ts': `import main, { add, count, hidden } from 'counter';
        add(); export const result = [typeof main, count, hidden];`,
    });
    expect(await tree.result()).toEqual(expected);
  });

  it.each([
    ['main.ts', 'const result = lib()', 1],
    ['main.ts', 'const result = (lib as any).default()', 1],
    ['main.ts', 'const all = lib as any, result = all.two', 2],
    ['main.ts', `const result = (await import('lib')).default.default()`, 1],
    ['main.ts', `const { default: all } = await import('lib'), result = all.two`, 2],
    ['main.ts', `const result = names.default.two; import * as names from 'lib'`, 2],
    ['src/test/helper.ts', 'const result = lib.two', 2],
    ['helper.ts', 'const { two: result } = lib', 2],
    ['src/built.ts', 'const result = lib.two', undefined],
  ])(
    'of a default gives all exports only outside the build: %s, %s',
    async (file, use, expected) => {
      const tree = new SourceTree({
        'tsconfig.json': { compilerOptions: { module: 'commonjs' }, include: ['src', 'main.ts'] },
        'node_modules/lib/index.js': `exports.__esModule = true; exports.default = () => 1; exports.two = 2;`,
        'main.ts': `export * from './${file}';`,
        [file]: `import lib from 'lib'; export ${use};`,
      });
      expect([await tree.result(), await tree.resultOfCopy()]).toEqual([expected, expected]);
    },
  );

  it('of a function as a namespace can be called in CommonJS', async () => {
    const tree = new SourceTree({
      ...tsconfig({ module: 'commonjs' }),
      'one.js': `module.exports = () => 1;`,
      'main.ts': `import * as one from './one'; import * as Emitter from 'events';
        export const result = [one(), new Emitter().listenerCount('a')];`,
    });
    expect(await tree.result()).toEqual([1, 0]);
  });

  it.each([
    ['in its place in CommonJS', {}, ['main', 'late']],
    ['first in an ES module', esModules, ['late', 'main']],
  ])('runs %s', async (_, manifest, expected) => {
    const tree = new SourceTree({
      ...manifest,
      ...tsconfig({ module: 'nodenext' }),
      'log.ts': `export const log = [];`,
      'late.ts': `import { log } from './log.js'; log.push('late');`,
      'main.ts': `export * from './app.js';`,
      'app.ts': `import { log } from './log.js'; log.push('main'); import './late.js'; export const result = log;`,
    });
    expect(await tree.result()).toEqual(expected);
  });
});

it('erases a type that is exported from a declaration file', async () => {
  const tree = new SourceTree({
    'main.ts': `export { Id } from './id'; export { result } from './one.js';`,
    'id.d.ts': 'export type Id = number;',
    'one.d.ts': 'export const result: number;',
    'one.js': 'exports.result = 1;',
  });
  expect([await tree.result(), await tree.resultOfCopy()]).toEqual([1, 1]);
});

it('runs unused imports under verbatimModuleSyntax, except those of the entry', async () => {
  const tree = new SourceTree({
    ...tsconfig({ verbatimModuleSyntax: true }),
    'main.ts': `import { type T } from 'only-types'; import './a'; export { log as result } from './log';`,
    'a.ts': `import { type B } from './b';`,
    'b.ts': `import { log } from './log'; log.push('b'); export type B = 1;`,
    'log.ts': 'export const log = [];',
  });
  expect(await tree.result()).toEqual(['b']);
});
