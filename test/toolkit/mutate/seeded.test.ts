/** The mutants of mutants.json: their counterexamples, and what does not count as a kill. */
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../../conformance/config.ts';
import { loadProject } from '../../../conformance/model/project.ts';
import { mutantCounterexample } from '../../../conformance/mutate/seeded.ts';
import { hasJava, presentJar } from '../tlcPresent.ts';
import { toyFiles, ToyProject } from '../toyProject.ts';

const [specMutant, codeMutant] = toyFiles['specs/mutants.json'];

function toyWith(files: ConstructorParameters<typeof ToyProject>[0]): ToyProject {
  const toy = new ToyProject(files);
  onTestFinished(() => toy.remove());
  return toy;
}

describe.skipIf(!hasJava)('a seeded mutant', () => {
  it('of a spec has a cached counterexample with actions, arguments and states', async () => {
    const harmless = { ...specMutant, id: 'T2', replace: "value' \\in {c}" };
    const { root } = toyWith({ 'specs/mutants.json': [specMutant, harmless] });
    const project = await loadProject(await loadConfig(join(root, 'bisim.config.ts')));
    const found = await mutantCounterexample(project, project.mutants[0]!);
    expect(found.trace).toMatchObject([
      { state: { value: '"none"' } },
      { action: 'Invoke', args: ['"c1"'] },
      { action: 'Apply', args: ['"c1"'], state: { value: '"none"' } },
    ]);
    expect(found.parameterNames['Apply']).toEqual(['c']);
    const again = await mutantCounterexample(project, project.mutants[0]!);
    expect(again).toEqual({ ...found, cached: true });
    await expect(mutantCounterexample(project, project.mutants[1]!)).rejects.toThrow(
      'T2 has no counterexample: TLC found no violation of WrittenInv',
    );
  });

  it('of code is an error, not a kill, if it does not load or ends its thread', async () => {
    const broken = (id: string, replace: string) => ({ ...codeMutant, id, replace });
    const mutants = [
      broken('Unparsed', ', value: }'),
      broken('Exits', ', value: process.exit(0) }'),
      codeMutant,
    ];
    const toy = toyWith({ 'specs/mutants.json': mutants });
    const { report } = await toy.verify([], { TLA2TOOLS_JAR: (await presentJar()).path });
    expect(report.mutants.list).toMatchObject([
      { verdict: 'error', reason: expect.stringContaining('ParseError') },
      { verdict: 'error', reason: 'replay is inconclusive: it ended its thread' },
      { verdict: 'killed' },
    ]);
    expect(report.exitCode).toBe(1);
  });
});
