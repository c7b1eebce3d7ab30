/** Words what a search within a budget reached. */
import type { Sample, VerifiedSample } from '../../results/schemas/sample.ts';
import { counted, formatInteger } from '../../base/text/quantities.ts';

/** Values are recognized by a 32-bit hash, so they are not certain to be the same. */
export function skippedTexts({ skipped }: Sample): string[] {
  if (skipped === 0) return [];
  return [
    `${counted(skipped, 'property check')} skipped as repeats of checks that passed (rarely, a new one is mistaken for a repeat)`,
  ];
}

export const sampleSummary = (sample: Sample & Partial<VerifiedSample>): string =>
  [sampleCounts(sample), ...skippedTexts(sample)].join('; ');

export function sampleCounts(sample: Sample & Partial<VerifiedSample>): string {
  const { steps, states, depth, actions, seeds = 1, paths = 0, mutants = [] } = sample;
  const killedBy = (least: number): number => mutants.filter(({ kills }) => kills >= least).length;
  const always = seeds > 1 ? ` (${killedBy(seeds)} with all ${seeds} seeds)` : '';
  return [
    counted(steps, 'step'),
    `at least ${counted(states, 'distinct state')}`,
    `depth ${formatInteger(depth)}`,
    `${actions.filter((action) => action.steps > 0).length} of ${counted(actions.length, 'action')} taken`,
    ...(paths > 0 ? [`${counted(paths, 'path')} replayed`] : []),
    ...(mutants.length > 0
      ? [`${killedBy(1)} of ${counted(mutants.length, 'mutant')} killed${always}`]
      : []),
  ].join(', ');
}

export const evaluationRows = ({ properties }: Sample): string[][] =>
  properties.map(({ name, evaluations }) => [name, formatInteger(evaluations)]);

export function sampleFacts(cfg: string, sample: Sample): [string, string][] {
  const evaluations = evaluationRows(sample).map((row) => row.join(': '));
  return [
    [`Sample of ${cfg}`, sampleSummary(sample)],
    ['Evaluations', evaluations.join('; ') || 'none'],
    ['Repeat', sample.repeat ?? ''],
  ];
}
