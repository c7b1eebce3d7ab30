/** The text of a report of `bisim mutate`. */
import type { MutantRow, MutateReport } from '../../results/schemas/mutateReport.ts';
import { formatColumns } from './columns.ts';
import { counted, listOf } from '../../base/text/quantities.ts';
import { caveatFor } from './conclusionText.ts';
import { groupedBy } from '../../base/collections/groupBy.ts';
import type { Ending } from '../outcomes/outcome.ts';
import { mutantDiffText } from '../../results/mutantDiff.ts';
import { mutantProblems } from '../../suites/mutate/mutantProblems.ts';

export const mutantVerdictText = ({ verdict, by: killedBy, accepted }: MutantRow): string =>
  verdict === 'killed' ? `killed by ${killedBy}` : accepted ? 'accepted' : verdict;
export const scoreText = (score: number | null): string =>
  score === null ? 'none' : `${(Math.floor(score * 1_000) / 10).toFixed(1)} %`;

const sectionTitleByVerdict = {
  hole: 'Holes: behaviour changed, but no check detected it',
  unknown: 'Could not be judged',
  outside: "Outside the model's bounds: never evaluated in it",
  equivalent: 'Equivalent in this model: no state, step or result differs',
  invalid: 'Not counted: cannot be parsed or evaluated',
} as const;

export function mutateText({ mutants, score, seconds }: MutateReport, verbose = false): string {
  const lines = Object.entries(sectionTitleByVerdict).flatMap(([verdict, title]) => {
    const rows = mutants.filter((mutant) => mutant.verdict === verdict && !mutant.accepted);
    if (rows.length === 0) return [];
    const ids = rows.map(({ id }) => id);
    if (!verbose && verdict !== 'hole' && verdict !== 'unknown')
      return `${title} (--verbose shows each)\n  ${listOf(ids, 2)}`;
    const described = rows.flatMap((mutant) => [
      `  ${mutant.id} (${mutant.inside}): ${mutant.reason}`,
      mutantDiffText(mutant).replace(/^/gm, '    '),
    ]);
    return [title, ...described, ''];
  });
  const total = `score ${scoreText(score)} in ${seconds.toFixed(1)} s\n`;
  return [...lines, ...(verbose ? killTable(mutants) : []), total].join('\n');
}

export function mutateEnding(report: MutateReport): Ending {
  const { binding, model, possible, judged, killed, holes } = report;
  const problems = report.mutants.flatMap((each) => mutantProblems(each));
  const result = `${holes > 0 ? `${holes} undetected, ` : ''}${killed} killed`;
  return {
    summary: `${caveatFor(report)}${binding} on ${model}: ran ${judged} of ${counted(possible, 'mutant')}: ${result}`,
    next: problems.find(({ kind }) => kind === 'hole')?.next,
  };
}

/** Counts the verdicts of each mutation operator. */
function killTable(mutants: readonly MutantRow[]): string[] {
  const nameOf = ({ kind, operator }: MutantRow): string => `${kind} ${operator}`;
  const rows = groupedBy(mutants, nameOf).map((ofOperator) => [
    nameOf(ofOperator[0]!),
    groupedBy(ofOperator, mutantVerdictText)
      .sort((a, b) => b.length - a.length)
      .map((group) => `${mutantVerdictText(group[0]!)} ${group.length}`)
      .join(', '),
  ]);
  return formatColumns(rows);
}
