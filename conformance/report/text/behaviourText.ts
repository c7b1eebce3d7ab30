/** Formats a behaviour as plain text: each step with its action, its arguments and its changes. */
import { shorten } from '../../base/text/shorten.ts';
import { falseConjunctLines } from './conjunctText.ts';
import type { BehaviourView, ChangeView, StepView } from '../views/reportPage.ts';

const lineLengthMax = 160;
const changesMax = 20;
const stepsMax = 400;

/** The text has no trailing newline. */
export function behaviourText(behaviour: BehaviourView): string {
  const { title, reason, repeat, falseConjunct, rejection } = behaviour;
  const lines = behaviour.isTitleInReason ? [reason] : [`${title}: ${reason}`];
  // The steps would only repeat the part of the log that matches.
  if (rejection) return reason;
  if (falseConjunct) lines.push(...falseConjunctLines(falseConjunct));
  lines.push(...behaviourStepLines(behaviour));
  if (repeat !== undefined) lines.push(`repeat: ${repeat}`);
  return lines.join('\n');
}

export function behaviourStepLines(behaviour: BehaviourView): string[] {
  const { steps } = behaviour;
  const lines: string[] = [];
  const omitted = steps.length > stepsMax ? steps.length - stepsMax : 0;
  for (const [index, step] of steps.entries()) {
    // Omit the middle of a long behaviour, because its end is more informative.
    if (omitted > 0 && index === 1) lines.push(`   … ${omitted} steps omitted …`);
    if (index > 0 && index <= omitted) continue;
    lines.push(...stepLines(step, index + 1));
  }
  const end = loopLine(behaviour);
  if (end !== undefined) lines.push(end);
  return lines;
}

/**
 * Describes how an infinite behaviour continues. `lasso` is the step that it loops back to, or
 * `stuttering`.
 */
function loopLine({ lasso, back: loopStep, steps }: BehaviourView): string | undefined {
  if (lasso === undefined) return undefined;
  if (lasso === 'stuttering') return '   and stays there for ever (stuttering)';
  const { length } = steps;
  const viaAction =
    loopStep?.action === undefined ? '' : ` by ${truncateLine(stepTitle(loopStep))}`;
  return lasso === length
    ? `   and repeats step ${lasso}${viaAction} for ever`
    : `   and goes back to step ${lasso}${viaAction}: steps ${lasso} to ${length} repeat for ever`;
}

/** Formats a step's action and arguments, as in `Accept(r = r1, b = 2)`. */
export function stepTitle({ action, args }: Pick<StepView, 'action' | 'args'>): string {
  if (action === undefined) return 'a step whose action is not known';
  if (args.length === 0) return action;
  const list = args.map(({ name, value }) => (name === '' ? value : `${name} = ${value}`));
  return `${action}(${list.join(', ')})`;
}

function stepLines(step: StepView, number: number): string[] {
  const head =
    step.action === undefined && number === 1 ? (step.label ?? 'initial state') : stepTitle(step);
  const changes = step.changes?.map(changeLine) ?? variableLines(step);
  const listed = changes.slice(0, changesMax);
  if (changes.length > listed.length) listed.push(`and ${changes.length - listed.length} more`);
  if (changes.length === 0) listed.push('(nothing changes)');
  return [
    `${String(number).padStart(2)}. ${truncateLine(head)}`,
    ...listed.map((line) => `      ${line}`),
  ];
}

function variableLines({ changed, state }: StepView): string[] {
  return changed.map((name) => `${name} = ${truncateLine(state[name] ?? '')}`);
}

function changeLine({ at, isElement, before, after }: ChangeView): string {
  if (isElement) {
    return after === undefined
      ? `${at} loses ${truncateLine(before ?? '')}`
      : `${at} gains ${truncateLine(after)}`;
  }
  if (after === undefined) return `${at} was removed (was ${truncateLine(before ?? '')})`;
  return before === undefined
    ? `${at} = ${truncateLine(after)} (new)`
    : `${at} = ${truncateLine(after)} (was ${truncateLine(before)})`;
}

function truncateLine(text: string): string {
  return shorten(text.replaceAll(/\s+/g, ' '), lineLengthMax);
}
