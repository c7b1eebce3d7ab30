// Collects the data that the explorer (an interactive view of a spec's states) needs to show why a
// recorded run was rejected: the run's constants and the steps that led to the rejection.

import { ifEvaluable, parseValue, textOf } from '../../tla/engine/entry/values.ts';
import { patternOf } from '../../project/recording/pattern.ts';
import type { Values } from '../../project/recording/recording.ts';
import type { GivenStep } from '../../tla/value/stepText.ts';
import { canonicalText, isValueText } from '../../tla/value/table.ts';
import type { MatchResult } from './matchTrace.ts';
import type { EventLocation, Rejection } from './rejection.ts';
import { rejectionLine } from '../../results/rejectionSummary.ts';
import { argumentTexts, type ResolvedEvent } from './tracePlan.ts';
import type { TraceResult } from './verdict.ts';
import { updaterOf } from './matching.ts';

export interface RejectedRun {
  /** The constants that the recording sets, as TLA+ text. */
  readonly constants: Readonly<Record<string, string>>;
  /** The last steps up to the rejection's state; empty if they are not known. */
  readonly prefix: readonly GivenStep[];
  /** The values that the rejected event gives to variables. */
  readonly recorded: Readonly<Record<string, string>>;
}

/** A rejection includes at most this many earlier states, which the explorer shows. */
const prefixStepsMax = 1_000;
const prefixCharsMax = 4 << 20;

export function rejectedRun(constants: Values, result?: TraceResult): RejectedRun {
  const texts = [...constants].map(([name, value]) => [name, canonicalText(value)] as const);
  return {
    constants: Object.fromEntries(texts),
    prefix: result?.prefix ?? [],
    recorded: result === undefined ? {} : recordedValues(result),
  };
}

function recordedValues({ trace, matched, rejection }: TraceResult): Record<string, string> {
  const values: Record<string, string> = {};
  for (const [name, change] of trace.events[matched]?.event.changed ?? []) {
    const before = rejection?.state?.[name] ?? '';
    if (change.kind === 'is') {
      const pattern = patternOf(change.value);
      if (pattern.kind === 'is') values[name] = canonicalText(pattern.value);
    } else if (isValueText(before)) {
      const after = ifEvaluable(() => updaterOf(change.parts)(parseValue(before)));
      if (after !== undefined) values[name] = textOf(after);
    }
  }
  return values;
}

const callOf = ({ actions, args }: Pick<EventLocation, 'actions' | 'args'>): GivenStep => ({
  ...(actions.length > 0 && { action: actions.join(' then ') }),
  args: Object.entries(args)
    .map(([name, value]) => ({ name, value }))
    // An argument may be described by a pattern, and not by a value.
    .filter(({ value }) => isValueText(value)),
});

export function matchedPrefix(
  { pathBack }: MatchResult,
  order: readonly ResolvedEvent[],
  { state: lastState }: Rejection,
  variables: readonly string[],
): GivenStep[] {
  if (lastState === undefined) return [];
  const path = pathBack((row) => variables.every((name, i) => textOf(row[i]!) === lastState[name]));
  const steps: GivenStep[] = [];
  let chars = 0;
  let label = '';
  for (const { state, matched, stepIndex, silentSteps } of path) {
    const texts = state.map((value) => textOf(value));
    const event = stepIndex === 0 && silentSteps === 0 ? order[matched - 1]?.event : undefined;
    steps.push({
      ...(event?.actions.length === 1 && callOf({ ...event, args: argumentTexts(event) })),
      state: Object.fromEntries(variables.map((name, i) => [name, texts[i]!])),
    });
    label = matched === 0 ? 'the start of the recording' : `the state after event ${matched}`;
    chars += texts.reduce((sum, { length }) => sum + length, 0);
    if (steps.length === prefixStepsMax || chars > prefixCharsMax) break;
  }
  return steps.reverse().map((step, i) => (i === 0 ? { state: step.state, label } : step));
}

/** Returns the matched prefix, followed by the rejected event. */
export function rejectedSteps(rejection: Rejection, run: RejectedRun | undefined): GivenStep[] {
  const { event, state, differences } = rejection;
  if (state === undefined) return [];
  const problem = rejectionLine(rejection);
  const recorded = differences.map((each) => [each.variable, each.recorded] as const);
  const values = {
    ...run?.recorded,
    ...Object.fromEntries(recorded.filter(([, text]) => isValueText(text))),
  };
  if (event === undefined) return [{ state: { ...state, ...values }, problem }];
  const start = { state, label: 'the state before the rejected event' };
  return [
    ...(run?.prefix.length ? run.prefix : [start]),
    { ...callOf(event), state: values, problem },
  ];
}
