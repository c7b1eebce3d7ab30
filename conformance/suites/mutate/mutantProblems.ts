/** The problem of a generated mutant that no check detects, or that could not be judged. */
import { join } from 'node:path';
import { mutateGaps } from '../../base/verdict/gaps/mutate.ts';
import { mutantDiffText } from '../../results/mutantDiff.ts';
import type { Problem } from '../../results/problem.ts';
import type { MutantRow } from '../../results/schemas/mutateReport.ts';

const adviceByVerdict = {
  hole: mutateGaps['surviving-mutant'].next,
  unknown: 'Raise --timeout or --memory.',
};
const specSurvivorAdvice =
  'Add a property that this change violates, or let the binding observe what it changes. If the change is harmless, write "\\* bisim-accept-mutant: REASON" above the line.';

/** The mutant's file is relative to `root`. `repeat` judges this mutant alone. */
export function mutantProblems(mutant: MutantRow, root = '.', repeat?: string): Problem[] {
  const { id, kind, verdict, accepted, reason, file, line } = mutant;
  if (accepted || (verdict !== 'hole' && verdict !== 'unknown')) return [];
  return [
    {
      kind: verdict,
      severity: 'error',
      subject: id,
      summary: reason,
      places: [{ file: join(root, file), line }],
      detail: { type: 'quoted', text: mutantDiffText(mutant) },
      next: [kind === 'spec' && verdict === 'hole' ? specSurvivorAdvice : adviceByVerdict[verdict]],
      repeat,
    },
  ];
}
