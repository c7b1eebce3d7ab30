/**
 * Every cluster must acknowledge a write and converge once all nodes are up and free to time out. One
 * that seems built for failover is asked for more. Unless it has declared such a promise, a failure
 * to keep it is only a gap.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { RunSetup } from './clusterRun.ts';

const promises = {
  outage: { text: 'to survive an outage', otherwise: 'set it to 0' },
  leader: { text: 'to elect a leader', otherwise: 'accept this gap' },
  reads: { text: 'to serve reads', otherwise: 'accept this gap' },
  answers: {
    text: 'to answer each read that a node accepts',
    otherwise: 'return false or call `reply.fail` at such a node',
  },
  repair: { text: 'to recover without an election', otherwise: 'set `needsElections: true`' },
};

export type ProgressPromise = keyof typeof promises;

export function isDeclared(promise: ProgressPromise, { nodes, rules }: RunSetup): boolean {
  if (typeof nodes.description.tolerates === 'number') return true;
  // Consensus lets a follower drop a request, since the client can try another node.
  return rules?.isConsensus === true && promise !== 'answers';
}

export function undeclaredGap(name: ProgressPromise, summary: string): Gap {
  const { text, otherwise } = promises[name];
  const next = `If the cluster promises ${text}, set \`tolerates\` to the number of nodes that may be down, to see the failing run. Otherwise, ${otherwise}.`;
  return gap('undeclared-progress', summary, { name, next });
}
