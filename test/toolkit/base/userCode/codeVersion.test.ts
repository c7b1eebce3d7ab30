/** Tests that the version of a binding's code follows every file that the code may load. */
import { readFileSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { codeClosure } from '../../../../conformance/base/userCode/codeClosure.ts';
import { codeVersion, isCurrent } from '../../../../conformance/base/userCode/codeVersion.ts';
import { ToyProject } from '../../toyProject.ts';

const project = new ToyProject();
afterAll(() => project.remove());

const pathOf = (name: string): string => join(project.root, name);
const hashOf = (name: string): string => codeVersion(project.root, codeClosure(pathOf(name))).hash;

describe('after an edit behind an import', () => {
  const manifest = (name: string, more = {}) =>
    JSON.stringify({ name, type: 'module', main: 'index.js', ...more });

  // The entry `forms/NAME.ts` reaches `edited`.
  it.each<[name: string, entry: string, edited: string, others?: Record<string, string>]>([
    ['comment', "export * from /* the code */ './comment/code.ts';", 'forms/comment/code.ts'],
    ['lazy', "export const load = () => import('./lazy/code.ts');", 'forms/lazy/code.ts'],
    ['escape', String.raw`export * from './escap\x65/code.ts';`, 'forms/escape/code.ts'],
    [
      'native',
      "export * from './native/outer.mjs';",
      'forms/native/code.mjs',
      { 'forms/native/outer.mjs': "export * from // the code\n './code.mjs';" },
    ],
    [
      'symlink',
      "export * from './outer.mjs';",
      'elsewhere/code.mjs',
      { 'elsewhere/outer.mjs': "export * from './code.mjs';", 'forms/code.mjs': '' },
    ],
    [
      'nested',
      "export * from './nested/outer.ts';",
      'forms/nested/node_modules/inner/index.js',
      {
        'forms/nested/outer.ts': "export * from 'outer';",
        'forms/nested/node_modules/outer/index.js': "export * from 'inner';",
        'forms/nested/node_modules/outer/package.json': manifest('outer', {
          dependencies: { inner: '1' },
        }),
        'forms/nested/node_modules/inner/package.json': manifest('inner'),
      },
    ],
  ])('the hash changes: %s', (name, entry, edited, others = {}) => {
    const path = `forms/${name}.ts`;
    project.write({ ...others, [path]: entry, [edited]: 'export const limit = 1;' });
    if (name === 'symlink') symlinkSync(pathOf('elsewhere/outer.mjs'), pathOf('forms/outer.mjs'));
    const before = hashOf(path);
    project.write({ [edited]: 'export const limit = 20;' });
    expect(hashOf(path)).not.toBe(before);
  });
});

it('follows an import to every file that it may mean', () => {
  const names = ['impl.cts', 'impl.js', 'impl.json', 'impl.mjs', 'impl.ts', 'impl/index.mts'];
  const paths = names.map((name) => `twins/${name}`);
  project.write(Object.fromEntries(paths.map((path) => [path, '1'])));
  project.write({ 'twins/main.ts': "import './impl';" });
  expect(codeClosure(pathOf('twins/main.ts')).files).toEqual(
    [...paths, 'twins/main.ts'].map(pathOf),
  );
});

it('is not current after an edit that was undone, even with the old time of modification', () => {
  project.write({ 'undone.ts': 'export const limit = 1;' });
  const path = pathOf('undone.ts');
  utimesSync(path, 1_000, 1_000);
  const closure = codeClosure(path);
  const version = codeVersion(project.root, closure);
  expect(isCurrent(project.root, closure, version)).toBe(true);

  const text = readFileSync(path);
  const { ctimeMs } = statSync(path);
  // The file system's clock advances in ticks.
  while (statSync(path).ctimeMs === ctimeMs) writeFileSync(path, 'export const limit = 2;');
  writeFileSync(path, text);
  utimesSync(path, 1_000, 1_000);
  expect(hashOf('undone.ts')).toBe(version.hash);
  expect(isCurrent(project.root, closure, version)).toBe(false);
});
