/** Derives a group's items from the archive, for a replica that can get them from no other member. */
import type { Command } from '../../../protocol/replication/commandLog.ts';
import { ArchiveDamaged } from '../../../storage/archive/archive.ts';
import type { Archive } from '../../../storage/archive/archive.ts';
import type { ArchiveOwner } from '../../../storage/archive/archiveOwner.ts';
import type { Item } from '../../../storage/items/itemSnapshot.ts';
import type { ArchiveRequest } from '../../replica/copying/itemRebuilder.ts';
import type { Items } from '../../replica/items.ts';
import { decodeArchivedCommand } from './archivedCommand.ts';

export interface OwnedArchive {
  /** Undefined if the region has no archive. */
  readonly archive: Archive | undefined;
  /** This region's identity. */
  readonly owner: ArchiveOwner;
}

/** Returns the archive, or undefined if it is empty or absent. Throws if another region owns it. */
export async function ownArchive({ archive, owner }: OwnedArchive): Promise<Archive | undefined> {
  const archiveOwner = await archive?.owner();
  if (archiveOwner === undefined) return undefined;
  if (archiveOwner.region === owner.region && archiveOwner.history === owner.history)
    return archive;
  throw new Error('the archive belongs to another region: correct `archive` in the config');
}

/**
 * Starts from the newest intact snapshot, and applies the archived log. The replica's outdated items
 * are deleted only once the archive is known to list everything that replaces them.
 */
export async function copyItemsFromArchive(
  source: OwnedArchive | undefined,
  items: Items,
  request: ArchiveRequest,
): Promise<void> {
  const { group } = items;
  const { slotMin, slotMax, signal } = request;
  const archive = source && (await ownArchive(source));
  if (archive === undefined) throw new Error('the region has archived nothing');
  const snapshots = archive.snapshots(group);
  const firstSlot = await archive.firstListedSlot(group);
  const lastSlot = await archive.lastSegmentSlot(group);
  const isUsable = (slot: number): boolean =>
    slot <= slotMax && (slot >= slotMin || (firstSlot <= slot + 1 && lastSlot >= slotMin));
  // Slot 0 stands for the empty group, which needs no snapshot.
  for (const slot of [0, ...(await snapshots.slots())].filter(isUsable).reverse()) {
    if (slot > 0 && !(await snapshots.isIntact(slot))) continue;
    signal.throwIfAborted();
    await items.install(slot, untilAborted(slot > 0 ? snapshots.items(slot) : [], signal));
    return items.replayHistory(commandsAfter(archive, group, slot, request));
  }
  throw new ArchiveDamaged(`the archive lacks some of the slots up to ${slotMin}`);
}

async function* untilAborted(
  items: AsyncIterable<Item> | Iterable<Item>,
  signal: AbortSignal,
): AsyncGenerator<Item> {
  for await (const item of items) {
    signal.throwIfAborted();
    yield item;
  }
}

async function* commandsAfter(
  archive: Archive,
  group: number,
  slot: number,
  { slotMin, signal }: ArchiveRequest,
): AsyncGenerator<readonly Command[]> {
  if (slot >= slotMin) return;
  for await (const { entries } of archive.batches(group, slot + 1, slotMin)) {
    signal.throwIfAborted();
    yield entries.map((entry) => {
      const command = decodeArchivedCommand(entry);
      if (command !== undefined) return command;
      throw new Error(`slot ${entry.slot} was written by a newer version`);
    });
  }
}
