/** Tests `verify --bail` through the built command, on the toy register. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { verifyReportSchema } from '../../../../conformance/results/schemas/verifyReport.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { oneThread, toyFiles, toyModel, ToyProject } from '../../toyProject.ts';

const [specMutant, codeMutant] = toyFiles['specs/mutants.json'];

async function verify(files: ConstructorParameters<typeof ToyProject>[0], ...flags: string[]) {
  const project = new ToyProject({ ...oneThread, ...files });
  onTestFinished(() => project.remove());
  const args = ['verify', '--bail', '--reporter', 'json=report.json', ...flags];
  const { stdout, stderr } = await project.run(args, { TLA2TOOLS_JAR: (await testJar()).path });
  expect(stdout, stderr).not.toBe('');
  const json: unknown = JSON.parse(readFileSync(join(project.root, 'report.json'), 'utf8'));
  return { project, stdout, report: verifyReportSchema.parse(json) };
}

describe.skipIf(!hasJava)('verify --bail', () => {
  it('runs everything if nothing fails', { tags: 'full' }, async () => {
    const { report } = await verify({});
    expect(report).toMatchObject({ exitCode: 0, mutants: { killed: 2 } });
    expect(report.bail).toBeUndefined();
  });

  it('stops a running TLC, and names the tasks that did not finish', async () => {
    const endless = { model: 'Endless', cfg: 'Endless.cfg', mode: 'check' };
    const files = {
      'src/register.ts': toyFiles['src/register.ts'].replace(', value: c }', ' }'),
      'specs/Endless.tla':
        "---- MODULE Endless ----\nEXTENDS Naturals\nVARIABLE n\nInit == n = <<0, 0>>\nNext == \\E i \\in 1..2 : n' = [n EXCEPT ![i] = @ + 1]\n====\n",
      'specs/Endless.cfg': 'INIT Init NEXT Next',
      'specs/models.json': { models: [toyModel, endless] },
    };
    const { project, report, stdout } = await verify(files, '--workers', '2', '--checker', 'tlc');
    expect(report).toMatchObject({
      exitCode: 1,
      models: [{ name: 'MCRegister', verdict: 'violation' }],
      bail: {
        after: 'MCRegister',
        unfinished: [{ name: 'Endless' }, { name: 'negative controls' }],
      },
    });
    expect(stdout).toMatch(/Not checked +because of --bail: Endless, negative controls/);
    const processes = await execa('pgrep', ['-f', `java .*${project.temporary}`], {
      reject: false,
    });
    expect(processes).toMatchObject({ exitCode: 1, stdout: '' });
    expect(readdirSync(project.temporary)).toEqual([]);
  });

  it('stops at a mutant that survives', { tags: 'full' }, async () => {
    const harmless = { ...codeMutant, replace: ', value: `${c}` }' };
    const { report } = await verify({ 'specs/mutants.json': [specMutant, harmless] });
    expect(report).toMatchObject({ exitCode: 1, bail: { after: 'code mutants of MCRegister' } });
  });

  it('stops at a mutant that cannot be judged', { tags: 'full' }, async () => {
    const { report } = await verify({ 'specs/mutants.json': [{ ...specMutant, replace: '((' }] });
    expect(report).toMatchObject({ exitCode: 1, bail: { after: 'spec mutants of MCRegister' } });
  });

  it('calls a model incomplete whose mutants have not run, and blames no missing control', async () => {
    const passing = { ...toyModel, replay: false, tours: false, seconds: 20 };
    const failing = {
      ...passing,
      model: 'Other',
      module: 'MCRegister',
      cfg: 'Other.cfg',
      seconds: 10,
      expect: { verdict: 'ok', distinct: 1 },
    };
    const { report, stdout } = await verify({
      'bisim.config.ts':
        "export default { specDirectories: [{ specs: 'specs' }], libraries: [], parallel: 1 };",
      'specs/Other.cfg': toyFiles['specs/MCRegister.cfg'],
      'specs/models.json': { models: [passing, failing], mutants: 'mutants.json' },
      'specs/mutants.json': [specMutant],
    });
    expect(stdout).toMatch(/^MCRegister .* incomplete$/m);
    expect(report.gaps!.filter(({ isFatal }) => isFatal)).toMatchObject([{ id: 'unfinished' }]);
  });

  it('stops a harness at its first failed run', async () => {
    const { report } = await verify(
      {
        'bisim.config.ts': oneThread['bisim.config.ts'].replace(
          'binding',
          "harness: 'whole.ts', binding",
        ),
        'whole.ts': `const run = async () => ({ failure: 'a stale read', counts: {} });
          const budget = { tours: 0, seeds: 5 };
          export const harness = { run, controls: { run }, fast: budget, long: budget };`,
      },
      '--only',
      'whole',
    );
    expect(report).toMatchObject({ exitCode: 1, harnesses: [{ seeds: 1 }] });
  });
});
