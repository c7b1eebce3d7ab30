/** The work of the matcher `toConform`. It runs in the thread or the process that has the binding. */
import { ConformanceError } from '../../base/errors/conformanceError.ts';
import { withModelFindings } from '../../checks/replay/findings.ts';
import { judgeAsListed } from '../../checks/replay/judgeAsListed.ts';
import { rejectUnknownOptions } from '../../project/binding/fields.ts';
import { problemText } from '../../report/text/problemText.ts';
import { partialRunGaps } from './codeCoverageTest.ts';
import { assertConcluded } from './conclusion.ts';
import { graphSettingsFor, modelGraph } from './modelGraph.ts';
import { assertPassed, causesText, replayInThisThread, suiteSettings } from './replayTests.ts';
import { policyOf, type TestedCode } from './testedCode.ts';

/** Options for the `toConform` matcher. */
export interface ConformOptions {
  /** A model configuration (.cfg), relative to the test file. Default: the binding's model. */
  readonly model?: string;
  /** See {@link SuiteOptions.mode}. */
  readonly mode?: 'edges' | 'tours';
  /** Random seed for tours. */
  readonly seed?: number;
}

export interface ConformRequest {
  readonly options: ConformOptions;
  readonly isNegated: boolean;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

export interface CheckResult {
  readonly failure: string | undefined;
  /** What to say if the check has passed under `.not`. */
  readonly negatedMessage: string;
}

/**
 * The time budget for random walks. A matcher runs inside the user's test, whose default timeout is
 * five seconds.
 */
const matcherWalksMs = 3_000;

export async function checkConformance(
  code: TestedCode,
  { options, isNegated, timeoutMs, signal }: ConformRequest,
): Promise<CheckResult> {
  rejectUnknownOptions('toConform', options, ['model', 'mode', 'seed', 'steps']);
  const { binding } = code;
  const model = await modelGraph({ ...code, model: options.model });
  const { graph, facts, files, name } = model;
  const policy = await policyOf(code);
  if (graph === undefined)
    throw new ConformanceError(
      facts.failure ? problemText(facts.failure) : `TLC reports ${facts.verdict} for ${name}`,
    );
  const settings = suiteSettings({ binding, options, timeoutMs: matcherWalksMs });
  // Under `.not`, the failure is not shown, so the spec is not needed to find its false guard.
  const spec = isNegated ? undefined : files;
  const suite = { binding, bindingPath: code.path, timeoutMs, policy, files: spec };
  const run = await replayInThisThread({ graph, facts }, suite, {
    settings,
    guardSpec: { files },
    ...(signal && { signal }),
  });
  if (run.failures.every(({ kind }) => kind === 'empty')) assertPassed(run);
  if (run.verdict === 'ok' && !isNegated) {
    const { claims, gaps } = withModelFindings(run.findings, model.findings);
    const found = { claims, gaps: [...gaps, ...code.loadingGaps, ...partialRunGaps(policy)] };
    const listed = { binding, path: code.path, files };
    const findings = await judgeAsListed(found, policy, listed, await graphSettingsFor(files));
    assertConcluded(`${binding.name} on ${name}`, findings, policy);
  }
  const negatedMessage = `${binding.name} conforms to ${name}, and should not`;
  return { failure: run.verdict === 'ok' ? undefined : causesText(run), negatedMessage };
}
