/**
 * One part of a backup: the files of one node, of the archive or of its buckets, with a manifest
 * beside them.
 *
 * Invariants:
 * - The manifest is written only after all files that it lists are durable.
 * - A file that changed since the backup is detected before it is used.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import type { FileKind } from '../../storage/fileFormat.ts';
import { openJson, sealJson } from '../../storage/sealedJson.ts';
import { readWhole, writeWhole } from '../../storage/wholeFile.ts';
import { realDisk } from '../../platform/disk.ts';
import { makeFolder } from '../../platform/makeFolder.ts';

const partKind: FileKind = { magic: 'triadbak', format: 1 };
/** The path of the region's config, in its data folder or in a backup. */
export const regionFile = (folder: string): string => join(folder, 'region.json');
export const manifestName = (part: string): string => `${part}.manifest`;

export interface CopiedFile {
  /** The path relative to the part's folder. */
  readonly name: string;
  readonly bytes: number;
  readonly sha256: string;
}

export interface PartManifest {
  /** A digest of the region's config, which is the same in all parts of one backup. */
  readonly config: string;
  readonly files: readonly CopiedFile[];
}

/** A file of a backup is missing or corrupted. */
export class BackupDamaged extends Error {
  override readonly name = 'BackupDamaged';
}

const chunkBytes = 1 << 20;

/** Reads the file of this name. */
type ReadChunks = (name: string) => AsyncIterable<Uint8Array>;

/** Writes a file in an existing folder and syncs its contents. The caller must sync the folder. */
async function writeCopy(folder: string, name: string, read: ReadChunks): Promise<CopiedFile> {
  const target = await open(join(folder, name), 'wx', 0o600);
  try {
    const hash = createHash('sha256');
    let bytes = 0;
    for await (const chunk of read(name)) {
      hash.update(chunk);
      await target.appendFile(chunk);
      bytes += chunk.length;
    }
    await target.sync();
    return { name, bytes, sha256: hash.digest('hex') };
  } finally {
    await target.close();
  }
}

/** Lists the files of a folder recursively, sorted. */
export async function listFilesRecursively(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((each) => each.isFile());
  return files.map((file) => relative(folder, join(file.parentPath, file.name))).sort();
}

/** Copies the named files from one folder to another, and syncs the folders too. */
export const copyFiles = (
  from: string,
  to: string,
  names: readonly string[],
): Promise<CopiedFile[]> =>
  writeCopies(to, names, (name) =>
    createReadStream(join(from, name), { highWaterMark: chunkBytes }),
  );

/** Like `copyFiles`, from any source. */
export async function writeCopies(
  to: string,
  names: readonly string[],
  read: ReadChunks,
): Promise<CopiedFile[]> {
  const copied: CopiedFile[] = [];
  await makeFolder(to);
  const folders = new Set([to]);
  for (const name of names) {
    const folder = dirname(join(to, name));
    if (!folders.has(folder)) await makeFolder(folder);
    for (let ancestor = folder; !folders.has(ancestor); ancestor = dirname(ancestor))
      folders.add(ancestor);
    copied.push(await writeCopy(to, name, read));
  }
  for (const folder of folders) await (await realDisk(folder)).syncFolder();
  return copied;
}

export async function writePart(backup: string, name: string, part: PartManifest): Promise<void> {
  const disk = await realDisk(backup);
  await disk.syncFolder();
  await writeWhole(disk, manifestName(name), sealJson(partKind, part));
  await disk.syncFolder();
}

/** Reads a part's manifest. Returns undefined if the backup has no such part. */
export async function readPart(backup: string, name: string): Promise<PartManifest | undefined> {
  const file = manifestName(name);
  const bytes = await readWhole(await realDisk(backup), file);
  const part = bytes && (openJson(partKind, bytes, file) as PartManifest | undefined);
  if (bytes !== undefined && part === undefined) {
    throw new BackupDamaged(`${join(backup, file)} is damaged. Use another backup.`);
  }
  return part;
}

/** Copies a part out of a backup. Throws BackupDamaged if a file differs from the manifest. */
export async function copyPart(
  backup: string,
  name: string,
  part: PartManifest,
  to: string,
): Promise<void> {
  const from = join(backup, name);
  const names = part.files.map((file) => file.name);
  const copied = await copyFiles(from, to, names).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    throw new BackupDamaged(`${error.path ?? from} is missing. Use another backup.`);
  });
  const corrupted = copied.find(({ bytes, sha256 }, i) => {
    const listed = part.files[i];
    return listed?.bytes !== bytes || listed.sha256 !== sha256;
  });
  if (corrupted === undefined) return;
  throw new BackupDamaged(`${join(from, corrupted.name)} is damaged. Use another backup.`);
}
