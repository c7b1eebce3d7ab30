/** Node a orders the writes, persists them, and sends its whole list to the backups. */
import type { Cluster, NodeContext } from 'bisim';

interface Replica {
  readonly context: NodeContext<number[]>;
  applied: number[];
}

const isPrimary = ({ context }: Replica): boolean => context.name === 'a';

function heartbeat(node: Replica): void {
  if (!isPrimary(node)) return;
  for (const peer of node.context.peers) node.context.send(peer, node.applied);
}

export default {
  name: 'primary',
  restarts: true,
  start: (context) => ({ context, applied: (context.disk.get('list') ?? []) as number[] }),
  receive(node, _from, list) {
    if (list.length > node.applied.length) node.applied = list;
  },
  timers: { heartbeat },
  write(node, value, reply) {
    if (!isPrimary(node)) return false;
    node.applied = [...node.applied, value];
    node.context.disk.set('list', node.applied);
    return reply.ok();
  },
  read: (node, reply) => isPrimary(node) && reply.ok(node.applied),
  view: ({ applied }) => ({ applied }),
} satisfies Cluster<Replica, number[]>;
