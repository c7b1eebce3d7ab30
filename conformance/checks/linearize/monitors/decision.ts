/** What a monitor finds out about one key, and how it reads the rows of a history. */
import type { Columns } from '../columns.ts';

export type Decision =
  | {
      readonly verdict: 'ok';
      /** The rows that took effect, in a legal order. */
      readonly order: readonly number[];
      /** The value to blame if the replay rejects the order. */
      readonly repeated?: number | undefined;
    }
  /** The key needs the general search. `repeated` is the interned value to blame, if there is one. */
  | { readonly verdict: 'unknown'; readonly repeated?: number | undefined }
  | ElementViolation;

/**
 * - lost: it was inserted, and is missing for good.
 * - stale: an operation misses it, although a later one finds it.
 * - duplicated: it was inserted once, and returned or removed twice; or a set inserted it twice.
 * - reordered: it overtook another element.
 * - phantom: it was returned without having been inserted.
 * - resurrected: it was found after its removal.
 */
export type ElementAnomaly =
  | 'lost'
  | 'stale'
  | 'duplicated'
  | 'reordered'
  | 'phantom'
  | 'resurrected';

export interface ElementViolation {
  readonly verdict: 'violation';
  readonly anomaly: ElementAnomaly;
  /** The interned element. */
  readonly element: number;
  /** Rows that are a violation on their own. */
  readonly rows: readonly number[];
  /** Completes "element 7 is lost:". It must be true of the whole history. */
  readonly evidence: (text: Wording) => string;
}

export interface Wording {
  readonly operation: (row: number) => string;
  readonly element: (id: number) => string;
}

export const noRow = -1;
/** The work on a value is quadratic in its repeats, so more are left to the general search. */
export const repeatsMax = 32;

export function violation(
  anomaly: ElementAnomaly,
  element: number,
  rows: readonly number[],
  evidence: ElementViolation['evidence'],
): ElementViolation {
  return { verdict: 'violation', anomaly, element, rows, evidence };
}

/** An element that `observer` returned, although `insertion` is missing or was called later. */
export function phantom(element: number, observer: number, insertion: number): ElementViolation {
  return violation('phantom', element, [observer, insertion], ({ operation }) =>
    insertion === noRow
      ? `${operation(observer)} found it, but nothing inserted it`
      : `${operation(observer)} found it before ${operation(insertion)} was called`,
  );
}

export const nameAt = ({ names, op }: Columns, row: number): string => names[op[row]!]!;

export const resultAt = ({ table, result }: Columns, row: number): unknown =>
  table.value(result[row]!);

/** The interned elements that a read of a whole set returned, or undefined if it is no list. */
export function membersAt(columns: Columns, row: number): number[] | undefined {
  const members = resultAt(columns, row) ?? [];
  if (!Array.isArray(members) && !(members instanceof Set)) return undefined;
  return Array.from(members as Iterable<unknown>, (member) => columns.table.intern(member));
}
