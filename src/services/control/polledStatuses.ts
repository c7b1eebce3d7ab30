/** The result of asking every node for its status. */
import type { GroupStatus, NodeStatus } from '../node/status/nodeStatus.ts';

/** The status of every node, with undefined for a node that does not respond. */
export type PolledStatuses = readonly (NodeStatus | undefined)[];

export function leaderOf(polled: PolledStatuses, group: number): string | undefined {
  const leads = (each: GroupStatus): boolean => each.group === group && each.serving;
  return polled.find((status) => status?.groups.some(leads))?.node;
}
