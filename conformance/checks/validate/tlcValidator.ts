// Validates with TLC the recorded runs that the engine could not decide. Many traces share one JVM,
// together with corrupted copies of some of them, which serve as negative controls. A run may start
// from a snapshot, a recorded state that replaces Init.

import { LimitReached } from '../../tla/engine/entry/values.ts';
import { locationPrefix } from '../../base/errors/diagnostic.ts';
import { ActionError } from '../../tla/transitions/transitionSystem.ts';
import { limitAdvice } from '../../tla/tlc/limitAdvice.ts';
import {
  runBatch,
  type BatchRun,
  type TlcFailure,
  type BatchProgress,
  type TlcContext,
  type RequirementViolation,
} from './batch.ts';
import { diagnose, extractTlcReason } from './diagnose.ts';
import { resolveOrders } from './orderByTlc.ts';
import { propertyOf, type ViolatedProperty } from './rejection.ts';
import type { PlannedTrace } from './tracePlan.ts';
import {
  TooManyOrders,
  describeSpecError,
  engineReason,
  silentLimitText,
  unmatchedText,
  type TraceResult,
} from './verdict.ts';

/**
 * The approximate maximum number of events in a batch. A batch runs in one JVM, and its traces have
 * the same constants.
 */
const batchEventsMax = 60_000;

const eventCount = (batch: readonly PlannedTrace[]): number =>
  batch.reduce((sum, { events }) => sum + events.length, 0);

function batchesOf(planned: readonly PlannedTrace[]): PlannedTrace[][] {
  const batches: PlannedTrace[][] = [];
  const openBatches = new Map<string, { batch: PlannedTrace[]; events: number }>();
  for (const trace of planned) {
    const key = JSON.stringify([trace.constants, trace.snapshot]);
    let openBatch = openBatches.get(key);
    if (openBatch === undefined || openBatch.events + trace.events.length > batchEventsMax) {
      openBatches.set(key, (openBatch = { batch: [], events: 0 }));
      batches.push(openBatch.batch);
    }
    openBatch.batch.push(trace);
    openBatch.events += trace.events.length;
  }
  return batches;
}

export interface TraceProgress {
  readonly matched: number;
  /** TLC's error message, if it could not evaluate a step. */
  readonly failure: string | undefined;
  readonly failedAt: TlcFailure['specLocation'];
  readonly isAssertion: boolean;
  /** The latest violation of an invariant or property on any behaviour that TLC explored. */
  readonly violated: RequirementViolation | undefined;
  /** Set if a limit or a signal stopped TLC before it finished. */
  readonly interruption: BatchProgress['interruption'];
  /** Whether the step limit cut off the silent steps before the trace had matched. */
  readonly isTruncated: boolean;
}

function findProgress(runs: readonly BatchRun[], trace: PlannedTrace): TraceProgress | undefined {
  for (const { batch, reached: batchProgress } of runs) {
    const i = batch.indexOf(trace);
    if (i < 0) continue;
    const { matched, failures, interruption, truncated } = batchProgress;
    return {
      matched: matched[i]!,
      failure: failures.get(i)?.message,
      failedAt: failures.get(i)?.specLocation,
      isAssertion: failures.get(i)?.isAssertion === true,
      violated: batchProgress.violated.get(i),
      interruption,
      isTruncated: truncated.has(i) && matched[i]! < trace.events.length,
    };
  }
  return undefined;
}

/**
 * Counts the negative controls. A corrupted copy counts as rejected if TLC did not match its last,
 * corrupted event.
 */
export function countNegativeControls(runs: readonly BatchRun[]): {
  rejected: number;
  total: number;
} {
  let rejected = 0;
  let total = 0;
  for (const { batch, reached: batchProgress, corrupted } of runs) {
    for (const [i, { trace }] of corrupted.entries()) {
      total += 1;
      if (batchProgress.matched[batch.length + i]! < trace.events.length) rejected += 1;
    }
  }
  return { rejected, total };
}

