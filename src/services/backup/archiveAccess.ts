/** Opens the archive that a region's config names, for backups, restores and exports. */
import type { ObjectStore } from '../../storage/archive/objectStore.ts';
import { scratchEngine } from '../../storage/items/scratchEngine.ts';
import type { Scratch } from '../../storage/items/scratchEngine.ts';
import { archiveStore } from '../node/archiving/archiveStore.ts';
import { usualBackupDays } from '../node/archiving/archiving.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { bucketsBeside } from './buckets.ts';
import type { Buckets } from './buckets.ts';

/** What an endpoint needs to read a region's archive. */
export interface ArchiveAccess {
  readonly store: ObjectStore;
  readonly buckets: Buckets;
  readonly scratch: () => Promise<Scratch>;
  /** The retention period of the archive. */
  readonly days: number;
}

/** Returns undefined if the region has no archive. */
export async function archiveAccess({
  archive,
  backupDays = usualBackupDays,
}: RegionConfig): Promise<ArchiveAccess | undefined> {
  return (
    archive && {
      store: await archiveStore(archive),
      buckets: await bucketsBeside(archive),
      scratch: () => scratchEngine('backup'),
      days: backupDays,
    }
  );
}
