/**
 * Replica names. A name is permanent, but a replica that lost its disk rejoins under a new one,
 * because it has forgotten its promises.
 *
 * Invariants: A name identifies its node, and is never reused.
 */
import { randomBytes } from '../../world/random.ts';
import type { GroupConfig } from './regionConfig.ts';

const randomLength = 6;

export function newReplica(node: string): string {
  return `${node}-${randomBytes(randomLength).toString('hex')}`;
}

const told = (replica: string): string => replica.slice(0, Math.max(0, replica.lastIndexOf('-')));

/** Names a replica of a group created at run time. A disk creates at most one replica per group. */
export const replicaOn = (node: string, disk: string): string => `${node}-${disk}`;

/**
 * A placeholder disk ID for a member that cannot start now. Such a member is replaced as if it had
 * failed.
 */
export const noDisk = 'none';
export const canBegin = (member: string): boolean => !member.endsWith(`-${noDisk}`);

/**
 * Builds the config of a group created at run time from the names of its members. The first member
 * campaigns first.
 */
export function placedGroup(number: number, members: readonly string[]): GroupConfig {
  return {
    number,
    members: members.map((replica) => ({ replica, node: told(replica), role: 'storage' })),
  };
}

/** Returns a replica's node: from the config for initial members, otherwise from the name. */
export function nodeOf(group: GroupConfig | undefined, replica: string): string {
  const first = group?.members.find((member) => member.replica === replica);
  return first?.node ?? told(replica);
}

/**
 * Returns a faster `nodeOf`, for use on every message. Thousands of groups share a few replica
 * names, so one small map avoids the CPU cache misses of reading each group's config.
 */
export function nodesOf(groups: readonly GroupConfig[]): typeof nodeOf {
  const members = groups.flatMap((group) => group.members);
  const plain = new Map(members.map(({ replica }) => [replica, told(replica)]));
  // If any group assigns a name to a different node, that name needs the full lookup.
  for (const { replica, node } of members) if (told(replica) !== node) plain.delete(replica);
  return (group, replica) => plain.get(replica) ?? nodeOf(group, replica);
}
