/** Small clusters, each correct unless a bug is planted. */
import type { Cluster, NodeContext } from '../../../../conformance/checks/fuzz/cluster.ts';

export interface Replica {
  readonly context: NodeContext<number[]>;
  applied: number[];
}

export type ToyCluster = Cluster<Replica, number[]>;
export type Bug = 'takesOldList' | 'staleRead' | 'lostWrite' | 'noHeartbeat' | 'noDisk';

const isPrimary = ({ context }: Replica): boolean => context.name === 'a';

function broadcast({ context }: Replica, list: number[]): void {
  for (const peer of context.peers) context.send(peer, list);
}

/** Node a orders the writes, persists them, and sends its whole list to the backups. */
export function primaryBackup(...bugs: Bug[]): ToyCluster {
  const heartbeat = (node: Replica): unknown => isPrimary(node) && broadcast(node, node.applied);
  return {
    name: 'primary',
    restarts: true,
    start: (context) => ({ context, applied: (context.disk.get('list') ?? []) as number[] }),
    receive(node, _from, list) {
      if (bugs.includes('takesOldList') || list.length > node.applied.length) node.applied = list;
    },
    timers: bugs.includes('noHeartbeat') ? {} : { heartbeat },
    write(node, value, reply) {
      if (!isPrimary(node)) return false;
      if (!bugs.includes('lostWrite') || value !== 2) node.applied = [...node.applied, value];
      if (!bugs.includes('noDisk')) node.context.disk.set('list', node.applied);
      if (value === 1) heartbeat(node);
      return reply.ok();
    },
    read: (node, reply) =>
      (isPrimary(node) || bugs.includes('staleRead')) && reply.ok(node.applied),
    view: ({ applied }) => ({ applied }),
  };
}

/** Sends each write once, so it needs links that neither lose, reorder nor duplicate. */
export function stream(order: 'fifo' | 'unordered', duplication: boolean): ToyCluster {
  return {
    name: 'stream',
    network: { order, duplication, loss: false, partitions: false },
    start: (context) => ({ context, applied: [] }),
    receive: (node, _from, values) => node.applied.push(...values),
    write(node, value, reply) {
      if (!isPrimary(node)) return false;
      node.applied.push(value);
      broadcast(node, [value]);
      return reply.ok();
    },
    view: ({ applied }) => ({ applied }),
  };
}

interface Lease {
  readonly term: number;
  readonly untilMs: number;
}

interface Tenant {
  readonly context: NodeContext<Lease | null>;
  granted: Lease;
  held: Lease;
}

const leaseMs = 200;

/** Node a grants leases. With the bug, a lease counts from its arrival rather than its grant. */
export function leases(countsFromArrival: boolean): Cluster<Tenant, Lease | null> {
  const none = { term: 0, untilMs: 0 };
  return {
    name: 'leases',
    rules: 'leases',
    tickMs: 100,
    start: (context) => ({ context, granted: none, held: none }),
    receive(node, from, lease) {
      if (lease === null && Date.now() >= node.granted.untilMs) {
        node.granted = { term: node.granted.term + 1, untilMs: Date.now() + leaseMs };
        node.context.send(from, node.granted);
      } else if (lease !== null && lease.term > node.held.term)
        node.held = countsFromArrival ? { ...lease, untilMs: Date.now() + leaseMs } : lease;
    },
    timers: { acquire: ({ context }) => context.send('a', null) },
    view: ({ held }) => ({
      role: held.untilMs > Date.now() ? 'leader' : 'follower',
      term: held.term,
      leaseUntil: held.untilMs,
    }),
  };
}
