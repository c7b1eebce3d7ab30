/**
 * Which replicas move to other nodes, so that a new node gets its share, one that is to leave holds nothing in
 * the end, and one that is written to too much is relieved. Pure, and the same for what looks the same: what is
 * under way goes on at the next look. What must hold: but to empty a node, no move takes another one over its
 * threshold, so that moves come to an end; no group has fewer zones after it than before, unless a
 * node is emptied and nothing else can be had; and then it gets them back as soon as it can. No move
 * gives one zone a quorum of a group, not even to empty a node.
 */
import { keepsSpread } from '../../protocol/membership/zones.ts';
import { zoneOfNode } from '../region/nodeZones.ts';
import type { NodeEntry } from '../region/regionConfig.ts';

/** A group with the nodes of its members. */
export interface Placed {
  readonly number: number;
  readonly nodes: readonly string[];
  /** Units a second: each of its members has to write them. */
  readonly writes?: number | undefined;
  /** Nodes that copy it, to become members. */
  readonly copying?: readonly string[];
  /** It has no leader, or has to be healed first. */
  readonly isStuck?: boolean;
}

export interface Move {
  readonly from: string;
  readonly to: NodeEntry;
}

/** Moves at once: each copies items, and others want the same disks. */
export const movesMax = 4;

/** Of all groups of a node, in units a second. */
const usualWritesMax = 5_000;
/** Of that: a group with less is not worth copying for it. */
const shareMin = 0.02;

interface Choice extends Move {
  /** By how many replicas the shares of both differ; a node that has to give it away counts as the fullest. */
  readonly gain: number;
  /** Of the group afterwards. */
  readonly zones: number;
}

/** Of those that can move: what has been copied is not given up for a move that is only as good. */
function begunFirst(groups: readonly Placed[]): readonly Placed[] {
  const begun = ({ copying = [] }: Placed): number => Number(copying.length > 0);
  return groups.filter(({ isStuck }) => !isStuck).sort((a, b) => begun(b) - begun(a));
}

/** By the numbers of the groups. `takes`: whether the members on some nodes reach one, and it writes. */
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
  // The first node of a new zone has no room for all groups.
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
            // With one more here and one less there nothing would be gained.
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
