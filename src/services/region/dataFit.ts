/**
 * Checks that a node's config matches the one with which its data was created.
 *
 * Invariant: A node does not start if its data has different groups than the config, or belongs to
 * another node. It would look for keys in the wrong groups, and count non-members towards quorums.
 */
import type { Identity } from '../../storage/identity.ts';
import type { LogMode } from '../../storage/log/log.ts';
import type { RegionConfig } from './regionConfig.ts';
import { nodeOf } from './replicaNames.ts';
import { placement } from '../../storage/placement.ts';
import { beginningsOf } from './terms.ts';

const putBack = "Restore the region's original region.json";

/**
 * Compares the config with the identity stored beside the data. Describes the first mismatch, or
 * returns undefined if there is none.
 */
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

/** The contents of a log written by a version that did not store an identity file. */
export interface EarlierLog {
  /** The mode is `up` if no record is damaged. */
  readonly mode: LogMode;
  /** The groups that have records in the log. */
  readonly groups: readonly number[];
  /** The replica that owns the group's records: '' if it was removed, undefined if not recorded. */
  replicaOf(group: number): string | undefined;
}

/**
 * Like `misfit`, for data without an identity file. If a node has existed since the region was
 * created, its log has records of every group with an initial member on that node.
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
