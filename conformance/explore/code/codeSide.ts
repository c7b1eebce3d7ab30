// What the explorer's model asks of the code under test, and what it must provide in return.

import type { Value } from '../../engine/value/value.ts';
import type { ShownStep } from '../../report/reportPage.ts';
import type { StateText } from '../api.ts';

/** An action with the arguments that a binding receives, as TLA+ text in the spec's order. */
export interface CodeLabel {
  readonly action: string;
  readonly args: readonly string[];
}

/** Plain data about a model, as `guidedModel` and `SteppedModel` have it. */
export interface CodeFacts {
  /** In the order of a state's values. */
  readonly variables: readonly string[];
  readonly constants: Readonly<Record<string, string>>;
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
  /** Every action with every combination of constant arguments. */
  readonly labels: readonly CodeLabel[];
}

export interface CodeModel extends CodeFacts {
  initialStates(): readonly (readonly Value[])[];
  /**
   * All successors under `labels[label]`, ignoring constraints. Undefined if they are too many, or
   * if an ACTION_CONSTRAINT forbids every step from `state`: the code is then not asked.
   */
  successors(state: readonly Value[], label: number): readonly (readonly Value[])[] | undefined;
}

/** The end of a path. Results are cached by object identity. */
export interface CodeNode {
  /** Undefined for a first state. */
  readonly parent?: CodeNode | undefined;
  /** Undefined for a first state, or if the action is unknown. */
  readonly label?: CodeLabel | undefined;
  readonly state: readonly Value[];
}

export interface CodeResult {
  readonly state?: StateText;
  /** Why there is no state, or the details of `problem`. */
  readonly error?: string;
  /** Set at the step where the code stops conforming. */
  readonly problem?: string;
  readonly apart?: NonNullable<ShownStep['apart']>;
}

/** A call in which the code does something that the spec forbids. */
export interface CodeOnlyStep {
  /** Its state is the code's; hidden variables keep their values. */
  readonly node: CodeNode & { readonly label: CodeLabel };
  readonly args: ShownStep['args'];
}

export interface CodeSide {
  /** Runs the whole path at once, so ask for its last node first. */
  at(node: CodeNode): Promise<CodeResult>;
  codeOnly(node: CodeNode): Promise<readonly CodeOnlyStep[]>;
  /** The path as ITF. If it ends in a code-only step, replay checks that the code rejects that. */
  itf(node: CodeNode): Promise<string>;
}
