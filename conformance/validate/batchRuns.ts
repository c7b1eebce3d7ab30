// Traces as TLC judges them: many in one JVM, with spoilt copies of some beside them.

import {
  reachAll,
  runGenerated,
  type Failure,
  type Reached,
  type TlcLimits,
  type Violated,
} from './batch.ts';
import type { LoadedModel } from './loadModel.ts';
import { traceModule, type ModuleTrace } from './traceModule.ts';
import type { PlannedTrace, TracePlan } from './tracePlan.ts';

/** A batch is one JVM: traces of one set of constants, not many more events than this. */
const batchEventsMax = 60_000;
/** Of one run of validation, and at least one for each who judges. */
const spoiltTraces = 3;
const spoiltEvents = 20;

export interface BatchRun {
  readonly batch: readonly PlannedTrace[];
  readonly reached: Reached;
  readonly spoilt: readonly Spoilt[];
}

export const eventCount = (batch: readonly PlannedTrace[]): number =>
  batch.reduce((sum, { events }) => sum + events.length, 0);

export function batchesOf(planned: readonly PlannedTrace[]): PlannedTrace[][] {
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

export interface Spoilt {
  /** Position in the batch of the trace it is a copy of. */
  readonly of: number;
  readonly trace: ModuleTrace;
}

/** Copies of the beginnings of some traces, their last event spoilt. */
export function spoiltCopies(
  batch: readonly PlannedTrace[],
  plan: TracePlan,
  count = spoiltTraces,
): Spoilt[] {
  const order = [...batch.keys()].sort((a, b) => batch[a]!.events.length - batch[b]!.events.length);
  return [...new Set([...order.slice(0, count - 1), ...order.slice(-1)])].map((of) => {
    const { start, events } = batch[of]!;
    const prefix = events.slice(0, spoiltEvents);
    const last = plan.spoil(prefix.at(-1)!);
    return { of, trace: { start, events: [...prefix.slice(0, -1), last] } };
  });
}

interface BatchOptions {
  readonly plan: TracePlan;
  readonly model: LoadedModel;
  readonly limits: TlcLimits;
  /** How many copies were spoilt for others. */
  readonly spoiltBefore: number;
}

export async function runBatch(
  batch: readonly PlannedTrace[],
  { plan, model, limits, spoiltBefore }: BatchOptions,
): Promise<BatchRun> {
  const spoilt = spoiltCopies(batch, plan, Math.max(1, spoiltTraces - spoiltBefore));
  const all: readonly ModuleTrace[] = [...batch, ...spoilt.map(({ trace }) => trace)];
  const reached = await reachAll(all.length, (numbers) =>
    runGenerated(
      limits,
      traceModule(
        plan,
        numbers.map((i) => all[i]!),
        { ...model, run: batch[0]! },
      ),
    ),
  );
  return { batch, reached, spoilt };
}

export interface Place {
  readonly matched: number;
  readonly failure: string | undefined;
  readonly failedAt: Failure['inSpec'];
  readonly isAssertion: boolean;
  readonly violated: Violated | undefined;
  readonly cut: Reached['cut'];
}

export function placeOf(runs: readonly BatchRun[], trace: PlannedTrace): Place | undefined {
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

/** A spoilt copy was rejected if it went no further than its last whole event. */
export function knownBadOf(runs: readonly BatchRun[]): { rejected: number; total: number } {
  let rejected = 0;
  let total = 0;
  for (const { batch, reached, spoilt } of runs) {
    for (const [i, { trace }] of spoilt.entries()) {
      total += 1;
      if (reached.matched[batch.length + i]! < trace.events.length) rejected += 1;
    }
  }
  return { rejected, total };
}
