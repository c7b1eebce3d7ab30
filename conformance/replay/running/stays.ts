/**
 * Steps in which the model moves a hidden `pc` alone: code that has no such counter refuses them, and
 * goes on as it is.
 */
import { edgeSource } from '../../graph/graph.ts';
import type { Session } from './session.ts';

/** True where `edge` is such a step, and the subject still shows what it must. */
export async function stays<S>(session: Session<S>, edge: number): Promise<boolean> {
  const { context } = session;
  const { graph, reader } = context;
  const width = graph.variables.length;
  const [from, to] = [edgeSource(graph, edge), graph.edgeTarget[edge]!];
  if (!reader.isControlOnly(graph.states, from * width, to * width)) return false;
  await session.look();
  const label = graph.edgeLabel[edge]!;
  const edges = session.reached(label);
  if (!edges.includes(edge)) return false;
  context.coverage.cover(edge);
  session.moved(edges, context.call(label), undefined);
  return true;
}
