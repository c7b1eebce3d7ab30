/**
 * Implements `bisim mutate`: converts the flags to options, and the report to an outcome.
 *
 * In a report, a `hole` is a mutant that changed behaviour without any check detecting it, and a
 * mutant is `outside` if the model's bounds never reach it. A mutant's `by` names the check that
 * killed it, and `inside` the definition that was mutated.
 */
import { availableParallelism } from 'node:os';
import { bindingFiles } from '../../../project/config/bindingFiles.ts';
import { formatColumns } from '../../../report/text/columns.ts';
import { conclusionText } from '../../../report/text/conclusionText.ts';
import { conclude } from '../../../base/verdict/conclude.ts';
import type { MutantRow, MutateReport } from '../../../report/schemas/mutateReport.ts';
import type { Outcome, ReportCase } from '../../../report/outcomes/outcome.ts';
import { makeProgress, type Progress, type ProgressSink } from '../../../report/text/progress.ts';
import type { ReportPage } from '../../../report/views/reportPage.ts';
import { shellWord } from '../../../base/text/shellWord.ts';
import { mutateBinding } from '../../../suites/mutate/mutateBinding.ts';
import type { CommandContext } from '../command.ts';
import type { MutateFlags } from '../mutate.ts';

type Context = Omit<CommandContext, 'progress'> & { readonly progress: ProgressSink };

export async function runMutate(
  path: string,
  flags: MutateFlags,
  { signal, cwd: workingDirectory, environment, progress: sink }: Context,
): Promise<Outcome> {
  const { config, jar, max, only = [], seed, cache } = flags;
  const boundModel = await bindingFiles({
    path,
    from: workingDirectory,
    timeout: flags.timeout,
    ...(config !== undefined && { cfg: config }),
  });
  let progress: Progress | undefined;
  // Without --spec or --code, both are mutated.
  const mutatesBoth = flags.spec === flags.code;
  try {
    const report = await mutateBinding(boundModel, {
      only,
      seed,
      cache,
      signal,
      spec: mutatesBoth || flags.spec,
      code: mutatesBoth || flags.code,
      ...(max !== undefined && { max }),
      ...(jar !== undefined && { jar }),
      parallel: flags.parallel ?? Math.max(1, Math.min(4, availableParallelism())),
      timeoutMs: flags.timeout * 1_000,
      memoryMb: flags.memory,
      onTotal: (total) => (progress = makeProgress({ sink, environment, total })),
      onStart: (id) => progress?.started(id),
      onDone: ({ id, verdict, by: killedBy }) =>
        progress?.finished(id, killedBy === '' ? verdict : `killed by ${killedBy}`),
      onWarning: (text) =>
        progress ? progress.note(`warning: ${text}`) : void sink.write(`warning: ${text}\n`),
    });
    return buildOutcome(report, path);
  } finally {
    progress?.end();
  }
}

function buildOutcome(report: MutateReport, path: string): Outcome {
  const cases = report.mutants.map((mutant): ReportCase => {
    const { id, file, line, verdict, reason, seconds } = mutant;
    const caseVerdict = verdict === 'hole' ? 'failed' : verdict === 'unknown' ? 'error' : 'passed';
    const message = `${formatVerdict(mutant)}: ${reason}`;
    return {
      group: `mutants of ${report.binding}`,
      name: id,
      verdict: caseVerdict,
      seconds,
      message,
      file,
      line,
      details: `${formatDiff(mutant)}\nagain: bisim mutate ${shellWord(path)} --only ${shellWord(id)}`,
    };
  });
  const { claims = [], gaps = [], strict } = report;
  const isInterrupted = report.verdict === 'interrupted';
  const { exitCode } = conclude({ claims, gaps, isInterrupted }, { strict });
  return { exitCode, report, text: formatReport(report), cases, page: buildPage(report) };
}

const formatVerdict = ({ verdict, by: killedBy }: MutantRow): string =>
  verdict === 'killed' ? `killed by ${killedBy}` : verdict;
