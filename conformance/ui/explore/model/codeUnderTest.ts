// The interface through which the explorer runs an implementation. Values are canonical TLA+ text.

import type { StepView } from '../../../report/views/reportPage.ts';
import type { StateText } from '../api.ts';

export interface Call {
  readonly action: string;
  readonly args: StepView['args'];
}

/**
 * A path, represented by its last step. The same path always has the same object, so a node can be
 * the key of a WeakMap.
 */
export interface PathNode {
  /** `parent` and `action` are undefined for a first state. */
  readonly parent: PathNode | undefined;
  readonly action: string | undefined;
  /** All arguments, including those that depend on the state. */
  readonly args: StepView['args'];
  /** The values that `\E` bound on the way to this step, such as a message. */
  readonly picked: StepView['args'];
  readonly state: StateText;
}

/** Returns the steps after the last known one, up to and including `node`. */
export function stepsAfter<N extends { readonly parent: N | undefined }>(
  isKnown: (node: N) => boolean,
  node: N,
): N[] {
  const steps: N[] = [];
  for (let at: N | undefined = node; at && !isKnown(at); at = at.parent) steps.push(at);
  return steps.reverse();
}

export interface CodeResult {
  /**
   * The code's state, without hidden variables. If there are several outcomes, this is the nearest
   * to the model.
   */
  readonly state?: StateText;
  /** The driver's diagnosis of an exception, a timeout or an invalid state. */
  readonly error?: string;
  /** Why the code is not compared here, such as an ignored action. It is not a failure. */
  readonly note?: string;
  /** All initial states of the code. */
  readonly initial?: readonly StateText[];
  /** What the code did instead of the step: the action that it took, or false if it refused. */
  readonly actualAction?: string | false;
}

/** A call to try on the code, in order to find steps that the spec forbids. */
export interface CandidateCall extends Call {
  /** Whether the spec has a step for this call. */
  readonly isEnabled?: boolean;
}

export interface CodeStep extends Call {
  readonly state: StateText;
  /** The call threw or hung, which the spec never allows. */
  readonly error?: string;
}

/**
 * Describes running code: a live instance that cannot be copied. It takes a single path, which may
 * differ from the one that the user has chosen.
 */
export interface RunningTraits {
  /** The variables that the binding does not observe. */
  readonly hidden: readonly string[];
  /** Whether the code may implement only some of the spec's steps. */
  readonly refines: boolean;
  /**
   * The parameters of each action. For an adapter, they include the values that the action picks
   * with `\E`.
   */
  readonly parameterNames: ModelSignature['parameterNames'];
}

export interface CodeUnderTest {
  /** Undefined for pure code, whose states are immutable. */
  readonly running?: RunningTraits | undefined;
  /** Runs the code to the end of a path. Called once per node, after its parent, one at a time. */
  runTo(node: PathNode): Promise<CodeResult>;
  /**
   * Returns every step that the code takes for these calls. The explorer shows those that the spec
   * forbids.
   */
  tryCalls?(node: PathNode, calls: readonly CandidateCall[]): Promise<readonly CodeStep[]>;
}

/** What a binding needs to know about a model. */
export interface ModelSignature {
  readonly variables: readonly string[];
  /** The constants that have a finite value. */
  readonly constants: StateText;
  /**
   * The parameters that a binding receives for each action: those that do not depend on the state.
   */
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
}
