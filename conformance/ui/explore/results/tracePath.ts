// Converts a trace file to a path that the explorer can import. `model/pathItf.ts` does the reverse.

import { traceToBehaviourView } from '../../../report/views/behaviourView.ts';
import type { NamedStep, NamedTrace } from '../../../tla/graph/traces/traceFile.ts';
import type { GivenStep, Scenario } from '../model/importedPath.ts';

/**
 * A list of arguments has only positions, and Quint's picks may be those of other actions. Neither
 * can be matched with the spec's parameters by name.
 */
function argumentNames(step: NamedStep | undefined): string[] {
  if (step === undefined || step.hasPicks || step.args.has('0')) return [];
  return [...step.args.keys()];
}

export function pathOfTrace(trace: NamedTrace): Omit<Scenario, 'title'> {
  const { description = '', firstState, bisim: replayFailure } = trace.facts;
  const isFailureOfReplay = replayFailure !== undefined && description !== '';
  const problem = trace.facts['problem'] ?? (isFailureOfReplay && `Saved failure: ${description}.`);
  const view = traceToBehaviourView(trace, { title: '', reason: description });
  const steps = view.steps.map(({ action, args, state }, i): GivenStep => {
    const names = argumentNames(trace.named[i - 1]);
    return {
      action,
      args: args.map(({ value }, position) => ({ name: names[position] ?? '', value })),
      state,
      ...(i === 0 && { label: firstState }),
      ...(i === trace.length - 1 && problem && { problem }),
    };
  });
  return { description, steps, lasso: view.lasso };
}
