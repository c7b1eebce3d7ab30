/**
 * Makes a node recover its items while only one source can supply them: the leader, a follower or
 * the archive. Otherwise, a source that works would hide that another is never asked, or is waited
 * for without limit.
 */
import { snapshotTransfersMax } from '../../src/services/node/hosting/hosting.ts';
import { nodeOf } from '../../src/services/region/replicaNames.ts';
import type { ChosenGroup } from './chosenGroups.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

/** A member rebuilds lost `items`. After a lost `disk`, a new member copies them from a peer. */
export type Loss = 'items' | 'disk';

export interface SoleSource {
  /** The nodes that send no items, and otherwise work. */
  readonly withholding: readonly string[];
  readonly end: () => void;
}

/** Takes every permit of a node, which then sends no snapshot until the result is called. */
export function withholdSnapshots(region: SimulatedRegion, id: string): () => void {
  const { node, proc } = region.machine(id);
  const { outgoing } = node!.hosting!.copies;
  const permits = Array.from({ length: snapshotTransfersMax }, () => outgoing.createPermit());
  proc!.runNow(() => permits.forEach((permit) => permit.acquire(() => undefined)));
  return () => proc!.runNow(() => permits.forEach((permit) => permit.release()));
}

/**
 * Strikes a storage member of `group`. The source is the archive, or a peer if `unavailable` is the
 * archive. Returns undefined if the region's state does not allow the loss.
 */
export function loseWithSoleSource(
  region: SimulatedRegion,
  random: SeededRandom,
  { loss, group, unavailable }: { loss: Loss; group: ChosenGroup; unavailable: string },
): SoleSource | undefined {
  const running = [...region.machines.values()].filter(
    ({ id, isRunning, node }) => id !== unavailable && isRunning && node?.hosting !== undefined,
  );
  const storageNodes = group.epochs.at(-1)!.storage.map((member) => nodeOf(undefined, member));
  const holders = running.filter(({ id }) => storageNodes.includes(id));
  const leader = holders.find((each) => each.replica(group.number)?.serving);
  const pickPeer = () => (leader && random.chance(0.5) ? leader : random.pick(holders));
  if (holders.length < 2) return undefined;
  const peer = unavailable === 'archive' ? pickPeer() : undefined;
  const others = holders.filter((each) => each !== peer);
  // A repeated recovery meets whatever the sources remember of the last one.
  const struckBefore = others.filter(({ hasLostItems }) => hasLostItems);
  const victim = random.pick(struckBefore.length > 0 ? struckBefore : others);
  if (loss === 'disk' && (!peer || !region.tryAllowDiskDamage(victim.id))) return undefined;

  region.log(`${victim.id} loses its ${loss}, and only ${peer?.id ?? 'the archive'} sends items`);
  const withholding = running
    .filter((each) => each !== peer && each !== victim)
    .map(({ id }) => id);
  const ends = withholding.map((id) => withholdSnapshots(region, id));
  if (loss === 'disk') region.replaceDisk(victim.id);
  else {
    region.kill(victim.id);
    victim.setItemsAside();
    region.start(victim.id);
  }
  return { withholding, end: () => ends.forEach((end) => end()) };
}
