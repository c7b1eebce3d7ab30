import { describe, expect, it } from 'vitest';
import { codeVersion } from '../../../../conformance/base/userCode/codeVersion.ts';
import { assumedBuildGaps } from '../../../../conformance/project/config/assumedBuild.ts';
import { codeEdits } from '../../../../conformance/suites/mutate/codeEdits.ts';
import { SourceTree, tsconfig, type Files } from './sourceTree.ts';

const gapNames = (tree: SourceTree) => assumedBuildGaps(tree.closure()).map(({ name }) => name);
const hashOf = (tree: SourceTree) => codeVersion(tree.root, tree.closure()).hash;
const installed = (version: string): Files => ({
  'node_modules/typescript/package.json': { version },
});

const definesField = `class A { a!: number } export const result = 'a' in new A();`;

describe('a declared field', () => {
  it.each<[string, Files, boolean]>([
    ['no tsconfig', {}, true],
    ['ES2021', tsconfig({ target: 'ES2021' }), false],
    ['ES2022', tsconfig({ target: 'ES2022' }), true],
    ['the option', tsconfig({ target: 'esnext', useDefineForClassFields: false }), false],
    ['the defaults of TypeScript 5', { ...tsconfig({}), ...installed('5.9.2') }, false],
    [
      'nodenext in TypeScript 5',
      { ...tsconfig({ module: 'nodenext' }), ...installed('5.9.2') },
      true,
    ],
    ['the defaults of TypeScript 7', { ...tsconfig({}), ...installed('7.0.2') }, true],
    [
      'tsconfig.build.json',
      { ...tsconfig({}), 'tsconfig.build.json': { compilerOptions: { target: 'es2020' } } },
      false,
    ],
    [
      'tsconfig.json outside the build',
      { ...tsconfig({ target: 'es2020' }), 'tsconfig.build.json': { include: ['src'] } },
      false,
    ],
    [
      'the default after null',
      {
        'tsconfig.json': { compilerOptions: { target: null }, references: null },
        ...installed('5.9.2'),
      },
      false,
    ],
    [
      'a base in the style of Windows',
      {
        'tsconfig.json': { extends: '.\\bases\\old.json' },
        'bases/old.json': '\ufeff{ "compilerOptions": { "target": "es2020" } }\r\n',
      },
      false,
    ],
    ['an empty tsconfig', { 'tsconfig.json': '// nothing\n' }, true],
    [
      'the last of several bases',
      {
        'tsconfig.json': `\ufeff{ /* " */ "extends": ["./new", "@bases/old"], // why\n}`,
        'new.json': { compilerOptions: { target: 'es2022' } },
        'node_modules/@bases/old/tsconfig.json': { compilerOptions: { target: 'es2020' } },
      },
      false,
    ],
    [
      'the referenced project that includes it',
      {
        'tsconfig.json': { files: [], references: [{ path: './all.json' }] },
        'all.json': { files: [], references: [{ path: '.' }, { path: './app.json' }] },
        'app.json': { include: ['*.ts'], compilerOptions: { target: 'es2020' } },
      },
      false,
    ],
  ])('follows %s, also in a copy', async (_, files, isDefined) => {
    const tree = new SourceTree({ ...files, 'main.ts': definesField });
    expect([await tree.result(), await tree.resultOfCopy()]).toEqual([isDefined, isDefined]);
  });

  it("follows the entry's tsconfig in a folder that has none", async () => {
    const files = {
      'app/tsconfig.json': { compilerOptions: { target: 'es2020' } },
      'app/main.ts': `export * from '../shared';`,
      'shared.ts': definesField,
    };
    expect(await new SourceTree(files, 'app/main.ts').result()).toBe(false);
  });

  it('follows an edit of an extended tsconfig, which is watched and hashed', async () => {
    const tree = new SourceTree({
      'tsconfig.json': { extends: './base.json' },
      'base.json': {},
      'main.ts': definesField,
    });
    const hash = hashOf(tree);
    expect(await tree.result()).toBe(true);
    tree.write({ 'base.json': { compilerOptions: { target: 'es2020' } } });
    expect(await tree.result()).toBe(false);
    expect(hashOf(tree)).not.toBe(hash);
    expect(tree.closure().buildFiles).toContain(tree.path('base.json'));
  });
});

