// Decides whether a trace stopped because of an invariant or property, rather than because an event is
// not a step of the spec.

import type { TlcLimits } from './batch.ts';
import { runBatch, type Place } from './batchRuns.ts';
import type { LoadedModel } from './loadModel.ts';
import { propertyOf, type ViolatedProperty } from './rejection.ts';
import type { PlannedTrace, TracePlan } from './tracePlan.ts';

interface Setting {
  readonly plan: TracePlan;
  readonly model: LoadedModel;
  readonly limits: TlcLimits;
}

export interface PropertyFinding {
  readonly property?: ViolatedProperty;
  /** Why the trace has no verdict. */
  readonly undecided?: string;
}

async function passesWithoutProperties(
  trace: PlannedTrace,
  count: number,
  o: Setting,
): Promise<boolean> {
  const prefix = { ...trace, events: trace.events.slice(0, Math.max(1, count)) };
  const model = { ...o.model, required: [] };
  const { reached } = await runBatch([prefix], { ...o, model, spoiltBefore: 0 });
  return reached.matched[0]! >= count;
}

export async function violatedProperty(
  trace: PlannedTrace,
  { matched, violated, failure }: Place,
  o: Setting,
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
