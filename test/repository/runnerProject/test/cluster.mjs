import { defineCluster } from 'bisim';

const isPrimary = ({ context }) => context.name === 'a';

/** Node a orders the writes, and sends its whole list to the backups. */
export default defineCluster({
  name: 'primary',
  rules: 'raft',
  start: (context) => ({ context, applied: [] }),
  receive(node, _from, list) {
    if (list.length > node.applied.length) node.applied = list;
  },
  timers: {
    heartbeat(node) {
      if (!isPrimary(node)) return;
      for (const peer of node.context.peers) node.context.send(peer, structuredClone(node.applied));
    },
  },
  write(node, value, reply) {
    if (!isPrimary(node)) return false;
    node.applied = [...node.applied, value];
    return reply.ok();
  },
  read: (node, reply) => isPrimary(node) && reply.ok(node.applied),
  view: ({ applied }) => ({ applied }),
});
