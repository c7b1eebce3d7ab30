/**
 * The one record in which every check describes what went wrong, or what deserves a warning. The
 * terminal, JSON, JUnit, GitHub, editors, the HTML report, the explorer and `explain` all read it.
 *
 * Invariants:
 * - A problem is plain data, so it can be cached and sent between threads.
 * - No field repeats another as text: a summary has no place, advice or command in it.
 * - Any string may quote a user's exception or value, so no code searches or edits one.
 */
import type { Diagnostic, Excerpt, Place, Severity } from '../base/errors/diagnostic.ts';
import type { FailureOrigin } from './failureOrigin.ts';
import type { SearchDetail } from './model/searchProblem.ts';
import type { HistoryEvidence } from './history/evidence.ts';
import type { FuzzFailure, FuzzReport } from './schemas/fuzzReport.ts';
import type { ObligationReport } from './schemas/proveReport.ts';
import type { ReplayFailure } from './replay/failure.ts';
import type { Rejection } from './schemas/validateReport.ts';
import type { GivenStep } from '../tla/value/stepText.ts';

export interface Problem {
  /** A stable word for programs, such as `invariant`, `forbidden` or `usage`. */
  readonly kind: string;
  readonly severity: Severity;
  /** The model, binding, file or mutant that has the problem. */
  readonly subject?: string | undefined;
  /** What is wrong, in one sentence. */
  readonly summary: string;
  /** The most useful place comes first. Files are absolute, or relative to the working directory. */
  readonly places: readonly Place[];
  readonly detail?: ProblemDetail | undefined;
  /** What the user should do. */
  readonly next?: readonly string[] | undefined;
  /** The command that reproduces the problem. */
  readonly repeat?: string | undefined;
  /** Present if the explorer can open the problem's steps. */
  readonly origin?: FailureOrigin | undefined;
  /** The warning says the same as one of the result's gaps, so reporters show only the gap. */
  readonly restatesGap?: boolean | undefined;
}

/** The evidence of a problem. `report/text/problemText.ts` has a case for each type. */
export type ProblemDetail =
  /** The problem is a message about a spec or a cfg, and reads like a compiler's. */
  | { readonly type: 'diagnostic' }
  /** The search of a model did not pass. */
  | SearchDetail
  | ({ readonly type: 'history' } & HistoryEvidence)
  | { readonly type: 'cluster'; readonly report: FuzzReport; readonly failure: FuzzFailure }
  /** A statement that a proof needs. `culpritSource` quotes what is false in its counterexample. */
  | {
      readonly type: 'obligation';
      readonly obligation: ObligationReport;
      readonly culpritSource?: Excerpt | undefined;
    }
  /** Anything else that prevents a proof, with the obligations that it left open. */
  | {
      readonly type: 'obstacle';
      readonly location?: Excerpt | undefined;
      readonly open: readonly ObligationReport[];
    }
  | RejectionDetail
  /** Text of another program or of the user's code, which is shown as it is. */
  | { readonly type: 'quoted'; readonly text: string }
  /** The path on which code and model diverge. */
  | { readonly type: 'replay'; readonly failure: ReplayFailure; readonly introduction?: string }
  /** The whole text of a problem that was read from a saved report, or from an error's message. */
  | { readonly type: 'saved'; readonly text: string };

export interface RejectionDetail {
  readonly type: 'rejection';
  readonly trace: string;
  readonly rejection: Rejection;
  /** The number of events before the rejected one. */
  readonly matched: number;
  /** The path to the rejected event, for the explorer. */
  readonly modelSteps: readonly GivenStep[];
}

export const isError = ({ severity }: Problem): boolean => severity === 'error';

/** A diagnostic is a problem with one place, in the form that reports and exceptions have. */
export function diagnosticProblem(kind: string, diagnostic: Diagnostic): Problem {
  const { severity, message, fix, ...place } = diagnostic;
  return {
    kind,
    severity,
    summary: message,
    places: [place],
    detail: { type: 'diagnostic' },
    ...(fix !== undefined && { next: [fix] }),
  };
}

/** The fields of a problem for a message of any number of lines, such as an exception's. */
export function quoting(message: string): Pick<Problem, 'summary' | 'detail'> {
  const [summary = '', ...rest] = message.split('\n');
  if (rest.length === 0) return { summary };
  return { summary, detail: { type: 'quoted', text: rest.join('\n') } };
}

/** An error that has no evidence but its message. */
export function plainError(kind: string, message: string, next?: string): Problem {
  return {
    kind,
    severity: 'error',
    ...quoting(message),
    places: [],
    ...(next !== undefined && { next: [next] }),
  };
}
