/** The test of a binding without a spec. */
import { it } from 'vitest';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import type { CodeBinding } from '../../checks/replay/driver.ts';
import { specFreeReplay } from '../../checks/replay/replayWithoutSpec.ts';
import { needsSpec } from '../../project/binding/specFreeBinding.ts';
import { scheduleCoverageLine } from '../../report/text/scheduleText.ts';
import { assertConcluded } from './conclusion.ts';
import type { SuiteOptions } from './conformanceSuite.ts';
import { assertPassed, asTestError, replayInThisThread, testTimeout } from './replayTests.ts';

export function registerSpecFreeTest(
  binding: CodeBinding,
  options: SuiteOptions,
  { policy, timeoutMs, gaps }: { policy: GapPolicy; timeoutMs: number; gaps: readonly Gap[] },
): void {
  const title = 'overlapping calls and faults match a sequential run';
  it(title, { timeout: testTimeout(timeoutMs) }, async ({ signal, annotate }) => {
    const search = async (): ReturnType<typeof replayInThisThread> => {
      const option = (['model', 'mode', 'histories', 'reach'] as const).find((key) => options[key]);
      if (option !== undefined) throw needsSpec(binding.name, `the option \`${option}\``);
      const { target, settings } = specFreeReplay(binding, options);
      return replayInThisThread(target, { binding, timeoutMs }, { settings, signal });
    };
    const run = await search().catch((error: unknown) => Promise.reject(asTestError(error)));
    if (run.verdict === 'violation') assertPassed(run);
    const findings = { ...run.findings, gaps: [...run.findings.gaps, ...gaps] };
    assertConcluded(binding.name, findings, policy);
    if (run.schedules !== undefined) await annotate(scheduleCoverageLine(run.schedules));
  });
}
