/**
 * The config summary that nodes exchange in their handshake, and the checks that two summaries are
 * compatible.
 *
 * Invariant: Two nodes refuse to cooperate if their configs differ in a way that could produce
 * wrong results. Both report the setting, its two values and the remedy. Lease settings may differ:
 * see src/services/region/leaseTerms.ts.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod/v3';
import { init } from '../../protocol/deployment.ts';
import { flags, formatText, newestFormat, toldIn } from './formats.ts';
import type { GroupConfig, RegionConfig } from './regionConfig.ts';
import { placedAfter, placement } from '../../storage/placement.ts';

const termsSchema = z.object({
  node: z.string(),
  region: z.string(),
  role: z.enum(['storage', 'log']),
  /** Distinguishes regions with the same name; see src/storage/identity.ts. '' if not yet known. */
  history: z.string(),
  groups: z.number(),
  /** A digest of the groups' initial members. */
  members: z.string(),
  placement: z.string(),
  inMemory: z.boolean(),
  archives: z.boolean(),
  leaseMs: z.number(),
  driftMs: z.number(),
  /** The node's disk is full, so it cannot persist promises. */
  isFull: z.boolean().optional(),
  /** The node's disk has only its reserve left: see src/services/node/disk/diskSpace.ts. */
  isLow: z.boolean().optional(),
  /** See src/protocol/deployment.ts. */
  formats: z.object({ reads: z.number(), pinned: z.number(), inUse: z.number() }).optional(),
  // Older versions send these flags instead of `formats`: see src/services/region/formats.ts.
  readsSeveral: z.boolean().optional(),
  splits: z.boolean().optional(),
  transacts: z.boolean().optional(),
  streams: z.boolean().optional(),
  /** The nodes in this node's config. It communicates with no others. */
  nodes: z.array(z.string()).readonly().optional(),
});

export type Terms = Readonly<z.infer<typeof termsSchema>>;

/** Parses a node's handshake. Returns undefined if it is invalid. */
export function readTerms(json: string): Terms | undefined {
  try {
    return termsSchema.parse(JSON.parse(json));
  } catch {
    return undefined;
  }
}

/** A canonical description of a group's initial members. */
export function beginningOf({ members }: GroupConfig): string {
  const names = members.map(({ replica, node, role }) => `${replica} on ${node} (${role})`);
  return names.sort().join(', ');
}

const digestLength = 12;

/** Sorted by group number, because the order of groups in the config is irrelevant. */
export function beginningsOf(groups: readonly GroupConfig[]): readonly string[] {
  return [...groups].sort((a, b) => a.number - b.number).map(beginningOf);
}

export function termsOf(region: RegionConfig, node: string, history: string): Terms {
  // Exclude groups created at run time, which are not in any config file.
  const groups = region.groups.filter(({ number }) => number <= placedAfter);
  const beginnings = beginningsOf(groups);
  const { leaseMs, driftMs, inMemory } = region;
  return {
    node,
    region: region.region,
    history,
    groups: groups.length,
    placement,
    role: region.nodes.find(({ id }) => id === node)?.role ?? 'storage',
    members: createHash('sha256')
      .update(beginnings.join('\n'))
      .digest('hex')
      .slice(0, digestLength),
    inMemory,
    archives: region.archive !== undefined,
    leaseMs,
    driftMs,
    ...flags,
    formats: { ...init, reads: newestFormat },
    nodes: region.nodes.map(({ id }) => id),
  };
}

const sameConfig = (node: string, peer: string): string =>
  `Give ${node} and ${peer} the region's original region.json, ` +
  'and restart the one whose file differed';

/** The fields that must match, each with its name in messages and the remedy for a mismatch. */
const agreed: readonly {
  readonly field: keyof Terms;
  readonly name: string;
  readonly next: (node: string, peer: string) => string;
}[] = [
  { field: 'region', name: 'region', next: sameConfig },
  {
    field: 'history',
    name: "the region's history ID",
    next: () =>
      'One of them has data from another region with the same name: stop that node, ' +
      'move its folder away, and start it without --fresh',
  },
  { field: 'groups', name: 'the number of groups', next: sameConfig },
  { field: 'members', name: 'the digest of the group membership', next: sameConfig },
  { field: 'placement', name: 'the key placement scheme', next: sameConfig },
  { field: 'inMemory', name: 'inMemory', next: sameConfig },
];

/**
 * Explains why `node` is too old for the format that `by` knows to be in use, or returns undefined.
 * `terms` is undefined for a version that sends no handshake.
 */
export function outdated(node: string, terms: Terms | undefined, by: Terms): string | undefined {
  const [{ reads }, { inUse }] = [toldIn(terms), toldIn(by)];
  if (reads >= inUse) return undefined;
  return (
    `${formatText(inUse)} is in use, but ${node} only reads up to ` +
    `${formatText(reads)}. Upgrade that node.`
  );
}

/** Explains why two nodes are incompatible, or returns undefined if they are compatible. */
export function disagreement(own: Terms, theirs: Terms): string | undefined {
  for (const { field, name, next } of agreed) {
    const [here, there] = [own[field], theirs[field]];
    // A node that does not know the history ID yet learns it from its peer.
    if (here === there || (field === 'history' && (here === '' || there === ''))) continue;
    const { node } = own;
    const { node: peer } = theirs;
    return `${name} is ${here} on ${node} and ${there} on ${peer}. ${next(node, peer)}.`;
  }
  return outdated(theirs.node, theirs, own) ?? outdated(own.node, own, theirs);
}

/**
 * Explains how a node's config differs from the control plane's, or returns undefined. The control
 * plane must not change such a node.
 */
export function misjudged(region: RegionConfig, theirs: Terms): string | undefined {
  const { node, role } = theirs;
  const own = termsOf(region, node, '');
  if (own.role !== role) {
    return `the role of ${node} is ${own.role} at the control plane and ${role} on ${node}. ${sameConfig('the control plane', node)}.`;
  }
  return disagreement({ ...own, node: 'the control plane' }, theirs);
}
