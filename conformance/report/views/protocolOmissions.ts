/** Says what a run of `verify` left unchecked of one protocol. */
import { counted, formatInteger } from '../../base/text/quantities.ts';
import { titleOf, type Checks } from '../../results/verify/protocolChecks.ts';
import type { VerifyRun } from '../../results/verify/verifyRun.ts';
import type { Omission } from './reportPage.ts';

type Skips = VerifyRun['skipped'];

export const skipsOf = (run: VerifyRun, title: string): Skips =>
  run.skipped.filter(({ room }) => room !== undefined && titleOf(run, room) === title);

const countOf = (skips: Skips, ...kinds: Skips[number]['kind'][]): number =>
  skips.filter(({ kind }) => kinds.includes(kind)).length;

function shareOf(skippedCount: number, runCount: number, noun: string): string {
  if (runCount > 0)
    return `${formatInteger(skippedCount)} of ${counted(skippedCount + runCount, noun)}`;
  return skippedCount === 1 ? `its one ${noun}` : `all ${counted(skippedCount, noun)}`;
}

/** For example, "12 of 14 models, including all 3 liveness models. No proof ran." */
export function uncheckedSummary(skips: Skips, { models, proofs }: Checks): string {
  const ran = models.filter(({ verdict }) => verdict !== 'skipped');
  const modelCount = countOf(skips, 'model', 'liveness');
  const livenessCount = countOf(skips, 'liveness');
  const proofCount = countOf(skips, 'proof');
  const mutantCount = countOf(skips, 'mutant');
  const otherCount = countOf(skips, undefined);
  const livenessRuns = ran.filter(({ mode }) => mode === 'liveness').length;
  const liveness =
    livenessCount === 0
      ? ''
      : `, including ${shareOf(livenessCount, livenessRuns, 'liveness model')}`;
  const parts = [
    modelCount > 0 && shareOf(modelCount, ran.length, 'model') + liveness,
    proofCount > 0 && shareOf(proofCount, proofs.length, 'proof'),
    mutantCount > 0 && counted(mutantCount, 'mutant'),
    otherCount > 0 && counted(otherCount, 'other check'),
  ];
  const unproved = proofs.length + proofCount === 0 ? ' No proof of it ran.' : '';
  return `${parts.filter(Boolean).join('; ')}.${unproved}`;
}

/** Names each skipped check, under its reason. */
export function skipLists(skips: Skips): Omission[] {
  const labels = { model: '', liveness: ' (liveness)', proof: ' (proof)', mutant: '' };
  return [...Map.groupBy(skips, ({ reason }) => reason)].map(([reason, group]) => ({
    text: reason,
    note: group.map(({ what, kind = 'model' }) => what + labels[kind]).join(', '),
  }));
}
