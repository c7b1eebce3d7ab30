/**
 * What nodes tell each other of their configs when they meet, and what of it has to be the same. What
 * must hold: two nodes whose answers together could be wrong do not work together, and both say which
 * value differs, what it is on either, and what to do. Times need not be the same: see leaseTerms.ts.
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
  /** Which of all regions of this name, see identity.ts; '': it was not told yet. */
  history: z.string(),
  groups: z.number(),
  /** A digest of the members that the groups began with. */
  members: z.string(),
  placement: z.string(),
  inMemory: z.boolean(),
  archives: z.boolean(),
  leaseMs: z.number(),
  driftMs: z.number(),
  /** Its disk is full: it keeps no promise any more. */
  isFull: z.boolean().optional(),
  /** Its disk has only the reserve left: see node/disk/diskSpace.ts. */
  isLow: z.boolean().optional(),
  /** See src/protocol/deployment.ts. */
  formats: z.object({ reads: z.number(), pinned: z.number(), inUse: z.number() }).optional(),
  // What earlier programs tell in its place: see formats.ts.
  readsSeveral: z.boolean().optional(),
  splits: z.boolean().optional(),
  transacts: z.boolean().optional(),
  streams: z.boolean().optional(),
  /** The nodes that it was told of: it speaks to no others. */
  nodes: z.array(z.string()).readonly().optional(),
});

export type Terms = Readonly<z.infer<typeof termsSchema>>;

/** What a node wrote as JSON; undefined: it is none. */
export function readTerms(json: string): Terms | undefined {
  try {
    return termsSchema.parse(JSON.parse(json));
  } catch {
    return undefined;
  }
}

/** The members that a group began with, as a text that is the same for the same members alone. */
export function beginningOf({ members }: GroupConfig): string {
  const names = members.map(({ replica, node, role }) => `${replica} on ${node} (${role})`);
  return names.sort().join(', ');
}

const digestLength = 12;

/** The order of groups in the config means nothing: their numbers do. */
export function beginningsOf(groups: readonly GroupConfig[]): readonly string[] {
  return [...groups].sort((a, b) => a.number - b.number).map(beginningOf);
}

export function termsOf(region: RegionConfig, node: string, history: string): Terms {
  // Those that were made while the region ran are in no config.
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

/** What has to be the same, as it is called in `region.json`, and what to do where it is not. */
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

/** Why a node is not heard by one that knows what is in use. `terms`: undefined where it is too old to have any. */
export function outdated(node: string, terms: Terms | undefined, by: Terms): string | undefined {
  const [{ reads }, { inUse }] = [toldIn(terms), toldIn(by)];
  if (reads >= inUse) return undefined;
  return (
    `${formatText(inUse)} is in use, but ${node} only reads up to ` +
    `${formatText(reads)}. Upgrade that node.`
  );
}

/** Why two nodes cannot work together; undefined: they can. */
export function disagreement(own: Terms, theirs: Terms): string | undefined {
  for (const { field, name, next } of agreed) {
    const [here, there] = [own[field], theirs[field]];
    // Who was not told yet learns it.
    if (here === there || (field === 'history' && (here === '' || there === ''))) continue;
    const { node } = own;
    const { node: peer } = theirs;
    return `${name} is ${here} on ${node} and ${there} on ${peer}. ${next(node, peer)}.`;
  }
  return outdated(theirs.node, theirs, own) ?? outdated(own.node, own, theirs);
}

/** Why the control plane may change nothing at a node: it was given another config. */
export function misjudged(region: RegionConfig, theirs: Terms): string | undefined {
  const { node, role } = theirs;
  const own = termsOf(region, node, '');
  if (own.role !== role) {
    return `the role of ${node} is ${own.role} at the control plane and ${role} on ${node}. ${sameConfig('the control plane', node)}.`;
  }
  return disagreement({ ...own, node: 'the control plane' }, theirs);
}
