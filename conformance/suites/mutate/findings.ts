/** The claims and gaps of mutation testing. Each mutant claims that some check detects it. */
import { relative, resolve } from 'node:path';
import { mutantDiffText } from '../../results/mutantDiff.ts';
import type { MutantRow } from '../../results/schemas/mutateReport.ts';
import {
  gap,
  withSubject,
  type Claim,
  type Findings,
  type Gap,
} from '../../base/verdict/findings.ts';
import type { GapId } from '../../base/verdict/gapKinds.ts';
import { diffOf, type Mutant, type Sources } from './edit.ts';
import { portablePath } from '../../base/io/portablePath.ts';

/** Captures the operators that a comment names, if any, and its reason. */
const acceptingComment =
  /(?:\/\/|[/\\]\*)\s*(?:bisim-accept-mutant|Stryker disable next-line all)\b([\w\s,-]*)(?::(.*?)(?:\*\/|$))?/;
const commentLine = /^\s*(?:\/\/|[/\\]\*)/;

/** A survivor is accepted by a comment with a reason, on its line or among the comments just above. */
export function mutantRow(
  mutant: Mutant,
  judged: Pick<MutantRow, 'verdict' | 'by' | 'reason' | 'seconds' | 'cached'>,
  { root, texts }: Sources,
): MutantRow {
  const { id, key, kind, operator, line, inside } = mutant;
  const [file, text = ''] = [portablePath(root, mutant.file), texts.get(mutant.file)];
  const row = { id, key, kind, operator, file, line, inside, ...diffOf(text, mutant), ...judged };
  if (row.verdict !== 'hole' && row.verdict !== 'outside') return row;
  const lines = ['', ...text.split(/\r?\n/)];
  for (let at = line; at === line || commentLine.test(lines[at]!); at--) {
    const [comment, names = '', reason = ''] = acceptingComment.exec(lines[at]!) ?? [];
    if (comment === undefined) continue;
    const applies = names.trim() === '' || names.split(/[\s,]+/).includes(operator);
    if (applies && reason.trim() !== '') return { ...row, accepted: reason.trim() };
    const problem = reason.trim() ? `does not name ${operator}` : 'needs a colon and a reason';
    row.reason += `; the comment on line ${at} ${problem}`;
  }
  return row;
}

export function survivorGap(row: MutantRow, root: string): Gap {
  const { id: name, file, line, reason, accepted } = row;
  const location = { file: relative('.', resolve(root, file)), line };
  const text = `a bug planted at ${file}:${line} survived: ${reason}\n${mutantDiffText(row)}`;
  return gap('surviving-mutant', text, { name, stableName: row.key, location, accepted });
}

export function limitGaps(rows: readonly MutantRow[]): Gap[] {
  return rows.flatMap(({ id: name, file, line, by, reason }) => {
    if (by !== 'limit') return [];
    const accepted = `${reason}; the original ends well within the limit, so this counts as a kill`;
    const text = `a bug planted at ${file}:${line} made its check reach a limit`;
    return gap('mutant-reached-limit', text, { name, accepted });
  });
}

const unjudgedGaps: readonly (readonly [MutantRow['verdict'], GapId, string, string])[] = [
  [
    'unknown',
    'unfinished',
    'a mutant could not be judged',
    'Read the reason that is given with each, and raise --timeout or --memory.',
  ],
  [
    'outside',
    'unrun-code',
    'a mutant lies in a part that the model never runs',
    'Extend the spec or its constants until an action reaches those lines. If one need not run, write the comment "bisim-accept-mutant: REASON" above it.',
  ],
];

/** `flags` are those that left mutants out. */
export function mutationFindings(
  subject: string,
  { name: model, root }: { readonly name: string; readonly root: string },
  allRows: readonly MutantRow[],
  flags: readonly string[],
): Findings {
  const rows = allRows.filter(({ accepted }) => accepted === undefined);
  const claims = rows
    .filter(({ verdict }) => verdict === 'killed' || verdict === 'hole')
    .map(({ id: name, verdict, reason }): Claim => ({
      kind: 'mutant',
      name,
      subject,
      evidence: 1,
      scope: 'bounded',
      bounds: `the model ${model}`,
      ...(verdict === 'hole' && { violation: reason }),
    }));
  const gaps = unjudgedGaps.flatMap(([verdict, id, text, next]) => {
    const count = rows.filter((row) => row.verdict === verdict).length;
    return count === 0 ? [] : gap(id, text, { next, count });
  });
  for (const row of allRows) if (row.accepted !== undefined) gaps.push(survivorGap(row, root));
  gaps.push(...limitGaps(rows));
  if (flags.length > 0) {
    const accepted = `requested with ${flags.join(', ')}`;
    gaps.push(gap('not-selected', 'only some of the possible mutants were tried', { accepted }));
  }
  return withSubject({ claims, gaps }, subject);
}
