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

export function pathOfTrace(trace: NamedTrace, file: string): Omit<Scenario, 'title'> {
  const { description = '', firstState } = trace.facts;
  const failure = parseSavedFailure(trace.facts, file);
  // The explorer's own traces have all their steps.
  const isOfCode = failure !== undefined && failure.allowedStates === undefined;
  const problem = isOfCode
    ? `Saved failure: ${description || failure.kind}.`
    : trace.facts['problem'];
  const view = traceToBehaviourView(trace, { title: '', reason: description });
  const steps = view.steps.map(({ action, args, state }, i): GivenStep => {
    const names = argumentNames(trace.named[i - 1]);
    return {
      action,
      args: args.map(({ value }, position) => ({ name: names[position] ?? '', value })),
      state,
      ...(i === 0 && { label: firstState }),
    };
  });
  // A failure of the code ends before its forbidden call.
  const call = isOfCode ? failure.probe?.label : undefined;
  if (call)
    steps.push({ action: call.action, args: call.args.map((value) => ({ name: '', value })) });
  const marked = steps.with(-1, { ...steps.at(-1)!, ...(problem && { problem }) });
  return { description, steps: marked, lasso: view.lasso, isOfCode };
}
