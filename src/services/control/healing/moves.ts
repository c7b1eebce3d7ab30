/**
 * Plans replica moves, so that a new node gets its share, a leaving node is drained, and a node
 * with too much write load is relieved. The planner is pure and deterministic, so the next pass
 * continues a move that is in progress.
 *
 * Invariants:
 * - Except to drain a node, no move takes its target over the write threshold, so moves terminate.
 * - No move reduces the number of zones that a group spans, unless a node is being drained and
 *   there is no alternative. The group then regains the zone as soon as possible.
 * - No move gives one zone a quorum of a group, not even to drain a node.
 */
import { keepsSpread } from '../../../protocol/paxos/membership/zones.ts';
import { zoneOfNode } from '../../region/nodeZones.ts';
import type { NodeEntry } from '../../region/regionConfig.ts';

/** A group and the nodes of its members. */
export interface GroupPlacement {
  readonly number: number;
  readonly nodes: readonly string[];
  /** Write units per second. Every member has to apply them. */
  readonly writes?: number | undefined;
  /** The nodes that are copying the group in order to become members. */
  readonly copying?: readonly string[];
  /** Whether the group has no leader or must be healed first. */
  readonly isStuck?: boolean;
  /** How often a copy of the group to this node was given up for lack of progress. */
  readonly stalledRounds?: (node: string) => number;
}

export interface Move {
  readonly from: string;
  readonly to: NodeEntry;
}

/**
 * The maximum number of concurrent moves. Each one copies items and competes with other work for
 * the disks.
 */
export const movesMax = 4;

/** The default limit on write units per second, summed over all groups of a node. */
const defaultWritesMax = 5_000;
/** A group with less than this fraction of the limit is not worth moving to relieve a node. */
const writesFractionMin = 0.02;

interface CandidateMove extends Move {
  /** How many more replicas the source has than the target. Infinity if the move is required. */
  readonly gain: number;
  /** The number of zones that the group spans after the move. */
  readonly zones: number;
}

/**
 * Returns the groups that can move, with moves in progress first, so that a partial copy is not
 * abandoned for a move that is no better.
 */
function movableGroups(groups: readonly GroupPlacement[]): readonly GroupPlacement[] {
  const inProgress = ({ copying = [] }: GroupPlacement): number => Number(copying.length > 0);
  return groups.filter(({ isStuck }) => !isStuck).sort((a, b) => inProgress(b) - inProgress(a));
}

/**
 * Returns the moves by group number. `canHost` returns whether a node is writable and reachable from
 * the nodes of the remaining members.
 */
export function planMoves(
  nodes: readonly NodeEntry[],
  groups: readonly GroupPlacement[],
  canHost: (node: NodeEntry, remainingNodes: readonly string[], group: number) => boolean,
  writesMax = defaultWritesMax,
): ReadonlyMap<number, Move> {
  const storageNodes = nodes.filter(({ role }) => role === 'storage');
  const replicaCounts = new Map(storageNodes.map(({ id }) => [id, 0]));
  const writeLoads = new Map(replicaCounts);
  const adjustCounts = (node: string, delta: number, { writes = 0 }: GroupPlacement): void => {
    writeLoads.set(node, (writeLoads.get(node) ?? 0) + delta * writes);
    const replicaCount = replicaCounts.get(node);
    if (replicaCount !== undefined) replicaCounts.set(node, replicaCount + delta);
  };
  for (const group of groups) {
    // Healing is about to give a node the replicas that it is copying.
    const arriving = group.isStuck ? (group.copying ?? []) : [];
    for (const node of new Set([...group.nodes, ...arriving])) adjustCounts(node, 1, group);
  }
  // Cap a node at twice the average share, because the first node of a new zone cannot hold every
  // group.
  const stayingCount = storageNodes.filter(({ leaving }) => leaving !== true).length;
  const replicasMax =
    (2 * [...replicaCounts.values()].reduce((sum, replicaCount) => sum + replicaCount, 0)) /
    stayingCount;
  const zoneOf = zoneOfNode(nodes);
  const countZones = (ids: readonly string[]): number => new Set(ids.map(zoneOf)).size;
  const candidateMoves = ({
    number,
    nodes: memberNodes,
    writes = 0,
  }: GroupPlacement): CandidateMove[] =>
    storageNodes
      .filter(({ id }) => memberNodes.includes(id))
      .flatMap((from) => {
        const remainingNodes = memberNodes.filter((id) => id !== from.id);
        const isOverloaded =
          writeLoads.get(from.id)! > writesMax && writes >= writesFractionMin * writesMax;
        return storageNodes
          .filter((to) => to.leaving !== true && !memberNodes.includes(to.id))
          .map((to): CandidateMove => {
            const zoneCount = countZones([...remainingNodes, to.id]);
            const gainsZone =
              zoneCount > countZones(memberNodes) && replicaCounts.get(to.id)! < replicasMax;
            const isNeeded = from.leaving === true || isOverloaded || gainsZone;
            const imbalance = replicaCounts.get(from.id)! - replicaCounts.get(to.id)!;
            return { from: from.id, to, zones: zoneCount, gain: isNeeded ? Infinity : imbalance };
          })
          // With a difference of one replica, a move would only reverse the imbalance.
          .filter(({ to, gain }) => gain >= 2 && canHost(to, remainingNodes, number))
          .filter(({ to }) => keepsSpread(memberNodes, [...remainingNodes, to.id], zoneOf))
          .filter(
            ({ zones: zoneCount }) => from.leaving === true || zoneCount >= countZones(memberNodes),
          )
          .filter(
            ({ to }) => from.leaving === true || writeLoads.get(to.id)! + writes <= writesMax,
          );
      });
  const planned = new Map<number, Move>();
  for (const group of movableGroups(groups)) {
    if (planned.size >= movesMax) break;
    const inProgress = ({ to }: CandidateMove): number =>
      Number(group.copying?.includes(to.id) === true);
    const stalledRounds = ({ to }: CandidateMove): number => group.stalledRounds?.(to.id) ?? 0;
    const [best] = candidateMoves(group).sort(
      (a, b) =>
        stalledRounds(a) - stalledRounds(b) ||
        b.zones - a.zones ||
        inProgress(b) - inProgress(a) ||
        (a.gain === b.gain
          ? replicaCounts.get(a.to.id)! - replicaCounts.get(b.to.id)!
          : b.gain - a.gain),
    );
    if (best === undefined) continue;
    planned.set(group.number, best);
    adjustCounts(best.from, -1, group);
    adjustCounts(best.to.id, 1, group);
  }
  return planned;
}
