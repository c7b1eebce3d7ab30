/**
 * Sets aside an item store that does not open, has lost a batch, or has a damaged table. The node
 * starts an empty store and rebuilds its replicas.
 *
 * Invariant: Nothing in the old store is deleted until other nodes are known to hold all of its
 * data.
 */
import { basename, join } from 'node:path';
import type { Clock } from '../../platform/clock.ts';
import { realDisk } from '../../platform/disk.ts';
import type { Disk } from '../../platform/disk.ts';
import { removeFolder } from '../../platform/removeFolder.ts';
import { readWhole, replaceFile } from '../wholeFile.ts';
import { latestBatch } from './batchChain.ts';
import {
  asDamage,
  decodeGroupMetadata,
  groupsFrom,
  groupsUntil,
  ItemsDamaged,
} from './itemCodec.ts';
import { diskEngine, formatFileName, isStoreInitialized } from './itemEngine.ts';
import type { Engine } from './itemStore.ts';
import { countStart, isUnusable } from './crashLoop.ts';
import { damagedTables } from './tableCheck.ts';

/**
 * This marker file in a node's folder says that its item store no longer accepts writes. See
 * `openItems`.
 */
const markerName = 'items-damaged';
const asidePrefix = 'items.aside-';
/**
 * This file lists the damaged tables of a store that was set aside, and is written into that store
 * after the rename. It therefore appears in the active store only if an operator has moved the
 * store back to salvage its data, thereby accepting the listed damage.
 */
const reportName = 'damaged-tables';

/** Marks the store, so that the next start sets it aside. */
export async function markDamaged(disk: Disk): Promise<void> {
  await replaceFile(disk, markerName, Buffer.alloc(0));
  await disk.syncFolder();
}

/** Opens the item store. If it is unusable, sets it aside and opens an empty one. */
export async function openItems(disk: Disk, folder: string, clock: Clock): Promise<Engine> {
  // Reject a newer format before modifying anything.
  await isStoreInitialized(disk).catch(ignoreDamage);
  const isMarked = (await disk.list()).includes(markerName);
  // Check the tables before `countStart`, because checking a large store could outlast its uptime
  // timer. Also check them before `isUnusable`, which rewrites the tables with new checksums.
  const tables = await checkTables(folder).catch((error: unknown) => {
    // A marked store is set aside anyway, and is read only for the report.
    if (isMarked) return { damaged: [], isAccepted: false };
    throw error;
  });
  const start = await countStart(disk, clock);
  try {
    const engine = await openOrReplace(disk, folder, {
      ...tables,
      isMarked,
      isSuspect: start.isSuspect,
    });
    const close = engine.close.bind(engine);
    return Object.assign(engine, { close: () => close().finally(start.resetCount) });
  } catch (error) {
    await start.resetCount();
    throw error;
  }
}

function ignoreDamage(error: unknown): void {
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

async function openOrReplace(disk: Disk, folder: string, findings: Findings): Promise<Engine> {
  const { damaged, isAccepted, isMarked, isSuspect } = findings;
  if (isMarked || !isAccepted || (isSuspect && (await isUnusable(folder))))
    await setAside(disk, folder, damaged);
  if (isMarked) await disk.remove(markerName);
  return openVerified(disk, folder).catch(async (error: unknown) => {
    ignoreDamage(error);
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
async function openVerified(disk: Disk, folder: string): Promise<Engine> {
  const engine = await diskEngine(disk, folder);
  try {
    await latestBatch(engine);
    for await (const [key, value] of engine.iterator({ gte: groupsFrom, lt: groupsUntil })) {
      decodeGroupMetadata(key, value);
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
  const highestNumber = Math.max(
    0,
    ...names.map((name) => Number(name.split(asidePrefix)[1] ?? 0)),
  );
  const store = basename(folder);
  const asideName = `${asidePrefix}${highestNumber + 1}`;
  if (names.includes(store)) await disk.rename(store, asideName);
  if (names.includes(formatFileName)) await disk.remove(formatFileName);
  await disk.syncFolder();
  if (damaged.length === 0) return;
  const report = Buffer.from(`${damaged.join('\n')}\n`);
  await replaceFile(await realDisk(join(folder, '..', asideName)), reportName, report);
}

/** Returns the folder names of the stores that were set aside. */
export async function listAsideStores(disk: Disk): Promise<readonly string[]> {
  return (await disk.list()).filter((name) => name.startsWith(asidePrefix));
}

/**
 * Deletes the stores that were set aside. Call it only when other nodes hold all their data and it
 * has been rebuilt here. `folder` is the active item store's folder.
 */
export async function removeAsideStores(disk: Disk, folder: string): Promise<void> {
  for (const name of await listAsideStores(disk)) await removeFolder(join(folder, '..', name));
}
