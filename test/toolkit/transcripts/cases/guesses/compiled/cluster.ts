import { defineCluster } from 'bisim';
import { add } from './count.js';

interface Node {
  count: number;
  tell(): void;
}

/** The nodes gossip the highest count. */
export default defineCluster<Node, number>({
  name: 'gossip',
  converge: ['count'],
  start: ({ peers, send }) => ({
    count: 0,
    tell() {
      for (const peer of peers) send(peer, this.count);
    },
  }),
  receive(node, _from, count) {
    node.count = Math.max(node.count, count);
  },
  timers: {
    gossip(node) {
      node.count = add(node.count) ?? node.count;
      node.tell();
    },
  },
  view: ({ count }) => ({ count }),
});
