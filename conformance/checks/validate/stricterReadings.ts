/**
 * Stricter ways to read an accepted trace, which a user may have taken for granted. If the trace
 * does not match under one of them, its acceptance relies on the lenient reading, which is a gap.
 */
import { requirementsOf, type Requirement } from '../../tla/spec/requirements.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { citation } from '../../project/recording/recording.ts';
import type { PlannedEvent, PlannedTrace, TracePlan } from './tracePlan.ts';

/** Bounds the time that a reading adds to a long trace. */
const eventsMax = 2_000;

/** The group of the gap of a run that is within the constraints until its last step. */
export const lastStepGroup = 'last-step';

interface Reading {
  readonly events: readonly PlannedEvent[];
  /** What the states and steps must satisfy, in place of the cfg's properties. */
  readonly requirements?: readonly Requirement[];
  /** `index` is that of the first event that does not match. */
  readonly gapAt: (index: number, isStartAllowed: boolean) => Gap;
}

export function stricterReadings(plan: TracePlan, trace: PlannedTrace): Reading[] {
  const events = trace.events.slice(0, eventsMax);
  return [
    ...withoutUnrecordedChanges(plan, events, trace),
    ...withinConstraints(plan, events, trace),
  ];
}

/**
 * An action whose events never have `changed` leaves the recorded variables as they are, and so does
 * an event whose `changed` is both partial and empty, unless a later value can reveal its effect.
 */
function withoutUnrecordedChanges(
  plan: TracePlan,
  events: readonly PlannedEvent[],
  trace: PlannedTrace,
): Reading[] {
  const lastWithValue = trace.events.findLastIndex(({ event }) => Boolean(event.changed?.size));
  const unobserved = new Set(events.slice(lastWithValue + 1).map(({ event }) => event));
  const withChanges = events.filter(({ event }) => event.changed !== undefined);
  const actionsWithChanges = new Set(withChanges.flatMap(({ event }) => event.actions));
  const omitsChanges = ({ event }: PlannedEvent): boolean =>
    event.partial
      ? event.changed !== undefined && event.actions.length > 0 && unobserved.has(event)
      : !event.changed && event.actions.some((name) => !actionsWithChanges.has(name));
  const columns = plan.spec.declarations.variables.map((name) =>
    !plan.hidden.includes(name) && withChanges.some(({ event }) => event.changed!.has(name))
      ? 'unchanged'
      : 'unconstrained',
  );
  if (!columns.includes('unchanged') || !events.some(omitsChanges)) return [];
  const asUnchanged = (each: PlannedEvent): PlannedEvent =>
    omitsChanges(each) ? { ...each, columns, event: { ...each.event, changed: new Map() } } : each;
  const gapAt = (index: number): Gap => {
    const { event } = events.slice(0, index + 1).findLast(omitsChanges)!;
    const { file, line, actions } = event;
    const text = `${citation(event)}: ${actions.join(', ')} changes a recorded variable, but its event gives no new value`;
    const next = 'Give that event the new values, in "changed".';
    return gap('unrecorded-value', text, { next, location: { file, line } });
  };
  return [{ events: events.map(asUnchanged), gapAt }];
}

/** The constraints of the cfg hold. */
function withinConstraints(
  { model, rules }: TracePlan,
  events: readonly PlannedEvent[],
  trace: PlannedTrace,
): Reading[] {
  const { syntax, cfg } = model;
  const names = [...cfg.constraints, ...cfg.actionConstraints];
  if (names.length === 0) return [];
  const invariants = names.filter((name) => syntax.named(name) !== undefined);
  const { required } = requirementsOf(syntax, { ...cfg, invariants, properties: [] });
  const requirements = required.map((each): Requirement =>
    cfg.actionConstraints.includes(each.name) ? { ...each, kind: 'step' } : each,
  );
  const gapAt = (index: number, isStartAllowed: boolean): Gap => {
    const { event } = events[index]!;
    const { file, line, actions } = event;
    const isOneStep =
      rules.silent.length === 0 &&
      actions.length === 1 &&
      !Object.hasOwn(rules.composed, actions[0]!);
    const isLastStep = isOneStep && isStartAllowed && index === trace.events.length - 1;
    const text = `${citation(event)}: the run violates the constraint ${names.join(' or ')}, which is not required of runs`;
    const next =
      'Widen the constraint to include this run. If runs must satisfy it, list it as an INVARIANT or a PROPERTY too.';
    return gap('beyond-graph', text, {
      next,
      location: { file, line },
      ...(isLastStep && { group: lastStepGroup }),
    });
  };
  return [{ events, requirements, gapAt }];
}
