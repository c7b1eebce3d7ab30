// Converts a trace file to a path that the explorer can import. `model/pathItf.ts` does the reverse.

import { parseSavedFailure } from '../../../checks/saved/savedFailure.ts';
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

/** A failure of a replay ends before its forbidden call, so nothing in its states shows the problem. */
function problemOf({ facts }: NamedTrace, file: string): string | undefined {
  const failure = parseSavedFailure(facts, file);
  if (failure === undefined || failure.allowedStates !== undefined) return facts['problem'];
  return `Saved failure: ${facts['description'] ?? failure.kind}.`;
}

export function pathOfTrace(trace: NamedTrace, file: string): Omit<Scenario, 'title'> {
  const { description = '', firstState } = trace.facts;
  const problem = problemOf(trace, file);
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
