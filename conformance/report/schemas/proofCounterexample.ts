import type { TlcLocation } from '../../tlc/result.ts';
import type { NamedArgument, StepText } from '../../value/stepText.ts';

/** Why a proof obligation fails. Values are TLA+ text. */
export interface ProofCounterexample {
  readonly title: string;
  /** Whether the engine reproduced the failure that the solver found. */
  readonly confirmed: boolean;
  readonly unconfirmedReason?: string;
  /** The values of the open constants, and those that the cfg assigns with `=`. */
  readonly constants: Readonly<Record<string, string>>;
  /** The cfg's `<-` substitutions that still apply. */
  readonly overrides: Readonly<Record<string, string>>;
  /** With these constants. If `reachable`, the steps start in an initial state. */
  readonly reachability: 'reachable' | 'unreachable' | 'unknown';
  /** The failure is in the last state or step. */
  readonly steps: readonly StepText[];
  /** The innermost false conjunct, or the expression that has no value. */
  readonly culprit?: {
    readonly text: string;
    readonly location: TlcLocation;
    /** The quantified variables and parameters in scope. */
    readonly bindings: readonly NamedArgument[];
    /** Present if the expression has no value. */
    readonly undefinedReason?: string;
  };
}
