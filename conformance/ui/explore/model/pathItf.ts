// Saves an explorer path as a trace. Each step is labelled with the arguments that the code
// receives, so that `bisim replay` can run it.

import type { SavedFailureInfo } from '../../../checks/saved/savedFailure.ts';
import { savedTraceText } from '../../../checks/saved/savedTrace.ts';
import type { TraceModel } from '../../../project/config/traceModel.ts';
import { formatState, textOf, ValueIds } from '../../../tla/engine/entry/values.ts';
import type { EdgeLabel } from '../../../tla/graph/graph.ts';
import { ValueTable } from '../../../tla/value/table.ts';
import type { ExplorerPath } from '../api.ts';
import type { AllowedSteps } from './allowedSteps.ts';
import type { TreeNode } from './tree.ts';

interface ItfOptions {
  readonly variables: readonly string[];
  readonly allowed: AllowedSteps;
  readonly title: string;
  readonly model: TraceModel | undefined;
  readonly lasso: ExplorerPath['lasso'];
}

const isCall = ({ parent, action = '' }: TreeNode, { parameterNames }: AllowedSteps): boolean =>
  parent !== undefined && Object.hasOwn(parameterNames, action);

export function pathItf(path: readonly TreeNode[], options: ItfOptions): string {
  if (path.length === 0) throw new Error('The path is empty. Choose an initial state first.');
  const { variables, allowed, model, lasso } = options;
  const values = new ValueTable();
  const ids = new ValueIds(values);
  const states = Int32Array.from(
    path.flatMap(({ step }) => step.state),
    (value) => ids.idOf(value),
  );
  const isStutter = (node: TreeNode): boolean =>
    node.parent !== undefined && !isCall(node, allowed) && !node.step.problem;
  const labels = path.slice(1).map((node): EdgeLabel | undefined => {
    const args = allowed.callOf(node.step).args.map(({ value }) => values.value(ids.idOf(value)));
    return isStutter(node) ? undefined : { action: node.action!, args };
  });
  const returnStep = lasso === 'stuttering' ? path.length : lasso;
  const loop = returnStep === undefined ? undefined : returnStep - 1;
  const failure = failureOf(path, options);
  return savedTraceText({
    trace: { variables, values, length: path.length, states, labels, loop },
    parameterNames: allowed.parameterNames,
    model,
    notes: {
      firstState: path[0]!.label,
      problem: path.at(-1)!.importedProblem,
      stutters: path.flatMap((node, k) => (isStutter(node) ? k : [])).join(),
      bisim: failure && JSON.stringify(failure),
    },
  });
}

/** Tells a replay where the spec stops allowing the path. Undefined if it allows all of it. */
function failureOf(path: readonly TreeNode[], options: ItfOptions): SavedFailureInfo | undefined {
  const allowedStates = path.findIndex((node) => node.rejection !== undefined);
  const node = path[allowedStates];
  if (node === undefined) return undefined;
  return {
    binding: options.title,
    kind: 'forbidden',
    action: node.action,
    setOrder: 'sorted',
    allowedStates,
    probe: probeOf(node, options),
  };
}

/** The forbidden call, with the results that the spec allows for it. Undefined if either is unknown. */
function probeOf(node: TreeNode, { variables, allowed }: ItfOptions): SavedFailureInfo['probe'] {
  if (!isCall(node, allowed)) return undefined;
  const action = node.action!;
  const call = allowed.callOf(node.step);
  const { steps, incompleteReason } = allowed.stepsMatching(node.parent, call);
  if (incompleteReason !== undefined || call.args.length !== allowed.parameterNames[action]!.length)
    return undefined;
  return {
    label: { action, args: call.args.map(({ value }) => textOf(value)) },
    allowed: steps.map(({ state }) => formatState(variables, state)),
  };
}
