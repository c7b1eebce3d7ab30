/** What a running region still lacks to go on with a game day. Each says it in words; undefined: nothing. */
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

/** The nodes say that they are ready, as before a rolling restart goes on. */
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

/** Every group has a leader and all its copies, which have all that is chosen. */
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
