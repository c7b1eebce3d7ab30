// The types that describe the result of a TLC run.

import type { Diagnostic } from '../../base/errors/diagnostic.ts';
import type { LogProgress, LogRejection, QuotedConjunct } from '../value/conjunct.ts';
import { type NamedArgument } from '../value/stepText.ts';

export type TlcVerdict = 'ok' | 'violation' | 'error' | 'unknown';

export type TlcKind =
  | 'invariant'
  | 'action-property'
  | 'liveness'
  | 'deadlock'
  | 'assume'
  | 'postcondition'
  /** No behaviour of a trace spec matches its log, although no property says so. */
  | 'rejected'
  /** A history of the design is not linearizable or, in an error, cannot be checked. */
  | 'history'
  | 'assert'
  | 'parse'
  | 'config'
  | 'evaluation'
  | 'timeout'
  | 'memory'
  | 'disk'
  /** The search reached the caller's limit on states. */
  | 'states'
  /** No state satisfies Init, or a trace spec's log has no event, so a pass would be vacuous. */
  | 'empty'
  /** TLC reports a violation that its own counterexample does not confirm. */
  | 'doubtful'
  /** The result may rest on steps that a conjunct such as `[]P` of the specification excludes. */
  | 'excluded'
  /** TLC and the engine give different results. */
  | 'disagreement'
  /** The spec uses an operator whose Java code is not loaded. */
  | 'unsupported'
  /** The model passed, but did not reach one of the user's goals. */
  | 'goal'
  | 'interrupted'
  | 'crash';

