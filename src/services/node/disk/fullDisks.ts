/**
 * What a group does when disks are low on space or full. It accepts new data only while a quorum has space beyond
 * the reserve (diskSpace.ts), and deletes while a quorum can write at all. A leader with a full disk hands over only
 * if the others can elect; otherwise it keeps serving reads, because a lease needs no disk.
 */
import { isQuorum } from '../../../protocol/replication/operators.ts';
import { diskFullText } from '../../requests/diskFullText.ts';

export interface FullGroup {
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
export function canElect({ members, storage, nodeOf, full }: FullGroup, but?: string): boolean {
  const roomy = members.filter((member) => member !== but && !full.includes(nodeOf(member)));
  return isQuorum(roomy.length, members.length) && roomy.some((each) => storage.includes(each));
}

const disksOf = (nodes: readonly string[]): string =>
  nodes.length === 1 ? `the disk of ${nodes[0]} is` : `the disks of ${nodes.join(', ')} are`;

/** Why a node accepts no write at all for the group, or undefined. */
export function whyNoWrites(node: string, group: FullGroup): string | undefined {
  const { full } = group;
  if (full.length === 0) return undefined;
  if (!canElect(group)) return diskFullText(`${disksOf(full)} full`);
  return full.includes(node) ? 'has a full disk, and leaves writes to other nodes' : undefined;
}

/** Why the group accepts only writes that add no data, or undefined. */
export function whyNoGrowth(group: FullGroup): string | undefined {
  const { low } = group;
  if (low.length === 0 || canElect({ ...group, full: low })) return undefined;
  return diskFullText(`${disksOf(low)} almost full; deletes still work`);
}
