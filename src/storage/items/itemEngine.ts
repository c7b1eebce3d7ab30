/**
 * Opens the embedded store that items are kept in. What must hold: a folder of a newer format, or in
 * use by another process, is refused before anything in it is touched.
 */
import { ClassicLevel } from 'classic-level';
import { MemoryLevel } from 'memory-level';
import { realDisk } from '../../world/disk.ts';
import type { Disk } from '../../world/disk.ts';
import { hasPrefix, prefixBytes, writePrefix } from '../fileFormat.ts';
import type { FileKind } from '../fileFormat.ts';
import { ItemsDamaged } from './itemCodec.ts';
import type { Engine } from './itemStore.ts';
import { readWhole, replaceFile } from '../wholeFile.ts';

/** 2: groups may have their items in another one's space, see extent.ts. */
export const itemFormat: FileKind = { magic: 'triaditm', format: 2 };
const firstFormat: FileKind = { ...itemFormat, format: 1 };
export const formatName = 'items-format';

const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const;
const tuning = { writeBufferSize: 16 << 20, cacheSize: 32 << 20, maxFileSize: 8 << 20 };

/** Another process has the folder. */
class StoreInUse extends Error {
  override readonly name = 'StoreInUse';
}

/** The store does not open for another reason: the disk, or its permissions. */
class StoreUnreadable extends Error {
  override readonly name = 'StoreUnreadable';
}

function openingFailure(folder: string, { cause, message }: Error): Error {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
  const why = cause instanceof Error ? cause.message : message;
  const because = { cause };
  if (code === 'LEVEL_LOCKED') {
    return new StoreInUse(
      `${folder} is in use by another process: stop that process, or use another folder.`,
      because,
    );
  }
  // A file that the store lists is gone.
  if (code === 'LEVEL_CORRUPTION' || /No such file/.test(why)) {
    return new ItemsDamaged(
      `the item store in ${folder} is damaged: ${why}. Wipe it, and let it rebuild from its peers.`,
      because,
    );
  }
  return new StoreUnreadable(`cannot open the item store in ${folder}: ${why}`, because);
}

/** What is kept nowhere but in memory. */
export async function memoryEngine(): Promise<Engine> {
  const level = new MemoryLevel<Buffer, Buffer>({ ...encodings, storeEncoding: 'buffer' });
  await level.open();
  const settled = { compactRange: () => Promise.resolve() };
  return Object.assign(level, settled) as unknown as Engine;
}

/** Whether a store was begun on this disk; throws where it is of a newer format. */
export async function isBegun(disk: Disk): Promise<boolean> {
  const format = await readWhole(disk, formatName);
  if (format === undefined || hasPrefix(format, itemFormat, formatName))
    return format !== undefined;
  throw new ItemsDamaged(
    `${formatName} is damaged. Stop the node, wipe its item store, ` +
      'and let it rebuild from its peers.',
  );
}

/** Without `CURRENT`, LevelDB would create a new database and delete the files of the old one. */
async function refuseWithoutCurrent(folder: string): Promise<void> {
  const names = await realDisk(folder)
    .then((store) => store.list())
    .catch((error: Error) => Promise.reject(openingFailure(folder, error)));
  if (names.includes('CURRENT') || !names.some((name) => /\.(ldb|log)$/.test(name))) return;
  throw new ItemsDamaged(
    `the item store in ${folder} is damaged: CURRENT is missing. Wipe it, and let it rebuild from its peers.`,
  );
}

/** `folder` is the store's own; its format stands in a file on `disk`, beside it. */
export async function diskEngine(disk: Disk, folder: string): Promise<Engine> {
  const begun = await isBegun(disk);
  await refuseWithoutCurrent(folder);
  const level = new ClassicLevel<Buffer, Buffer>(folder, { ...encodings, ...tuning });
  try {
    await level.open();
  } catch (error) {
    throw openingFailure(folder, error as Error);
  }
  if (!begun) await writeFormat(disk, firstFormat);
  return level;
}

async function writeFormat(disk: Disk, kind: FileKind): Promise<void> {
  const bytes = Buffer.alloc(prefixBytes);
  writePrefix(bytes, kind);
  await replaceFile(disk, formatName, bytes);
  await disk.syncFolder();
}

/** Earlier programs refuse the store from now on. */
export const widen = (disk: Disk): Promise<void> => writeFormat(disk, itemFormat);
