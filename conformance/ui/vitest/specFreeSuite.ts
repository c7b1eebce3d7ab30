/** The test of a binding without a spec. */
import { specFreeReplay } from '../../checks/replay/replayWithoutSpec.ts';
import { needsSpec } from '../../project/binding/specFreeBinding.ts';
import { scheduleCoverageLine } from '../../report/text/scheduleText.ts';
import { assertConcluded } from './conclusion.ts';
import {
  assertPassed,
  asTestError,
  replayInThisThread,
  testTimeout,
  type Suite,
} from './replayTests.ts';
import type { TestContext } from './suitePlan.ts';

export function registerSpecFreeTest(suite: Suite): void {
  const { plan, binding, options, policy, timeoutMs } = suite;
  const test = async ({ signal, annotate }: TestContext): Promise<void> => {
    const search = async (): ReturnType<typeof replayInThisThread> => {
      const option = (['model', 'mode', 'histories', 'reach'] as const).find((key) => options[key]);
      if (option !== undefined) throw needsSpec(binding.name, `the option \`${option}\``);
      const { target, settings } = specFreeReplay(binding, options);
      // The replay closes it.
      plan.isBindingOpen = false;
      return replayInThisThread(target, suite, { settings, signal });
    };
    const run = await search().catch((error: unknown) => Promise.reject(asTestError(error)));
    if (run.verdict === 'violation') assertPassed(run);
    const gaps = [...run.findings.gaps, ...suite.findings.gaps, ...suite.changeGaps()];
    assertConcluded(binding.name, { ...run.findings, gaps }, policy);
    if (run.schedules !== undefined) annotate(scheduleCoverageLine(run.schedules));
  };
  plan.add('overlapping calls and faults match a sequential run', test, testTimeout(timeoutMs));
}
