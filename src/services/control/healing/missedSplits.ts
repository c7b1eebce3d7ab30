/**
 * Recognizes a member that lacks its replica of a split's child only because it has not committed
 * the split yet, for example just after a restart.
 *
 * A node has one replica of a group, so a replacement on that node would prevent the member from
 * ever starting. If another member failed during the copy, the child would have no majority.
 */
import { configuredGroupsMax } from '../../../storage/placement.ts';
import type { GroupStatus } from '../../node/status/nodeStatus.ts';

/** The longest wait for such a member, which may be cut off from the parent's leader. */
export const missedSplitWaitMs = 30_000;

/**
 * Whether `member` lags in one group, and is missing from another whose log begins within that lag.
 * A child's log begins at the split until all members have started. Statuses do not name the parent,
 * so a coincidence is possible, which only delays a replacement.
 */
export function hasMissedSplit(member: string, replicas: readonly GroupStatus[]): boolean {
  const commitByGroup = new Map(
    replicas
      .filter(({ replica }) => replica === member)
      .map(({ group, commit }) => [group, commit]),
  );
  const children = replicas.filter(
    ({ group, members }) =>
      group > configuredGroupsMax && members.includes(member) && !commitByGroup.has(group),
  );
  return replicas.some((parent) => {
    const commit = commitByGroup.get(parent.group) ?? Infinity;
    const beginsWithinLag = ({ group, base }: GroupStatus): boolean =>
      group > parent.group && commit < base && base <= parent.commit;
    return commit < parent.commit && children.some(beginsWithinLag);
  });
}
