/** Tests that CommonJS code is followed, copied, mutated and judged as ES modules are. */
import { join, relative } from 'node:path';
import ts from 'typescript';
import { afterAll, expect, it } from 'vitest';
import { graphOf, labelsOf } from '../../../../bench/modelGraph.ts';
import { codeClosure } from '../../../../conformance/base/userCode/codeClosure.ts';
import { CodeJudge, createCodeTarget } from '../../../../conformance/suites/mutate/judge/code.ts';
import { codeEdits } from '../../../../conformance/suites/mutate/codeEdits.ts';
import { ToyProject } from '../../toyProject.ts';

const press = 'exports.press = (on) => ({ on: !on, clicks: 1 });';
const inPlace = 'exports.press = (light, on) => { light.on = on; light.isUsed = true; };';
const requiredFiles = {
  'app/lib/data.json': '1',
  'app/lib/folder/index.js': "require('../old.cjs');",
  'app/lib/index.js': `require("./folder"); require(\`./data\`); require /* why */ ('./packed');
    require.resolve('./resolved');
    exports.press = require('./press').press;`,
  'app/lib/old.cjs': "require('./index.js');",
  'app/lib/packed/inner/start.js': '',
  'app/lib/packed/package.json': '{"main":"inner/start"}',
  'app/lib/press.js': press,
  'app/lib/resolved.js': '',
};
// The code's root, `app`, has no package.json of its own.
const project = new ToyProject({
  ...requiredFiles,
  'package.json': '{}',
  'app/lib/unused.js': '',
  'app/light.ts': `import { press } from './lib';
    export const light = { name: 'light', spec: 'Light.tla', init: () => ({ on: false }),
      view: (s) => s, actions: { Press: (s) => ({ on: press(s.on).on }) } };`,
  'app/inPlace.cjs': inPlace,
  'app/copying.ts': `import { press } from './inPlace.cjs';
    const pressed = (copy) => { press(copy, !copy.on); return copy; };
    export const light = { name: 'light', spec: 'Light.tla', init: () => ({ on: false }),
      view: ({ on }) => ({ on }), actions: { Press: (s) => pressed({ ...s }) } };`,
});
const pathOf = (name: string): string => join(project.root, name);
const judge = new CodeJudge({ threads: 1, memoryMb: 256 });
afterAll(async () => {
  await judge.close();
  project.remove();
});

it('follows require to files, folders, JSON and the main file of a package.json', () => {
  const { files } = codeClosure(pathOf('app/light.ts'));
  expect(files.map((path) => relative(project.root, path))).toEqual([
    ...Object.keys(requiredFiles),
    'app/light.ts',
  ]);
});

const { signal } = new AbortController();

function targetOf(binding: string): ReturnType<typeof createCodeTarget> {
  const graph = graphOf({
    initial: [{ on: false }],
    labels: labelsOf('Press'),
    next: (state) => [{ on: state['on'] !== true }],
  });
  return createCodeTarget(graph, {
    facts: { constants: {}, parameterNames: { Press: [] }, boundedLeaves: false },
    root: pathOf('app'),
    temporaryRoot: project.temporary,
    closure: codeClosure(pathOf(binding)),
    timeoutMs: 60_000,
  });
}

it(
  'judges the mutants of a required file, including those that the binding hides',
  { tags: 'full', timeout: 120_000 },
  async () => {
    const target = targetOf('app/light.ts');
    const verdictOf = async (before: string, after: string): Promise<string> => {
      const [mutated, probed] = [press.replace(before, after), press.replace('!on', 'on.a.b')];
      const mutant = { file: pathOf('app/lib/press.js'), mutated, probed };
      return (await judge.judge({ target, mutant }, signal)).verdict;
    };

    await judge.assertCopyPasses({ target }, signal);
    expect(await verdictOf('!on', 'on')).toBe('killed');
    expect(await verdictOf('clicks: 1', 'clicks: 2')).toBe('hole');
    expect(await verdictOf('!on', '!!!on')).toBe('equivalent');
  },
);

it('does not call a mutant equivalent if it omits a hidden change to its argument', async () => {
  const replaced = (text: string): string => inPlace.replace('light.isUsed = true;', text);
  const mutant = {
    file: pathOf('app/inPlace.cjs'),
    mutated: replaced(''),
    probed: replaced('throw 1;'),
  };
  const { verdict } = await judge.judge({ target: targetOf('app/copying.ts'), mutant }, signal);
  expect(verdict).toBe('hole');
}, 120_000);

function mutatedParts(text: string): string[] {
  const edits = codeEdits('/f.js', text);
  return edits.map(({ start, end }) => text.slice(start, end));
}

it('mutates no directive, at the top of a file or of a function', () => {
  const text = `"use strict"; 'use client'; function f() { 'use strict'; g('x'); }`;
  expect(mutatedParts(text)).toEqual(["g('x');"]);
});

it('mutates nothing that the compiler writes for imports and exports', () => {
  const source = `import a from './a'; import * as b from './b'; import './c';
    export * from './d'; export { e } from './e'; export { a, b };
    export const limit = 3; export default function f() {}`;
  const compilerOptions = { module: ts.ModuleKind.CommonJS, esModuleInterop: true };
  expect(mutatedParts(ts.transpileModule(source, { compilerOptions }).outputText)).toEqual(['3']);
});

it('mutates the functions that are assigned to exports, and their own assignments', () => {
  const text = 'module.exports.reset = function () { exports.last = null; };';
  expect(mutatedParts(text)).toEqual(['exports.last = null;']);
});
