// Converts steps to and from their saved form, which stores only the variables that changed, so
// that long paths stay small.

import type { SavedStep } from '../../../results/schemas/scenario.ts';
import type { StateText } from '../api.ts';
import type { GivenStep } from '../model/importedPath.ts';

export function packSteps(steps: readonly GivenStep[]): SavedStep[] {
  return steps.map(({ action, args = [], state, label, problem }, i) => {
    const namedArgs = args.filter(({ name }) => name !== '');
    return {
      action,
      ...(namedArgs.length > 0 && {
        args: Object.fromEntries(namedArgs.map(({ name, value }) => [name, value])),
      }),
      ...(state && packState(state, steps[i - 1]?.state)),
      label,
      problem,
    };
  });
}

function packState(state: StateText, previousState: StateText | undefined): SavedStep {
  if (
    previousState === undefined ||
    Object.keys(previousState).some((name) => !Object.hasOwn(state, name))
  )
    return { state };
  const changed = Object.entries(state).filter(([name, value]) => previousState[name] !== value);
  return { changes: Object.fromEntries(changed) };
}

export function unpackSteps(steps: readonly SavedStep[]): GivenStep[] {
  let state: StateText | undefined;
  return steps.map(({ args = {}, changes, ...step }) => {
    state = step.state ?? (changes && { ...state, ...changes });
    return { ...step, args: Object.entries(args).map(([name, value]) => ({ name, value })), state };
  });
}
