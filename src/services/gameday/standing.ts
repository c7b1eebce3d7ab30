/**
 * The readiness checks that a game day waits on. Each returns a description of what the region
 * still lacks, or undefined if the check passes.
 */
import type { KeyRing } from '../../world/keys.ts';
import { regionStatus } from '../control/regionStatus.ts';
import type { RegionStatus } from '../control/regionStatus.ts';
import { nodeStatuses, withPlaced } from '../node/status/nodeStatus.ts';
import { fetchPage } from '../region/fetchPage.ts';
import type { RegionConfig } from '../region/regionConfig.ts';

export interface Running {
  readonly region: RegionConfig;
  readonly keys: KeyRing | undefined;
}

export async function statusOf({ region, keys }: Running): Promise<RegionStatus> {
  const seen = await nodeStatuses(region, keys);
  return regionStatus(withPlaced(region, seen), seen);
}

/** Checks that the nodes report being ready, as a rolling restart does before it continues. */
export async function unready(
  { region, keys }: Running,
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
export function unsettled({ groups }: RegionStatus): string | undefined {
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
