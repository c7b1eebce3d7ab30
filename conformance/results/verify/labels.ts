/** The phrases that both the gaps and problems of `verify` and its report use. */
import { shellWord } from '../../base/text/shellWord.ts';
import { counted, listOf, formatInteger } from '../../base/text/quantities.ts';
import type { HarnessReport } from '../schemas/harnessReport.ts';
import type { GuardsReport, OmittedTier, MutantReport } from '../schemas/verifyReport.ts';
import type { TierSelection } from '../../base/limits/tiers.ts';
import type { Share } from './counts.ts';

/**
 * The `bisim verify` command that reruns one model or mutant, with its name quoted for the shell.
 */
export const verifyOnlyCommand = (name: string, seed?: number): string =>
  `bisim verify --only ${shellWord(name)}${seed === undefined ? '' : ` --seed ${seed}`}`;

/** Manifests and reports call the default tier `fast`, although `first` is faster. */
export const tierName = (tier: TierSelection): string => (tier === 'fast' ? 'default' : tier);

export const modelsShownMax = 3;

export function idleGuardText(guard: GuardsReport['idle'][number]): string {
  const { file, line, definition, text, decidesIn } = guard;
  const elsewhere =
    decidesIn.length === 0
      ? ''
      : ` (it does forbid a step in ${listOf(decidesIn, modelsShownMax)})`;
  return `${file}:${line}: ${definition}: ${text}${elsewhere}`;
}

export function deviationText({
  behaviour,
  step,
  action,
  reason,
}: HarnessReport['deviations'][number]): string {
  // `step` counts actions, whereas reports number the initial state 1.
  return `${behaviour}, step ${step + 1} (${action}): ${reason}`;
}

type Count = readonly [count: number, singular: string, plural?: string];

export function nonZeroCounts(counts: readonly Count[]): string[] {
  return counts.filter(([count]) => count > 0).map((each) => counted(...each));
}

/** Lists what a tier that did not run would have checked. */
export function omittedChecksText(omitted: OmittedTier, kindsMax = Infinity): string {
  const kinds = nonZeroCounts([
    [omitted.models, 'model'],
    [omitted.mutants, 'mutant'],
    [omitted.proofs, 'proof'],
    [omitted.combinations, 'set of generated models', 'sets of generated models'],
    [omitted.races ?? 0, 'search for races', 'searches for races'],
    [omitted.clusters, 'cluster'],
  ]);
  if (omitted.harnesses > 0) kinds.push('more whole-system runs');
  return (kinds.length > kindsMax ? [...kinds.slice(0, kindsMax), '…'] : kinds).join(', ');
}

export const shareText = ({ part, whole }: Share): string =>
  `${formatInteger(part)} of ${formatInteger(whole)}`;

export const mutantName = ({ id, file }: Pick<MutantReport, 'id' | 'file'>): string =>
  `mutant ${id} (${file})`;

export function mutantSentence({ id, title, file, model, verdict, reason }: MutantReport): string {
  return `mutant ${id} (${title}; ${file}) ${verdict === 'error' ? 'could not be judged' : verdict} in ${model}: ${reason}`;
}

export function unusedAcceptanceText(key: string): string {
  return `the accepted gap ${key} did not occur; remove it from bisim.config.ts, unless another run needs it`;
}
