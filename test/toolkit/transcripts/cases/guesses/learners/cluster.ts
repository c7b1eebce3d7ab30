import { defineCluster } from 'bisim';

interface Node {
  readonly role: string;
  term: number;
  tell(): void;
}

/** The nodes gossip the highest term. */
export default defineCluster<Node, number>({
  name: 'gossip',
  converge: ['term'],
  start: ({ name, peers, send }) => ({
    role: name === 'c' ? 'observer' : 'member',
    term: name === 'a' ? 1 : 0,
    tell() {
      for (const peer of peers) send(peer, this.term);
    },
  }),
  receive(node, _from, term) {
    node.term = Math.max(node.term, term);
  },
  timers: { gossip: (node) => node.tell() },
  view: ({ role, term }) => ({ role, term }),
});
