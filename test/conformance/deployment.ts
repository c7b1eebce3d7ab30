/** Binds src/protocol/deployment.ts to specs/deployment/Deployment.tla. */
import { defineBinding } from '../../conformance/binding/binding.ts';
import { hear, init, pin, start, stop, write } from '../../src/protocol/deployment.ts';
import type { State } from '../../src/protocol/deployment.ts';

interface Node {
  readonly isUp: boolean;
  readonly ran: number;
  readonly state: State;
}

interface World {
  readonly nodes: Readonly<Record<string, Node>>;
  readonly written: number;
}

type Of = { readonly n: string };
type Format = Of & { readonly f: number };

const othersOf = (ids: readonly string[], n: string): string[] => ids.filter((id) => id !== n);

const each = <T>({ nodes }: World, of: (node: Node) => T): Record<string, T> =>
  Object.fromEntries(Object.entries(nodes).map(([id, node]) => [id, of(node)]));

function changed(world: World, n: string, state: State | undefined, more: Partial<Node> = {}) {
  return (
    state && { ...world, nodes: { ...world.nodes, [n]: { ...world.nodes[n]!, ...more, state } } }
  );
}

export const deploymentBinding = defineBinding<World>({
  name: 'deployment',
  spec: 'specs/deployment/Deployment.tla',
  init: ({ Nodes }) => {
    const ids = [...(Nodes as ReadonlySet<string>)];
    const begun = (n: string): Node => {
      return { isUp: true, ran: 0, state: start(init, { reads: 0, others: othersOf(ids, n) })! };
    };
    return { nodes: Object.fromEntries(ids.map((n) => [n, begun(n)])), written: 0 };
  },
  view: (world) => ({
    up: new Set(Object.keys(world.nodes).filter((n) => world.nodes[n]!.isUp)),
    reads: each(world, ({ state }) => state.reads),
    pinned: each(world, ({ state }) => state.pinned),
    inUse: each(world, ({ state }) => state.inUse),
    heard: each(world, ({ state }) => state.heard),
    written: world.written,
    ran: each(world, ({ ran }) => ran),
  }),
  actions: {
    Stop(world, { n }: Of) {
      const { isUp, state } = world.nodes[n]!;
      const others = Object.keys(state.heard);
      if (!isUp || !stop(others.map((m) => world.nodes[m]!.isUp))) return undefined;
      // Only the node's persisted state survives, so reset the rest as a restart would.
      return changed(world, n, start(state, { reads: state.reads, others }), { isUp: false });
    },
    Start(world, { n, f }: Format) {
      const { isUp, ran, state } = world.nodes[n]!;
      const started = start(state, { reads: f, others: Object.keys(state.heard) });
      return isUp ? undefined : changed(world, n, started, { isUp: true, ran: Math.max(ran, f) });
    },
    Hear(world, { n, m }: Of & { readonly m: string }) {
      const [own, other] = [world.nodes[n]!, world.nodes[m]!];
      if (n === m || !own.isUp || !other.isUp) return undefined;
      return changed(world, n, hear(own.state, m, other.state));
    },
    Pin(world, { n, f }: Format) {
      const { isUp, state } = world.nodes[n]!;
      return isUp ? changed(world, n, pin(state, f)) : undefined;
    },
    Write(world, { n, f }: Format) {
      const { isUp, state } = world.nodes[n]!;
      return isUp && write(state, f)
        ? { ...world, written: Math.max(world.written, f) }
        : undefined;
    },
  },
});
