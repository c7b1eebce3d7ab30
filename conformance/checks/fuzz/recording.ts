/** Shows a run again from the replies that it recorded, for nodes that would not repeat it. */
import { ClusterRun } from './clusterRun.ts';
import { NodeError, type Nodes } from './protocol.ts';

/** Returns a detailed copy of the run. It describes messages only if the nodes were asked to. */
export async function playBack(recorded: ClusterRun): Promise<ClusterRun> {
  const replies = recorded.replies.values();
  const nodes: Nodes = {
    description: recorded.setup.nodes.description,
    request() {
      const reply = replies.next().value!;
      if (reply instanceof NodeError) throw reply;
      return reply;
    },
    close: () => Promise.resolve(),
  };
  const run = new ClusterRun({ ...recorded.setup, nodes }, recorded.seed, true);
  await run.start();
  await run.replay(recorded.decisions);
  // The judges of progress and of the history have already decided.
  run.finding ??= recorded.finding;
  return run;
}
