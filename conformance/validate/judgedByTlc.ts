// Validates with TLC the runs that the engine could not decide.

import { LimitReached } from '../engine/refused.ts';
import { ActionError } from '../system/transitionSystem.ts';
import { limitAdvice } from '../tlc/limitAdvice.ts';
import type { TlcLimits } from './batch.ts';
import {
  batchesOf,
  eventCount,
  placeOf,
  runBatch,
  type BatchRun,
  type Place,
} from './batchRuns.ts';
import { diagnose, ownWords } from './diagnose.ts';
import type { LoadedModel } from './loadModel.ts';
import { settleOrders } from './settleOrders.ts';
import type { PlannedTrace, TracePlan } from './tracePlan.ts';
import { specErrorText, type Judgement } from './verdict.ts';
import { violatedProperty } from './violatedProperty.ts';

interface TlcJudgeOptions {
  readonly plan: TracePlan;
  readonly model: LoadedModel;
  readonly limits: TlcLimits;
  readonly stepsMax: number;
  readonly spoiltBefore: number;
  /** Why the engine left each trace undecided. */
  readonly errors: ReadonlyMap<PlannedTrace, Error>;
  readonly explain?: boolean | undefined;
  readonly onProgress?: (text: string) => void;
}

/** Each diagnosis starts a JVM. */
const diagnosedMax = 5;
/** Enough to start a JVM and check a short trace. */
const shareMsMin = 10_000;

export class TlcJudge {
  readonly runs: BatchRun[] = [];
  #diagnosed = 0;

  constructor(private readonly o: TlcJudgeOptions) {}

  /** One judgement per trace, in the same order. */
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
      // One hard trace must not cost the others of its batch their verdicts.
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
