/** Tests which bindings `verify` loads. A binding that must stay unloaded throws if it is loaded. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../../../conformance/config.ts';
import { loadSelected } from '../../../../conformance/suites/verify/loadSelected.ts';
import { directoryFindings } from '../../../../conformance/suites/verify/projectFindings.ts';
import type { SelectionOptions } from '../../../../conformance/suites/verify/selection.ts';
import { toyFiles, toyModel, ToyProject } from '../../toyProject.ts';

const throwing = "throw new Error('it was loaded');";

function configWith(binding: string, fields = {}) {
  const specDirectories = [
    { specs: 'specs', binding: 'test/register.ts' },
    { specs: 'other', binding },
  ];
  const config = { specDirectories, libraries: ['specs'], ...fields };
  return { 'bisim.config.ts': `export default ${JSON.stringify(config)};` };
}

async function load(request: Partial<SelectionOptions>, files = {}) {
  const toy = new ToyProject({
    ...configWith('other/binding.ts'),
    'specs/models.json': { models: [{ ...toyModel, tier: 'first' }], mutants: 'mutants.json' },
    'other/Other.tla': '---- MODULE Other ----\nEXTENDS Register\n====\n',
    'other/Other.cfg': toyFiles['specs/MCRegister.cfg'],
    'other/models.json': { models: [{ ...toyModel, model: 'Other', cfg: 'Other.cfg' }] },
    'other/binding.ts': throwing,
    ...files,
  });
  onTestFinished(() => toy.remove());
  const cache = join(toy.cache, 'transpiled');
  const config = await loadConfig(join(toy.root, 'bisim.config.ts'), cache);
  return loadSelected(config, { tier: 'fast', ...request }, cache);
}

it.each([{ only: ['MCRegister'] }, { tier: 'first' }, { shard: { index: 0, count: 2 } }] as const)(
  'loads no binding of a spec directory that %j leaves out',
  async (request) => {
    const { models, mutants } = await load(request);
    expect(models.map(({ bound }) => bound)).toEqual([['Answer', 'Apply', 'Invoke'], undefined]);
    expect(mutants.map(({ model }) => model)).toEqual([models[0], models[0]]);
  },
);

it('loads the bindings of every selected directory', async () => {
  await expect(load({})).rejects.toThrow('it was loaded');
});

it('rejects a misspelt name before it loads any binding', async () => {
  const loading = load({ only: ['MCRegistr'] }, { 'test/register.ts': throwing });
  await expect(loading).rejects.toThrow('--only MCRegistr matches no model');
});

it('rejects a missing binding, although it is not selected', async () => {
  await expect(load({ tier: 'first' }, configWith('none.ts'))).rejects.toThrow('is no binding');
});

it('knows all models of a binding that two directories share', async () => {
  const { models } = await load({ tier: 'first' }, configWith('test/register.ts'));
  expect(models[1]!.binding).toEqual(models[0]!.binding);
});

it("does not call a binding unlisted if an omitted directory's binding imports it", async () => {
  const project = await load(
    { tier: 'first' },
    {
      'test/shared.ts': `// defineBinding(\n${toyFiles['test/register.ts']}`,
      'other/binding.ts': "export { register } from '../test/shared.ts';",
    },
  );
  const run = { project, models: [], tier: 'first' } as const;
  expect(directoryFindings(project.directories[0]!, run).gaps).toEqual([]);
});
