/**
 * Decides which segments may be deleted from the log, by applying the truncation rule of
 * src/protocol/wal.ts to each group.
 *
 * Invariants:
 * - An entry is deleted only if it is archived, is covered by a durable snapshot, and is needed by
 *   no member.
 * - Damage that affects a group is never deleted.
 */
import { init, truncate } from '../../protocol/wal.ts';
import type { Kept } from './log.ts';
import type { SegmentFacts } from './readLog.ts';

interface Truncation {
  readonly segments: readonly SegmentFacts[];
  /** The first unrepaired position whose group is known. See src/storage/log/damageMap.ts. */
  readonly firstDamage: number | undefined;
  readonly isUp: (group: number) => boolean;
  readonly keptOf: (group: number) => Kept | undefined;
}

/** Returns whether the group no longer needs its log up to `slot`. */
function doesWithout(slot: number, isUp: boolean, { archived, snapshot, needed }: Kept): boolean {
  if (!isUp || slot >= needed) return false;
  const state = { ...init(), known: slot, manifest: archived, snapshot };
  return truncate(state, { range: { from: state.first, to: slot } }) !== undefined;
}

/** Returns how many of the oldest segments may be deleted. The last segment never may. */
export function droppable({ segments, firstDamage, isUp, keptOf }: Truncation): number {
  for (const [count, { slots }] of segments.entries()) {
    const next = segments[count + 1]?.listed.first;
    if (next === undefined || (firstDamage ?? next) < next) return count;
    for (const [group, slot] of slots) {
      const kept = keptOf(group);
      if (kept !== undefined && !doesWithout(slot, isUp(group), kept)) return count;
    }
  }
  return 0;
}
