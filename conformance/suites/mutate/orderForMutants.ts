/** A project without `strict` declares no order of sets, so its mutants take that of the unchanged code. */
import type { Gap } from '../../base/verdict/findings.ts';
import type { SetOrder } from '../../checks/replay/valueOrder.ts';

/**
 * `gaps` are those with which the unchanged code has passed. Another order might kill every mutant, and
 * a choice of both would spare one that only removes a sort.
 */
export const orderForMutants = (gaps: readonly Gap[] = []): SetOrder =>
  gaps.some(({ id }) => id === 'order-of-sets') ? 'sorted' : 'former';
