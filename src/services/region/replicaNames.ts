/**
 * Creates and parses replica names, which have the form NODE-SUFFIX. A replica's name never
 * changes. A replica that lost its disk rejoins under a new name, because it has forgotten its
 * Paxos promises.
 *
 * Invariants: A name identifies its node, and is never reused.
 */
import type { GroupConfig } from './regionConfig.ts';

const nodeFromName = (replica: string): string =>
  replica.slice(0, Math.max(0, replica.lastIndexOf('-')));

/**
 * Names a replica of a group created at run time. `diskId` is the ID of the node's data directory. It
 * makes the name unique, because one directory creates at most one such replica per group.
 */
export const replicaNameOn = (node: string, diskId: string): string => `${node}-${diskId}`;

/**
 * A placeholder disk ID for a member that cannot start now. Such a member is replaced as if it had
 * failed.
 */
export const noDisk = 'none';
export const hasDisk = (member: string): boolean => !member.endsWith(`-${noDisk}`);

/**
 * Builds the config of a group created at run time from the names of its members. The first member
 * is the first to campaign for leadership.
 */
export function groupFromMembers(number: number, members: readonly string[]): GroupConfig {
  return {
    number,
    members: members.map((replica) => ({ replica, node: nodeFromName(replica), role: 'storage' })),
  };
}

/** Returns a replica's node: from the config for initial members, otherwise from the name. */
export function nodeOf(group: GroupConfig | undefined, replica: string): string {
  const initialMember = group?.members.find((member) => member.replica === replica);
  return initialMember?.node ?? nodeFromName(replica);
}

/**
 * Returns a faster `nodeOf`, for use on every message. Thousands of groups share a few replica
 * names, so one small map avoids the CPU cache misses of reading each group's config.
 */
export function createNodeLookup(groups: readonly GroupConfig[]): typeof nodeOf {
  const members = groups.flatMap((group) => group.members);
  const nodeByReplica = new Map(members.map(({ replica }) => [replica, nodeFromName(replica)]));
  // If any group assigns a name to a different node, that name needs the full lookup.
  for (const { replica, node } of members)
    if (nodeFromName(replica) !== node) nodeByReplica.delete(replica);
  return (group, replica) => nodeByReplica.get(replica) ?? nodeOf(group, replica);
}
