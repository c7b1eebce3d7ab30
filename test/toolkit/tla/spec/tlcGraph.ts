import {
  prepareModel,
  replayGraphOfModel,
  type GraphOptions,
  type GraphResult,
} from '../../../../conformance/tla/spec/graphOf.ts';

/**
 * Model-checks a spec with TLC and builds its state graph, with actions and arguments on the edges.
 */
export async function stateGraph(options: GraphOptions): Promise<GraphResult> {
  const { model, tlc: failedRun } = await prepareModel(options, 'replay');
  if (!model) return { tlc: failedRun! };
  return replayGraphOfModel(model, options);
}
