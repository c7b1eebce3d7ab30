/**
 * Tests that a hand-written (seeded) mutant from mutants.json does not count as killed when it
 * fails for an unrelated reason.
 */
import { describe, expect, it, onTestFinished } from 'vitest';
import { verifyInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { oneThread, toyFiles, ToyProject } from '../../toyProject.ts';

const [, codeMutant] = toyFiles['specs/mutants.json'];

function projectWith(files: ConstructorParameters<typeof ToyProject>[0]): ToyProject {
  const project = new ToyProject({ ...oneThread, ...files });
  onTestFinished(() => project.remove());
  return project;
}

describe.skipIf(!hasJava)('a seeded mutant', () => {
  it('of the code is an error, not a kill, if it does not load or if it exits its thread', async () => {
    const brokenMutant = (id: string, replace: string) => ({ ...codeMutant, id, replace });
    const mutants = [
      brokenMutant('Unparsed', ', value: }'),
      brokenMutant('Exits', ', value: process.exit(0) }'),
      codeMutant,
    ];
    const project = projectWith({ 'specs/mutants.json': mutants });
    const { report } = await verifyInProcess(project, [], {
      TLA2TOOLS_JAR: (await testJar()).path,
    });
    expect(report.mutants.list).toMatchObject([
      { verdict: 'error', reason: expect.stringContaining('ParseError') },
      { verdict: 'error', reason: 'replay is inconclusive: it ended its thread' },
      { verdict: 'killed' },
    ]);
    expect(report.exitCode).toBe(1);
  });
});
