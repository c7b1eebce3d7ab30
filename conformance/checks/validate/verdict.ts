/**
 * Turns the results of a validation's traces into findings, and concludes them.
 *
 * Invariant: The verdict is `ok` only if at least one event was checked, every trace was accepted,
 * and every corrupted copy was rejected.
 */
import { LimitReached, type EvaluationError } from '../../tla/engine/entry/values.ts';
import { citation, type RecordedEvent } from '../../project/recording/recording.ts';
import { exceptionMessage, type Diagnostic } from '../../base/errors/diagnostic.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import { gap, type Claim, type Findings, type Gap } from '../../base/verdict/findings.ts';
import type { GapId } from '../../base/verdict/gapKinds.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import type { Rejection } from './rejection.ts';
import { rejectionLine } from '../../results/rejectionSummary.ts';
import type { PlannedTrace } from './tracePlan.ts';
import type { RejectedRun } from './rejectedRun.ts';
import type { ValidatedTrace, ValidateOutcome } from './validateTraces.ts';
import type { Problem } from '../../results/problem.ts';

/** The result of checking one trace with the engine or TLC. */
export interface TraceResult {
  /** The trace, with its events in the order that got furthest. */
  readonly trace: PlannedTrace;
  /** The number of matched events, or -1 if no initial state matches. */
  readonly matched: number;
  readonly judgedBy?: 'engine' | 'tlc';
  readonly note?: string;
  /** What the trace's acceptance relies on. */
  readonly gaps?: readonly Gap[];
  readonly rejection?: Rejection;
  readonly prefix?: RejectedRun['prefix'];
  /** Why the trace has no verdict. */
  readonly undecidedReason?: string;
  /** Why the trace has no verdict, if the cause is an error in the spec. */
  readonly specError?: SpecFailure;
}

export const isMatched = ({ matched, trace }: TraceResult): boolean =>
  matched === trace.events.length;

/** An action that cannot be evaluated. `reason` is the engine's error, or the text of TLC's. */
export function describeSpecError(
  trace: string,
  event: RecordedEvent | undefined,
  reason: EvaluationError | string,
): SpecFailure {
  const diagnostic = typeof reason === 'string' ? undefined : reason.diagnose?.();
  const text = typeof reason === 'string' ? reason : reason.message;
  const place = event ? citation(event) : trace;
  const detail = diagnostic ? exceptionMessage(diagnostic) : text;
  return { message: `error in the spec while checking ${place}: ${detail}`, diagnostic };
}

interface SpecFailure {
  readonly message: string;
  readonly diagnostic: Diagnostic | undefined;
}

export function specUsageError(errors: readonly SpecFailure[]): UsageError {
  const diagnostic = errors[0]?.diagnostic;
  const messages = errors.slice(0, 5).map(({ message }) => message);
  const next = `${diagnostic?.fix ?? 'Correct the spec.'} The run was neither accepted nor rejected.`;
  return Object.assign(new UsageError('spec', messages.join('\n'), next), { diagnostic });
}

export const stepLimitText = (stepsMax: number): string =>
  `the search reached its limit of ${stepsMax} steps; raise it with --max-steps`;

export const silentLimitText = (stepsMax: number): string =>
  `${stepLimitText(stepsMax)}. If silent steps can go on for ever, state how many an event may need, with --max-silent or the binding's silentMax`;

/** Names the flag that raises the limit, if `kind` is a limit. */
export const withLimitFlag = (message: string, kind: string | undefined): string =>
  kind === 'timeout' || kind === 'memory' ? `${message} Raise --${kind}.` : message;

/** Describes, as a sentence, why the engine gave no verdict. */
export const engineReason = (error: Error): string =>
  withLimitFlag(`${error.message}.`, error instanceof LimitReached ? error.limit : undefined);

/** The search for an order of a run's events reached its limit. */
export class TooManyOrders extends LimitReached {
  /** Points to the likeliest fault, for a run that TLC cannot decide either. */
  readonly hint: string;

  constructor(message: string, stuckAt: RecordedEvent) {
    super(message);
    this.hint = `The likeliest fault is ${citation(stuckAt)} or a line before it, where the best order stops. More times or \`heardFrom\` would rule out orders`;
  }
}

/** `event` is the first one that the search did not match. */
export const unmatchedText = (event: RecordedEvent, reason: string): string =>
  `${citation(event)}: no match was found, but the run is not rejected: ${reason}`;

