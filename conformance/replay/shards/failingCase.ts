/**
 * One failing case, run alone: a path of the graph, and what is asked for at its end. Pure and running
 * subjects alike.
 */
import type { StateGraph } from '../../graph/graph.ts';
import type { Trace } from '../../graph/traces/simulation.ts';
import { BehaviourRunner, type Probe, traceOf } from '../pure/behaviours.ts';
import { type AnyBinding, type AnyRunningBinding, isRunning } from '../../binding/loadBinding.ts';
import type { ReplayOptions } from '../pure/replayGraph.ts';
import type { Failure, FailingCase } from '../failure.ts';
import { failureText } from '../failureText.ts';
import { FailureLocator } from '../failureLocator.ts';
import { runPath } from '../running/pathRun.ts';
import { remoteOf } from '../running/remote.ts';
import { RunningContext } from '../running/runningContext.ts';

export type RunCase = (failing: FailingCase) => Promise<Failure | undefined>;

export function caseRunner(
  graph: StateGraph,
  binding: AnyBinding | AnyRunningBinding,
  options: ReplayOptions,
): RunCase {
  if (isRunning(binding)) {
    const context = new RunningContext(graph, binding, { ...options, offers: false });
    return async (failing) => {
      // Dropping a step may also drop the message that the last call receives.
      const offerable = remoteOf(binding)?.offerable(endOf(graph, failing));
      if (failing.probe !== undefined && offerable?.includes(failing.probe) === false) return;
      const path = { start: failing.start, edges: Int32Array.from(failing.edges) };
      return (await runPath(context, path, probeOf(graph, failing, binding))).failure;
    };
  }
  const runner = new BehaviourRunner(graph, binding, options);
  const where = new FailureLocator(graph, options.parameterNames, new Int32Array(0));
  return (failing) => {
    const { failure } = runner.run(traceOfCase(graph, failing), probeOf(graph, failing, binding));
    return Promise.resolve(failure && withEnabled(failure, where, graph, failing));
  };
}

/** A trace alone does not tell what else the model allows where it failed; the graph does. */
function withEnabled(
  failure: Failure,
  where: FailureLocator,
  graph: StateGraph,
  { start, edges }: FailingCase,
): Failure {
  if (failure.step === undefined || failure.step < 1) return failure;
  const node = endOf(graph, { start, edges: edges.slice(0, failure.step - 1) });
  const { text: _, ...report } = failure;
  const whole = { ...report, enabled: where.enabled(node) };
  return { ...whole, text: failureText(whole) };
}

export function traceOfCase(graph: StateGraph, { start, edges }: FailingCase): Trace {
  return traceOf(graph, { start, edges: Int32Array.from(edges) });
}

/**
 * What is asked for at the end, and where the model lets it lead. Running code with hidden variables
 * may be in any state that looks like the path's last, so the successors of all of them are allowed.
 */
export function probeOf(
  graph: StateGraph,
  failing: FailingCase,
  binding: AnyBinding | AnyRunningBinding,
): Probe | undefined {
  const { probe } = failing;
  if (probe === undefined) return undefined;
  const { hidden = [] } = binding;
  const nodes =
    isRunning(binding) && hidden.length > 0
      ? possibleEnds(graph, failing, hidden)
      : [endOf(graph, failing)];
  const width = graph.variables.length;
  const allowed = successors(graph, nodes, probe).map((node) =>
    graph.states.slice(node * width, (node + 1) * width),
  );
  return { label: graph.labels[probe]!, allowed };
}

/** The ends of all paths that differ from the case's in hidden variables alone. */
function possibleEnds(
  graph: StateGraph,
  { start, edges }: FailingCase,
  hidden: readonly string[],
): number[] {
  const { variables, states } = graph;
  const width = variables.length;
  const looksLike = (a: number, b: number): boolean =>
    variables.every(
      (name, i) => hidden.includes(name) || states[a * width + i] === states[b * width + i],
    );
  let nodes = [start, ...graph.initial.filter((node) => looksLike(node, start))];
  for (const edge of edges) {
    const next = successors(graph, nodes, graph.edgeLabel[edge]!);
    nodes = next.filter((node) => looksLike(node, graph.edgeTarget[edge]!));
  }
  return nodes;
}

function successors(graph: StateGraph, nodes: readonly number[], label: number): number[] {
  const found = new Set<number>();
  for (const node of nodes) {
    for (let edge = graph.edgeOffset[node]!; edge < graph.edgeOffset[node + 1]!; edge += 1)
      if (graph.edgeLabel[edge] === label) found.add(graph.edgeTarget[edge]!);
  }
  return [...found];
}

/** The node where the case's edges end. */
export function endOf(graph: StateGraph, { start, edges }: FailingCase): number {
  const last = edges.at(-1);
  return last === undefined ? start : graph.edgeTarget[last]!;
}
