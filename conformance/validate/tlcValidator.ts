// Validates with TLC the runs that the engine could not decide. Many traces share one JVM, together
// with corrupted copies of some of them.

import { LimitReached } from '../engine/refused.ts';
import { ActionError } from '../system/transitionSystem.ts';
import { limitAdvice } from '../tlc/limitAdvice.ts';
import {
  runBatch,
  type BatchRun,
  type Failure,
  type Reached,
  type TlcContext,
  type Violated,
} from './batch.ts';
import { diagnose, ownWords } from './diagnose.ts';
import { settleOrders } from './orderByTlc.ts';
import { propertyOf, type ViolatedProperty } from './rejection.ts';
import type { PlannedTrace } from './tracePlan.ts';
import { specErrorText, type Judgement } from './verdict.ts';

/**
 * The approximate maximum number of events in a batch. A batch runs in one JVM, and its traces have
 * the same constants.
 */
const batchEventsMax = 60_000;

const eventCount = (batch: readonly PlannedTrace[]): number =>
  batch.reduce((sum, { events }) => sum + events.length, 0);

function batchesOf(planned: readonly PlannedTrace[]): PlannedTrace[][] {
  const batches: PlannedTrace[][] = [];
  const open = new Map<string, { batch: PlannedTrace[]; events: number }>();
  for (const trace of planned) {
    const key = JSON.stringify([trace.constants, trace.snapshot]);
    let last = open.get(key);
    if (last === undefined || last.events + trace.events.length > batchEventsMax) {
      open.set(key, (last = { batch: [], events: 0 }));
      batches.push(last.batch);
    }
    last.batch.push(trace);
    last.events += trace.events.length;
  }
  return batches;
}

export interface Place {
  readonly matched: number;
  readonly failure: string | undefined;
  readonly failedAt: Failure['inSpec'];
  readonly isAssertion: boolean;
  readonly violated: Violated | undefined;
  /** Set if a limit or a signal stopped TLC before it finished. */
  readonly cut: Reached['cut'];
}

function placeOf(runs: readonly BatchRun[], trace: PlannedTrace): Place | undefined {
  for (const { batch, reached } of runs) {
    const i = batch.indexOf(trace);
    if (i < 0) continue;
    const { matched, failures, cut } = reached;
    return {
      matched: matched[i]!,
      failure: failures.get(i)?.message,
      failedAt: failures.get(i)?.inSpec,
      isAssertion: failures.get(i)?.isAssertion === true,
      violated: reached.violated.get(i),
      cut,
    };
  }
  return undefined;
}

/**
 * Counts the negative controls. A corrupted copy counts as rejected if TLC did not match its last,
 * corrupted event.
 */
export function knownBadOf(runs: readonly BatchRun[]): { rejected: number; total: number } {
  let rejected = 0;
  let total = 0;
  for (const { batch, reached, corrupted } of runs) {
    for (const [i, { trace }] of corrupted.entries()) {
      total += 1;
      if (reached.matched[batch.length + i]! < trace.events.length) rejected += 1;
    }
  }
  return { rejected, total };
}

interface TlcValidatorOptions extends TlcContext {
  readonly stepsMax: number;
  /** The number of corrupted copies that the engine has already checked. */
  readonly corruptedBefore: number;
  /** Why the engine left each trace undecided. */
  readonly errors: ReadonlyMap<PlannedTrace, Error>;
  readonly explain?: boolean | undefined;
  readonly onProgress?: (text: string) => void;
}

/** The maximum number of rejections to diagnose, because each diagnosis starts a JVM. */
const diagnosedMax = 5;
/** The minimum time share of a trace, which is enough to start a JVM and check a short trace. */
const shareMsMin = 10_000;

export class TlcValidator {
  readonly runs: BatchRun[] = [];
  #diagnosed = 0;

  constructor(private readonly o: TlcValidatorOptions) {}

  /** Returns one result per trace, in the same order. */
  async judge(given: readonly PlannedTrace[]): Promise<Judgement[]> {
    const { errors, plan } = this.o;
    const { variables } = plan.spec.declarations;
    const lacksStart = ({ snapshot }: PlannedTrace): boolean =>
      snapshot !== undefined && snapshot.length < variables.length;
    const traces = given.filter((trace) => trace.events.length > 0 && !lacksStart(trace));
    const hard = traces.filter((trace) => errors.get(trace) instanceof LimitReached);
    await this.#run(traces.filter((trace) => !hard.includes(trace)));
    await this.#runSeparately(hard);
    const rejectedAt = (trace: PlannedTrace): number | undefined => {
      const { matched = -1, cut } = placeOf(this.runs, trace) ?? {};
      return matched >= 0 && matched < trace.events.length && !cut ? matched : undefined;
    };
    const settled = await settleOrders(given, { ...this.o, rejectedAt });
    await this.#run(settled.flatMap(({ trace, isMoved }) => (isMoved ? [trace] : [])));
    const judgements: Judgement[] = [];
    for (const [i, each] of settled.entries()) {
      const { trace } = each;
      const error = errors.get(given[i]!);
      const place = placeOf(this.runs, trace);
      if (place === undefined) {
        judgements.push({
          ...each,
          matched: 0,
          ...(lacksStart(trace) && withoutTlc(trace, error)),
        });
        continue;
      }
      const isStuck = place.matched < trace.events.length && !place.cut && !each.open;
      const reason = isStuck ? await this.#reason(trace, place, error) : {};
      const open = place.cut && { open: `${trace.trace.name}: ${place.cut.message}` };
      judgements.push({ ...each, ...open, ...reason, matched: place.matched, judgedBy: 'tlc' });
    }
    return judgements;
  }

