/**
 * Implements `bisim mutate`: converts the flags to options, and the report to an outcome.
 *
 * In a report, a `hole` is a mutant that changed behaviour without any check detecting it, and a
 * mutant is `outside` if the model's bounds never reach it. A mutant's `by` names the check that
 * killed it, and `inside` the definition that was mutated.
 */
import { findBinding } from '../../../project/config/namedCode.ts';
import { bindingFiles } from '../../../project/config/bindingFiles.ts';
import {
  mutantVerdictText,
  mutateEnding,
  mutateText,
  scoreText,
} from '../../../report/text/mutateText.ts';
import { mutantDiffText } from '../../../results/mutantDiff.ts';
import { concludeAgain } from '../../../base/verdict/conclude.ts';
import type { MutateReport } from '../../../results/schemas/mutateReport.ts';
import type { Outcome, ReportCase } from '../../../report/outcomes/outcome.ts';
import { makeProgress, type Progress } from '../../../report/text/progress.ts';
import type { ReportPage } from '../../../report/views/reportPage.ts';
import { shellWord } from '../../../base/text/shellWord.ts';
import { runMutation } from '../../../suites/mutate/mutateBinding.ts';
import type { CommandEnvironment } from '../command.ts';
import type { MutateFlags } from '../mutate.ts';
import { mutantProblems } from '../../../suites/mutate/mutantProblems.ts';
import {
  modelFlagArguments,
  type ModelFlags,
} from '../../../project/config/flagModel/modelFlags.ts';

export async function runMutate(
  path: string,
  flags: MutateFlags,
  { signal, cwd: from, environment, progress: sink, modelFlags }: CommandEnvironment,
): Promise<Outcome> {
  const { config, jar, max, only = [], seed, cache, timeout } = flags;
  const named = await findBinding(path, { cfg: config, from });
  const boundModel = await bindingFiles({ ...named, from, timeout, modelFlags });
  let progress: Progress | undefined;
  // Without --spec or --code, both are mutated.
  const mutatesBoth = flags.spec === flags.code;
  try {
    const report = await runMutation(boundModel, {
      only,
      seed,
      cache,
      signal,
      spec: mutatesBoth || flags.spec,
      code: mutatesBoth || flags.code,
      max,
      ...(jar !== undefined && { jar }),
      parallel: flags.workers,
      timeoutMs: timeout * 1_000,
      memoryMb: flags.memory,
      onTotal: (total) =>
        (progress = makeProgress({ sink, environment, total, hasHeartbeat: true })),
      onStart: (id) => progress?.started(id),
      onDone: (row) => {
        const isShown = flags.verbose === true || row.verdict === 'hole';
        progress?.finished(row.id, isShown ? mutantVerdictText(row) : undefined);
      },
      onWarning: (text) =>
        progress ? progress.note(`warning: ${text}`) : void sink.write(`warning: ${text}\n`),
    });
    return buildOutcome(report, path, boundModel.files.root, flags, modelFlags);
  } finally {
    progress?.end();
  }
}

function buildOutcome(
  report: MutateReport,
  path: string,
  root: string,
  flags: MutateFlags,
  modelFlags: ModelFlags | undefined,
): Outcome {
  const config = flags.config === undefined ? [] : ['--config', flags.config];
  const repeatOf = (id: string): string =>
    ['bisim', 'mutate', path, ...config, ...modelFlagArguments(modelFlags), '--only', id]
      .map(shellWord)
      .join(' ');
  const cases = report.mutants.map((mutant): ReportCase => {
    const { id, file, verdict, reason, seconds } = mutant;
    const base = { group: `mutants of ${report.binding}`, name: id, seconds };
    const problems = mutantProblems(mutant, root, repeatOf(id));
    if (problems.length > 0)
      return { ...base, verdict: verdict === 'hole' ? 'failed' : 'error', problems };
    const message = `${mutantVerdictText(mutant)}: ${reason}`;
    const output = `${mutantDiffText(mutant)}\nrepeat: ${repeatOf(id)}`;
    return { ...base, verdict: 'passed', file, message, output };
  });
  // As in the terminal, the first failure is a hole, if there is one.
  cases.sort((a, b) => Number(a.verdict === 'error') - Number(b.verdict === 'error'));
  const { claims = [], gaps = [], strict } = report;
  const isInterrupted = report.verdict === 'interrupted';
  const { exitCode } = concludeAgain({ claims, gaps, isInterrupted }, strict);
  const failed = cases.find(({ verdict }) => verdict === 'failed');
  const listed = flags.verbose ? report : { gaps, strict };
  const ending = { ...mutateEnding(report), listed, repeat: failed?.problems?.[0]?.repeat };
  const text = mutateText(report, flags.verbose);
  return { exitCode, report, text, ending, cases, page: buildPage(report) };
}

const pageVerdicts = {
  killed: 'killed',
  equivalent: 'equivalent',
  outside: 'survived',
  hole: 'survived',
  invalid: 'error',
  unknown: 'error',
} as const;

function buildPage(report: MutateReport): ReportPage {
  const { binding, model, killed, holes, score } = report;
  return {
    title: `Mutants of ${binding}`,
    facts: [
      ['Model', model],
      ['Score', scoreText(score)],
      ['Killed', String(killed)],
      ['Holes', String(holes)],
    ],
    mutants: report.mutants.map((mutant) => {
      const { id, file, line, by: killedBy, reason } = mutant;
      const pageVerdict = pageVerdicts[mutant.verdict];
      return {
        id,
        file: `${file}:${line}`,
        description: mutantDiffText(mutant),
        verdict: pageVerdict,
        by: killedBy,
        reason: pageVerdict === 'survived' ? `${mutantVerdictText(mutant)}: ${reason}` : reason,
      };
    }),
  };
}
