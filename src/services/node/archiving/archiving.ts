/** Creates the archiver of a node whose region has an archive. */
import type { Archive } from '../../../storage/archive/archive.ts';
import type { Clock } from '../../../world/clock.ts';
import { ArchiveClaim } from './archiveClaim.ts';
import { Archiver } from './archiver.ts';
import type { ChildItems } from './childArchive.ts';
import { placeOf } from './archiveStore.ts';
import type { Introductions } from '../links/introductions.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import type { Limits } from '../../replica/limits.ts';
import type { Replica } from '../../replica/replica.ts';

const dayMs = 86_400_000;
/** How many days back a region can be restored, unless its config says otherwise. */
export const usualBackupDays = 35;

/** The archive to which the groups' logs are written, and its callbacks. */
export interface Archiving {
  readonly to: Archive;
  /** Called with the error when archiving starts failing, and with undefined when it recovers. */
  readonly failing: (error: Error | undefined) => void;
  /**
   * Returns an error while the store is not responding: see src/storage/archive/watchedStore.ts.
   */
  readonly stalled?: () => Error | undefined;
  /**
   * The wall-clock time that the region's nodes agree on: see
   * src/services/node/archiving/keeping.ts.
   */
  readonly regionMs?: () => Promise<number>;
}

export interface ArchivingNode {
  readonly region: RegionConfig;
  readonly clock: Clock;
  readonly wallMs?: () => number;
  readonly archive?: Archiving;
  readonly limits?: Limits;
  readonly fresh?: boolean;
}

export function archiverOf(
  { region, clock, archive, wallMs = clock.nowMs, limits, fresh = false }: ArchivingNode,
  handshakes: Introductions,
  replicas: ReadonlyMap<number, Replica>,
  itemsOf: (group: number) => ChildItems,
): Archiver | undefined {
  if (archive === undefined) return undefined;
  const { to, failing, stalled, regionMs } = archive;
  const of = { archive: to, clock, replicas };
  const owner = () => handshakes.terms;
  const where = placeOf(region.archive);
  const claim = new ArchiveClaim({ ...of, where, owner, foreign: failing, fresh, wallMs });
  const keepMs = (region.backupDays ?? usualBackupDays) * dayMs;
  const listed = (group: number): void => replicas.get(group)?.wake();
  return new Archiver({
    ...of,
    itemsOf,
    wallMs,
    regionMs,
    keepMs,
    claim,
    failing,
    listed,
    ...(stalled && { stalled }),
    ...(limits && { enoughBytes: limits.archiveBytes }),
  });
}
