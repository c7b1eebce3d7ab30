/**
 * When a group is dropped, every node must confirm it. This module decides which nodes are exempt:
 * a decommissioned node is stopped once it is empty, but stays in the config forever, so it never
 * responds. The function is pure.
 *
 * Invariant: a node is never considered empty while the group still lists it as a member.
 */
import type { GroupStatus } from '../../node/status/nodeStatus.ts';
import type { NodeEntry } from '../../region/regionConfig.ts';
import { nodeOf } from '../../region/replicaNames.ts';

interface NodeReport {
  readonly node: string;
  readonly groups: readonly Pick<GroupStatus, 'group' | 'epoch' | 'members'>[];
}

/**
 * Returns the unreachable nodes that are being decommissioned (`leaving`) and hold no member of the
 * group. Returns undefined if the group must not be dropped yet. That is the case when several
 * nodes that must confirm are unreachable and one of them is leaving: only the remaining replicas
 * record that the leaving node is still a member, and dropping them would erase that.
 */
export function emptyNodes(
  nodes: readonly Pick<NodeEntry, 'id' | 'leaving'>[],
  statuses: readonly (NodeReport | undefined)[],
  groupNumber: number,
): readonly string[] | undefined {
  const [newestReplica] = statuses
    .flatMap((status) => status?.groups.filter(({ group }) => group === groupNumber) ?? [])
    .sort((a, b) => b.epoch - a.epoch);
  const memberNodes = newestReplica?.members.map((member) => nodeOf(undefined, member)) ?? [];
  const unreachable = nodes.filter(({ id }) => !statuses.some((status) => status?.node === id));
  // The membership is unknown: the replica that reported it may have been dropped already, and the
  // others may be unreachable.
  if ((newestReplica?.epoch ?? 0) === 0 && unreachable.some(({ leaving }) => leaving !== true))
    return [];
  const exemptNodes = unreachable.filter(
    ({ id, leaving }) => leaving === true && !memberNodes.includes(id),
  );
  const nodesThatMustConfirm = unreachable.filter((node) => !exemptNodes.includes(node));
  if (
    nodesThatMustConfirm.length > 1 &&
    nodesThatMustConfirm.some(({ leaving }) => leaving === true)
  )
    return undefined;
  return exemptNodes.map(({ id }) => id);
}
