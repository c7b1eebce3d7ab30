/**
 * Decides which nodes need not confirm that a group has been dropped. A decommissioned node is
 * stopped once it is empty, but stays in the config forever, so it never responds. The function is
 * pure.
 *
 * Invariant: a node is never considered empty while the group still lists it as a member.
 */
import type { GroupStatus } from '../node/status/nodeStatus.ts';
import type { NodeEntry } from '../region/regionConfig.ts';
import { nodeOf } from '../region/replicaNames.ts';

interface Seen {
  readonly node: string;
  readonly groups: readonly Pick<GroupStatus, 'group' | 'epoch' | 'members'>[];
}

/**
 * Returns the unreachable nodes that are leaving and hold no member of the group. Returns undefined
 * if the group must not be dropped yet: it is waiting for a leaving node, and dropping its replicas
 * would erase the only record of that.
 */
export function emptyNodes(
  nodes: readonly Pick<NodeEntry, 'id' | 'leaving'>[],
  seen: readonly (Seen | undefined)[],
  number: number,
): readonly string[] | undefined {
  const [newest] = seen
    .flatMap((status) => status?.groups.filter(({ group }) => group === number) ?? [])
    .sort((a, b) => b.epoch - a.epoch);
  const holders = newest?.members.map((member) => nodeOf(undefined, member)) ?? [];
  const silent = nodes.filter(({ id }) => !seen.some((status) => status?.node === id));
  // The membership is unknown: the replica that reported it may have been dropped already, and the
  // others may be unreachable.
  if ((newest?.epoch ?? 0) === 0 && silent.some(({ leaving }) => leaving !== true)) return [];
  const empty = silent.filter(({ id, leaving }) => leaving === true && !holders.includes(id));
  const awaited = silent.filter((node) => !empty.includes(node));
  if (awaited.length > 1 && awaited.some(({ leaving }) => leaving === true)) return undefined;
  return empty.map(({ id }) => id);
}