const formatDiff = ({ before, after }: MutantRow): string => `- ${before}\n+ ${after}`;
const percent = (score: number | null): string =>
  score === null ? 'none' : `${(Math.floor(score * 1_000) / 10).toFixed(1)} %`;

const sectionTitleByVerdict = {
  hole: 'Holes: behaviour changed, but no check detected it',
  unknown: 'Could not be judged',
  outside: "Outside the model's bounds: never evaluated in it",
  equivalent: 'Equivalent in this model: no state, step or result differs',
  invalid: 'Not counted: cannot be parsed or evaluated',
} as const;

function formatReport(report: MutateReport): string {
  const {
    binding,
    model,
    possible: possibleCount,
    judged: testedCount,
    killed,
    holes,
    equivalent,
    outside,
    mutants,
  } = report;
  const survivors = Object.entries({ equivalent, "outside the model's bounds": outside })
    .filter(([, count]) => count > 0)
    .map(([label, count]) => `; ${count} ${label}`);
  const lines = [
    `${binding} on ${model}: score ${percent(report.score)} (${killed} killed, ${holes} holes)`,
    `${testedCount} of ${possibleCount} mutants in ${report.seconds.toFixed(1)} s${survivors.join('')}`,
    ...killTable(mutants),
  ];
  for (const [verdict, title] of Object.entries(sectionTitleByVerdict)) {
    const rows = mutants.filter((mutant) => mutant.verdict === verdict);
    if (rows.length === 0) continue;
    lines.push('', title);
    for (const mutant of rows) {
      lines.push(`  ${mutant.id} (${mutant.inside}): ${mutant.reason}`);
      lines.push(
        ...formatDiff(mutant)
          .split('\n')
          .map((line) => `    ${line}`),
      );
    }
  }
  const conclusion = conclusionText(report);
  return `${lines.join('\n')}\n${conclusion && `\n${conclusion}`}`;
}

/** Counts the verdicts of each mutation operator. */
function killTable(mutants: readonly MutantRow[]): string[] {
  const counts = new Map<string, Map<string, number>>();
  for (const mutant of mutants) {
    const name = `${mutant.kind} ${mutant.operator}`;
    const verdictCounts = counts.get(name) ?? new Map<string, number>();
    verdictCounts.set(formatVerdict(mutant), (verdictCounts.get(formatVerdict(mutant)) ?? 0) + 1);
    counts.set(name, verdictCounts);
  }
  const rows = [...counts].map(([name, verdictCounts]) => [
    name,
    [...verdictCounts]
      .sort((a, b) => b[1] - a[1])
      .map(([verdict, count]) => `${verdict} ${count}`)
      .join(', '),
  ]);
  return ['', ...formatColumns(rows)];
}

function buildPage(report: MutateReport): ReportPage {
  const { binding, model, verdict, killed, holes, score } = report;
  return {
    title: `Mutants of ${binding}`,
    verdict,
    facts: [
      ['Model', model],
      ['Score', percent(score)],
      ['Killed', String(killed)],
      ['Holes', String(holes)],
    ],
    mutants: report.mutants.map((mutant) => {
      const { id, file, line, by: killedBy, reason } = mutant;
      const isSurvivor = mutant.verdict === 'outside' || mutant.verdict === 'hole';
      const normalizedVerdict =
        mutant.verdict === 'invalid' || mutant.verdict === 'unknown' ? 'error' : mutant.verdict;
      const pageVerdict = isSurvivor
        ? 'survived'
        : normalizedVerdict === 'outside' || normalizedVerdict === 'hole'
          ? 'survived'
          : normalizedVerdict;
      const pageReason = isSurvivor ? `${mutant.verdict}: ${reason}` : reason;
      return {
        id,
        file: `${file}:${line}`,
        description: formatDiff(mutant),
        verdict: pageVerdict,
        by: killedBy,
        reason: pageReason,
      };
    }),
  };
}