/** The reasons why the trace cannot be accepted even if all of its events match. */
export interface Doubts {
  /** Why the search ended without a verdict. */
  readonly unfinished?: readonly (string | undefined)[];
  /** What no search could decide, such as an error in the spec or events that were lost. */
  readonly undecided?: readonly (string | undefined)[];
  /** Why no event was compared. */
  readonly vacuous?: string | undefined;
}

export function doubtGaps(
  name: string,
  { unfinished = [], undecided = [], vacuous }: Doubts,
): Gap[] {
  const gapsOf = (id: GapId, texts: readonly (string | undefined)[], details = {}): Gap[] =>
    texts.flatMap((text) => (text === undefined ? [] : gap(id, text, { name, ...details })));
  return [
    ...gapsOf('unfinished', unfinished, { next: 'Raise that limit, or validate a shorter run.' }),
    ...gapsOf('undecided', undecided, { next: 'Correct that, and validate the run again.' }),
    ...gapsOf('nothing-checked', [vacuous], {
      next: 'Record a run that has events of the spec. If a log has them, correct its mapping.',
    }),
  ];
}

/** Why a trace says nothing about the spec, if that is so. */
export function vacuityOf(
  name: string,
  events: number,
  isConstraining: boolean,
): string | undefined {
  if (events === 0) return `${name}: no events: nothing was checked`;
  if (isConstraining) return undefined;
  return `${name}: no event names an action or a value of the spec: nothing was checked`;
}

/** What a validation found, before a policy is applied. This is what the cache stores. */
export type ValidationFindings = Omit<ValidateOutcome, 'verdict' | 'exitCode' | 'strict'> &
  Pick<Findings, 'errors' | 'isInterrupted'>;

export function concludeValidation(
  { errors, isInterrupted, ...found }: ValidationFindings,
  policy: GapPolicy = {},
): ValidateOutcome {
  const { verdict, ...conclusion } = conclude({ ...found, errors, isInterrupted }, policy);
  return { ...found, ...conclusion, verdict: verdict === 'interrupted' ? 'unknown' : verdict };
}

interface TraceFindingsInput {
  readonly subject: string;
  readonly traces: readonly Pick<ValidatedTrace, 'name' | 'events' | 'matched' | 'rejection'>[];
  /** Corrupted copies of traces, which must all be rejected. */
  readonly negativeControls: { readonly rejected: number; readonly total: number };
  readonly gaps: readonly Gap[];
}

/** Claims each trace, and that the check can fail. `problems` are the reasons against a pass. */
export function traceFindings({
  subject,
  traces,
  negativeControls: { rejected, total },
  gaps,
}: TraceFindingsInput): Findings & Pick<ValidateOutcome, 'problems'> {
  const claims = traces.map(({ name, matched, rejection }): Claim => {
    const violation = rejection && { violation: rejectionLine(rejection) };
    return { kind: 'trace', name, subject, evidence: matched, scope: 'exhaustive', ...violation };
  });
  const problems = [...new Set(gaps.filter(({ isFatal }) => isFatal).map(({ text }) => text))];
  // A search that was stopped may not have come to its negative controls.
  const needsControl = problems.length === 0 && !traces.some(({ rejection }) => rejection);
  const isControlAccepted = rejected < Math.max(needsControl && traces.length > 0 ? 1 : 0, total);
  const claim = { kind: 'control', name: 'corrupted copies', subject, scope: 'sampled' } as const;
  return {
    claims: [...claims, { ...claim, evidence: isControlAccepted ? 0 : rejected }],
    gaps: gaps.map((each) => ({ ...each, subject })),
    errors: isControlAccepted ? ['evaluation'] : [],
    problems: isControlAccepted ? [...problems, acceptedControlText] : problems,
  };
}

const acceptedControlText =
  'a corrupted copy of a trace was not rejected, so this check cannot detect violations';

/** The list is empty unless a negative control was accepted, or none was run. */
export function negativeControlProblems({ verdict, knownBad, spec }: ValidateOutcome): Problem[] {
  if (verdict !== 'error' && knownBad.rejected === knownBad.total) return [];
  const next = ['Report this as a bug, with the spec and logs.'];
  return [
    {
      kind: 'negative-control',
      severity: 'error',
      subject: spec,
      summary: acceptedControlText,
      places: [],
      next,
    },
  ];
}
