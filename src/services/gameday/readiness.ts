/**
 * The readiness checks that a game day (a power-failure drill) waits on. Each returns a description
 * of what the region still lacks, or undefined if the check passes.
 */
import type { KeyRing } from '../../platform/keys.ts';
import { regionStatus } from '../control/status/regionStatus.ts';
import type { RegionStatus } from '../control/status/regionStatus.ts';
import { fetchNodeStatuses, withRuntimeGroups } from '../node/status/nodeStatus.ts';
import { fetchPage } from '../region/fetchPage.ts';
import type { RegionConfig } from '../region/regionConfig.ts';

export interface RunningRegion {
  readonly region: RegionConfig;
  readonly keys: KeyRing | undefined;
}

export async function fetchRegionStatus({ region, keys }: RunningRegion): Promise<RegionStatus> {
  const statuses = await fetchNodeStatuses(region, keys);
  return regionStatus(withRuntimeGroups(region, statuses), statuses);
}

/** Checks that the nodes report being ready, as a rolling restart does before it continues. */
export async function whyNotReady(
  { region, keys }: RunningRegion,
  nodes: readonly string[],
): Promise<string | undefined> {
  for (const { id, http } of region.nodes.filter(({ id }) => nodes.includes(id))) {
    const isReady = await fetchPage(http, '/ready', { keys }).then(
      () => true,
      () => false,
    );
    if (isReady) continue;
    const health = await fetchPage(http, '/health', { keys }).catch(() => undefined);
    const { reasons = ['it does not answer'] } = (health ?? {}) as { reasons?: readonly string[] };
    return `${id} is not ready: ${reasons.join('; ')}`;
  }
  return undefined;
}

/**
 * Checks that every group has a leader and all its replicas, and that they have every chosen slot.
 */
export function whyNotSettled({ groups }: RegionStatus): string | undefined {
  for (const { group, leader, members, copying } of groups) {
    if (leader === '') return `group ${group} has no leader`;
    if (copying.length > 0) return `group ${group} is still being copied`;
    const behind = members.find(
      ({ phase, lag }) => phase === 'down' || phase === 'damaged' || lag > 0,
    );
    if (behind !== undefined) return `${behind.node} is behind in group ${group}`;
  }
  return undefined;
}
