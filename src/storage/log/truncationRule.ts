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
import type { GroupRetention } from './log.ts';
import type { SegmentInfo } from './readLog.ts';

interface TruncationInput {
  readonly segments: readonly SegmentInfo[];
  /** The first unrepaired position whose group is known. See src/storage/log/damageMap.ts. */
  readonly firstDamage: number | undefined;
  readonly isUp: (group: number) => boolean;
  readonly retentionOf: (group: number) => GroupRetention | undefined;
}

/** Returns whether the group no longer needs its log up to `slot`. */
function canTruncateThrough(
  slot: number,
  isUp: boolean,
  { archived, snapshot, needed }: GroupRetention,
): boolean {
  if (!isUp || slot >= needed) return false;
  const state = { ...init(), known: slot, manifest: archived, snapshot };
  return truncate(state, { range: { from: state.first, to: slot } }) !== undefined;
}

/** Returns how many of the oldest segments may be deleted. The last segment never may. */
export function countDroppableSegments({
  segments,
  firstDamage,
  isUp,
  retentionOf,
}: TruncationInput): number {
  for (const [count, { slots }] of segments.entries()) {
    const next = segments[count + 1]?.listed.first;
    if (next === undefined || (firstDamage ?? next) < next) return count;
    for (const [group, slot] of slots) {
      const retention = retentionOf(group);
      if (retention !== undefined && !canTruncateThrough(slot, isUp(group), retention))
        return count;
    }
  }
  return 0;
}
