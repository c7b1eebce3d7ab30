/**
 * The suite's own check: a graph that differs from the model in one edge must be rejected. A suite that
 * accepts it checks nothing.
 */
import type { StateGraph } from '../graph/graph.ts';
import { type Sight, spoil } from '../replay/spoiltGraph.ts';

export interface SpoiltGraph {
  /** `rejects the model without one step of Prepare`. */
  readonly title: string;
  readonly graph: StateGraph;
  /** The spoilt edge, and the action it belongs to. */
  readonly edge: number;
}

export function spoiltGraphs(
  graph: StateGraph,
  sight: Omit<Sight, 'boundedLeaves'>,
): SpoiltGraph[] {
  const spoilt = spoil(graph, { ...sight, boundedLeaves: true });
  if (spoilt === undefined) return [];
  const { edge, action, without, elsewhere } = spoilt;
  const made: SpoiltGraph[] = [];
  if (without !== undefined) {
    made.push({ title: `rejects the model without one step of ${action}`, graph: without, edge });
  }
  if (elsewhere !== undefined) {
    const title = `rejects the model with one step of ${action} redirected`;
    made.push({ title, graph: elsewhere, edge });
  }
  return made;
}
