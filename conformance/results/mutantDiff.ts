import type { MutantRow } from './schemas/mutateReport.ts';

/** A mutant's edit, which its problem and the text of its gap quote. */
export const mutantDiffText = ({ before, after }: MutantRow): string =>
  `${before.replace(/^/gm, '- ')}\n${after.replace(/^/gm, '+ ')}`;
