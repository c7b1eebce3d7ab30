/** States and steps whose values are TLA+ text, as reports, saved paths and the explorer exchange them. */

export type StateText = Readonly<Record<string, string>>;

export interface NamedArgument {
  /** Empty if unknown. */
  readonly name: string;
  readonly value: string;
}

export interface StepText {
  /** Absent for the first state. */
  readonly action?: string;
  readonly args: readonly NamedArgument[];
  /** Every variable, after the step. */
  readonly state: StateText;
}

/**
 * A step of a counterexample, recording or scenario. The spec may choose any value for a field that
 * the step omits.
 */
export interface GivenStep {
  readonly action?: string | undefined;
  /** Matched by name. */
  readonly args?: readonly NamedArgument[] | undefined;
  readonly state?: StateText | undefined;
  /** Describes the first state, which need not be an initial state of the spec. */
  readonly label?: string | undefined;
  /** A problem to show at this step, in addition to any that the explorer finds. */
  readonly problem?: string | undefined;
}