interface TlcValidatorOptions extends TlcContext {
  /** The number of corrupted copies that the engine has already checked. */
  readonly engineControlCount: number;
  /** Why the engine left each trace undecided. */
  readonly errors: ReadonlyMap<PlannedTrace, Error>;
  readonly explain?: boolean | undefined;
  readonly onProgress?: (text: string) => void;
}

/** The maximum number of rejections to diagnose, because each diagnosis starts a JVM. */
const diagnosesMax = 5;
/** The minimum time share of a trace, which is enough to start a JVM and check a short trace. */
const timeShareMsMin = 10_000;

export class TlcValidator {
  readonly runs: BatchRun[] = [];
  #diagnosedCount = 0;
  readonly #options: TlcValidatorOptions;

  constructor(options: TlcValidatorOptions) {
    this.#options = options;
  }

  /** Returns one result per trace, in the same order. */
  async judge(allTraces: readonly PlannedTrace[]): Promise<TraceResult[]> {
    const { errors, plan } = this.#options;
    const { variables } = plan.spec.declarations;
    const hasIncompleteSnapshot = ({ snapshot }: PlannedTrace): boolean =>
      snapshot !== undefined && snapshot.length < variables.length;
    const traces = allTraces.filter(
      (trace) => trace.events.length > 0 && !hasIncompleteSnapshot(trace),
    );
    const tracesOverEngineLimit = traces.filter(
      (trace) => errors.get(trace) instanceof LimitReached,
    );
    await this.#run(traces.filter((trace) => !tracesOverEngineLimit.includes(trace)));
    await this.#runSeparately(tracesOverEngineLimit);
    const rejectedAt = (trace: PlannedTrace): number | undefined => {
      const { matched = -1, interruption } = findProgress(this.runs, trace) ?? {};
      return matched >= 0 && matched < trace.events.length && !interruption ? matched : undefined;
    };
    const orderedTraces = await resolveOrders(allTraces, { ...this.#options, rejectedAt });
    await this.#run(
      orderedTraces.flatMap(({ trace, isReordered }) => (isReordered ? [trace] : [])),
    );
    const results: TraceResult[] = [];
    for (const [i, each] of orderedTraces.entries()) {
      const { trace } = each;
      const error = errors.get(allTraces[i]!);
      const progress = findProgress(this.runs, trace);
      if (progress === undefined) {
        results.push({
          ...each,
          matched: 0,
          ...(hasIncompleteSnapshot(trace) && incompleteSnapshotResult(trace, error)),
        });
        continue;
      }
      const isStuck =
        progress.matched < trace.events.length && !progress.interruption && !each.undecidedReason;
      const reason = isStuck ? await this.#explainFailure(trace, progress, error) : {};
      const interruptionResult = progress.interruption && {
        undecidedReason: `${trace.trace.name}: ${progress.interruption.message}`,
      };
      const { undecidedReason } = interruptionResult ?? each;
      const hinted = undecidedReason !== undefined &&
        error instanceof TooManyOrders && {
          undecidedReason: `${undecidedReason} ${error.hint}`,
        };
      results.push({
        ...each,
        ...interruptionResult,
        ...hinted,
        ...reason,
        matched: progress.matched,
        judgedBy: 'tlc',
      });
    }
    return results;
  }

  async #run(traces: readonly PlannedTrace[], limits = this.#options.limits): Promise<void> {
    for (const batch of batchesOf(traces)) {
      if (limits.signal?.aborted) return;
      this.#options.onProgress?.(`${batch.length} traces, ${eventCount(batch)} events`);
      const run = await runBatch(batch, { ...this.#options, limits });
      // Rerun the traces separately, so that one slow trace does not prevent verdicts on the
      // others.
      if (run.reached.interruption !== undefined && batch.length > 1)
        await this.#runSeparately(batch);
      else this.runs.push(run);
    }
  }

  async #runSeparately(traces: readonly PlannedTrace[]): Promise<void> {
    const { limits } = this.#options;
    const total = limits.timeoutMs ?? Infinity;
    const timeoutMs = Math.min(total, Math.max(timeShareMsMin, Math.ceil(total / traces.length)));
    for (const trace of traces) await this.#run([trace], { ...limits, timeoutMs });
  }

  async #explainFailure(
    trace: PlannedTrace,
    progress: TraceProgress,
    error: Error | undefined,
  ): Promise<Partial<TraceResult>> {
    const { failure, failedAt, matched } = progress;
    const { name } = trace.trace;
    const advice = limitAdvice(failure ?? '');
    if (advice !== undefined)
      return {
        undecidedReason: `${name}: TLC cannot evaluate the spec on this run: ${failure}\n${advice}`,
      };
    const { plan, stepsMax } = this.#options;
    const event = trace.events[matched]?.event;
    if (event && progress.isTruncated)
      return { undecidedReason: unmatchedText(event, silentLimitText(stepsMax)) };
    const { property, undecided } = await findViolatedProperty(trace, progress, this.#options);
    if (undecided !== undefined) return { undecidedReason: undecided };
    if (
      failure !== undefined &&
      !progress.isAssertion &&
      (failedAt || error instanceof ActionError)
    ) {
      const detail =
        error instanceof ActionError
          ? error
          : `${locationPrefix(failedAt ?? {})}${extractTlcReason(failure)}`;
      return { specError: describeSpecError(name, event, detail) };
    }
    if (event && failure !== undefined && plan.rules.silent.length > 0) {
      const reason = `TLC stopped before it had tried all silent steps: ${extractTlcReason(failure)}`;
      return { undecidedReason: unmatchedText(event, reason) };
    }
    const shouldRerun = this.#options.explain !== false && this.#diagnosedCount++ < diagnosesMax;
    const rejection = await diagnose({ ...this.#options, trace, ...progress, shouldRerun });
    return { rejection: { ...rejection, ...(property && { property }) } };
  }
}

function incompleteSnapshotResult(
  { trace: { name } }: PlannedTrace,
  error: Error | undefined,
): Partial<TraceResult> {
  if (error instanceof ActionError) return { specError: describeSpecError(name, undefined, error) };
  const detail = error ? engineReason(error) : 'the engine gave no verdict.';
  return {
    undecidedReason: `${name}: ${detail} TLC can take over only if the snapshot has every variable.`,
  };
}

export interface PropertyFinding {
  readonly property?: ViolatedProperty;
  /** Why the trace has no verdict. */
  readonly undecided?: string;
}

async function passesWithoutProperties(
  trace: PlannedTrace,
  count: number,
  options: TlcValidatorOptions,
): Promise<boolean> {
  const prefix = { ...trace, events: trace.events.slice(0, Math.max(1, count)) };
  const model = { ...options.model, required: [] };
  const { reached: batchProgress } = await runBatch([prefix], {
    ...options,
    model,
    engineControlCount: 0,
  });
  return batchProgress.matched[0]! >= count;
}

/**
 * Determines whether a trace stopped because of an invariant or property, rather than at an event
 * that is not a step of the spec.
 */
async function findViolatedProperty(
  trace: PlannedTrace,
  { matched, violated, failure }: TraceProgress,
  options: TlcValidatorOptions,
): Promise<PropertyFinding> {
  const { required } = options.model;
  if (required.length === 0 || (violated ?? failure) === undefined) return {};
  // The violation is certainly the cause only if it occurred at the rejected event. An earlier one
  // may lie on a behaviour that would not have matched that event anyway.
  const isCertain = failure === undefined && violated?.at === matched + 1;
  if (!isCertain && !(await passesWithoutProperties(trace, matched + 1, options))) return {};
  if (failure !== undefined || violated === undefined) {
    return {
      undecided: `${trace.trace.name}: an invariant or property cannot be evaluated on this run (--skip-property NAME leaves one out): ${failure}`,
    };
  }
  return { property: propertyOf(required[violated.requirement]!) };
}
