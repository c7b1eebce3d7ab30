/**
 * An item store that is damaged as a whole: it does not open, has lost a batch, or takes no writes, since
 * tables that it has to rewrite cannot be read. The node begins another one, and its replicas are built anew. What must
 * hold: not a byte of the old one goes before others are known to hold all of it.
 */
import { basename, join } from 'node:path';
import type { Clock } from '../../world/clock.ts';
import type { Disk } from '../../world/disk.ts';
import { removeFolder } from '../../world/removeFolder.ts';
import { replaceFile } from '../wholeFile.ts';
import { latestBatch } from './batchChain.ts';
import { asDamage, decodeFacts, groupsFrom, groupsUntil, ItemsDamaged } from './itemCodec.ts';
import { diskEngine, formatName, isBegun } from './itemEngine.ts';
import type { Engine } from './itemStore.ts';
import { countStart, isUnusable } from './suddenEnds.ts';
import type { Start } from './suddenEnds.ts';

/** Stands in a node's folder whose item store takes no writes any more: see `openItems`. */
const markName = 'items-damaged';
const asidePrefix = 'items.aside-';

/** The next start sets the store aside. */
export async function markDamaged(disk: Disk): Promise<void> {
  await replaceFile(disk, markName, Buffer.alloc(0));
  await disk.syncFolder();
}

/** Opens the item store, or another one in the place of one that is damaged as a whole. */
export async function openItems(disk: Disk, folder: string, clock: Clock): Promise<Engine> {
  // What is refused is not touched.
  await isBegun(disk).catch(damagedOnly);
  const start = await countStart(disk, clock);
  try {
    const engine = await opened(disk, folder, start);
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

async function opened(disk: Disk, folder: string, { isSuspect }: Start): Promise<Engine> {
  const isMarked = (await disk.list()).includes(markName);
  if (isMarked || (isSuspect && (await isUnusable(folder)))) await setAside(disk, folder);
  if (isMarked) await disk.remove(markName);
  return readable(disk, folder).catch(async (error: unknown) => {
    damagedOnly(error);
    await setAside(disk, folder);
    return diskEngine(disk, folder);
  });
}

/** Checks that no batch is missing and that the groups' facts are intact. Items are checked when read. */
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

async function setAside(disk: Disk, folder: string): Promise<void> {
  const names = await disk.list();
  // Of several the first may have been removed already.
  const taken = Math.max(0, ...names.map((name) => Number(name.split(asidePrefix)[1] ?? 0)));
  const store = basename(folder);
  if (names.includes(store)) await disk.rename(store, `${asidePrefix}${taken + 1}`);
  if (names.includes(formatName)) await disk.remove(formatName);
  await disk.syncFolder();
}

/** The stores that were set aside. */
export async function asides(disk: Disk): Promise<readonly string[]> {
  return (await disk.list()).filter((name) => name.startsWith(asidePrefix));
}

/** All that they held is held by others, and was built anew here. `folder`: of the item store. */
export async function dropAsides(disk: Disk, folder: string): Promise<void> {
  for (const name of await asides(disk)) await removeFolder(join(folder, '..', name));
}
