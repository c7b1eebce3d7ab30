/** Describes, for `triad status`, the failures that leave every node answering. The functions are pure. */
import { formatGroups } from '../../node/status/nodeHealth.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { cutLinks } from '../healing/polledRegion.ts';
import type { StatusOf } from '../healing/polledRegion.ts';
import { findStalls } from '../healing/stalls.ts';
import type { Stall } from '../healing/stalls.ts';

/** The groups in which one node's member makes no progress, for the same reason. */
export interface StalledMembers extends Omit<Stall, 'group'> {
  readonly groups: readonly number[];
}

export interface GrayFailures {
  /** Absent if there are none. */
  readonly stalled?: readonly StalledMembers[];
  /** The pairs of running nodes that cannot exchange messages; absent if there are none. */
  readonly cutLinks?: readonly (readonly [string, string])[];
}

export function findGrayFailures(region: RegionConfig, statusOf: StatusOf): GrayFailures {
  const stalled = new Map<string, Omit<Stall, 'group'> & { readonly groups: number[] }>();
  for (const { group, ...stall } of findStalls(region, statusOf)) {
    const key = JSON.stringify(stall);
    if (!stalled.has(key)) stalled.set(key, { ...stall, groups: [] });
    stalled.get(key)!.groups.push(group);
  }
  const nodes = region.nodes.map(({ id }) => id);
  const links = cutLinks(nodes, statusOf);
  return {
    ...(stalled.size > 0 && { stalled: [...stalled.values()] }),
    ...(links.length > 0 && { cutLinks: links }),
  };
}

function causeText({ cause, leader }: StalledMembers): string {
  switch (cause) {
    case 'disk':
      return 'its disk does not complete writes';
    case 'link':
      return `its link to the leader on ${leader} is down`;
    case 'silent':
      return `it answers neither the leader on ${leader} nor the control plane`;
    case 'unknown':
      return `no fault is reported, so check its disk and its link to the leader on ${leader}`;
  }
}

export function grayFailureLines({ stalled = [], cutLinks: links = [] }: GrayFailures): string[] {
  const stallLines = stalled.map(
    (each) => `${each.node} makes no progress in ${formatGroups(each.groups)}: ${causeText(each)}`,
  );
  const linkLines = [...new Set(links.map(([node]) => node))].map((node) => {
    const peers = links.filter(([first]) => first === node).map(([, peer]) => peer);
    return `${node} cannot exchange messages with ${peers.join(', ')}: check the network in both directions`;
  });
  return [...stallLines, ...linkLines];
}