describe('a tsconfig', () => {
  const extending = { 'tsconfig.json': { extends: './base.json' } };

  it.each<[string, Files, string]>([
    ['is cut short', { 'tsconfig.json': '{ "compilerOptions": {' }, 'tsconfig.json'],
    ['is a list', { 'tsconfig.json': [] }, 'tsconfig.json'],
    [
      'has a base with a merge conflict',
      { ...extending, 'base.json': '{\n<<<<<<< HEAD\n}' },
      'base.json',
    ],
    ['extends itself', { ...extending, 'base.json': { extends: './tsconfig.json' } }, 'base.json'],
    ['has an unknown target', tsconfig({ target: 'es22' }), 'tsconfig.json'],
    ['has a string for a flag', tsconfig({ experimentalDecorators: 'false' }), 'tsconfig.json'],
    ['has malformed paths', tsconfig({ paths: { '@/*': './src/*' } }), 'tsconfig.json'],
  ])('that %s is an error that names the file', async (_, files, culprit) => {
    const tree = new SourceTree({ ...files, 'main.ts': definesField });
    await expect(tree.result()).rejects.toMatchObject({
      code: 'load-failed',
      message: expect.stringContaining(tree.path(culprit)),
    });
    expect(tree.closure().buildFiles).toContain(tree.path(culprit));
  });

  it.each(['@bases/gone', '../tsconfig.base.json', './.svelte-kit/tsconfig.json'])(
    'that extends the missing %s is a gap',
    async (base) => {
      const tree = new SourceTree({
        'tsconfig.json': { extends: base },
        'main.ts': definesField,
      });
      expect(await tree.result()).toBe(true);
      expect(gapNames(tree)).toEqual(['tsconfig.json']);
    },
  );

  it('chooses the factory of JSX', async () => {
    const tree = new SourceTree({
      ...tsconfig({ jsx: 'react-jsx', jsxImportSource: 'tags' }),
      'node_modules/tags/jsx-runtime.js': 'exports.jsx = (tag) => tag;',
      'main.ts': `export * from './view.js';`,
      'view.tsx': 'export const result = <p />;',
    });
    expect(await tree.result()).toBe('p');
  });
});

describe('a decorator', () => {
  it.each<[string, Files, string, string[]]>([
    ['standard', tsconfig({}), '@note a() {}', []],
    ['experimental', tsconfig({ experimentalDecorators: true }), '@note a() {}', []],
    ['experimental', {}, '@note a() {}', ['main.ts']],
    ['experimental', tsconfig({}), 'a(@note b) {}', ['main.ts']],
    ['standard', {}, '@note #a() {}', ['main.ts']],
  ])('is %s with %j on %s, and the gaps are %j', async (kind, files, member, gaps) => {
    const source = `export let result;
      function note(_, context) { result = context.kind ? 'standard' : 'experimental' }
      class A { ${member} }`;
    const tree = new SourceTree({ ...files, 'main.ts': source });
    expect(await tree.result()).toBe(kind);
    expect(gapNames(tree)).toEqual(gaps);
  });

  it.each([
    ['.swcrc', '{ "jsc": { "transform": { "legacyDecorator": true } } }', true],
    [
      'babel.config.js',
      `exports.plugins = [['@babel/proposal-decorators', { version: '2023-11' }]]`,
      false,
    ],
  ])('is a gap if %s contradicts the tsconfig', (name, text, isExperimental) => {
    const gapsWith = (experimentalDecorators: boolean) =>
      gapNames(
        new SourceTree({
          ...tsconfig({ experimentalDecorators }),
          [name]: text,
          'main.ts': '@note class A {}',
        }),
      );
    expect([gapsWith(isExperimental), gapsWith(!isExperimental)]).toEqual([[], [name]]);
  });

  it('is not assumed where a comment or a string has an at sign', () => {
    expect(gapNames(new SourceTree({ 'main.ts': '/** {@link a} */ const a = `\n@b`;' }))).toEqual(
      [],
    );
  });

  it('does not keep its class from being mutated', () => {
    const edits = codeEdits('/a.ts', 'export @sealed class A { @logged accessor a = 1 }');
    expect(edits).toMatchObject([{ operator: 'off-by-one', replacement: '2' }]);
  });

  it('records imported types as tsc does, and follows their edits', async () => {
    const tree = new SourceTree({
      ...tsconfig({ experimentalDecorators: true, emitDecoratorMetadata: true, baseUrl: '.' }),
      'node_modules/@types/web/index.d.ts': 'export interface Request { url: string }',
      'id.d.ts': 'export type Id = number;',
      'types.ts': `export type { Id } from 'id'; export enum State { On = 'on' } export class Owner {}
        const roles = ['a', 'b'] as const; export type Role = Exclude<(typeof roles)[number], 'a'>;`,
      'main.ts': `import { Id, Owner, Role, State } from './types'; import { Request } from 'web';
        export let result;
        const Reflect = { metadata: (_, types) => void (result = types.map(({ name }) => name)) };
        @((a) => a) class A {
          constructor(a: Id, b: State, c: Role, d: Owner, e: Request, f: Promise<Id>, g: Set<Id>) {}
        }`,
    });
    const others = ['String', 'String', 'Owner', 'Object', 'Promise', 'Set'];
    const hash = hashOf(tree);
    expect(await tree.result()).toEqual(['Number', ...others]);
    tree.write({ 'id.d.ts': 'export type Id = boolean;' });
    expect(await tree.resultOfCopy()).toEqual(['Boolean', ...others]);
    expect(hashOf(tree)).not.toBe(hash);
  });
});

