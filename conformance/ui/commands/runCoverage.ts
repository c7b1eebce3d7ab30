/**
 * Implements `bisim coverage`, which reports how much of each spec the runs of its binding covered.
 */
import { dirname, resolve } from 'node:path';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { findBinding } from '../../project/config/namedCode.ts';
import { bindingFiles } from '../../project/config/bindingFiles.ts';
import type { CoverageReport } from '../../results/schemas/coverageReport.ts';
import { formatColumns } from '../../report/text/columns.ts';
import { counted, formatInteger, listOf } from '../../base/text/quantities.ts';
import { readGapPolicy } from '../../project/config/readGapPolicy.ts';
import { caveatFor } from '../../report/text/conclusionText.ts';
import { conclude, type Conclusion } from '../../base/verdict/conclude.ts';
import { failedInputGap, gap, mergeFindings, type Gap } from '../../base/verdict/findings.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import type { Ending, Outcome, ReportCase } from '../../report/outcomes/outcome.ts';
import { makeProgress } from '../../report/text/progress.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { type BindingCoverage, coverBinding } from '../../suites/coverage/coverBinding.ts';
import type { CommandEnvironment } from './command.ts';
import type { CoverageFlags } from './coverage.ts';
import { isError } from '../../results/problem.ts';
import { problemText } from '../../report/text/problemText.ts';
import { modelWarningText } from '../../results/model/modelWarning.ts';

const listedMax = 5;

export async function runCoverage(
  paths: readonly string[],
  flags: CoverageFlags,
  context: CommandEnvironment,
): Promise<Outcome> {
  const startedAt = performance.now();
  const { config, trace = [], timeout, memory, workers, ...rest } = flags;
  validateArguments(paths, flags);
  const { signal, cwd: from, environment, modelFlags } = context;
  const inputs = [paths, config ?? [], trace].flat();
  const policy = await readGapPolicy(...inputs.map((each) => dirname(resolve(from, each))));
  const progress = makeProgress({ sink: context.progress, environment, total: paths.length });
  const results: BindingCoverage[] = [];
  let unchecked: Gap[] = [];
  try {
    for (const path of paths) {
      const named = await findBinding(path, { cfg: config, from });
      const boundModel = await bindingFiles({ ...named, from, timeout, modelFlags });
      progress.started(boundModel.binding.name);
      const result = await coverBinding(boundModel, {
        ...rest,
        parallel: workers,
        from,
        signal,
        files: trace,
        cacheFolder: cacheFolder('results'),
        ...(timeout !== undefined && { timeoutMs: timeout * 1000 }),
        ...(memory !== undefined && { memoryMb: memory }),
        onDetail: (text) => progress.detail(boundModel.binding.name, text),
        onWarning: (text) => progress.note(text),
        onReplayWarning: (warning) => progress.note(`warning: ${modelWarningText(warning)}`),
      });
      results.push(result);
    }
  } catch (error) {
    if (!results.some(({ findings }) => conclude(findings).verdict === 'violation')) throw error;
    const cause: unknown = signal.aborted ? signal.reason : error;
    const [failed, ...later] = paths.slice(results.length);
    unchecked = [
      failedInputGap(failed!, cause),
      ...later.map((subject) =>
        gap('unfinished', 'the run ended before its check', { subject, next: 'Run it again.' }),
      ),
    ];
  } finally {
    progress.end();
  }
  const seconds = (performance.now() - startedAt) / 1000;
  const { verbose = false } = flags;
  return buildOutcome(results, policy, { unchecked, seconds, aborted: signal.aborted, verbose });
}

function validateArguments(paths: readonly string[], { trace, config }: CoverageFlags): void {
  if (paths.length === 0) {
    throw new UsageError(
      'no-binding',
      'no binding was specified',
      'Pass one or more binding files.',
    );
  }
  if (paths.length > 1 && (trace !== undefined || config !== undefined)) {
    const advice = 'Pass one binding with --trace or --config, or several without them.';
    throw new UsageError('one-binding', '--trace and --config require a single binding', advice);
  }
}