export interface TlcLocation {
  /** The module's file name, such as `Voting.tla`. */
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

export interface TlcTraceStep {
  /** The action that led to this state, as TLC names it. Absent for the initial state. */
  readonly action?: string;
  /** The action's arguments as TLA+ text, if they are known. */
  readonly args?: readonly string[];
  /** The message handler within `action` that took the step, with all its arguments. */
  readonly handler?: { readonly action: string; readonly args: readonly NamedArgument[] };
  readonly location?: TlcLocation;
  /** Each variable's value as TLA+ text. */
  readonly state: Readonly<Record<string, string>>;
  /** The spec's own variables, if `state` shows the cfg's ALIAS expression instead. */
  readonly unaliased?: Readonly<Record<string, string>>;
}

export interface TlcCoverage {
  readonly action: string;
  readonly module: string;
  readonly location: TlcLocation;
  readonly distinct: number;
  readonly generated: number;
  /** Set for the initial predicate, which is not an action. */
  readonly initial?: true;
  /** For a handler: the action that calls it, if that was never taken at all. */
  readonly idleGroup?: string;
}

/** How often an expression was evaluated. `depth` is its depth in the expression tree. */
export interface TlcExpression {
  readonly location: TlcLocation;
  readonly depth: number;
  readonly count: number;
}

/** A violation after the first, in a run that continues after violations. */
export interface TlcViolation {
  readonly kind: TlcKind;
  readonly property?: string;
  readonly message: string;
  readonly trace: readonly TlcTraceStep[];
  readonly falseConjunct?: QuotedConjunct;
}

export interface TlcProgress {
  /** Absent in the reports of TLC. */
  readonly checker?: 'engine';
  /** TLC's current phase. In a simulation, `distinct` and `queue` are not counted, and stay 0. */
  readonly phase: 'search' | 'liveness' | 'simulation' | 'sampling' | 'audit' | 'histories';
  /** Set in the reports of TLC if the model has temporal properties. */
  readonly checksLiveness?: true;
  readonly depth: number;
  readonly generated: number;
  readonly distinct: number;
  readonly queue: number;
}

/** A measure of a variable's values that rose in each quarter of a search's depth. */
export interface VariableGrowth {
  /** The number of elements and entries at all levels, or the largest integer in the value. */
  readonly measure: 'size' | 'integer';
  /** The maximum up to the end of each quarter. */
  readonly largest: readonly number[];
}

export interface VariableProfile {
  readonly name: string;
  /** The number of different values in the sampled states. */
  readonly values: number;
  readonly growth?: VariableGrowth | undefined;
}

export interface StateProfile {
  /** The number of states that were examined. */
  readonly sampled: number;
  /** The variable with the most values is first. */
  readonly variables: readonly VariableProfile[];
}

export interface TlcOutput {
  readonly verdict: TlcVerdict;
  readonly kind?: TlcKind;
  readonly property?: string;
  readonly message?: string;
  readonly location?: TlcLocation;
  /** What to do about it, if the code that wrote `message` knows. */
  readonly next?: string;
  /** The operator at which TLC stopped, because its Java code is not loaded. */
  readonly placeholder?: string;
  /** The toolkit's explanation of an error in the spec or the cfg. */
  readonly diagnostic?: Diagnostic;
  readonly distinct: number;
  readonly generated: number;
  readonly queue: number;
  readonly depth: number;
  readonly initial: number;
  /** The number of initial states generated, including duplicates. */
  readonly initialGenerated: number;
  readonly coverage: readonly TlcCoverage[];
  /** Set if the search was stopped, and the counts are the engine's at that moment. */
  readonly profile?: StateProfile;
  /** Set if TLC was stopped: how long before that it reported the counts. */
  readonly countsAgeSeconds?: number;
  /**
   * The coverage of each expression, in the order of the spec. Empty unless coverage was requested.
   */
  readonly expressions: readonly TlcExpression[];
  /** Violations of other properties, if the run continued after the first. */
  readonly further: readonly TlcViolation[];
  /** The total number of violations reported, including repeated violations of one property. */
  readonly violations: number;
  readonly trace?: readonly TlcTraceStep[];
  /** The innermost false part of a violated invariant or action property, at the trace's end. */
  readonly falseConjunct?: QuotedConjunct;
  /** Set if a trace spec cannot follow its log to the end. */
  readonly rejection?: LogRejection;
  /** Set if the spec is a trace spec. */
  readonly log?: LogProgress;
  /**
   * How a liveness counterexample ends: it stutters forever, or loops back to the state with this
   * one-based index.
   */
  readonly lasso?: 'stuttering' | number;
  /** The step from the trace's last state back to the state that `lasso` names. */
  readonly back?: Pick<TlcTraceStep, 'action' | 'args' | 'handler'>;
  /** The output of the spec: all lines outside TLC's messages, except SANY's. */
  readonly prints: readonly string[];
  readonly warnings: readonly string[];
  /** TLC's version number, such as "2.19". Empty if TLC did not print it. */
  readonly version: string;
}

/** The parsed output of a TLC run, with its command line and duration. */
export interface TlcResult extends TlcOutput {
  readonly jar: string;
  readonly seconds: number;
  readonly exitCode: number | undefined;
  readonly command: readonly string[];
  /** Number of worker threads, unless the run was distributed. */
  readonly workers?: number | 'auto';
  /**
   * The trace files that a simulation wrote, sorted by name. Empty unless traces were requested.
   */
  readonly traceFiles: readonly { readonly name: string; readonly bytes: Uint8Array }[];
}

/** Whether the search was stopped from outside, by a limit or by the user. */
export const isStopped = ({ kind }: Pick<TlcOutput, 'kind'>): boolean =>
  kind === 'timeout' || kind === 'memory' || kind === 'interrupted';

type Count = 'distinct' | 'generated' | 'queue' | 'depth' | 'initial' | 'initialGenerated';

export function zeroCounts(): Record<Count, number> {
  return { distinct: 0, generated: 0, queue: 0, depth: 0, initial: 0, initialGenerated: 0 };
}

/** The output of a search that has visited no state. */
export function emptyOutput(verdict: TlcVerdict): Omit<TlcOutput, 'version'> {
  return {
    verdict,
    ...zeroCounts(),
    coverage: [],
    expressions: [],
    further: [],
    violations: verdict === 'violation' ? 1 : 0,
    prints: [],
    warnings: [],
  };
}
