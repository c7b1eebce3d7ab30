/** Negative controls for a running binding: corrupted models that its replay must reject. */
import type { StateGraph } from '../../graph/graph.ts';
import type { Path } from '../../graph/tour.ts';
import type { EdgeCoverage } from '../coverage.ts';
import type { NegativeControl } from '../negativeControls.ts';
import { traceOf } from '../pure/behaviours.ts';
import { toursOf } from '../shards/paths.ts';
import { lackingStep, spoiltTrace } from '../spoiltTrace.ts';
import type { PhaseContext } from './phases.ts';
import { replayRunning, replayRunningTraces } from './replayRunning.ts';

/** Code that chooses at random may need several tries to take the corrupted step. */
const refiningTries = 20;

export async function runControls(
  context: PhaseContext,
  coverage: EdgeCoverage,
): Promise<NegativeControl[]> {
  const { graph, binding, settings } = context;
  const { constants, parameterNames, boundedLeaves = false, offers } = context.options;
  const { name, hidden, ignored } = binding;
  const model = { constants, parameterNames, boundedLeaves, seed: settings.seed, maxFailures: 1 };
  const control = (what: string, { verdict }: { readonly verdict: string }): NegativeControl => ({
    check: 'replay',
    what,
    rejected: verdict === 'violation',
  });
  if (binding.refines === true) {
    const step = firstStepTaken(graph, coverage);
    if (step === undefined) return [];
    const paths = Array.from({ length: refiningTries }, () => step);
    const corrupted = withCorruptedSuccessors(graph, step.start, hidden);
    if (corrupted === undefined) return [];
    const run = await replayRunning(corrupted, binding, { ...model, paths });
    return [control(`${name} on a model with corrupted states`, run)];
  }
  const cases: NegativeControl[] = [];
  const [first] = toursOf(graph, ignored, settings);
  if (first === undefined) return [];
  const trace = spoiltTrace(traceOf(graph, { ...first, edges: first.edges.slice(0, 10) }), hidden);
  if (trace !== undefined) {
    const run = await replayRunningTraces(graph, binding, { ...model, traces: [trace] });
    cases.push(control(`a tour of ${name} with a corrupted state`, run));
  }
  const lacking =
    offers !== false && hidden === undefined ? lackingStep(graph, ignored) : undefined;
  if (lacking !== undefined) {
    const run = await replayRunning(lacking.graph, binding, { ...model, paths: [lacking.path] });
    cases.push(control(`${name} on a model that lacks a step of ${lacking.action}`, run));
  }
  return cases;
}

function firstStepTaken(graph: StateGraph, coverage: EdgeCoverage): Path | undefined {
  for (const start of graph.initial) {
    for (let edge = graph.edgeOffset[start]!; edge < graph.edgeOffset[start + 1]!; edge += 1)
      if (coverage.has(edge)) return { start, edges: Int32Array.of(edge) };
  }
  return undefined;
}

/** Whichever step the code takes from `node`, the model then has a value that no code shows. */
function withCorruptedSuccessors(
  graph: StateGraph,
  node: number,
  hidden: readonly string[] = [],
): StateGraph | undefined {
  const { variables, values, edgeOffset, edgeTarget } = graph;
  const column = variables.findIndex((name) => !hidden.includes(name));
  if (column < 0) return undefined;
  const states = graph.states.slice();
  for (const target of edgeTarget.subarray(edgeOffset[node], edgeOffset[node + 1]))
    states[target * variables.length + column] = values.intern('bisim: corrupted');
  return { ...graph, states };
}
