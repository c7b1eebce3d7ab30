/**
 * What becomes of a group where disks are full. Who leads it hands over while others can elect and take
 * writes. Where they cannot, he leads on: a lease needs no disk, and reads go on. What must hold: no
 * write is taken that could not be chosen; who asks for one is told which disks it is for.
 */
import { isQuorum } from '../../../protocol/replication/operators.ts';

export interface FullGroup {
  readonly members: readonly string[];
  readonly storage: readonly string[];
  readonly nodeOf: (replica: string) => string;
  /** The nodes whose disks are full. */
  readonly full: readonly string[];
}

/** Whether a leader can be elected among the members that can keep a promise, all `but` one of them. */
export function canElect({ members, storage, nodeOf, full }: FullGroup, but?: string): boolean {
  const roomy = members.filter((member) => member !== but && !full.includes(nodeOf(member)));
  return isQuorum(roomy.length, members.length) && roomy.some((each) => storage.includes(each));
}

/** Why no write can be taken by a node, in an operator's words; undefined: one can. */
export function whyNoWrites(node: string, group: FullGroup): string | undefined {
  const { full } = group;
  if (full.length === 0 || (!full.includes(node) && canElect(group))) return undefined;
  const whose =
    full.length === 1 ? `the disk of ${full[0]} is` : `the disks of ${full.join(', ')} are`;
  return `rejects writes: ${whose} full`;
}
