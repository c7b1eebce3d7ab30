/** Tests the gaps for files of a project that look checked, but are not. */
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { nestedCfgs } from '../../../../conformance/project/config/nestedCfgs.ts';
import {
  repeatedBindingKeyGaps,
  repeatedKeyGaps,
} from '../../../../conformance/project/config/repeatedKeys.ts';
import { codeClosure } from '../../../../conformance/base/userCode/codeClosure.ts';
import { ToyProject } from '../../toyProject.ts';

const cfg = 'INIT Init\nNEXT Next\n';
const project = new ToyProject({
  'keys.ts': `export default {
    specDirectories: [{ specs: 'a' }, { specs: '{ specs: 1, specs: 2 }' }], // specDirectories: [],
    seed: isLong ? seed : pick((seed: number, specDirectories: number) => 1),
    "specDirectories": [],
  };`,
  'twice.ts':
    'function f(a,): void {}\n{ function g(a,): void {} function h(a,): void {} }\nexport const actions = { On: f, On: f };',
  'models/Top.cfg': cfg,
  'models/more/Few.cfg': cfg,
  'models/more/setup.cfg': '[metadata]\n',
  'models/other/Own.cfg': cfg,
});
afterAll(() => project.remove());

it('finds a key only if one object has it twice', () => {
  expect(repeatedKeyGaps(join(project.root, 'keys.ts'))).toMatchObject([
    { id: 'repeated-key', name: 'specDirectories', location: { line: 4 } },
  ]);
});

it("finds a repeated action in a binding's file, and takes no return type for a key", () => {
  const closure = codeClosure(join(project.root, 'twice.ts'));
  expect(repeatedBindingKeyGaps(closure)).toMatchObject([{ id: 'repeated-key', name: 'On' }]);
  expect(repeatedBindingKeyGaps({ ...closure, files: [] })).toEqual([]);
});

it('finds the cfgs of models in subdirectories that are not spec directories', () => {
  const folder = join(project.root, 'models');
  expect(nestedCfgs(folder, [join(folder, 'other')])).toEqual([join(folder, 'more', 'Few.cfg')]);
});
