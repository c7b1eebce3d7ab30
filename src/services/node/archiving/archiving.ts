/** A node's archiver, where it has an archive: see archiver.ts and archiveClaim.ts. */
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
/** So many days back a region can be restored, unless its config says otherwise. */
export const usualBackupDays = 35;

/** Where the groups' logs are archived. */
export interface Archiving {
  readonly to: Archive;
  /** It began to fail, or works again. */
  readonly failing: (error: Error | undefined) => void;
  /** See watchedStore.ts. */
  readonly stalled?: () => Error | undefined;
  /** See keeping.ts. */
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
  introductions: Introductions,
  replicas: ReadonlyMap<number, Replica>,
  itemsOf: (group: number) => ChildItems,
): Archiver | undefined {
  if (archive === undefined) return undefined;
  const { to, failing, stalled, regionMs } = archive;
  const of = { archive: to, clock, replicas };
  const owner = () => introductions.terms;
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
