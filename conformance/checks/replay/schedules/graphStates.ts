/** The states of a spec's graph, as the starts of short races. */
import { pathTree } from '../../../tla/graph/tour.ts';
import { edgesOf } from '../compare.ts';
import type { SearchContext } from './scheduledRun.ts';
import type { RaceModel } from './shortRaces.ts';

export function graphStates<S>({ driver, policy }: SearchContext<S>): RaceModel<number> {
  const { graph, width } = driver;
  return {
    initial: () => Promise.resolve([...graph.initial]),
    pathTo(node) {
      const { start, edges } = pathTree(graph).pathTo(node);
      // An action that the binding ignores has no outcomes, and ends the run.
      const callOf = (label: number): number => policy.outcomesOf(label)?.[0] ?? label;
      return { start, labels: Array.from(edges, (edge) => callOf(graph.edgeLabel[edge]!)) };
    },
    step(from, label) {
      const [edge] = policy.outcomesOf(label).flatMap((each) => edgesOf(driver, [from], each));
      const to = edge === undefined ? from : graph.edgeTarget[edge]!;
      const changes = graph.variables.filter(
        (_, i) => graph.states[from * width + i] !== graph.states[to * width + i],
      );
      const kind =
        edge === undefined ? '' : [policy.actionOf(graph.edgeLabel[edge]!), changes].join();
      return Promise.resolve({ to, isWrite: to !== from, kind, requests: [] });
    },
  };
}
