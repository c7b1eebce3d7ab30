/**
 * Finds table groups that have no replica on any responding node. Only the table records show that
 * such groups should exist.
 */
import type { KeyRing } from '../../world/keys.ts';
import { securedWire } from '../../world/wire.ts';
import { Metadata } from '../metadata/metadata.ts';
import type { Placement } from '../metadata/placements.ts';
import { nodeStatuses, withPlaced } from '../node/status/nodeStatus.ts';
import type { GroupConfig, RegionConfig } from '../region/regionConfig.ts';
import { placedGroup } from '../region/replicaNames.ts';
import { connect, Unavailable } from '../requests/client.ts';
import { ItemClient } from '../requests/itemClient.ts';

export interface LostGroups {
  readonly groups: readonly GroupConfig[];
  /** False if some records could not be read, so that more groups may be lost. */
  readonly isAll: boolean;
}

/** The warning for the operator when the list may be incomplete. */
export const notAllKnown =
  'cannot read table metadata: groups with no reachable replica may be missing from this list';

/**
 * The read timeout, in lease durations. It gives a group that has just been recovered time to elect
 * a leader.
 */
const leasesWaited = 3;

async function recorded(region: RegionConfig, keys: KeyRing | undefined): Promise<LostGroups> {
  const count = region.groups.length;
  const client = connect(region.nodes, count, {
    region: region.region,
    wire: securedWire(keys),
    timeoutMs: leasesWaited * region.leaseMs,
  });
  const metadata = new Metadata(new ItemClient(client, count));
  const records: Placement[] = [];
  let isAll = true;
  try {
    records.push(...(await metadata.home.all()));
    if (await metadata.find())
      for (const record of await metadata.placements.all()) records.push(record);
  } catch (error) {
    if (!(error instanceof Unavailable)) throw error;
    isAll = false;
  } finally {
    client.close();
  }
  const made = records.flatMap(({ groups }) => groups.filter(({ phase }) => phase === 'made'));
  return { groups: made.map(({ number, members }) => placedGroup(number, members)), isAll };
}

export async function lostGroups(region: RegionConfig, keys?: KeyRing): Promise<LostGroups> {
  const before = await recorded(region, keys);
  const { groups: all } = withPlaced(region, await nodeStatuses(region, keys));
  const held = new Set(all.map(({ number }) => number));
  const groups = before.groups.filter(({ number }) => !held.has(number));
  if (groups.length === 0 || !before.isAll) return { ...before, groups };
  // Read the records again, because a table may have been deleted meanwhile.
  const after = await recorded(region, keys);
  const still = new Set(after.groups.map(({ number }) => number));
  return { ...before, groups: groups.filter(({ number }) => still.has(number) || !after.isAll) };
}
