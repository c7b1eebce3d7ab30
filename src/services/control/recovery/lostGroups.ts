/**
 * Finds table groups that have no replica on any responding node. Only the table records show that
 * such groups should exist.
 */
import type { KeyRing } from '../../../platform/keys.ts';
import { securedWire } from '../../../platform/wire.ts';
import { Metadata } from '../../metadata/metadata.ts';
import type { Placement } from '../../metadata/placements.ts';
import { fetchNodeStatuses, withRuntimeGroups } from '../../node/status/nodeStatus.ts';
import type { GroupConfig, RegionConfig } from '../../region/regionConfig.ts';
import { groupFromMembers } from '../../region/replicaNames.ts';
import { connect, Unavailable } from '../../requests/client.ts';
import { ItemClient } from '../../requests/itemClient.ts';

export interface LostGroups {
  readonly groups: readonly GroupConfig[];
  /** False if some records could not be read, so that more groups may be lost. */
  readonly isComplete: boolean;
}

/** The warning for the operator when the list may be incomplete. */
export const incompleteListWarning =
  'cannot read table metadata: groups with no reachable replica may be missing from this list';

/**
 * The read timeout, in lease durations. It gives a group that has just been recovered time to elect
 * a leader.
 */
const timeoutLeases = 3;

async function readRecordedGroups(
  region: RegionConfig,
  keys: KeyRing | undefined,
): Promise<LostGroups> {
  const groupCount = region.groups.length;
  const client = connect(region.nodes, groupCount, {
    region: region.region,
    wire: securedWire(keys),
    timeoutMs: timeoutLeases * region.leaseMs,
  });
  const metadata = new Metadata(new ItemClient(client, groupCount));
  const records: Placement[] = [];
  let isComplete = true;
  try {
    // `home` holds the placement records of the metadata groups, which hold those of the tables.
    records.push(...(await metadata.home.listAll()));
    if (await metadata.find())
      for (const record of await metadata.placements.listAll()) records.push(record);
  } catch (error) {
    if (!(error instanceof Unavailable)) throw error;
    isComplete = false;
  } finally {
    client.close();
  }
  // The phase `made` means that a group has been created and is in service.
  const createdGroups = records.flatMap(({ groups }) =>
    groups.filter(({ phase }) => phase === 'made'),
  );
  return {
    groups: createdGroups.map(({ number, members }) => groupFromMembers(number, members)),
    isComplete,
  };
}

export async function findLostGroups(region: RegionConfig, keys?: KeyRing): Promise<LostGroups> {
  const firstRead = await readRecordedGroups(region, keys);
  const { groups: hostedGroups } = withRuntimeGroups(region, await fetchNodeStatuses(region, keys));
  const hostedNumbers = new Set(hostedGroups.map(({ number }) => number));
  const groups = firstRead.groups.filter(({ number }) => !hostedNumbers.has(number));
  if (groups.length === 0 || !firstRead.isComplete) return { ...firstRead, groups };
  // Read the records again, because a table may have been deleted meanwhile.
  const secondRead = await readRecordedGroups(region, keys);
  const stillRecorded = new Set(secondRead.groups.map(({ number }) => number));
  return {
    ...firstRead,
    groups: groups.filter(({ number }) => stillRecorded.has(number) || !secondRead.isComplete),
  };
}
