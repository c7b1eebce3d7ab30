/**
 * Which nodes need not answer for a group to end. Pure. One that was taken away is stopped once it is empty, and
 * stays listed for good. What must hold: none is taken for empty that the group still names as a member.
 */
import type { GroupStatus } from '../node/status/nodeStatus.ts';
import type { NodeEntry } from '../region/regionConfig.ts';
import { nodeOf } from '../region/replicaNames.ts';

interface Seen {
  readonly node: string;
  readonly groups: readonly Pick<GroupStatus, 'group' | 'epoch' | 'members'>[];
}

/** Undefined: the group is not to be dropped yet, since only its replicas tell that it waits for one that leaves. */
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
  // The replica that named them may have been dropped already, and the others be silent now.
  if ((newest?.epoch ?? 0) === 0 && silent.some(({ leaving }) => leaving !== true)) return [];
  const empty = silent.filter(({ id, leaving }) => leaving === true && !holders.includes(id));
  const awaited = silent.filter((node) => !empty.includes(node));
  if (awaited.length > 1 && awaited.some(({ leaving }) => leaving === true)) return undefined;
  return empty.map(({ id }) => id);
}
