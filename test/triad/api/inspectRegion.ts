/**
 * Test helpers that inspect a region: which groups its nodes host, and how complete its archive is.
 */
import { join } from 'node:path';
import { expect } from 'vitest';
import { fetchNodeStatuses } from '../../../src/services/node/status/nodeStatus.ts';
import type { GroupStatus } from '../../../src/services/node/status/nodeStatus.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { CompleteMarks } from '../../../src/storage/archive/completeMarks.ts';
import { directoryStore } from '../../../src/storage/archive/directoryStore.ts';
import { configuredGroupsMax } from '../../../src/storage/placement.ts';
import { wallMs } from '../../../src/platform/clock.ts';

/**
 * Returns the numbers of the groups that are dedicated to a table, sorted and without duplicates.
 */
export const dedicatedGroupNumbers = (
  entries: readonly { readonly group: number }[],
): readonly number[] =>
  [...new Set(entries.map(({ group }) => group))]
    .filter((group) => group > configuredGroupsMax)
    .sort((a, b) => a - b);

export async function hostedGroups(region: RegionConfig): Promise<readonly GroupStatus[]> {
  const statuses = await fetchNodeStatuses(region, undefined);
  return statuses.flatMap((status) => status?.groups ?? []);
}

/** Waits until the archive records that it has every write so far, which a restore requires. */
export async function waitForArchive(folder: string): Promise<void> {
  const marks = new CompleteMarks(directoryStore(join(folder, 'archive')));
  const throughMs = async (): Promise<number> => (await marks.head())?.throughMs ?? 0;
  await expect.poll(throughMs, { timeout: 40_000 }).toBeGreaterThanOrEqual(wallMs());
}