const one = 'export const result = 1;';
const two = 'export const result = 2;';

describe('code behind an alias', () => {
  const paths = tsconfig({ paths: { '@/*': ['./missing/*', './src/*'] } });
  const solution = {
    'tsconfig.json': { files: [], references: [{ path: 'src' }] },
    'src/tsconfig.json': { compilerOptions: { paths: { '@/*': ['./*'] } } },
  };

  it.each<[string, Files]>([
    [`export * from '@/a.js';`, paths],
    [`export const { result } = await import('@/a');`, paths],
    [`export const { result } = require('@/a');`, paths],
    [`export * from 'src/a';`, tsconfig({ baseUrl: '.' })],
    [`export * from '@/a';`, solution],
    [`export * from '~/a';`, tsconfig({ paths: { '~/*': ['src/**/*', 'src/*'], '*/*': ['.'] } })],
    [`export * from '#a';`, { 'package.json': { imports: { '#a': './src/a.ts' } } }],
    [`export * from 'self';`, { 'package.json': { name: 'self', exports: './src/a.ts' } }],
  ])('is loaded, mutated and hashed: %s', async (main, files) => {
    const tree = new SourceTree({ ...files, 'main.ts': main, 'src/a.ts': one });
    const hash = hashOf(tree);
    expect(await tree.result()).toBe(1);
    expect(await tree.resultOfCopy({ 'src/a.ts': two })).toBe(2);
    tree.write({ 'src/a.ts': two });
    expect(hashOf(tree)).not.toBe(hash);
  });

  it('yields to an installed package, which is a gap', async () => {
    const tree = new SourceTree({
      ...tsconfig({ baseUrl: '.' }),
      'main.ts': `export * from 'config';`,
      'config.ts': two,
      'node_modules/config/index.js': 'exports.result = 1;',
    });
    expect(await tree.result()).toBe(1);
    expect(gapNames(tree)).toEqual(['tsconfig.json']);
  });
});

describe.each(['node_modules', 'app/node_modules'])('a workspace package in %s', (packages) => {
  function workspace(manifest: object, files: Files): SourceTree {
    const app = { 'app/main.ts': `export * from '@acme/lib';`, 'lib/package.json': manifest };
    const tree = new SourceTree({ ...app, ...files }, 'app/main.ts');
    tree.link(`${packages}/@acme/lib`, 'lib');
    return tree;
  }

  it.each<[string, object, Files]>([
    ['its exports', { exports: './a.ts' }, {}],
    ['an alias', { main: 'unbuilt.js' }, tsconfig({ paths: { '@acme/lib': ['./lib/a.ts'] } })],
    [
      'a condition',
      { exports: { source: './a.ts', default: './unbuilt.js' } },
      tsconfig({ customConditions: ['source'] }),
    ],
  ])('is mutated in the source that %s names', async (_, manifest, files) => {
    const tree = workspace(manifest, { ...files, 'lib/a.ts': one });
    expect(await tree.result()).toBe(1);
    expect(await tree.resultOfCopy({ 'lib/a.ts': two })).toBe(2);
    expect(gapNames(tree)).toEqual([]);
  });

  it('is mutated in its build, which still finds its other files', async () => {
    const files = {
      'lib/dist/index.js': `exports.result = require('./a') * require('../data/' + 'b.json');`,
      'lib/dist/a.js': 'module.exports = 1;',
      'lib/data/b.json': '10',
    };
    const tree = workspace({ main: 'dist/index.js' }, files);
    expect(await tree.resultOfCopy({ 'lib/dist/a.js': 'module.exports = 2;' })).toBe(20);
  });
});
