/**
 * The size and load that a group's leader reports, from which the control plane decides whether to
 * split it.
 *
 * Invariant: a group is reported as hot only if a split would move some of its requests to the
 * child.
 */
import { owns } from '../../../protocol/split.ts';
import type { Owner } from '../../../protocol/split.ts';
import type { GroupSize } from '../../../storage/items/groupSize.ts';
import type { PartitionLoad } from '../../admission/consumption.ts';
import { isHot, chooseSplitPoint } from '../../admission/splitPoint.ts';

export interface GroupLoad extends GroupSize {
  /**
   * Set if the group serves at least half of a partition's limit: the key hash at which a split
   * would divide the load evenly.
   */
  readonly hot?: string;
}

/**
 * `ownedRange` is the group's current range of key hashes. Some of the sampled requests may predate a
 * split.
 */
export function loadOf(
  size: GroupSize,
  recentLoad: PartitionLoad | undefined,
  ownedRange: Pick<Owner, 'from' | 'until'> = { from: '', until: null },
): GroupLoad {
  const keyHashes =
    recentLoad && isHot(recentLoad)
      ? recentLoad.places.filter((keyHash) => owns(ownedRange, keyHash))
      : [];
  const hot = chooseSplitPoint(keyHashes);
  return { ...size, ...(hot !== undefined && { hot }) };
}
