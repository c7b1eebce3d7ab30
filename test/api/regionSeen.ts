/** What the nodes of a region have, as they tell, and whether its archive has that too. */
import { join } from 'node:path';
import { expect } from 'vitest';
import { nodeStatuses } from '../../src/services/node/status/nodeStatus.ts';
import type { GroupStatus } from '../../src/services/node/status/nodeStatus.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';
import { Archive } from '../../src/storage/archive/archive.ts';
import { directoryStore } from '../../src/storage/archive/directoryStore.ts';
import { placedAfter } from '../../src/storage/placement.ts';

/** Of these groups, the numbers of those that tables have for themselves. */
export const placedOf = (all: readonly { readonly group: number }[]): readonly number[] =>
  [...new Set(all.map(({ group }) => group))]
    .filter((group) => group > placedAfter)
    .sort((a, b) => a - b);

export async function heldGroups(region: RegionConfig): Promise<readonly GroupStatus[]> {
  const seen = await nodeStatuses(region, undefined);
  return seen.flatMap((status) => status?.groups ?? []);
}

/** Until the archive has all that was written; each group was written to since its leader came. */
export async function untilArchived(region: RegionConfig, folder: string): Promise<void> {
  const archive = new Archive(directoryStore(join(folder, 'archive')));
  const all = await heldGroups(region);
  const behind = async (): Promise<readonly number[]> => {
    const lags = all.map(async ({ group, commit }) =>
      ((await archive.slotAt(group, Infinity)) ?? 0) < commit ? [group] : [],
    );
    return (await Promise.all(lags)).flat();
  };
  await expect.poll(behind, { timeout: 40_000 }).toEqual([]);
  archive.close();
}
