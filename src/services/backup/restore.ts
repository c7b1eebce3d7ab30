/**
 * Recreates a region from a backup, which has one part (a folder and its manifest) for each node
 * and one each for the archive and its buckets.
 *
 * Invariants:
 * - Either every file matches the backup's checksums, or nothing is created.
 * - The restored region gets a new history ID, so that it rejects nodes and archives that kept
 *   running after the backup.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { directoryStore } from '../../storage/archive/directoryStore.ts';
import { newHistoryId, readIdentity, writeIdentity } from '../../storage/identity.ts';
import { replaceFile } from '../../storage/wholeFile.ts';
import { realDisk } from '../../platform/disk.ts';
import { decodeFile } from '../../platform/utf8.ts';
import { archiveStore } from '../node/archiving/archiveStore.ts';
import { BadConfig, readRegion } from '../region/regionConfig.ts';
import type { ArchiveConfig, GroupConfig, RegionConfig } from '../region/regionConfig.ts';
import { copyObject } from './archiveCopy.ts';
import { archivePart, digestOf, fillEmptyFolder } from './backup.ts';
import type { BackupResult, BackupFolders } from './backup.ts';
import { bucketsPart, restoreBuckets } from './bucketsPart.ts';
import { BackupDamaged, copyPart, manifestName, readPart, regionFile } from './parts.ts';
import type { PartManifest } from './parts.ts';
import { replaceLeavingMembers } from './leavingMembers.ts';

export async function restore({ data, backup }: BackupFolders): Promise<BackupResult> {
  const region = await readRegion(regionFile(backup));
  const config = await readFile(regionFile(backup));
  const parts = new Map<string, PartManifest>();
  for (const name of [...region.nodes.map(({ id }) => id), archivePart, bucketsPart]) {
    const part = await readPart(backup, name);
    if (part === undefined) continue;
    if (part.config !== digestOf(config.toString())) {
      throw new BackupDamaged(
        `${backup}: ${manifestName(name)} belongs to a different region.json`,
      );
    }
    parts.set(name, part);
  }
  const missing = region.nodes.map(({ id }) => id).filter((id) => !parts.has(id));
  requireMajorities(region, missing, backup);
  if (region.archive !== undefined && !parts.has(archivePart)) {
    throw new BackupDamaged(
      `${backup} lacks ${manifestName(archivePart)}: the backup is incomplete, or was ` +
        'interrupted before the archive was copied. Use another backup.',
    );
  }
  await fillEmptyFolder(data, () => writeRegion({ data, backup }, parts));
  const nodes = region.nodes.map(({ id }) => id).filter((id) => parts.has(id));
  return { nodes, missing };
}

/**
 * Requires a majority of each group, since only a majority is certain to hold every acknowledged
 * write. The config lists each group's original members, and other nodes may have replaced those
 * that are leaving.
 */
function requireMajorities(region: RegionConfig, missing: readonly string[], backup: string): void {
  const lacksMajority = ({ members }: GroupConfig): boolean =>
    2 * members.filter(({ node }) => !missing.includes(node)).length <= members.length;
  const groupWithoutMajority = region.groups.find(
    (group) => lacksMajority(group) && lacksMajority(replaceLeavingMembers(group, region.nodes)),
  );
  if (groupWithoutMajority === undefined) return;
  throw new BadConfig(
    `${backup} lacks ${missing.join(', ')}: too few replicas of group ${groupWithoutMajority.number} ` +
      'remain. Back up each machine while all nodes are stopped, and merge the backups into ' +
      'one folder.',
  );
}

async function writeRegion(
  { data, backup }: BackupFolders,
  parts: ReadonlyMap<string, PartManifest>,
): Promise<void> {
  const history = newHistoryId();
  for (const [name, part] of parts) {
    if (name === archivePart || name === bucketsPart) continue;
    await copyPart(backup, name, part, join(data, name));
    const disk = await realDisk(join(data, name));
    const identity = await readIdentity(disk);
    // A folder from a version that stored no identity file gets the history ID when the nodes first
    // connect.
    if (identity !== undefined) await writeIdentity(disk, { ...identity, history });
  }
  const { archive: sourceArchive, ...rest } = JSON.parse(
    decodeFile(await readFile(regionFile(backup)), regionFile(backup)),
  ) as RegionConfig;
  const archive = sourceArchive && newArchiveLocation(sourceArchive, history);
  if (archive !== undefined) {
    const location =
      archive.kind === 'directory' ? { ...archive, path: join(data, archive.path) } : archive;
    const buckets = parts.get(bucketsPart);
    if (buckets !== undefined) await restoreBuckets(backup, buckets, location);
    const store = await archiveStore(location);
    const from = directoryStore(join(backup, archivePart));
    try {
      for (const { name, sha256 } of parts.get(archivePart)!.files) {
        if ((await copyObject(name, from, store))?.sha256 === sha256) continue;
        const path = join(backup, archivePart);
        throw new BackupDamaged(`${name} in ${path} is damaged. Use another backup.`);
      }
    } finally {
      store.close?.();
    }
  }
  // The config is written last, because without it the folder is not a region.
  const disk = await realDisk(data);
  const text = JSON.stringify({ ...rest, ...(archive && { archive }) }, null, 2);
  await replaceFile(disk, 'region.json', Buffer.from(`${text}\n`));
  await disk.syncFolder();
}

/**
 * The location of a restored region's archive. The old one belongs to the source region, which may
 * still use it.
 */
export function newArchiveLocation(archive: ArchiveConfig, history: string): ArchiveConfig {
  if (archive.kind === 'directory') return { kind: 'directory', path: 'archive' };
  return { ...archive, prefix: `${archive.prefix ?? ''}${history}/` };
}
