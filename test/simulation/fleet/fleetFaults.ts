/**
 * The faults and changes that a fleet run applies. None of them knows which node serves a table's
 * tokens: a run has enough tables, and a fault strikes enough nodes, to hit some table's server.
 */
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import type { Endpoints } from '../endpoints.ts';
import type { SeededRandom } from '../seededRandom.ts';
import type { SimulatedEndpoint } from '../simulatedEndpoint.ts';
import { spareNode, storageNodes, type SimulatedRegion } from '../simulatedRegion.ts';

export interface Fleet {
  readonly region: SimulatedRegion;
  readonly endpoints: Endpoints;
  readonly random: SeededRandom;
}

/** Ends a fault that lasts. */
export type Heal = () => void;

export interface FleetFault {
  /** Runs before any process has started. */
  readonly prepare?: (fleet: Fleet) => void;
  /** `next` is the endpoint that will overload tables alone while the fault lasts. */
  readonly apply: (fleet: Fleet, next: SimulatedEndpoint) => Promise<Heal | void>;
  /** The full buckets that docs/triad/tables.md allows a table because of this fault. */
  readonly extraBursts?: number;
  /** The same for the servers that grant a table's rate without hearing of each other. */
  readonly extraServers?: number;
  /** Whether the extras are for the estimates of endpoints, which are exact for a table that only one uses. */
  readonly isOfEstimates?: boolean;
  /** A node that no endpoint may ask for tokens afterwards. */
  readonly formerNode?: string;
}

const pollUs = 100_000;
const downtimeUs = 1_000_000;
/** A restarted node waits for the others' levels for longer than this. */
const lateConnectionUs = 2_500_000;
/** By then the restarted nodes have connected to each other. */
const listeningUs = 500_000;
/** Twice this is more than an endpoint waits for a token server. */
const slowLinkUs = 140_000;

async function untilReady({ region, endpoints }: Fleet, node: string): Promise<void> {
  do await endpoints.wait(pollUs);
  while (region.machine(node).isClosing || !region.machine(node).ready);
}

/** Restarts the nodes as the manual says: one at a time, waiting until each is ready. */
async function restartInTurn(fleet: Fleet, config?: RegionConfig): Promise<void> {
  for (const node of storageNodes) {
    if (config !== undefined) fleet.region.machine(node).config = config;
    fleet.region.close(node);
    fleet.region.start(node);
    await untilReady(fleet, node);
  }
}

async function crashInTurn(fleet: Fleet): Promise<void> {
  const { region, endpoints, random } = fleet;
  for (const node of storageNodes) {
    if (random.chance(0.5)) region.kill(node);
    else region.powerOff(node);
    await endpoints.wait(downtimeUs);
    region.start(node);
    await untilReady(fleet, node);
  }
}

export function restartEndpoint(endpoint: SimulatedEndpoint, config = endpoint.config): void {
  endpoint.kill();
  endpoint.config = config;
  endpoint.start();
}

function cutLinks({ network }: SimulatedRegion, links: readonly (readonly string[])[]): Heal {
  const heals = links.flatMap(([a, b]) => [network.cut(a!, b!), network.cut(b!, a!)]);
  return () => heals.forEach((heal) => heal());
}

/** The nodes that do not lead, so that cutting them off from an endpoint leaves it its items. */
const followersOf = (region: SimulatedRegion): string[] =>
  region.hosts.filter((node) => node !== region.leader);

function switchOffSpareNode(region: SimulatedRegion): void {
  region.machine(spareNode).isKeptDown = true;
  region.powerOff(spareNode);
}

const joining: FleetFault = {
  prepare({ region, endpoints }) {
    const nodes = region.config.nodes.filter(({ id }) => id !== spareNode);
    const earlierConfig = { ...region.config, nodes };
    for (const node of storageNodes) region.machine(node).config = earlierConfig;
    for (const endpoint of endpoints.all) endpoint.config = earlierConfig;
    region.machine(spareNode).isKeptDown = true;
  },
  async apply(fleet) {
    const { region, endpoints, random } = fleet;
    await restartInTurn(fleet, region.config);
    const machine = region.machine(spareNode);
    machine.isKeptDown = false;
    // An added node is started without --fresh.
    machine.hasStarted = true;
    region.start(spareNode);
    restartEndpoint(random.pick(endpoints.all), region.config);
  },
};

const leaving: FleetFault = {
  formerNode: spareNode,
  async apply(fleet) {
    const { region, endpoints, random } = fleet;
    const nodes = region.config.nodes.map((node) =>
      node.id === spareNode ? { ...node, leaving: true } : node,
    );
    const config = { ...region.config, nodes };
    await restartInTurn(fleet, config);
    restartEndpoint(random.pick(endpoints.all), config);
    // The node keeps its config, and runs until its replicas have moved.
    return () => switchOffSpareNode(region);
  },
};

export const fleetFaults = {
  'rolling restarts': { apply: (fleet) => restartInTurn(fleet) },
  'crashes in turn': { apply: crashInTurn },
  'nodes that join': joining,
  'nodes that leave': leaving,
  'nodes that stay down': { apply: async ({ region }) => switchOffSpareNode(region) },
  'restarts of all endpoints': {
    apply: async ({ endpoints }) => endpoints.all.forEach((each) => restartEndpoint(each)),
  },
  'endpoints cut off from nodes': {
    async apply({ region, endpoints, random }) {
      const { host } = random.pick(endpoints.all);
      const links = followersOf(region).map((node) => [host, node]);
      return cutLinks(region, links);
    },
  },
  'endpoints too slow for any token server': {
    extraBursts: 1,
    extraServers: 1,
    isOfEstimates: true,
    async apply({ region: { network, hosts } }, { host }) {
      const heals = hosts.flatMap((node) => [
        network.delay(host, node, slowLinkUs),
        network.delay(node, host, slowLinkUs),
      ]);
      return () => heals.forEach((heal) => heal());
    },
  },
  'restarts of all nodes but one, which connects late': {
    async apply({ region, endpoints, random }) {
      const survivor = random.pick(storageNodes);
      const others = [...storageNodes, spareNode].filter((node) => node !== survivor);
      const links = others.map((node) => [survivor, node]);
      region.events.schedule(lateConnectionUs, cutLinks(region, links));
      for (const node of others) region.kill(node);
      for (const node of others) region.start(node);
      await endpoints.wait(listeningUs);
    },
  },
  'partitions among nodes': {
    extraBursts: 1,
    extraServers: 1,
    async apply({ region, endpoints, random }) {
      const isolated = random.pick(storageNodes.filter((node) => node !== region.leader));
      const others = [...region.hosts, random.pick(endpoints.all).host];
      const links = others.filter((host) => host !== isolated).map((host) => [isolated, host]);
      return cutLinks(region, links);
    },
  },
  'restarts of all nodes': {
    extraBursts: 1,
    async apply(fleet) {
      const { region } = fleet;
      for (const node of region.hosts) region.kill(node);
      region.startAll();
      for (const node of storageNodes) await untilReady(fleet, node);
    },
  },
} satisfies Record<string, FleetFault>;

export type FleetFaultName = keyof typeof fleetFaults;
