/** Attributes each stalled member that a leader reports to a link or a disk. The functions are pure. */
import type { RegionConfig } from '../../region/regionConfig.ts';
import { nodeOf } from '../../region/replicaNames.ts';
import { isCut } from './polledRegion.ts';
import type { StatusOf } from './polledRegion.ts';

export interface Stall {
  readonly group: number;
  /** The node of the member that makes no progress. */
  readonly node: string;
  /** The node of the leader that reports it. */
  readonly leader: string;
  /** `silent` means that the node answers neither its leader nor the control plane. */
  readonly cause: 'disk' | 'link' | 'silent' | 'unknown';
}

function causeOf(statusOf: StatusOf, node: string, leader: string): Stall['cause'] {
  const status = statusOf(node);
  if (status?.diskSpeed !== undefined || status?.mode === 'readOnly') return 'disk';
  if (!isCut(statusOf, leader, node)) return 'unknown';
  return status === undefined ? 'silent' : 'link';
}

export function findStalls({ nodes, groups }: RegionConfig, statusOf: StatusOf): Stall[] {
  const configs = new Map(groups.map((group) => [group.number, group]));
  const stalls: Stall[] = [];
  for (const { id: leader } of nodes) {
    for (const { group, stalled = [] } of statusOf(leader)?.groups ?? []) {
      for (const member of stalled) {
        const node = nodeOf(configs.get(group), member);
        stalls.push({ group, node, leader, cause: causeOf(statusOf, node, leader) });
      }
    }
  }
  return stalls;
}
