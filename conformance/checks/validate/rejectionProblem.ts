/** The problem of a trace that the spec rejects. */
import type { Place } from '../../base/errors/diagnostic.ts';
import { citation } from '../../project/recording/recording.ts';
import type { FailureOrigin } from '../../results/failureOrigin.ts';
import type { Problem } from '../../results/problem.ts';
import { rejectionCause } from '../../results/rejectionSummary.ts';
import type { Rejection } from '../../results/schemas/validateReport.ts';
import { rejectedSteps, type RejectedRun } from './rejectedRun.ts';

export interface RejectionContext {
  /** The number of events before the rejected one. */
  readonly matched?: number;
  readonly run?: RejectedRun | undefined;
  readonly model?: FailureOrigin;
  /** Finds a module of the spec by the name of its file. */
  readonly pathOf?: (file: string) => string | undefined;
  /** Whether a mapping skipped lines of the log. */
  readonly skipsLines?: boolean;
}

export function rejectionProblem(
  rejection: Rejection,
  trace: string,
  context: RejectionContext = {},
): Problem {
  const { matched = 0, run, model, pathOf, skipsLines = false } = context;
  const { event, property, falseGuard } = rejection;
  const places: Place[] = event === undefined ? [] : [{ file: event.file, line: event.line }];
  const formula = property ?? falseGuard;
  if (formula !== undefined) {
    const { file, line, column } = formula;
    places.push({ file: pathOf?.(file) ?? file, line, column });
  }
  if (places.length === 0 && model !== undefined) places.push({ file: model.spec });
  return {
    kind: 'rejected',
    severity: 'error',
    subject: trace,
    summary: rejectionCause(rejection),
    places,
    detail: {
      type: 'rejection',
      trace,
      rejection,
      matched,
      modelSteps: rejectedSteps(rejection, run),
    },
    next: [rejectionAdvice(rejection, skipsLines)],
    // `isUnconstrained` lets the explorer follow the run beyond the cfg's constraints.
    origin: model && { ...model, constants: run?.constants, isUnconstrained: true },
  };
}

/** The likeliest causes of this kind of rejection. */
function rejectionAdvice(rejection: Rejection, skipsLines: boolean): string {
  const { property, event, differences, tlc } = rejection;
  if (property !== undefined)
    return `Fix the program so that it keeps ${property.name}, or correct that formula if it is too strict.`;
  if (event === undefined)
    return 'Record from the start of the program, correct Init, or begin the log with a snapshot.';
  if (tlc !== undefined) return 'Record values of the types that the spec uses.';
  const otherwise =
    differences.length > 0
      ? 'records a wrong value, correct it'
      : 'omits a step, record it or declare it silent';
  const mapping = skipsLines ? ' If the mapping skips a step, map it.' : '';
  return `If the program took the step at ${citation(event)}, fix the program, or the spec if it is too strict.\n  If the log ${otherwise}.${mapping}`;
}
