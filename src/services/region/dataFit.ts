/**
 * Whether a config is the one that a node's data began with. What must hold: a node whose data lie in
 * other groups than its config says, or are another node's, does not start: keys would be looked for
 * where they are not, and members would count that are none.
 */
import type { Identity } from '../../storage/identity.ts';
import type { LogMode } from '../../storage/log/log.ts';
import type { RegionConfig } from './regionConfig.ts';
import { nodeOf } from './replicaNames.ts';
import { placement } from '../../storage/placement.ts';
import { beginningsOf } from './terms.ts';

const putBack = "Restore the region's original region.json";

/** What of a config does not fit the identity that stands with the data; undefined: all fits. */
export function misfit(own: Identity, region: RegionConfig, node: string): string | undefined {
  if (own.node !== node) {
    return (
      `the data in its folder belongs to ${own.node}. Start ` +
      `${own.node} on that data, and ${node} on its own`
    );
  }
  if (own.region !== region.region) {
    return (
      `its data belongs to the region '${own.region}', but region.json names ` +
      `'${region.region}'. ${putBack}, or use another folder`
    );
  }
  const groups = beginningsOf(region.groups);
  if (own.groups.length !== groups.length) {
    return (
      `the number of groups is ${groups.length} in region.json but ` +
      `${own.groups.length} in its data, and cannot be changed. ${putBack}`
    );
  }
  const other = groups.findIndex((beginning, i) => beginning !== own.groups[i]);
  if (other >= 0) {
    return (
      `the members of group ${other + 1} are ${groups[other]} in region.json, but the group ` +
      `was created with ${own.groups[other]}: membership changes are stored in the logs, not ` +
      `in the config. ${putBack}`
    );
  }
  if (own.placement === placement) return undefined;
  return (
    `its data uses the key placement ${own.placement}, but this version uses ` +
    `${placement}. Run the version that wrote the data`
  );
}

/** What a log tells that was begun before there were identities. */
export interface EarlierLog {
  /** `up`: no record of it is damaged. */
  readonly mode: LogMode;
  /** The groups that it holds something of. */
  readonly groups: readonly number[];
  /** Whose records they are; '': nobody's any more, undefined: it does not say. */
  replicaOf(group: number): string | undefined;
}

/**
 * The same of data without an identity. The log of a node that was there when the region began has
 * something of each group that began with a member there.
 */
export function earlierMisfit(
  log: EarlierLog,
  region: RegionConfig,
  node: string,
): string | undefined {
  const { groups } = region;
  const beyond = log.groups.find((number) => number > groups.length);
  if (beyond !== undefined) {
    return (
      `the number of groups is ${groups.length} in region.json, but its ` +
      `data contains group ${beyond}. ${putBack}`
    );
  }
  const first = groups.flatMap(({ number, members }) => {
    const replica = members.find((member) => member.node === node)?.replica;
    return replica === undefined ? [] : [{ number, replica }];
  });
  for (const number of log.groups) {
    const replica = log.replicaOf(number) ?? '';
    const of = nodeOf(
      groups.find((group) => group.number === number),
      replica,
    );
    if (replica === '' || of === node) continue;
    return (
      `the data in its folder belongs to ${of}: ${replica} of group ${number}. ` +
      `Start ${of} on that data, and ${node} on its own`
    );
  }
  const wasThere = first.some(({ number, replica }) => log.replicaOf(number) === replica);
  const lacking = first.find(({ number }) => !log.groups.includes(number));
  if (!wasThere || lacking === undefined || log.mode !== 'up') return undefined;
  return (
    `region.json lists group ${lacking.number} with the initial replica ` +
    `${lacking.replica}, but its data has no such group. ${putBack}`
  );
}
