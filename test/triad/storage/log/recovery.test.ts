/**
 * Tests the log, item store and archive together, as a node uses them. After any crash, the item
 * store plus the log entries after its last applied slot must contain every acknowledged write.
 * Rebuilding from the archive alone must give the same items.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Archive } from '../../../../src/storage/archive/archive.ts';
import type { ArchivedEntry } from '../../../../src/storage/archive/archiveSegment.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import type { Engine, ItemWrite } from '../../../../src/storage/items/itemStore.ts';
import type { GroupRetention, LogEntry } from '../../../../src/storage/log/log.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import { rebuiltChecksum } from '../../../../src/storage/log/rebuild.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { entryKind, entryOf, groups, imageKind, options } from './logModel.ts';
import { isLong } from '../../../tier.ts';

const storeOptions = { pendingBytesMax: 1 << 20 };

const writesOf = ({ slot = 0, body }: Pick<LogEntry, 'slot' | 'body'>): ItemWrite[] => [
  { key: Buffer.from(`key-${slot % 5}`), value: slot % 7 === 0 ? undefined : body },
];

/** A minimal node. `#entries` holds the entries appended to its log, by group and slot. */
class Node {
  readonly #engine: Engine;
  readonly #archiveDisk: SimulatedDisk;
  readonly archive: Archive;
  #disk = new SimulatedDisk();
  #log: LogFile | undefined;
  #items: ItemStore | undefined;
  readonly #entries = new Map<number, Map<number, LogEntry>>();
  readonly acknowledged = new Map<number, number>();

  constructor(engine: Engine) {
    this.#engine = engine;
    this.#archiveDisk = new SimulatedDisk();
    this.archive = new Archive(diskStore(this.#archiveDisk));
  }

  get items(): ItemStore {
    if (this.#items === undefined) throw new Error('the node is not started');
    return this.#items;
  }

  /** Opens the item store and the log, and applies the entries that the store is missing. */
  async start(): Promise<void> {
    this.#items = await ItemStore.open(this.#engine, storeOptions);
    this.#entries.clear();
    const onRecord = (entry: LogEntry): void => {
      const { group, kind, slot = 0 } = entry;
      if (kind !== entryKind) return;
      this.#remember({ ...entry, body: Buffer.from(entry.body) });
      if (slot > this.items.applied(group)) this.#apply(group, slot);
    };
    this.#log = await LogFile.open(this.#disk, { ...options, onRecord });
    expect(this.#log.mode).toBe('up');
  }

  #remember(entry: LogEntry): void {
    const groupEntries = this.#entries.get(entry.group) ?? new Map<number, LogEntry>();
    this.#entries.set(entry.group, groupEntries.set(entry.slot ?? 0, entry));
  }

  #apply(group: number, slot: number): void {
    const entry = this.#entries.get(group)?.get(slot);
    if (entry === undefined) throw new Error(`group ${group} has no entry of slot ${slot}`);
    this.items.apply(group, { first: slot, last: slot, writes: writesOf(entry) });
  }

  async write(group: number, size: number): Promise<void> {
    const slot = (this.acknowledged.get(group) ?? 0) + 1;
    const entry = entryOf(group, slot, size);
    await this.#log?.append(entry);
    this.#remember(entry);
    this.acknowledged.set(group, slot);
    this.#apply(group, slot);
  }

  async archiveAndTruncate(): Promise<void> {
    const archivedThrough = new Map<number, number>();
    for (const group of groups) {
      const from = (await this.archive.lastSegmentSlot(group)) + 1;
      const entries: ArchivedEntry[] = [];
      for (let slot = from; slot <= this.items.durable(group); slot += 1) {
        const entry = this.#entries.get(group)?.get(slot);
        if (entry === undefined) throw new Error(`group ${group} archives no slot ${slot}`);
        entries.push({ slot, kind: entry.kind, body: entry.body, sum: entry.sum });
      }
      if (entries.length > 0) await this.archive.add(group, entries);
      archivedThrough.set(group, await this.archive.lastSegmentSlot(group));
    }
    await this.#log?.truncate((group): GroupRetention => {
      const snapshot = this.items.durable(group);
      const image = entryOf(group, this.acknowledged.get(group) ?? 0, 16, imageKind);
      return { archived: archivedThrough.get(group) ?? 0, snapshot, needed: Infinity, image };
    });
  }

  /** Discards all unsynced data and in-memory state, then restarts. */
  crash(): Promise<void> {
    this.#disk = this.#disk.afterCrash(() => false);
    return this.start();
  }
}

const group = fc.constantFrom(...groups);
const steps = fc.array(
  fc.oneof(
    { weight: 6, arbitrary: fc.record({ group, size: fc.integer({ min: 8, max: 900 }) }) },
    { weight: 3, arbitrary: fc.constantFrom('commit' as const, 'truncate' as const) },
    { weight: 1, arbitrary: fc.constant('crash' as const) },
  ),
  { minLength: 5, maxLength: 60 },
);

describe('a node that crashes', () => {
  it('keeps every acknowledged write in its items and log, and the archive rebuilds the same items', async () => {
    let archivedSlots = 0;
    await fc.assert(
      fc.property(steps, async (sampledSteps) => {
        const node = new Node(await memoryEngine());
        await node.start();
        const expected = await ItemStore.open(await memoryEngine(), storeOptions);
        for (const step of sampledSteps) {
          if (step === 'commit') await node.items.commit();
          else if (step === 'truncate') await node.archiveAndTruncate();
          else if (step === 'crash') await node.crash();
          else {
            await node.write(step.group, step.size);
            const slot = node.acknowledged.get(step.group) ?? 0;
            const writes = writesOf(entryOf(step.group, slot, step.size));
            expected.apply(step.group, { first: slot, last: slot, writes });
          }
        }
        await node.crash();
        for (const groupId of groups) {
          expect(await node.items.checksum(groupId)).toEqual(await expected.checksum(groupId));
        }
        await node.archiveAndTruncate();
        for (const groupId of groups) {
          const upTo = await node.archive.lastSegmentSlot(groupId);
          expect(upTo).toBe(node.acknowledged.get(groupId) ?? 0);
          const target = { group: groupId, upTo, writesOf };
          const rebuilt = await rebuiltChecksum(node.archive, await memoryEngine(), target);
          expect(rebuilt).toEqual(await expected.checksum(groupId));
          archivedSlots += upTo;
        }
      }),
      { numRuns: isLong ? 3_000 : 40 },
    );
    expect(archivedSlots).toBeGreaterThan(100);
  });
});
