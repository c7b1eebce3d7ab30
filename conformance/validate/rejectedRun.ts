// What the explorer needs to show a rejection: the run's constants and the steps that led to it.

import { textOf } from '../engine/tlaValues.ts';
import type { Values } from '../recording/recording.ts';
import type { ModelStep } from '../report/reportPage.ts';
import { ValueTable } from '../value/table.ts';
import type { SearchResult } from './orderSearch.ts';
import type { EventPlace, Rejection } from './rejection.ts';
import { rejectionLine } from './rejectionText.ts';
import { argumentTexts } from './tracePlan.ts';

export interface RejectedRun {
  /** Those that the recording sets, as TLA+ text. */
  readonly constants: Readonly<Record<string, string>>;
  /** The last steps up to the rejection's state; empty if they are not known. */
  readonly prefix: readonly ModelStep[];
}

const prefixStepsMax = 1_000;
const prefixCharsMax = 4 << 20;

export function rejectedRun(constants: Values, prefix: readonly ModelStep[] = []): RejectedRun {
  const table = new ValueTable();
  const texts = [...constants].map(
    ([name, value]) => [name, table.format(table.intern(value))] as const,
  );
  return { constants: Object.fromEntries(texts), prefix };
}

const callOf = ({ actions, args }: Pick<EventPlace, 'actions' | 'args'>): ModelStep => ({
  action: actions.join(' then '),
  args: Object.entries(args).map(([name, value]) => ({ name, value })),
});

export function matchedPrefix(
  { order, pathBack }: SearchResult,
  { state: end }: Rejection,
  variables: readonly string[],
): ModelStep[] {
  if (end === undefined) return [];
  const path = pathBack((row) => variables.every((name, i) => textOf(row[i]!) === end[name]));
  const steps: ModelStep[] = [];
  let chars = 0;
  let label = '';
  for (const { state, matched, endsEvent } of path) {
    const texts = state.map((value) => textOf(value));
    const event = endsEvent ? order[matched - 1]?.event : undefined;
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

/** The prefix, followed by the rejected event. */
export function rejectedSteps(rejection: Rejection, prefix: readonly ModelStep[]): ModelStep[] {
  const { event, state, differences } = rejection;
  if (state === undefined) return [];
  const problem = rejectionLine(rejection);
  const recorded = differences.map((each) => [each.variable, each.recorded] as const);
  const values = Object.fromEntries(recorded.filter(([, text]) => isValue(text)));
  if (event === undefined) return [{ state: { ...state, ...values }, problem }];
  const start = { state, label: 'the state before the rejected event' };
  return [...(prefix.length > 0 ? prefix : [start]), { ...callOf(event), state: values, problem }];
}

/** A difference may describe a pattern or a change instead. */
function isValue(text: string): boolean {
  try {
    new ValueTable().parse(text);
    return true;
  } catch {
    return false;
  }
}
