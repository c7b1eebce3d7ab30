/**
 * Tests that `bisim verify --tier long` reports which guard of the spec a code mutant violates.
 */
import { expect, it, onTestFinished } from 'vitest';
import { formatVerifyReport } from '../../report/verifyTerminal.ts';
import { verifyInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { assertBuildIsFresh, oneThread, toyFiles, ToyProject } from '../../toyProject.ts';

it.skipIf(!hasJava)('names the action and the guard of a code mutant', async () => {
  assertBuildIsFresh();
  const answersTooSoon = {
    ...toyFiles['specs/mutants.json'][1],
    title: 'a write is answered before it has an effect',
    find: "s.call[c] === 'applied' ?",
    replace: "s.call[c] !== 'idle' ?",
  };
  const project = new ToyProject({ ...oneThread, 'specs/mutants.json': [answersTooSoon] });
  onTestFinished(() => project.remove());
  const environment = { TLA2TOOLS_JAR: (await testJar()).path };
  const { report: fastTierReport } = await verifyInProcess(project, [], environment);
  const { reason } = fastTierReport.mutants.list[0]!;
  expect(reason).toContain('Answer');
  expect(formatVerifyReport(fastTierReport, { verbose: true })).not.toContain('named');
  // The second run must not reuse the cached result of the first.
  const { report } = await verifyInProcess(project, ['--tier', 'long'], environment);
  // The guard at that location is `call[c] = "applied"`.
  expect(report.mutants.list[0]).toMatchObject({
    reason: `${reason}: a guard of Answer is false (Register.tla:11:14)`,
    breaks: { action: 'Answer', what: 'guard', location: { file: 'Register.tla', line: 11 } },
  });
  expect(formatVerifyReport(report, { verbose: true })).toMatch(
    /Code mutants +1 of 1 explained: 1 by a false guard, 0 by/,
  );
});
