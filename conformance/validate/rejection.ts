/** Why a trace was rejected, as data: values are TLA+ text. */
import type { Requirement } from '../spec/requirements.ts';
import { placeOf, spanOf } from '../spec/syntax.ts';
import type { Conjunct, FalseConjunct } from '../system/transitionSystem.ts';
import { argumentTexts, type ResolvedEvent } from './tracePlan.ts';

type State = Readonly<Record<string, string>>;

export interface NamedCall {
  readonly action: string;
  readonly args: Readonly<Record<string, string>>;
}

export type { Conjunct };

export interface FalseGuard extends FalseConjunct {
  readonly action: string;
  /** If no element of a set matches a recorded argument: how the most similar one differs. */
  readonly nearest?: VariableDiff;
}

/** How what was recorded differs from what the action does. */
export interface VariableDiff {
  readonly variable: string;
  readonly recorded: string;
  readonly expected: string;
  readonly parts: readonly string[];
  /** The conjunct that gives the variable its expected value. */
  readonly assignedBy?: Conjunct;
}

export interface EventPlace {
  readonly file: string;
  readonly line: number;
  readonly actions: readonly string[];
  readonly args: Readonly<Record<string, string>>;
}

/** A formula that every behaviour matching the recording violates by this event. */
export interface ViolatedProperty {
  /** As the cfg names it. */
  readonly name: string;
  readonly source: 'specification' | 'invariant' | 'property';
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

export interface Rejection {
  /** Present where Init and Next allow the run, but this formula does not. */
  readonly property?: ViolatedProperty;
  /** The event that is no step of the spec; absent where no initial state fits. */
  readonly event?: EventPlace;
  /** The event before it; absent where it is the first. */
  readonly lastMatched?: EventPlace;
  /** A state of the model after the last matched event, hidden variables included. */
  readonly state?: State;
  /** How many such states were looked at. */
  readonly states: number;
  /** What the spec could do there. */
  readonly enabled: readonly NamedCall[];
  readonly falseGuard?: FalseGuard;
  /** Of the nearest of the action's results. */
  readonly differences: readonly VariableDiff[];
  /** The nearest other steps that would have the recorded effect. */
  readonly fits: readonly NamedCall[];
  /** What TLC said, where it could not evaluate the step. */
  readonly tlc?: string;
  /** Why the diagnosis stopped early. The verdict does not depend on it. */
  readonly incomplete?: string;
}

function eventPlace({ event }: ResolvedEvent): EventPlace {
  const { file, line, actions } = event;
  return { file, line, actions, args: argumentTexts(event) };
}

/** Where a trace stopped, without a reason. */
export const bareRejection = (event?: ResolvedEvent, lastMatched?: ResolvedEvent): Rejection => ({
  states: 0,
  enabled: [],
  differences: [],
  fits: [],
  ...(event && { event: eventPlace(event) }),
  ...(lastMatched && { lastMatched: eventPlace(lastMatched) }),
});

export const propertyOf = ({ name, source, expression }: Requirement): ViolatedProperty => ({
  name,
  source,
  ...placeOf(spanOf(expression)),
});