  async #run(traces: readonly PlannedTrace[], limits = this.o.limits): Promise<void> {
    for (const batch of batchesOf(traces)) {
      if (limits.signal?.aborted) return;
      this.o.onProgress?.(`${batch.length} traces, ${eventCount(batch)} events`);
      const run = await runBatch(batch, { ...this.o, limits });
      // Rerun the traces separately, so that one slow trace does not prevent verdicts on the
      // others.
      if (run.reached.cut !== undefined && batch.length > 1) await this.#runSeparately(batch);
      else this.runs.push(run);
    }
  }

  async #runSeparately(traces: readonly PlannedTrace[]): Promise<void> {
    const { limits } = this.o;
    const total = limits.timeoutMs ?? Infinity;
    const timeoutMs = Math.min(total, Math.max(shareMsMin, Math.ceil(total / traces.length)));
    for (const trace of traces) await this.#run([trace], { ...limits, timeoutMs });
  }

  async #reason(
    trace: PlannedTrace,
    place: Place,
    error: Error | undefined,
  ): Promise<Partial<Judgement>> {
    const { failure, failedAt, matched } = place;
    const { name } = trace.trace;
    const advice = limitAdvice(failure ?? '');
    if (advice !== undefined)
      return { open: `${name}: TLC cannot evaluate the spec on this run: ${failure}\n${advice}` };
    const { property, undecided } = await violatedProperty(trace, place, this.o);
    if (undecided !== undefined) return { open: undecided };
    if (failure !== undefined && !place.isAssertion && (failedAt || error instanceof ActionError)) {
      const why = failedAt
        ? `${failedAt.file}:${failedAt.line}:${failedAt.column}: ${ownWords(failure)}`
        : error!.message;
      return { specError: specErrorText(name, trace.events[matched]?.event, why) };
    }
    const ask = this.o.explain !== false && this.#diagnosed++ < diagnosedMax;
    const rejection = await diagnose({ ...this.o, trace, ...place, ask });
    return { rejection: { ...rejection, ...(property && { property }) } };
  }
}

function withoutTlc(
  { trace: { name } }: PlannedTrace,
  error: Error | undefined,
): Partial<Judgement> {
  if (error instanceof ActionError)
    return { specError: specErrorText(name, undefined, error.message) };
  const why = error?.message ?? 'the engine gave no verdict';
  return { open: `${name}: ${why}. TLC can take over only if the snapshot has every variable.` };
}

export interface PropertyFinding {
  readonly property?: ViolatedProperty;
  /** Why the trace has no verdict. */
  readonly undecided?: string;
}

async function passesWithoutProperties(
  trace: PlannedTrace,
  count: number,
  o: TlcValidatorOptions,
): Promise<boolean> {
  const prefix = { ...trace, events: trace.events.slice(0, Math.max(1, count)) };
  const model = { ...o.model, required: [] };
  const { reached } = await runBatch([prefix], { ...o, model, corruptedBefore: 0 });
  return reached.matched[0]! >= count;
}

/**
 * Determines whether a trace stopped because of an invariant or property, rather than at an event
 * that is not a step of the spec.
 */
async function violatedProperty(
  trace: PlannedTrace,
  { matched, violated, failure }: Place,
  o: TlcValidatorOptions,
): Promise<PropertyFinding> {
  const { required } = o.model;
  if (required.length === 0 || (violated ?? failure) === undefined) return {};
  // An earlier violation may lie on a behaviour that would not have matched the event anyway.
  const isCertain = failure === undefined && violated?.at === matched + 1;
  if (!isCertain && !(await passesWithoutProperties(trace, matched + 1, o))) return {};
  if (failure !== undefined || violated === undefined) {
    return {
      undecided: `${trace.trace.name}: an invariant or property cannot be evaluated on this run (--skip-property NAME leaves one out): ${failure}`,
    };
  }
  return { property: propertyOf(required[violated.requirement]!) };
}
