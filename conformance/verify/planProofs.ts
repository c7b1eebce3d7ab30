import type { DeclaredProof } from '../model/declaredProof.ts';
import type { VerifyReport } from '../report/schemas/verifyReport.ts';
import type { Plan, PlanOptions } from './plan.ts';
import type { Scheduled } from './schedule.ts';
import { longTier, whyNotSelected } from './selection.ts';
import type { Task } from './task.ts';

export function planProofs(proofs: readonly DeclaredProof[], options: PlanOptions): Plan {
  const tasks: Scheduled<Task>[] = [];
  const skipped: VerifyReport['skipped'] = [];
  for (const proof of proofs) {
    const { name } = proof;
    const reason =
      whyNotSelected(proof, options) ??
      (options.java ? undefined : 'no Java: SANY reads the specs of proofs');
    const mutants = proof.mutants.filter(
      ({ tier }) => reason === undefined && (tier !== 'long' || options.tier === 'long'),
    );
    if (reason !== undefined) skipped.push({ what: name, reason });
    // Proofs start among the larger models, since no task waits for them and each takes a while.
    else tasks.push({ task: { kind: 'proof', name, proof, mutants }, id: name, cost: 1_020 });
    for (const { id, file } of proof.mutants.filter((row) => !mutants.includes(row))) {
      skipped.push({ what: `mutant ${id} (${file})`, reason: reason ?? longTier });
    }
  }
  return { tasks, skipped };
}
