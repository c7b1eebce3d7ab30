/** The text of a report of `bisim mutate`. */
import type { MutantRow, MutateReport } from '../../results/schemas/mutateReport.ts';
import { formatColumns } from './columns.ts';
import { counted, listOf } from '../../base/text/quantities.ts';
import { caveatFor } from './conclusionText.ts';
import { groupedBy } from '../../base/collections/groupBy.ts';
import type { Ending } from '../outcomes/outcome.ts';
import { mutantDiffText } from '../../results/mutantDiff.ts';
import { mutantProblems } from '../../suites/mutate/mutantProblems.ts';

const wordsByVerdict = {
  hole: 'survived',
  unknown: 'not judged',
  outside: 'never reached',
  equivalent: 'equivalent',
  invalid: 'invalid',
} as const;

export const mutantVerdictText = ({ verdict, by: killedBy, accepted }: MutantRow): string =>
  verdict === 'killed' ? `killed by ${killedBy}` : accepted ? 'accepted' : wordsByVerdict[verdict];
export const scoreText = (score: number | null): string =>
  score === null ? 'none' : `${(Math.floor(score * 1_000) / 10).toFixed(1)} %`;

const placesListedMax = 3;

const sectionTitleByVerdict = {
  hole: 'Survived: no check detected these changes, so a real bug there would pass too',
  unknown: 'Could not be judged',
  outside: 'Never reached: no step of this model runs the changed part',
  equivalent: 'Equivalent in this model: no state, step or result differs',
  invalid: 'Not counted: cannot be parsed or evaluated',
} as const;

export function mutateText(report: MutateReport, verbose = false): string {
  const { mutants } = report;
  const lines = Object.entries(sectionTitleByVerdict).flatMap(([verdict, title]) => {
    const rows = mutants.filter((mutant) => mutant.verdict === verdict && !mutant.accepted);
    if (rows.length === 0) return [];
    const places = rows.map(({ file, line }) => `${file}:${line}`);
    if (!verbose && verdict !== 'hole' && verdict !== 'unknown')
      return `${title} (--verbose shows each)\n  ${counted(rows.length, 'mutant')}, at ${listOf(places, placesListedMax)}`;
    const described = rows.flatMap((mutant) => [
      `  mutant ${mutant.id}${mutant.inside && `, in ${mutant.inside}`}: ${mutant.reason}`,
      mutantDiffText(mutant).replace(/^/gm, '    '),
    ]);
    return [title, ...described, ''];
  });
  return [...lines, ...(verbose ? killTable(mutants) : []), scoreLine(report)].join('\n');
}

function scoreLine({ score, killed, holes, seconds }: MutateReport): string {
  if (score === null) return 'no score: no mutant (planted bug) was either killed or missed\n';
  const share = `${killed} of ${killed + holes} mutants (planted bugs) that they should detect`;
  return `score ${scoreText(score)}: the checks killed ${share}, in ${seconds.toFixed(1)} s\n`;
}

export function mutateEnding(report: MutateReport): Ending {
  const { binding, model, possible, judged, killed, holes } = report;
  const problems = report.mutants.flatMap((each) => mutantProblems(each));
  const unscored = report.mutants.filter(
    ({ verdict, accepted }) => verdict !== 'killed' && (verdict !== 'hole' || accepted),
  );
  const survivors = holes > 0 ? [`${holes} survived`] : [];
  const result = [...survivors, `${killed} killed`, ...verdictCounts(unscored)].join(', ');
  return {
    summary: `${caveatFor(report)}${binding} on ${model}: ran ${judged} of ${counted(possible, 'mutant')}: ${result}`,
    next: problems.find(({ kind }) => kind === 'hole')?.next,
  };
}

function verdictCounts(mutants: readonly MutantRow[]): string[] {
  return groupedBy(mutants, mutantVerdictText)
    .sort((a, b) => b.length - a.length)
    .map((group) => `${group.length} ${mutantVerdictText(group[0]!)}`);
}

/** Counts the verdicts of each mutation operator. */
function killTable(mutants: readonly MutantRow[]): string[] {
  const nameOf = ({ kind, operator }: MutantRow): string => `${kind} ${operator}`;
  const rows = groupedBy(mutants, nameOf).map((ofOperator) => [
    nameOf(ofOperator[0]!),
    verdictCounts(ofOperator).join(', '),
  ]);
  return ['Mutants, by kind of change', ...formatColumns(rows)];
}
