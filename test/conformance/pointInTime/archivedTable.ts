/**
 * The groups of one table, and the real archive that they write. Slot 1 of the first group creates
 * an item at every key hash (a "place" in the spec), so real slots are one higher than the spec's.
 * An item's value is the number of the group that holds it, followed by its write count.
 */
import type { KeyValue } from '../../../src/protocol/replication/commandLog.ts';
import { init, split } from '../../../src/protocol/split.ts';
import type { Range } from '../../../src/protocol/split.ts';
import { encodeArchivedCommand } from '../../../src/services/node/archiving/archivedCommand.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import type { ObjectStore } from '../../../src/storage/archive/objectStore.ts';
import type { Item } from '../../../src/storage/items/itemSnapshot.ts';
import { keyInTable, keyHashOfKey, rangeKey } from '../../../src/storage/placement.ts';
import { rangeText } from '../../../src/storage/rangeText.ts';

export const tableId = '0123456789abcdef';

export type Entry = {
  readonly kind: 'write' | 'split';
  readonly place: number;
  readonly at: number;
};

/**
 * One Archive step of the spec: a segment of the slots after `after`, or a child's first snapshot.
 */
export interface Upload {
  readonly group: number;
  readonly after: number;
  readonly log: readonly Entry[];
  readonly now: number;
}

/** The spec's seconds are far enough apart for the archive's tolerance not to matter. */
export const timeMs = (second: number): number => 10_000 * second;

export const keyHashOf = (key: Uint8Array): number =>
  Number(keyHashOfKey(Buffer.from(key).toString()));

export const writesAt = (log: readonly Entry[], place: number): number =>
  log.filter((entry) => entry.kind === 'write' && entry.place === place).length;

const itemOf = (group: number, log: readonly Entry[], place: number): KeyValue => ({
  key: keyInTable('', tableId) + place,
  value: `${group} ${writesAt(log, place)}`,
});

/** Returns the key range that a group owns after `log`. A child's log starts with its parent's. */
function rangeOf(group: number, log: readonly Entry[]): Range {
  let range = init({ table: tableId, group: 1, from: '', until: null });
  for (const { kind, place } of log) {
    if (kind !== 'split') continue;
    const request = { generation: range.generation, at: `${place}`, group: place, members: [] };
    const { parent, child } = split(range, request)!;
    range = group >= place ? child : parent;
  }
  return range;
}

const rangeWrite = (group: number, log: readonly Entry[]): KeyValue => ({
  key: rangeKey,
  value: rangeText(rangeOf(group, log)),
});

async function addSegment(archive: Archive, { group, after, log }: Upload): Promise<void> {
  const newEntries = log.slice(after).map((entry, i) => ({ ...entry, slot: after + i + 2 }));
  const entries = newEntries.map(({ kind, place, slot }) => {
    const logPrefix = log.slice(0, slot - 1);
    const write = kind === 'write' ? itemOf(group, logPrefix, place) : rangeWrite(group, logPrefix);
    return encodeArchivedCommand(slot, { kind: 'write', call: `${slot}`, ...write });
  });
  await archive.add(group, entries, {
    marks: newEntries.map(({ slot, at }) => ({ slot, atMs: timeMs(at) })),
  });
}

async function addSnapshot(
  archive: Archive,
  { group, log, now }: Upload,
  keyHashes: readonly number[],
) {
  const ownItems = keyHashes
    .filter((place) => place >= group)
    .map((place) => itemOf(group, log, place));
  const items = async function* (): AsyncGenerator<Item> {
    for (const { key, value } of [...ownItems, rangeWrite(group, log)])
      yield { key: Buffer.from(key), value: Buffer.from(value!) };
  };
  const slot = log.length + 1;
  await archive.snapshots(group).add({ slot, sum: '', items: 0, bytes: 0 }, items());
  await archive.snapshots(group).addBirth({ slot, atMs: timeMs(now) });
}

/** Used instead of `diskStore`, whose random file names would make this replay uncacheable. */
function memoryStore(): ObjectStore {
  const objects = new Map<string, Buffer>();
  return {
    put: async (name, bytes) => void objects.set(name, Buffer.from(bytes)),
    get: async (name) => objects.get(name),
    list: async (prefix, _max, after = '') =>
      [...objects.keys()].filter((name) => name.startsWith(prefix) && name > after).sort(),
    delete: async (name) => void objects.delete(name),
  };
}

/** Builds the archive. Only a restore reads it, so it is not written until one is attempted. */
export async function buildArchive(
  uploads: readonly Upload[],
  keyHashes: readonly number[],
): Promise<ObjectStore> {
  const store = memoryStore();
  const archive = new Archive(store);
  const initialItems = keyHashes.map((place) => itemOf(1, [], place));
  const first = encodeArchivedCommand(1, {
    kind: 'write',
    call: '1',
    ...rangeWrite(1, []),
    also: initialItems,
  });
  await archive.add(1, [first], { marks: [{ slot: 1, atMs: 0 }] });
  for (const upload of uploads) {
    if (upload.group > 1 && upload.after === 0) await addSnapshot(archive, upload, keyHashes);
    else await addSegment(archive, upload);
  }
  return store;
}
