/** The claims and gaps of mutation testing. Each mutant claims that some check detects it. */
import type { MutantRow } from '../../report/schemas/mutateReport.ts';
import {
  gap,
  withSubject,
  type Claim,
  type Findings,
  type Gap,
} from '../../base/verdict/findings.ts';
import type { GapId } from '../../base/verdict/gapKinds.ts';

export interface Selection {
  /** The flags that left mutants out. */
  readonly flags: readonly string[];
  /** The parts that were asked for, but have no mutant: `spec`, `code`, or filters of `--only`. */
  readonly emptyParts: readonly string[];
}

/** Nearly every run has the accepted kinds, and they show no weakness of the checks. */
const survivorGaps: readonly (readonly [MutantRow['verdict'], GapId, string, Partial<Gap>])[] = [
  [
    'unknown',
    'unfinished',
    'a mutant could not be judged',
    { next: 'Read the reason that is given with each, and raise --timeout or --memory.' },
  ],
  ['outside', 'unreached-mutant', 'the model never runs a mutated part', {}],
  [
    'equivalent',
    'equivalent-mutant',
    'a mutant behaves like the original',
    { accepted: 'no check can detect a mutant that changes nothing in this model' },
  ],
  [
    'invalid',
    'invalid-mutant',
    'a mutant cannot be parsed or evaluated',
    { accepted: 'a mutant that cannot be parsed or evaluated tests no check' },
  ],
];

export function mutationFindings(
  subject: string,
  model: string,
  rows: readonly MutantRow[],
  { flags, emptyParts }: Selection,
): Findings {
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
  const gaps = survivorGaps.flatMap(([verdict, id, text, details]) => {
    const count = rows.filter((row) => row.verdict === verdict).length;
    return count === 0 ? [] : gap(id, text, { ...details, count });
  });
  for (const { id: name } of rows.filter(({ by }) => by === 'limit')) {
    const accepted = 'the original ends well within the limit, so this counts as a kill';
    gaps.push(gap('mutant-reached-limit', `${name} reached a limit`, { name, accepted }));
  }
  for (const name of emptyParts)
    gaps.push(gap('nothing-to-mutate', `there is no mutant for ${name}`, { name }));
  if (flags.length > 0) {
    const accepted = `requested with ${flags.join(', ')}`;
    gaps.push(gap('unselected-mutants', 'only some mutants were judged', { accepted }));
  }
  return withSubject({ claims, gaps }, subject);
}
