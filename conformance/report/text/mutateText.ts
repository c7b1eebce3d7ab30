/** The text of a report of `bisim mutate`. */
import type { MutantRow, MutateReport } from '../schemas/mutateReport.ts';
import { counted, formatColumns } from './columns.ts';
import { conclusionText, groupedBy } from './conclusionText.ts';

export const mutantVerdictText = ({ verdict, by: killedBy, accepted }: MutantRow): string =>
  verdict === 'killed' ? `killed by ${killedBy}` : accepted ? 'accepted' : verdict;
export const mutantDiffText = ({ before, after }: MutantRow): string =>
  `${before.replace(/^/gm, '- ')}\n${after.replace(/^/gm, '+ ')}`;
export const scoreText = (score: number | null): string =>
  score === null ? 'none' : `${(Math.floor(score * 1_000) / 10).toFixed(1)} %`;

const sectionTitleByVerdict = {
  hole: 'Holes: behaviour changed, but no check detected it',
  unknown: 'Could not be judged',
  outside: "Outside the model's bounds: never evaluated in it",
  equivalent: 'Equivalent in this model: no state, step or result differs',
  invalid: 'Not counted: cannot be parsed or evaluated',
} as const;

export function mutateText(report: MutateReport): string {
  const { binding, model, possible, judged, killed, holes, equivalent, outside, mutants } = report;
  const survivors = Object.entries({ equivalent, "outside the model's bounds": outside })
    .filter(([, count]) => count > 0)
    .map(([label, count]) => `; ${count} ${label}`);
  const lines = [
    `${binding} on ${model}: score ${scoreText(report.score)} (${killed} killed, ${counted(holes, 'hole')})`,
    `${judged} of ${counted(possible, 'mutant')} in ${report.seconds.toFixed(1)} s${survivors.join('')}`,
    ...killTable(mutants),
  ];
  for (const [verdict, title] of Object.entries(sectionTitleByVerdict)) {
    const rows = mutants.filter((mutant) => mutant.verdict === verdict && !mutant.accepted);
    if (rows.length === 0) continue;
    lines.push('', title);
    for (const mutant of rows) {
      lines.push(`  ${mutant.id} (${mutant.inside}): ${mutant.reason}`);
      lines.push(mutantDiffText(mutant).replace(/^/gm, '    '));
    }
  }
  const conclusion = conclusionText(report);
  return `${lines.join('\n')}\n${conclusion && `\n${conclusion}`}`;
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
  return ['', ...formatColumns(rows)];
}
