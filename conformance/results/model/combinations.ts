/** What the generated models of a `combinations` entry leave unchecked. */
import { formatInteger } from '../../base/text/quantities.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { CombinationsReport, GeneratedModel } from '../schemas/combinationsReport.ts';
import { isSearchedWithout, symmetryText } from './symmetryText.ts';

/** A report before its problems are written as text. */
export type CombinationsFacts = Omit<CombinationsReport, 'problems'>;

export const modelLabel = ({ alternatives }: GeneratedModel): string =>
  alternatives.join('; ') || '(narrowest)';

/** What the generated models leave unchecked, as gaps, and the other remarks on them. */
export function combinationsCaveats({ unchecked, generated }: CombinationsFacts): (Gap | string)[] {
  const liveness = `generated models do not check the liveness of ${unchecked.join(', ')}`;
  const next = 'Give the combinations entry a cfg without them, and check them in a listed model.';
  return [
    ...(unchecked.length === 0 ? [] : [gap('unchecked-liveness', liveness, { next })]),
    ...symmetryCaveats(generated),
  ];
}

/** One caveat for each result but `holds`, with the first model that has it. */
function symmetryCaveats(generated: readonly GeneratedModel[]): (Gap | string)[] {
  return (['false', 'dropped', 'untested', 'partial'] as const).flatMap(
    (status): (Gap | string)[] => {
      const models = generated.filter(({ symmetry }) => symmetry?.status === status);
      const [first] = models;
      if (first === undefined) return [];
      const others = models.length === 1 ? '' : ` and ${formatInteger(models.length - 1)} more`;
      const text = `in the generated model ${modelLabel(first)}${others}, ${symmetryText(first.symmetry).join()}`;
      return [isSearchedWithout(first.symmetry!) ? text : gap('symmetry-assumed', text)];
    },
  );
}