function buildOutcome(
  results: readonly BindingCoverage[],
  policy: GapPolicy,
  run: { seconds: number; aborted: boolean; verbose: boolean; unchecked: readonly Gap[] },
): Outcome {
  const { seconds, aborted, verbose, unchecked } = run;
  const findings = mergeFindings([
    ...results.map((each) => each.findings),
    { claims: [], gaps: unchecked },
  ]);
  const { claims, gaps, strict, ...conclusion } = conclude(findings, policy);
  const bindings = results.map(({ covered, problems }) => ({
    ...covered,
    problems: problems.map(problemText),
  }));
  const report: CoverageReport = {
    schema: 'bisim.coverage.1',
    verdict: reportVerdict(conclusion),
    bindings,
    seconds,
    claims,
    gaps,
    strict,
  };
  return {
    exitCode: conclude({ ...findings, isInterrupted: aborted }, policy).exitCode,
    report,
    text: results.map((each) => formatCoverage(each, verbose)).join('\n'),
    ending: endingOf(report, results),
    cases: results.map((result) => toReportCase(result, policy)),
    page: {
      title: 'Coverage of the spec',
      facts: bindings.map((result) => [
        result.binding,
        `${result.reached} of ${result.edges} transitions, ${result.statesReached} of ${result.states} states`,
      ]),
      coverage: bindings.flatMap(({ binding: group, actions }) =>
        actions.map(({ action, edges, reached }) => ({ group, action, edges, reached })),
      ),
    },
  };
}

function endingOf(
  { verdict, bindings }: CoverageReport,
  results: readonly BindingCoverage[],
): Ending {
  for (const { covered, problems } of results) {
    const failure = problems.find(isError);
    if (failure === undefined) continue;
    const { summary, next, repeat } = failure;
    return { summary: `${covered.binding}: ${summary}`, next, repeat };
  }
  const total = (field: 'reached' | 'edges'): string =>
    formatInteger(bindings.reduce((sum, each) => sum + each[field], 0));
  const subject = bindings.length === 1 ? bindings[0]!.binding : `${bindings.length} bindings`;
  const share = `${total('reached')} of ${total('edges')} transitions`;
  return { summary: `${caveatFor({ verdict })}${subject}: covered ${share}` };
}

const reportVerdict = ({ verdict }: Pick<Conclusion, 'verdict'>): CoverageReport['verdict'] =>
  verdict === 'ok' || verdict === 'violation' ? verdict : 'unknown';

function toReportCase(
  { covered, problems, findings }: BindingCoverage,
  policy: GapPolicy,
): ReportCase {
  const { verdict } = conclude(findings, policy);
  const { binding, model } = covered;
  const message = problems.some(isError) ? undefined : problems[0]?.summary;
  return {
    group: 'coverage',
    name: `${binding} on ${model}`,
    verdict: verdict === 'ok' ? 'passed' : verdict === 'violation' ? 'failed' : 'skipped',
    problems,
    ...(message !== undefined && { message }),
  };
}

/**
 * Formats one binding's coverage. In the report, `from` names the sources of the coverage, `never`
 * the actions that were never taken, and a guard's `forbiddenIn` counts the visited states in which
 * it is false.
 */
function formatCoverage(result: BindingCoverage, verbose: boolean): string {
  const { covered: coverage } = result;
  const problems = result.problems.filter(({ restatesGap }) => !restatesGap).map(problemText);
  const { binding, model, from, states, statesReached, edges, reached, never } = coverage;
  const shown = coverage.actions.filter((row) => verbose || row.reached < Math.max(row.edges, 1));
  const actions = shown.map((row) => [
    row.action,
    `${formatInteger(row.reached)} of ${formatInteger(row.edges)} transitions`,
    row.recorded > 0 ? counted(row.recorded, 'recorded step') : '',
    row.ignored ? 'ignored: not implemented by the code' : '',
  ]);
  const alwaysEnabled = coverage.guards.flatMap((guard) =>
    guard.reached > 0 && guard.forbiddenIn === 0 ? guard.label : [],
  );
  const list = (names: readonly string[]): string => listOf(names, verbose ? Infinity : listedMax);
  return [
    ...(verbose ? problems : problems.slice(0, 1)),
    ...(verbose || problems.length < 2 ? [] : [`and ${problems.length - 1} more (see --verbose)`]),
    `${binding} on ${model}: covered ${formatInteger(reached)} of ${formatInteger(edges)} transitions, ${formatInteger(statesReached)} of ${formatInteger(states)} states`,
    ...(verbose ? [`measured by ${list(from)}`] : []),
    ...formatColumns(actions),
    ...(alwaysEnabled.length === 0
      ? []
      : [`never disabled in the visited states, so no refusal was tested: ${list(alwaysEnabled)}`]),
    ...(never.length === 0 ? [] : [`never taken: ${list(never)}`]),
    '',
  ].join('\n');
}
