/**
 * Sets aside an item store that does not open, has lost a batch, or has a damaged table. The node
 * starts an empty store and rebuilds its replicas.
 *
 * Invariant: Nothing in the old store is deleted until other nodes are known to hold all of its
 * data.
 */
import { basename, join } from 'node:path';
import type { Clock } from '../../world/clock.ts';
import { realDisk } from '../../world/disk.ts';
import type { Disk } from '../../world/disk.ts';
import { removeFolder } from '../../world/removeFolder.ts';
import { readWhole, replaceFile } from '../wholeFile.ts';
import { latestBatch } from './batchChain.ts';
import { asDamage, decodeFacts, groupsFrom, groupsUntil, ItemsDamaged } from './itemCodec.ts';
import { diskEngine, formatName, isBegun } from './itemEngine.ts';
import type { Engine } from './itemStore.ts';
import { countStart, isUnusable } from './suddenEnds.ts';
import { damagedTables } from './tableCheck.ts';

/**
 * This marker file in a node's folder says that its item store no longer accepts writes. See
 * `openItems`.
 */
const markName = 'items-damaged';
const asidePrefix = 'items.aside-';
/**
 * Lists the damaged tables of a store that was set aside. It is written there after the rename, so it
 * appears in the active store only if an operator has moved the last copy back to read what is left.
 */
const reportName = 'damaged-tables';

/** Marks the store, so that the next start sets it aside. */
export async function markDamaged(disk: Disk): Promise<void> {
  await replaceFile(disk, markName, Buffer.alloc(0));
  await disk.syncFolder();
}

/** Opens the item store. If it is unusable, sets it aside and opens an empty one. */
export async function openItems(disk: Disk, folder: string, clock: Clock): Promise<Engine> {
  // Reject a newer format before modifying anything.
  await isBegun(disk).catch(damagedOnly);
  const isMarked = (await disk.list()).includes(markName);
  // Check the tables before `countStart`, whose timer a large store would use up, and before
  // `isUnusable`, which rewrites the tables with new checksums.
  const tables = await checkTables(folder).catch((error: unknown) => {
    // A marked store is set aside anyway, and is read only for the report.
    if (isMarked) return { damaged: [], isAccepted: false };
    throw error;
  });
  const start = await countStart(disk, clock);
  try {
    const engine = await opened(disk, folder, { ...tables, isMarked, isSuspect: start.isSuspect });
    const close = engine.close.bind(engine);
    return Object.assign(engine, { close: () => close().finally(start.ended) });
  } catch (error) {
    await start.ended();
    throw error;
  }
}

function damagedOnly(error: unknown): void {
  if (!(error instanceof ItemsDamaged)) throw error;
}

interface TableCheck {
  readonly damaged: readonly string[];
  /** True if no table is damaged, apart from those that an operator has accepted. */
  readonly isAccepted: boolean;
}

interface Findings extends TableCheck {
  readonly isMarked: boolean;
  readonly isSuspect: boolean;
}

async function opened(disk: Disk, folder: string, findings: Findings): Promise<Engine> {
  const { damaged, isAccepted, isMarked, isSuspect } = findings;
  if (isMarked || !isAccepted || (isSuspect && (await isUnusable(folder))))
    await setAside(disk, folder, damaged);
  if (isMarked) await disk.remove(markName);
  return readable(disk, folder).catch(async (error: unknown) => {
    damagedOnly(error);
    await setAside(disk, folder, damaged);
    return diskEngine(disk, folder);
  });
}

async function checkTables(folder: string): Promise<TableCheck> {
  const store = await realDisk(folder);
  const damaged = await damagedTables(store);
  const reported = (await readWhole(store, reportName))?.toString().split('\n') ?? [];
  return { damaged, isAccepted: damaged.every((name) => reported.includes(name)) };
}

/** Opens the store, and checks that no batch is missing and that the groups' metadata is intact. */
async function readable(disk: Disk, folder: string): Promise<Engine> {
  const engine = await diskEngine(disk, folder);
  try {
    await latestBatch(engine);
    for await (const [key, value] of engine.iterator({ gte: groupsFrom, lt: groupsUntil })) {
      decodeFacts(key, value);
    }
    return engine;
  } catch (error) {
    await engine.close();
    throw asDamage(error, 'listing its groups');
  }
}

async function setAside(disk: Disk, folder: string, damaged: readonly string[]): Promise<void> {
  const names = await disk.list();
  // Use the highest number instead of the count, because older stores may have been removed
  // already.
  const taken = Math.max(0, ...names.map((name) => Number(name.split(asidePrefix)[1] ?? 0)));
  const store = basename(folder);
  const aside = `${asidePrefix}${taken + 1}`;
  if (names.includes(store)) await disk.rename(store, aside);
  if (names.includes(formatName)) await disk.remove(formatName);
  await disk.syncFolder();
  if (damaged.length === 0) return;
  const report = Buffer.from(`${damaged.join('\n')}\n`);
  await replaceFile(await realDisk(join(folder, '..', aside)), reportName, report);
}

/** Returns the folder names of the stores that were set aside. */
export async function asides(disk: Disk): Promise<readonly string[]> {
  return (await disk.list()).filter((name) => name.startsWith(asidePrefix));
}

/**
 * Deletes the stores that were set aside. Call it only when other nodes hold all their data and it
 * has been rebuilt here. `folder` is the active item store's folder.
 */
export async function dropAsides(disk: Disk, folder: string): Promise<void> {
  for (const name of await asides(disk)) await removeFolder(join(folder, '..', name));
}
