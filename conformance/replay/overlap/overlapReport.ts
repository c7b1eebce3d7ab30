/** The part of a failure that describes overlapping calls, and its text. */

export interface OverlapReport {
  /** The step at which the calls were started. */
  readonly step: number;
  /** The calls, in the order in which they were started. */
  readonly calls: readonly {
    readonly label: string;
    readonly choice?: string;
    readonly result: string;
    /** The calls, numbered from 1, that had returned before this call started. */
    readonly after?: readonly number[];
  }[];
  /** The delay between their starts, if any. */
  readonly gap?: string;
  /** The orders that the model allows. Present only if these calls failed, not a later step. */
  readonly orders?: readonly string[];
}

/** The label under which the group appears as a single step. */
export function overlapLabel(calls: readonly { readonly label: string }[]): string {
  return calls.map(({ label }) => label).join(' || ');
}

/** The lines that follow the path in the text of a failure. */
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
