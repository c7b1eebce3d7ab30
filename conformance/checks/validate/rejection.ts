// Describes why a trace was rejected. Values are TLA+ text.

import type {
  EventLocation,
  FalseGuard,
  NamedCall,
  Rejection,
  VariableDiff,
  ViolatedProperty,
} from '../../results/schemas/validateReport.ts';
import type { Requirement } from '../../tla/spec/requirements.ts';
import { spanLocation, spanOf } from '../../tla/spec/syntax.ts';
import { argumentTexts, type ResolvedEvent, type TraceRules } from './tracePlan.ts';

export type { EventLocation, FalseGuard, NamedCall, Rejection, VariableDiff, ViolatedProperty };

const statedSilentMax = ({ silent, silentMax }: TraceRules): number | undefined =>
  silent.length > 0 && silentMax !== Infinity ? silentMax : undefined;

export function withSilentMax(rejection: Rejection, rules: TraceRules): Rejection {
  const silentMax = statedSilentMax(rules);
  return silentMax === undefined || !rejection.event ? rejection : { ...rejection, silentMax };
}

function eventLocation({ event }: ResolvedEvent): EventLocation {
  const { file, line, stateNumber, part, actions } = event;
  return {
    file,
    line,
    ...(stateNumber !== undefined && { stateNumber }),
    ...(part !== undefined && { part }),
    actions,
    args: argumentTexts(event),
  };
}

/**
 * Creates a rejection that gives only the position at which the trace stopped, without a diagnosis.
 */
export const bareRejection = (event?: ResolvedEvent, lastMatched?: ResolvedEvent): Rejection => ({
  states: 0,
  enabled: [],
  differences: [],
  fits: [],
  ...(event && { event: eventLocation(event) }),
  ...(lastMatched && { lastMatched: eventLocation(lastMatched) }),
});

export const propertyOf = ({ name, source, expression }: Requirement): ViolatedProperty => ({
  name,
  source,
  ...spanLocation(spanOf(expression)),
});
