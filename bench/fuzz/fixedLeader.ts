/** Raft's log replication without elections: little code, but its views engage the Raft rules. */
import type { ClientReply, Cluster, NodeContext } from '../../conformance/checks/fuzz/cluster.ts';

interface Entry {
  readonly term: number;
  readonly value: number;
}

export type Message =
  | { readonly log: Entry[]; readonly commit: number }
  | { readonly match: number };

export interface Node {
  readonly context: NodeContext<Message>;
  readonly waiting: ClientReply[];
  log: Entry[];
  commit: number;
}

const isLeader = ({ context }: Node): boolean => context.name === 'a';

export const fixedLeader: Cluster<Node, Message> = {
  name: 'fixed leader',
  rules: 'raft',
  tolerates: 0,
  start: (context) => ({ context, waiting: [], log: [], commit: 0 }),
  receive(node, from, message) {
    if ('match' in message) {
      for (; node.commit < message.match; node.commit += 1) node.waiting[node.commit]!.ok();
      return;
    }
    if (message.log.length > node.log.length) node.log = message.log;
    node.commit = Math.max(node.commit, message.commit);
    node.context.send(from, { match: node.log.length });
  },
  timers: {
    heartbeat(node) {
      const { context, log, commit } = node;
      if (isLeader(node)) for (const peer of context.peers) context.send(peer, { log, commit });
      return isLeader(node);
    },
  },
  write(node, value, reply) {
    if (!isLeader(node)) return false;
    node.log = [...node.log, { term: 1, value }];
    return node.waiting.push(reply);
  },
  view: (node) => ({
    term: 1,
    role: isLeader(node) ? 'leader' : 'follower',
    vote: 'a',
    log: node.log,
    commit: node.commit,
    applied: node.log.slice(0, node.commit).map(({ value }) => value),
  }),
};
