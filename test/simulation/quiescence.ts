/**
 * The quiescent state that every group must reach after faults end. It shows that no message is
 * resent forever and that no lost message stays missing.
 */
import type { Machine } from './machine.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

/**
 * Whether the leader knows that every member has the whole log, and every member knows that all of
 * it is chosen.
 */
export function isQuiescent(groupNumber: number, machines: readonly Machine[]): boolean {
  const states = machines.flatMap(({ node }) => node?.replicas.get(groupNumber)?.state ?? []);
  const leader = states.find(({ phase }) => phase === 'leader');
  if (leader === undefined) return false;
  const { group, acked, log } = leader;
  return group.members.every((id) => {
    const commit = states.find((state) => state.group.id === id)?.commit;
    return commit === log.length && (id === group.id || acked[id] === log.length);
  });
}

/** Whether every replica is a member in its group's latest epoch, so that none awaits retirement. */
export function hasOnlyMembers({ groups, machines }: SimulatedRegion): boolean {
  return groups.every((group) => {
    const states = [...machines.values()].flatMap(
      (machine) => machine.replica(group)?.stateWithoutLeases ?? [],
    );
    const [latest] = states.toSorted((a, b) => b.epoch - a.epoch);
    return states.every(({ group: { id } }) => latest!.group.members.includes(id));
  });
}
