/** A check that fails drops its gaps, so the warnings that restated them must be shown instead. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { cacheFolder } from '../../../../conformance/base/cache/cache.ts';
import { hasJava } from '../../tlcPresent.ts';
import { oneThread, toyFiles, toyModel, ToyProject } from '../../toyProject.ts';

async function outputOfFailure(files: Record<string, string | object>): Promise<string> {
  const project = new ToyProject({ ...oneThread, ...files }, cacheFolder(process.env));
  onTestFinished(() => project.remove());
  const { exitCode, stdout, stderr } = await project.run(['verify']);
  expect(exitCode, stdout + stderr).toBe(1);
  return stdout;
}

describe.skipIf(!hasJava)('verify, after a failure,', () => {
  it('shows the warnings of a simulated model', async () => {
    const simulate = { num: 2, depth: 7, seed: 1 };
    const row = { ...toyModel, mode: 'simulate', simulate, expect: { verdict: 'ok' } };
    const output = await outputOfFailure({
      'specs/models.json': { models: [row] },
      'specs/MCRegister.cfg': 'SPECIFICATION Spec\nCONSTANTS Clients = {"c1", "c2"}\n',
      'src/register.ts': toyFiles['src/register.ts'].replace(', value: c }', ' }'),
    });
    expect(output).toMatch(/warning: .*the cfg names no property/);
  });

  it('shows what the generated models leave unchecked', { tags: 'full' }, async () => {
    const vary = { Clients: ['{"c1"}', '{"c1", "c2"}'] };
    const entry = { name: 'Mixed', module: 'MCRegister', cfg: 'MCRegister.cfg', vary };
    const output = await outputOfFailure({
      'bisim.config.ts': "export default { specDirectories: [{ specs: 'specs' }], parallel: 1 };",
      'specs/models.json': { models: [], combinations: [entry] },
      'specs/MCRegister.tla': toyFiles['specs/MCRegister.tla'].replace(
        '====',
        'OnlyFirst == value # "c2"\nWritten == <>(value # "none")\n====',
      ),
      'specs/MCRegister.cfg':
        'SPECIFICATION Spec\nCONSTANTS Clients = {"c1"}\nINVARIANT OnlyFirst\nPROPERTY Written\n',
    });
    expect(output).toMatch(/warning: .*do not check the liveness of Written/);
  });
});
