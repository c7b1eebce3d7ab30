/**
 * Which writes add data, and so are rejected while a group is low on disk space. Deletes are not, and neither is
 * the bookkeeping that deletes depend on: table records, fences, and the steps that finish a transaction.
 */
import { storedKeysOf } from '../../../item/change.ts';
import { hasPlace } from '../../../storage/placement.ts';
import { areSteps } from '../../transactions/steps.ts';
import type { Step } from '../../transactions/steps.ts';
import { wellFormed } from './writeOrders.ts';
import type { Write } from './writeOrders.ts';

const storesItems = (change: string, key: string): boolean =>
  storedKeysOf(change, key).some(hasPlace);

export function writeAddsData(op: Write, key: string): boolean {
  if (op.kind !== 'change') return op.value !== null;
  // Steps of unrelated transactions are batched together, so each step is checked separately.
  return !areSteps(op.change) && wellFormed(() => storesItems(op.change, key));
}

export function stepAddsData(step: Step): boolean {
  if (step.is === 'prepare') return !step.isCheck && storesItems(step.change, step.key);
  if (step.is === 'merge') return step.copy.value !== null;
  return step.is === 'vote' && (step.proposal?.value ?? null) !== null;
}
