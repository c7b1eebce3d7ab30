/**
 * Chooses the cheapest remedy for a group that lacks a current copy. Spec:
 * specs/healing/Healer.tla, after whose definitions the functions are named.
 *
 * If only the link between the leader n1 and n2 is down, n3 takes over and nothing is copied. If n2
 * reaches nobody, it is replaced. If the only free node reaches n3 alone, n3 takes over first.
 *
 * Invariant: a new leader reaches more members than the old one, or the same members and a
 * replacement that the old one lacked. While the links stay as they are, no move is undone.
 */

/** What a member could achieve as the group's leader. */
export interface Prospect<Replacement> {
  readonly member: string;
  /** The working members with which it can exchange messages, including itself. */
  readonly reached: readonly string[];
  /** The next replacement, on a node with which it can exchange messages. */
  readonly replacement: Replacement | undefined;
  /** Whether there is such a replacement, and its copy has not been given up before. */
  readonly isPromising: boolean;
}

export type Remedy<Replacement> =
  | { readonly kind: 'handOver'; readonly to: string }
  | { readonly kind: 'replace'; readonly replacement: Replacement };

function reachesMore<R>(successor: Prospect<R>, leader: Prospect<R>): boolean {
  return successor.reached.length > leader.reached.length;
}

function unblocks<R>(successor: Prospect<R>, leader: Prospect<R>): boolean {
  const keepsMembers = leader.reached.every((member) => successor.reached.includes(member));
  return keepsMembers && successor.isPromising && !leader.isPromising;
}

/** `successors` are the members that could take over at once. */
export function remedy<R>(
  leader: Prospect<R>,
  successors: readonly Prospect<R>[],
): Remedy<R> | undefined {
  const better = successors.find((each) => reachesMore(each, leader) || unblocks(each, leader));
  if (better !== undefined) return { kind: 'handOver', to: better.member };
  if (leader.replacement === undefined) return undefined;
  return { kind: 'replace', replacement: leader.replacement };
}
