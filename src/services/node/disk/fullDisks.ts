/**
 * What a group does when disks are low on space or full. It accepts new data only while a quorum has space beyond
 * the reserve (diskSpace.ts), and deletes while a quorum can write at all. A leader with a full disk hands over only
 * if the others can elect; otherwise it keeps serving reads, because a lease needs no disk.
 */
import { isQuorum } from '../../../protocol/replication/operators.ts';
import { diskFullText } from '../../requests/diskFullText.ts';

export interface GroupDiskState {
  readonly members: readonly string[];
  readonly storage: readonly string[];
  readonly nodeOf: (replica: string) => string;
  /** The nodes whose disks are full. */
  readonly full: readonly string[];
  /** The nodes whose disks have at most the reserve left, including the full ones. */
  readonly low: readonly string[];
}

/**
 * Whether the members whose disks can still persist a promise can elect a leader, optionally
 * without one of them.
 */
export function canElect(
  { members, storage, nodeOf, full }: GroupDiskState,
  excluded?: string,
): boolean {
  const writable = members.filter(
    (member) => member !== excluded && !full.includes(nodeOf(member)),
  );
  return (
    isQuorum(writable.length, members.length) && writable.some((each) => storage.includes(each))
  );
}

const describeDisks = (nodes: readonly string[]): string =>
  nodes.length === 1 ? `the disk of ${nodes[0]} is` : `the disks of ${nodes.join(', ')} are`;

/** Why a node accepts no write at all for the group, or undefined. */
export function whyNoWrites(node: string, group: GroupDiskState): string | undefined {
  const { full } = group;
  if (full.length === 0) return undefined;
  if (!canElect(group)) return diskFullText(`${describeDisks(full)} full`);
  return full.includes(node) ? 'has a full disk, and leaves writes to other nodes' : undefined;
}

/** Why the group accepts only writes that add no data, or undefined. */
export function whyNoGrowth(group: GroupDiskState): string | undefined {
  const { low } = group;
  if (low.length === 0 || canElect({ ...group, full: low })) return undefined;
  return diskFullText(`${describeDisks(low)} almost full; deletes still work`);
}
