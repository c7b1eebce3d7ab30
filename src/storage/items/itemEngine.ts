/**
 * Opens the LevelDB database that stores the items.
 *
 * Invariant: A folder that has a newer format or is in use by another process is rejected before
 * anything in it is modified.
 */
import { realDisk } from '../../platform/disk.ts';
import type { Disk } from '../../platform/disk.ts';
import { loadLevelDb } from '../../platform/levelDb.ts';
import { makePrivate } from '../../platform/makeFolder.ts';
import { hasPrefix, prefixBytes, writePrefix } from '../fileFormat.ts';
import type { FileKind } from '../fileFormat.ts';
import { ItemsDamaged } from './itemCodec.ts';
import type { Engine } from './itemStore.ts';
import { readWhole, replaceFile } from '../wholeFile.ts';

/**
 * In format 2, a group that a split created may store its items under its parent's number. See
 * extent.ts.
 */
export const itemFormat: FileKind = { magic: 'triaditm', format: 2 };
const firstFormat: FileKind = { ...itemFormat, format: 1 };
export const formatFileName = 'items-format';

const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const;
const tuning = { writeBufferSize: 16 << 20, cacheSize: 32 << 20, maxFileSize: 8 << 20 };

/** Another process has locked the folder. */
class StoreInUse extends Error {
  override readonly name = 'StoreInUse';
}

/** The store cannot be opened for another reason, such as a disk error or missing permissions. */
class StoreUnreadable extends Error {
  override readonly name = 'StoreUnreadable';
}

function toOpenError(folder: string, { cause, message }: Error): Error {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
  const reason = cause instanceof Error ? cause.message : message;
  const errorOptions = { cause };
  if (code === 'LEVEL_LOCKED') {
    return new StoreInUse(
      `${folder} is in use by another process: stop that process, or use another folder.`,
      errorOptions,
    );
  }
  // "No such file" means that a file in LevelDB's manifest is missing.
  if (code === 'LEVEL_CORRUPTION' || /No such file/.test(reason)) {
    return new ItemsDamaged(
      `the item store in ${folder} is damaged: ${reason}. Wipe it, and let it rebuild from its peers.`,
      errorOptions,
    );
  }
  return new StoreUnreadable(`cannot open the item store in ${folder}: ${reason}`, errorOptions);
}

/**
 * Returns whether a store was created on this disk. Throws if its format file is damaged or too
 * new.
 */
export async function isStoreInitialized(disk: Disk): Promise<boolean> {
  const format = await readWhole(disk, formatFileName);
  if (format === undefined || hasPrefix(format, itemFormat, formatFileName))
    return format !== undefined;
  throw new ItemsDamaged(
    `${formatFileName} is damaged. Stop the node, wipe its item store, ` +
      'and let it rebuild from its peers.',
  );
}

/**
 * Throws if LevelDB's `CURRENT` file is missing from an existing database. LevelDB would otherwise
 * create a new database and delete the files of the old one.
 */
async function requireCurrentFile(folder: string): Promise<void> {
  const names = await realDisk(folder)
    .then((store) => store.list())
    .catch((error: Error) => Promise.reject(toOpenError(folder, error)));
  if (names.includes('CURRENT') || !names.some((name) => /\.(ldb|log)$/.test(name))) return;
  throw new ItemsDamaged(
    `the item store in ${folder} is damaged: CURRENT is missing. Wipe it, and let it rebuild from its peers.`,
  );
}

/**
 * Opens or creates the database. `folder` is LevelDB's own directory, and the format file is stored
 * next to it, on `disk`.
 */
export async function diskEngine(disk: Disk, folder: string): Promise<Engine> {
  const { ClassicLevel } = loadLevelDb();
  const isInitialized = await isStoreInitialized(disk);
  await requireCurrentFile(folder);
  const level = new ClassicLevel<Buffer, Buffer>(folder, { ...encodings, ...tuning });
  try {
    await level.open();
  } catch (error) {
    throw toOpenError(folder, error as Error);
  }
  // The files of an existing store may be readable by all.
  await makePrivate(folder);
  if (!isInitialized) await writeFormat(disk, firstFormat);
  return level;
}

async function writeFormat(disk: Disk, kind: FileKind): Promise<void> {
  const bytes = Buffer.alloc(prefixBytes);
  writePrefix(bytes, kind);
  await replaceFile(disk, formatFileName, bytes);
  await disk.syncFolder();
}

/** Upgrades the format file, after which earlier versions refuse to open the store. */
export const upgradeItemFormat = (disk: Disk): Promise<void> => writeFormat(disk, itemFormat);
