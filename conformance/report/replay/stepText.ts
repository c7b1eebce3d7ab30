/** Formats the steps of a replayed path. They are numbered as in TLC, the HTML report and the explorer: the initial state is step 1. */
import { shorten } from '../../base/text/shorten.ts';
import type { FailureStep } from '../../results/replay/failure.ts';
import type { PartDifference } from '../../tla/value/rowDifference.ts';

const lineMax = 160;
export const changesShownMax = 20;

export const truncate = (text: string): string => shorten(text.replaceAll(/\s+/g, ' '), lineMax);

export const numberedStep = (number: number, text: string): string =>
  `  ${String(number).padStart(2)}. ${text}`;

type ShownStep = Pick<FailureStep, 'label' | 'changes' | 'hiddenChanges'> & {
  readonly choice?: string | undefined;
};

function formatChange({ at, code, model }: PartDifference): string {
  // `at` is the path to the changed part, followed by " has" for an element of a set. In a step's
  // changes, `code` is the value after the step and `model` the value before.
  if (at.endsWith(' has')) {
    const set = at.slice(0, -' has'.length);
    return code === undefined
      ? `${set} loses ${truncate(model ?? '')}`
      : `${set} gains ${truncate(code)}`;
  }
  return `${at} = ${truncate(code ?? '(gone)')}`;
}

export function stepLines(step: ShownStep, number: number): string[] {
  const choice = step.choice === undefined ? '' : `  with ${truncate(step.choice)}`;
  const hidden = (step.hiddenChanges ?? []).map((each) => `${formatChange(each)}  (model only)`);
  const allChanges = [...step.changes.map(formatChange), ...hidden];
  const changes = allChanges.slice(0, changesShownMax).map((each) => `       ${each}`);
  const omittedCount = allChanges.length - changes.length;
  if (omittedCount > 0) changes.push(`       and ${omittedCount} more`);
  if (allChanges.length === 0) changes.push('       (nothing changes)');
  return [numberedStep(number, truncate(step.label) + choice), ...changes];
}
