/**
 * Faults that produce the states from which a replica must recover. None of them damages a log, so
 * they may strike any number of nodes at any time, and excuse no invariant.
 */
import type { FaultInjector } from './faults.ts';
import type { Machine } from './machine.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

const logHost = 'l1';
const pollUs = 100_000;

function loseItems(machine: Machine, random: SeededRandom): void {
  machine.hasLostItems = true;
  if (random.chance(0.5)) machine.setItemsAside();
  else machine.itemEngine.loseLastBatches(random);
}

/**
 * A log host has no items. While the archive is unavailable, the loss of a group's last items would
 * stop the group for the rest of the run, and excuse all of its progress.
 */
function mayLoseItems(
  { config, objects, groups, machines }: SimulatedRegion,
  node: string,
): boolean {
  if (config.nodes.some(({ id, role }) => id === node && role === 'log')) return false;
  const others = [...machines.values()].filter(({ id, isRunning }) => id !== node && isRunning);
  const hasOtherCopy = (group: number): boolean =>
    others.some((other) => other.replica(group)?.hasItems === true);
  return !objects.isUnavailable || groups.every(hasOtherCopy);
}

/** Cuts `node` off from these hosts in both directions. Returns a function that heals the cuts. */
export function cutBoth(
  region: SimulatedRegion,
  node: string,
  remotes: readonly string[],
): () => void {
  const { network } = region;
  const healFunctions = remotes.flatMap((other) => [
    network.cut(node, other),
    network.cut(other, node),
  ]);
  return () => healFunctions.forEach((heal) => heal());
}

/**
 * Powers off the leader and other nodes, until a bare majority is left, and returns their names. The
 * rest must then elect a leader, which needs every one of them to have recovered.
 */
export function powerOffMinority(region: SimulatedRegion, random: SeededRandom): readonly string[] {
  const nodes = new Set([region.leader]);
  while (nodes.size < (region.memberNodes.length - 1) / 2)
    nodes.add(random.pick(region.memberNodes));
  for (const node of nodes) region.powerOff(node);
  return [...nodes];
}

export const recoveryFaults = {
  /** The item store loses its last synced batches, or is found damaged and set aside. */
  loseItems: (region, random, node) => {
    if (!mayLoseItems(region, node)) return undefined;
    region.kill(node);
    loseItems(region.machine(node), random);
    return () => region.start(node);
  },
  /** All nodes lose power, and each probably loses items, so that no member may have any left. */
  loseItemsEverywhere: (region, random) => {
    for (const host of region.faultHosts) {
      region.powerOff(host);
      if (random.chance(0.8)) loseItems(region.machine(host), random);
    }
    return () => region.faultHosts.forEach((host) => region.start(host));
  },
  /**
   * The leader is cut off with writes that are never chosen, until a log replica has replaced it.
   * That replica then lags while the others write on. The old leader returns with its items.
   */
  lagLogReplica: (region, _, __, forUs) => {
    const { leader, memberNodes, faultHosts, events } = region;
    const peers = [...faultHosts, 'control'].filter((host) => host !== leader);
    const healFunctions = [cutBoth(region, leader, peers)];
    const endUs = events.nowUs + forUs;
    const cutOnceJoined = (): void => {
      if (healFunctions.length === 0) return;
      const replica = region.machine(logHost).replica(1);
      const hasLeader = replica !== undefined && replica.leader !== '';
      if (!hasLeader || replica.stateWithoutLeases.commit <= replica.stateWithoutLeases.opened) {
        events.schedule(pollUs, cutOnceJoined);
        return;
      }
      const heal = cutBoth(region, logHost, memberNodes);
      // A stalled item store would hold back truncation, which only the log replica should do.
      for (const node of memberNodes) region.machine(node).state.meanItemStallUs = 0;
      // The log replica must catch up before the old leader can replace it again.
      events.schedule(0.8 * (endUs - events.nowUs), heal);
    };
    cutOnceJoined();
    return () => healFunctions.splice(0).forEach((heal) => heal());
  },
} as const satisfies Record<string, FaultInjector>;
