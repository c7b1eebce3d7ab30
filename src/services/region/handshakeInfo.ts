/**
 * The config summary that nodes exchange in their handshake, and the checks that two summaries are
 * compatible.
 *
 * Invariant: Two nodes refuse to cooperate if their configs differ in a way that could produce
 * wrong results. Both nodes report the setting, its two values and the remedy. Lease settings may
 * differ: see src/services/region/leaseDuration.ts.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod/v3';
import { init } from '../../protocol/deployment.ts';
import { describeFormat, newestFormat, program } from './formats.ts';
import type { GroupConfig, RegionConfig } from './regionConfig.ts';
import { configuredGroupsMax, placement } from '../../storage/placement.ts';

const handshakeSchema = z.object({
  node: z.string(),
  /** The node's version. The last release omits it, and reports it only at `/health`. */
  version: z.string().optional(),
  region: z.string(),
  role: z.enum(['storage', 'log']),
  /**
   * The region's history ID, a random ID that distinguishes regions with the same name: see
   * src/storage/identity.ts. '' if the node does not know it yet.
   */
  history: z.string(),
  /** The number of replication groups in the config. */
  groups: z.number(),
  /** A digest of the groups' initial members. */
  members: z.string(),
  /** The name of the scheme that maps keys to groups. */
  placement: z.string(),
  inMemory: z.boolean(),
  /** Whether the region has an archive. */
  archives: z.boolean(),
  leaseMs: z.number(),
  driftMs: z.number(),
  /** The node's disk is full, so the node cannot persist Paxos promises. */
  isFull: z.boolean().optional(),
  /** The node's disk has only its reserve left: see src/services/node/disk/diskSpace.ts. */
  isLow: z.boolean().optional(),
  /**
   * The newest data format that the node can read, that it has recorded on disk, and that all nodes
   * have recorded: see src/protocol/deployment.ts.
   */
  formats: z.object({ reads: z.number(), pinned: z.number(), inUse: z.number() }),
  /** The IDs of the nodes in this node's config. The node communicates with no others. */
  nodes: z.array(z.string()).readonly(),
});

export type HandshakeInfo = Readonly<z.infer<typeof handshakeSchema>>;

/** Parses a node's handshake. Returns undefined if it is invalid. */
export function parseHandshakeInfo(json: string): HandshakeInfo | undefined {
  try {
    return handshakeSchema.parse(JSON.parse(json));
  } catch {
    return undefined;
  }
}

/** A canonical description of a group's initial members. */
export function describeInitialMembers({ members }: GroupConfig): string {
  const names = members.map(({ replica, node, role }) => `${replica} on ${node} (${role})`);
  return names.sort().join(', ');
}

const digestLength = 12;

/**
 * Describes the initial members of each group. The result is sorted by group number, because the
 * order of groups in the config is irrelevant.
 */
export function initialMemberships(groups: readonly GroupConfig[]): readonly string[] {
  return [...groups].sort((a, b) => a.number - b.number).map(describeInitialMembers);
}

export function buildHandshakeInfo(
  region: RegionConfig,
  node: string,
  historyId: string,
): HandshakeInfo {
  // Exclude groups created at run time, which are not in any config file.
  const groups = region.groups.filter(({ number }) => number <= configuredGroupsMax);
  const memberships = initialMemberships(groups);
  const { leaseMs, driftMs, inMemory } = region;
  return {
    node,
    version: program.version,
    region: region.region,
    history: historyId,
    groups: groups.length,
    placement,
    role: region.nodes.find(({ id }) => id === node)?.role ?? 'storage',
    members: createHash('sha256')
      .update(memberships.join('\n'))
      .digest('hex')
      .slice(0, digestLength),
    inMemory,
    archives: region.archive !== undefined,
    leaseMs,
    driftMs,
    formats: { ...init, reads: newestFormat },
    nodes: region.nodes.map(({ id }) => id),
  };
}

const sameConfigHint = (node: string, peer: string): string =>
  `Give ${node} and ${peer} the region's original region.json, ` +
  'and restart the one whose file differed';

/** The fields that must match, each with its name in messages and the remedy for a mismatch. */
const mustMatch: readonly {
  readonly field: keyof HandshakeInfo;
  readonly name: string;
  readonly hint: (node: string, peer: string) => string;
}[] = [
  { field: 'region', name: 'region', hint: sameConfigHint },
  {
    field: 'history',
    name: "the region's history ID",
    hint: () =>
      'One of them has data from another region with the same name: stop that node, ' +
      'move its folder away, and start it without --fresh',
  },
  { field: 'groups', name: 'the number of groups', hint: sameConfigHint },
  { field: 'members', name: 'the digest of the group membership', hint: sameConfigHint },
  { field: 'placement', name: 'the key placement scheme', hint: sameConfigHint },
  { field: 'inMemory', name: 'inMemory', hint: sameConfigHint },
];

/** Explains why a node cannot read the format that `peer` knows to be in use, or returns undefined. */
function findOutdatedFormat(
  { node, formats }: HandshakeInfo,
  peer: HandshakeInfo,
): string | undefined {
  const { reads } = formats;
  const { inUse } = peer.formats;
  if (reads >= inUse) return undefined;
  return (
    `${describeFormat(inUse)} is in use, but ${node} only reads up to ` +
    `${describeFormat(reads)}. Upgrade that node.`
  );
}

/** Explains why two nodes are incompatible, or returns undefined if they are compatible. */
export function findIncompatibility(
  localInfo: HandshakeInfo,
  peerInfo: HandshakeInfo,
): string | undefined {
  for (const { field, name, hint } of mustMatch) {
    const [ownValue, peerValue] = [localInfo[field], peerInfo[field]];
    // A node that does not know the history ID yet learns it from its peer.
    if (ownValue === peerValue || (field === 'history' && (ownValue === '' || peerValue === '')))
      continue;
    const { node } = localInfo;
    const { node: peer } = peerInfo;
    return `${name} is ${String(ownValue)} on ${node} and ${String(peerValue)} on ${peer}. ${hint(node, peer)}.`;
  }
  return findOutdatedFormat(peerInfo, localInfo) ?? findOutdatedFormat(localInfo, peerInfo);
}

/**
 * Explains how a node's config differs from the control plane's, or returns undefined. The control
 * plane must not change such a node.
 */
export function findControlPlaneMismatch(
  region: RegionConfig,
  peerInfo: HandshakeInfo,
): string | undefined {
  const { node, role } = peerInfo;
  const localInfo = buildHandshakeInfo(region, node, '');
  if (localInfo.role !== role) {
    return `the role of ${node} is ${localInfo.role} at the control plane and ${role} on ${node}. ${sameConfigHint('the control plane', node)}.`;
  }
  return findIncompatibility({ ...localInfo, node: 'the control plane' }, peerInfo);
}
