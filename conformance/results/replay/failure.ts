/**
 * The types that describe a replay failure: the shortest path to it, how code and model differ, and
 * what the model allows instead. All values are TLA+ text, so a failure is plain JSON and can be
 * stored.
 */
import type { OverlapReport } from '../schemas/replayReport.ts';
import type { ScheduleReport } from '../schemas/schedule.ts';
import type { PartDifference, VariableDifference } from '../../tla/value/rowDifference.ts';
import type { NamedArgument, StateText, StepText } from '../../tla/value/stepText.ts';

export type FailureKind =
  /** The model can take a step that the code cannot. */
  | 'missing'
  /** The code can take a step that the model cannot. */
  | 'forbidden'
  /** The initial states of code and model differ. */
  | 'init'
  /** The binding, or the code behind it, threw. */
  | 'threw'
  /**
   * Decoding a model state and viewing it gives a different state, or the view is not a TLA+ value.
   */
  | 'view'
  /** An action mutated its input state. */
  | 'mutated'
  /** An action, called twice in one state, gave different results. */
  | 'unstable'
  /** Running code did not respond in time. */
  | 'no-answer'
  /** A guided walk reached a state in which the model violates its own cfg. */
  | 'model'
  /** Code that refines its spec can run for ever in a way that violates a property of the cfg. */
  | 'liveness'
  /** There was nothing to replay. */
  | 'empty';

export interface FailureStep extends Required<StepText> {
  readonly label: string;
  readonly choice?: string;
  /**
   * The changes that the step made. `code` is the value after the step, and `model` the value
   * before.
   */
  readonly changes: readonly PartDifference[];
  /** The changes to hidden variables, which only the model has. */
  readonly hiddenChanges?: readonly PartDifference[];
}

/** A failing path as node and edge numbers of the graph, which can be shrunk, saved and rerun. */
export interface FailingCase {
  readonly start: number;
  readonly edges: readonly number[];
  /** The label that was called in the last state, if that call is not a step of the model. */
  readonly probe?: number;
  /** For each step, and then for a final call, the choice to try first (see `choiceText`). */
  readonly choices?: readonly (string | null)[] | undefined;
}

export interface FailureReport {
  readonly kind: FailureKind;
  /** A one-sentence description. */
  readonly summary: string;
  readonly action?: string;
  readonly args?: readonly NamedArgument[];
  readonly choice?: string;
  /**
   * The graph node at which the failure occurred. If replay followed a path or trace, `step` is
   * also set, to the number of the failing step.
   */
  readonly node?: number;
  readonly step?: number;
  readonly initial?: StateText;
  /** The steps from `initial` to the failure. Absent if no initial state leads there. */
  readonly path?: readonly FailureStep[];
  /** The state in which the failure occurred. */
  readonly state?: StateText;
  /** The code's state after the step, if the code took one. */
  readonly after?: StateText;
  readonly differences: readonly VariableDifference[];
  /** Describes which state the `model` side of the differences refers to. */
  readonly comparedWith?: string;
  /** Other steps of the model that lead to exactly the state that the code reached. */
  readonly alike?: readonly string[];
  /** The calls that the model enables in that state. */
  readonly enabled?: readonly string[];
  /** The calls that the code refused in that state. Only running code can refuse. */
  readonly refused?: readonly string[];
  /** The overlapping calls, if the failure involves any. */
  readonly overlap?: OverlapReport;
  /** The schedule, if the failure was found by searching schedules. */
  readonly schedule?: ScheduleReport;
  /** The model was the code's own sequential runs. */
  readonly isSelfCompared?: boolean;
  /** A call's result differs from those runs, and not only the state. */
  readonly hasWrongReply?: boolean;
  /** The guards of the action that are false in that state. */
  readonly falseGuards?: readonly string[];
  /** The same path in terms of the graph, for shrinking and rerunning it. */
  readonly failing?: FailingCase;
  /** `during` names the function of the binding that threw, such as `start` or `view`. */
  readonly error?: { readonly message: string; readonly stack?: string; readonly during?: string };
}

/** A mismatch between code and model, with a formatted report in `text`. */
export interface Failure extends FailureReport {
  readonly text: string;
}

/** The summaries of the two `init` failures. Callers compare with them to tell the two apart. */
export const extraInitialState =
  'the code starts in a state that is not an initial state of the model';

export const missingInitialState =
  'the model has an initial state in which the code does not start';

/** How reports call the steps of a trace file that name no action. */
export const unnamedAction = '(unnamed)';
