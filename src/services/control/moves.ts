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
import { keepsSpread } from '../../protocol/membership/zones.ts';
import { zoneOfNode } from '../region/nodeZones.ts';
import type { NodeEntry } from '../region/regionConfig.ts';

/** A group and the nodes of its members. */
export interface Placed {
  readonly number: number;
  readonly nodes: readonly string[];
  /** Write units per second. Every member has to apply them. */
  readonly writes?: number | undefined;
  /** The nodes that are copying the group in order to become members. */
  readonly copying?: readonly string[];
  /** Whether the group has no leader or must be healed first. */
  readonly isStuck?: boolean;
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
const usualWritesMax = 5_000;
/** A group with less than this fraction of the limit is not worth moving to relieve a node. */
const shareMin = 0.02;

interface Choice extends Move {
  /** How many more replicas the source has than the target. Infinity if the move is required. */
  readonly gain: number;
  /** The number of zones that the group spans after the move. */
  readonly zones: number;
}

/**
 * Returns the groups that can move, with moves in progress first, so that a partial copy is not
 * abandoned for a move that is no better.
 */
function begunFirst(groups: readonly Placed[]): readonly Placed[] {
  const begun = ({ copying = [] }: Placed): number => Number(copying.length > 0);
  return groups.filter(({ isStuck }) => !isStuck).sort((a, b) => begun(b) - begun(a));
}

/**
 * Returns the moves by group number. `takes` returns whether a node is writable and reachable from
 * the nodes of the remaining members.
 */
export function moves(
  nodes: readonly NodeEntry[],
  groups: readonly Placed[],
  takes: (node: NodeEntry, kept: readonly string[]) => boolean,
  writesMax = usualWritesMax,
): ReadonlyMap<number, Move> {
  const storage = nodes.filter(({ role }) => role === 'storage');
  const shares = new Map(storage.map(({ id }) => [id, 0]));
  const loads = new Map(shares);
  const add = (node: string, count: number, { writes = 0 }: Placed): void => {
    loads.set(node, (loads.get(node) ?? 0) + count * writes);
    const share = shares.get(node);
    if (share !== undefined) shares.set(node, share + count);
  };
  for (const group of groups) for (const node of group.nodes) add(node, 1, group);
  // Cap a node at twice the average share, because the first node of a new zone cannot hold every
  // group.
  const staying = storage.filter(({ leaving }) => leaving !== true).length;
  const shareMax = (2 * [...shares.values()].reduce((sum, share) => sum + share, 0)) / staying;
  const zoneOf = zoneOfNode(nodes);
  const zonesOf = (ids: readonly string[]): number => new Set(ids.map(zoneOf)).size;
  const choices = ({ nodes: held, writes = 0 }: Placed): Choice[] =>
    storage
      .filter(({ id }) => held.includes(id))
      .flatMap((from) => {
        const kept = held.filter((id) => id !== from.id);
        const isOver = loads.get(from.id)! > writesMax && writes >= shareMin * writesMax;
        return (
          storage
            .filter((to) => to.leaving !== true && !held.includes(to.id))
            .map((to): Choice => {
              const zones = zonesOf([...kept, to.id]);
              const gainsZone = zones > zonesOf(held) && shares.get(to.id)! < shareMax;
              const isNeeded = from.leaving === true || isOver || gainsZone;
              const apart = shares.get(from.id)! - shares.get(to.id)!;
              return { from: from.id, to, zones, gain: isNeeded ? Infinity : apart };
            })
            // With a difference of one replica, a move would only reverse the imbalance.
            .filter(({ to, gain }) => gain >= 2 && takes(to, kept))
            .filter(({ to }) => keepsSpread(held, [...kept, to.id], zoneOf))
            .filter(({ zones }) => from.leaving === true || zones >= zonesOf(held))
            .filter(({ to }) => from.leaving === true || loads.get(to.id)! + writes <= writesMax)
        );
      });
  const found = new Map<number, Move>();
  for (const group of begunFirst(groups)) {
    if (found.size >= movesMax) break;
    const begun = ({ to }: Choice): number => Number(group.copying?.includes(to.id) === true);
    const [best] = choices(group).sort(
      (a, b) =>
        b.zones - a.zones ||
        begun(b) - begun(a) ||
        (a.gain === b.gain ? shares.get(a.to.id)! - shares.get(b.to.id)! : b.gain - a.gain),
    );
    if (best === undefined) continue;
    found.set(group.number, best);
    add(best.from, -1, group);
    add(best.to.id, 1, group);
  }
  return found;
}
