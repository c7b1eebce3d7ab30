/** The part of a failure that describes overlapping calls, and its text. */

export interface OverlapReport {
  /** The step at which the calls were begun. */
  readonly step: number;
  /** In the order in which they were begun. */
  readonly calls: readonly {
    readonly label: string;
    readonly choice?: string;
    readonly result: string;
    /** The calls, numbered from 1, that had returned before this one began. */
    readonly after?: readonly number[];
  }[];
  /** The delay between their starts, if any. */
  readonly gap?: string;
  /** What the model allows. Present only if the failure is in these calls rather than after them. */
  readonly orders?: readonly string[];
}

/** The name of the group as one step. */
export function overlapLabel(calls: readonly { readonly label: string }[]): string {
  return calls.map(({ label }) => label).join(' || ');
}

/** What follows the path in the text of a failure. */
export function overlapLines({ step, calls, gap, orders = [] }: OverlapReport): string[] {
  return [
    `calls begun ${gap === undefined ? 'together' : `${gap} apart`} at step ${step}:`,
    ...calls.map(
      ({ label, choice, result, after }) =>
        `  ${label}${choice === undefined ? '' : ` with ${choice}`}: ${result}` +
        (after === undefined ? '' : ` (begun after call ${after.join(' and ')} had returned)`),
    ),
    ...(orders.length === 0 ? [] : ['the model allows:', ...orders.map((order) => `  ${order}`)]),
    'if these calls can never overlap in production, list an action in `overlap.except` of the binding, or set `overlap: false`',
  ];
}
