// Records where the translation takes two values to be different only because their representations
// differ. That is not justified for an element of an open set, which may be any value, so atoms.ts
// either gives both values one SMT sort or states the difference as an assumption of the proof.

import type { Sort } from '../logic/expr.ts';
import type { NonVariant } from './value.ts';

/** The sort of a scalar, `set` or `function`. */
export type Representation = string;

/** For each sort, the representations with which its unknown elements were compared. */
export type Comparisons = Map<Sort, Set<Representation>>;

let recorded: Comparisons | undefined;

/** Runs `translate`, and adds its comparisons to `comparisons`. */
export function recordComparisons<T>(comparisons: Comparisons, translate: () => T): T {
  recorded = comparisons;
  try {
    return translate();
  } finally {
    recorded = undefined;
  }
}

function representationOf(value: NonVariant | Representation): Representation {
  if (typeof value === 'string') return value;
  if (value.kind === 'scalar') return value.expr.sort;
  return value.kind === 'set' ? 'set' : 'function';
}

/** A literal is known to be what its representation says. */
const isLiteral = (value: NonVariant | Representation): boolean =>
  typeof value !== 'string' && value.kind === 'scalar' && value.expr.literal !== undefined;

/** A representation in place of a value stands for any value that has it. */
export function noteComparison(
  a: NonVariant | Representation,
  b: NonVariant | Representation,
): void {
  if (recorded === undefined) return;
  const [x, y] = [representationOf(a), representationOf(b)];
  if (x === y) return;
  if (!isLiteral(a)) recorded.set(x, (recorded.get(x) ?? new Set<Representation>()).add(y));
  if (!isLiteral(b)) recorded.set(y, (recorded.get(y) ?? new Set<Representation>()).add(x));
}
