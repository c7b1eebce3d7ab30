/**
 * Decides which writes add data, and so are rejected while a group is low on disk space. Deletes
 * are still accepted, and so is the bookkeeping that they depend on: table records, fences (the
 * oldest version of a table's definition for which a group accepts writes), and the steps that
 * finish a transaction.
 */
import { keysSetByChange } from '../../../item/change.ts';
import { hasKeyHash } from '../../../storage/placement.ts';
import { isStepBatch } from '../../transactions/stepCodec.ts';
import type { Step } from '../../transactions/steps.ts';
import { parseClientInput } from './writePlan.ts';
import type { Write } from './writePlan.ts';

const storesItems = (change: string, key: string): boolean =>
  keysSetByChange(change, key).some(hasKeyHash);

export function writeAddsData(op: Write, key: string): boolean {
  if (op.kind !== 'change') return op.value !== null;
  // A batch of transaction steps is not rejected as a whole. It combines unrelated transactions, so
  // each step is checked separately.
  return !isStepBatch(op.change) && parseClientInput(() => storesItems(op.change, key));
}

/**
 * Whether a step stores an item: a transaction's `prepare`, or a global table's `merge` of a remote
 * copy or `vote` for a proposal.
 */
export function stepAddsData(step: Step): boolean {
  if (step.kind === 'prepare') return !step.isCheck && storesItems(step.change, step.key);
  if (step.kind === 'merge') return step.copy.value !== null;
  return step.kind === 'vote' && (step.proposal?.value ?? null) !== null;
}
