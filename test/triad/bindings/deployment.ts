/**
 * Checks src/protocol/deployment.ts against specs/deployment/Deployment.tla, which covers rolling
 * upgrades of the data format. In the actions, `n` and `m` are nodes and `f` is a format version.
 * The spec's variables, which `view` returns, are also format versions:
 * - `reads` is the newest format that a node's current release can read.
 * - `pinned` is the format that a release must be able to read to start on that node.
 * - `inUse` is the newest format that the node knows all nodes to have pinned.
 * - `heard` holds the latest report from each other node.
 * - `ran` is the newest format that the node has ever been able to read.
 * - `written` is the newest format that any node has written.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import { hear, init, pin, start, stop, write } from '../../../src/protocol/deployment.ts';
import type { State } from '../../../src/protocol/deployment.ts';

interface Node {
  readonly isUp: boolean;
  readonly ran: number;
  readonly state: State;
}

interface World {
  readonly nodes: Readonly<Record<string, Node>>;
  readonly written: number;
}

type NodeArgs = { readonly n: string };
type FormatArgs = NodeArgs & { readonly f: number };

const othersOf = (ids: readonly string[], n: string): string[] => ids.filter((id) => id !== n);

const mapNodes = <T>({ nodes }: World, select: (node: Node) => T): Record<string, T> =>
  Object.fromEntries(Object.entries(nodes).map(([id, node]) => [id, select(node)]));

function withNodeState(
  world: World,
  n: string,
  state: State | undefined,
  changes: Partial<Node> = {},
) {
  return (
    state && { ...world, nodes: { ...world.nodes, [n]: { ...world.nodes[n]!, ...changes, state } } }
  );
}

export const deploymentBinding = defineBinding<World>({
  name: 'deployment',
  spec: 'specs/deployment/Deployment.tla',
  init: ({ Nodes }) => {
    const ids = [...(Nodes as ReadonlySet<string>)];
    const initialNode = (n: string): Node => {
      return { isUp: true, ran: 0, state: start(init, { reads: 0, others: othersOf(ids, n) })! };
    };
    return { nodes: Object.fromEntries(ids.map((n) => [n, initialNode(n)])), written: 0 };
  },
  view: (world) => ({
    up: new Set(Object.keys(world.nodes).filter((n) => world.nodes[n]!.isUp)),
    reads: mapNodes(world, ({ state }) => state.reads),
    pinned: mapNodes(world, ({ state }) => state.pinned),
    inUse: mapNodes(world, ({ state }) => state.inUse),
    heard: mapNodes(world, ({ state }) => state.heard),
    written: world.written,
    ran: mapNodes(world, ({ ran }) => ran),
  }),
  actions: {
    Stop(world, { n }: NodeArgs) {
      const { isUp, state } = world.nodes[n]!;
      const others = Object.keys(state.heard);
      if (!isUp || !stop(others.map((m) => world.nodes[m]!.isUp))) return undefined;
      // Only the node's persisted state survives, so reset the rest as a restart would.
      return withNodeState(world, n, start(state, { reads: state.reads, others }), { isUp: false });
    },
    Start(world, { n, f }: FormatArgs) {
      const { isUp, ran, state } = world.nodes[n]!;
      const startedState = start(state, { reads: f, others: Object.keys(state.heard) });
      return isUp
        ? undefined
        : withNodeState(world, n, startedState, { isUp: true, ran: Math.max(ran, f) });
    },
    // Node `n` receives a report of node `m`'s formats.
    Hear(world, { n, m }: NodeArgs & { readonly m: string }) {
      const [receiver, sender] = [world.nodes[n]!, world.nodes[m]!];
      if (n === m || !receiver.isUp || !sender.isUp) return undefined;
      return withNodeState(world, n, hear(receiver.state, m, sender.state));
    },
    Pin(world, { n, f }: FormatArgs) {
      const { isUp, state } = world.nodes[n]!;
      return isUp ? withNodeState(world, n, pin(state, f)) : undefined;
    },
    Write(world, { n, f }: FormatArgs) {
      const { isUp, state } = world.nodes[n]!;
      return isUp && write(state, f)
        ? { ...world, written: Math.max(world.written, f) }
        : undefined;
    },
  },
});
