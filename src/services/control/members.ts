/**
 * Chooses the disks on which the members of new groups are created. The functions are pure.
 *
 * Invariants:
 * - No two members of a group are on the same node.
 * - A group spans as many zones as possible, even if one of them is down.
 * - If a majority of a group's members could not be created, none is requested.
 */
import { isQuorum } from '../../protocol/replication/operators.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import type { NodeEntry } from '../region/regionConfig.ts';
import { canBegin, noDisk, replicaOn } from '../region/replicaNames.ts';

export const membersOfGroup = 3;

interface Place {
  readonly node: NodeEntry;
  readonly disk: string;
  /** Only the reserve is left on the disk. */
  readonly isLow: boolean;
  replicas: number;
  leads: number;
}

/**
 * A node that is down or runs too old a version is still a candidate, because there may be too few
 * others.
 */
function placesOf(
  nodes: readonly NodeEntry[],
  seen: readonly (NodeStatus | undefined)[],
): readonly Place[] {
  return nodes
    .filter(({ role, leaving }) => role === 'storage' && leaving !== true)
    .map((node) => {
      const status = seen.find((each) => each?.node === node.id);
      const disk = status?.mode === 'up' ? status.disk : undefined;
      const groups = status?.groups ?? [];
      const leads = groups.filter(({ phase }) => phase === 'leader').length;
      const isLow = status?.terms?.isLow === true;
      return { node, disk: disk || noDisk, isLow, replicas: groups.length, leads };
    });
}

/**
 * Returns the member names for `count` new groups, each list starting with the intended leader.
 * Returns undefined if too few nodes are up.
 */
export function newMembers(
  nodes: readonly NodeEntry[],
  seen: readonly (NodeStatus | undefined)[],
  count: number,
): readonly (readonly string[])[] | undefined {
  const places = placesOf(nodes, seen);
  const isUp = ({ disk }: Place): boolean => disk !== noDisk;
  if (places.length === 0) return undefined;
  const groups = Array.from({ length: count }, () => {
    const chosen: Place[] = [];
    while (chosen.length < Math.min(membersOfGroup, places.length)) {
      const zones = new Set(chosen.map(({ node }) => node.zone));
      // A second member in one zone would let that zone acknowledge writes alone.
      const rank = (place: Place): number =>
        (zones.has(place.node.zone) ? 4 : 0) + (isUp(place) ? 0 : 2) + Number(place.isLow);
      const [next] = places
        .filter((place) => !chosen.includes(place))
        .sort((a, b) => rank(a) - rank(b) || a.replicas - b.replicas);
      chosen.push(next!);
    }
    chosen.sort((a, b) => Number(isUp(b)) - Number(isUp(a)) || a.leads - b.leads);
    for (const place of chosen) place.replicas += 1;
    chosen[0]!.leads += 1;
    return chosen.map(({ node, disk }) => replicaOn(node.id, disk));
  });
  const canElect = (members: readonly string[]): boolean =>
    isQuorum(members.filter(canBegin).length, members.length);
  return groups.every(canElect) ? groups : undefined;
}
