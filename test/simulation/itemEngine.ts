/**
 * The simulated storage engine under a machine's item store. Like LevelDB, it keeps its writes in
 * its own log, and loses a suffix of the unsynced ones when the power fails.
 *
 * Invariants: A synced batch survives a crash unless a fault damages the journal, and every batch
 * survives either whole or not at all.
 */
import { MemoryLevel } from 'memory-level';
import {
  groupOf,
  groupsFrom,
  groupsUntil,
  keyOf,
  receiptRange,
} from '../../src/storage/items/itemCodec.ts';
import type { Engine } from '../../src/storage/items/itemStore.ts';
import { configuredGroupsMax, hasKeyHash, itemKeyPrefix } from '../../src/storage/placement.ts';
import { stallPollUs, syncTimeUs } from './processDisk.ts';
import type { DiskState } from './processDisk.ts';
import type { SimulatedProcess } from './simulatedProcess.ts';
import type { SeededRandom } from './seededRandom.ts';

type Operation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer };

interface Range {
  readonly gte: Buffer;
  readonly lt: Buffer;
}

type Change = readonly Operation[] | Range;
interface WriteOptions {
  readonly sync?: boolean;
}

const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const;

/** The most synced batches that a damaged journal loses. */
const journalBatchesMax = 64;

const textOf = (key: Buffer): string => key.toString('latin1');

function trackResources(level: MemoryLevel<Buffer, Buffer>): ReadonlySet<object> {
  const resources = new Set<object>();
  const [attach, detach] = [level.attachResource.bind(level), level.detachResource.bind(level)];
  level.attachResource = (resource) => {
    resources.add(resource);
    attach(resource);
  };
  level.detachResource = (resource) => {
    resources.delete(resource);
    detach(resource);
  };
  return resources;
}

export class SimulatedItemEngine {
  /** Keys are stored as latin1 text, which sorts in the order of their bytes. */
  readonly #durable = new Map<string, Buffer>();
  #corrupted: { readonly key: string; readonly value: Buffer } | undefined;
  readonly #corruptedGroups = new Set<number>();
  /** The changes since the last sync. */
  #unsynced: Change[] = [];
  /** For each of the latest durable changes, the values that it replaced. */
  readonly #undoLog: Map<string, Buffer | undefined>[] = [];
  /** The view of the running process. */
  #level: MemoryLevel<Buffer, Buffer> | undefined;

  /** The snapshots and iterators that the running process has not closed. */
  openResources: ReadonlySet<object> = new Set();

  get isOpen(): boolean {
    return this.#level?.status === 'open';
  }

  /** Copies the store as the file system currently shows it, including unsynced changes. */
  copy(): SimulatedItemEngine {
    const copy = new SimulatedItemEngine();
    for (const [key, value] of this.#durable) copy.#durable.set(key, value);
    copy.#unsynced = [...this.#unsynced];
    copy.#persist(copy.#unsynced.length);
    return copy;
  }

  /** The groups whose items have not been removed. */
  get storedGroups(): number[] {
    return [...this.copy().#durable.keys()]
      .filter((key) => key.startsWith(textOf(groupsFrom)))
      .map((key) => groupOf(Buffer.from(key, 'latin1')));
  }

  /** Flips a bit in a random stored value, and returns the group that the value belongs to. */
  corruptValue(
    random: SeededRandom,
    isEligible: (key: Buffer) => boolean = () => true,
  ): number | undefined {
    const keys = [...this.#durable.keys()]
      .map((key) => Buffer.from(key, 'latin1'))
      // Receipts are bookkeeping keys of the item store, which have no value and belong to no
      // group.
      .filter((key) => key.compare(receiptRange.gte) < 0 && isEligible(key));
    if (keys.length === 0) return undefined;
    const key = random.pick(keys);
    const value = Buffer.from(this.#durable.get(textOf(key))!);
    if (value.length > 0) value[random.below(value.length)]! ^= 1 << random.below(8);
    this.#durable.set(textOf(key), value);
    this.#corrupted = { key: textOf(key), value };
    this.#corruptedGroups.add(groupOf(key));
    void this.#level?.put(key, value);
    return groupOf(key);
  }

  /**
   * Makes the running process read every item incorrectly, as a bug shared by all nodes would. The
   * disk is unchanged.
   */
  corruptReads(): void {
    for (const [text, stored] of this.#durable) {
      const key = Buffer.from(text, 'latin1');
      if (Buffer.compare(key, groupsUntil) >= 0)
        void this.#level?.put(key, Buffer.from(stored).reverse());
    }
  }

  /** Whether a fault has ever corrupted one of its values. */
  get wasCorrupted(): boolean {
    return this.#corrupted !== undefined;
  }

  /** A group of a table reads the keys of the group from which it has split, so those count as one. */
  wasCorruptedIn(group: number): boolean {
    if (group <= configuredGroupsMax) return this.#corruptedGroups.has(group);
    return this.#corruptedGroups.values().some((each) => each > configuredGroupsMax);
  }

  /** Whether the last corrupted value is still in the synced data. */
  get isStillCorrupt(): boolean {
    const { key = '', value } = this.#corrupted ?? {};
    return value !== undefined && this.#durable.get(key) === value;
  }

  /** Like `corruptValue`, but corrupts an item, which stays unnoticed until something reads it. */
  corruptItem(random: SeededRandom): number | undefined {
    // Table records are excluded, because routine maintenance rewrites them and so removes the
    // corruption.
    const isTableRecord = (key: Buffer): boolean => {
      const itemKeyText = textOf(keyOf(key));
      return itemKeyText.startsWith(itemKeyPrefix) && !hasKeyHash(itemKeyText);
    };
    return this.corruptValue(
      random,
      (key) => Buffer.compare(key, groupsUntil) >= 0 && !isTableRecord(key),
    );
  }

  /** Simulates a power failure, which a random prefix of the unsynced batches survives. */
  losePower(random: SeededRandom): void {
    this.#persist(random.between(0, this.#unsynced.length));
    this.#unsynced = [];
  }

  /**
   * Loses the last batches although they were synced, as LevelDB does without an error if the end of
   * its journal is damaged. No process may have the store open.
   */
  loseLastBatches(random: SeededRandom): void {
    this.#unsynced = [];
    const count = random.between(1, random.pick([2, 8, journalBatchesMax]));
    for (const replaced of this.#undoLog.splice(-count).reverse())
      for (const [key, value] of replaced) this.#set(key, value);
  }

  #set(key: string, value: Buffer | undefined): void {
    if (value === undefined) this.#durable.delete(key);
    else this.#durable.set(key, value);
  }

  #persist(changes: number): void {
    for (const change of this.#unsynced.splice(0, changes)) {
      const replaced = new Map<string, Buffer | undefined>();
      const write = (key: string, value?: Buffer): void => {
        if (!replaced.has(key)) replaced.set(key, this.#durable.get(key));
        this.#set(key, value);
      };
      if ('gte' in change) {
        const [from, until] = [textOf(change.gte), textOf(change.lt)];
        for (const key of this.#durable.keys()) if (key >= from && key < until) write(key);
      } else
        for (const each of change)
          write(textOf(each.key), each.type === 'put' ? each.value : undefined);
      if (this.#undoLog.push(replaced) > journalBatchesMax) this.#undoLog.shift();
    }
  }

  /** Opens the store for a new process, which sees everything that earlier processes wrote. */
  async open(proc: SimulatedProcess, state: DiskState, random: SeededRandom): Promise<Engine> {
    this.#persist(this.#unsynced.length);
    const level = new MemoryLevel<Buffer, Buffer>({ ...encodings, storeEncoding: 'buffer' });
    await level.open();
    const operationsToWrite = [...this.#durable].map(([key, value]) => {
      return { type: 'put', key: Buffer.from(key, 'latin1'), value } as const;
    });
    await level.batch(operationsToWrite);
    this.#level = level;
    this.openResources = trackResources(level);
    const write = async (change: Change, { sync = false }: WriteOptions = {}): Promise<void> => {
      await proc.wait(1 + random.exponential(state.times.cachedUs) + state.itemStallUs());
      while (state.isHung || state.areItemsHung) await proc.wait(stallPollUs);
      state.beginOperation(true);
      if (proc.hasExited) await proc.wait(1);
      if ('gte' in change) await level.clear(change);
      else await level.batch([...change]);
      this.#unsynced.push(change);
      if (!sync) return;
      this.#persist(this.#unsynced.length);
      await proc.wait(syncTimeUs(state.times, random));
    };
    const batch = (operations?: Operation[], options?: WriteOptions): unknown => {
      if (operations !== undefined) return write(operations, options);
      const operationsToWrite: Operation[] = [];
      return {
        put: (key: Buffer, value: Buffer) => operationsToWrite.push({ type: 'put', key, value }),
        del: (key: Buffer) => operationsToWrite.push({ type: 'del', key }),
        write: (writeOptions?: WriteOptions) => write(operationsToWrite, writeOptions),
        get length() {
          return operationsToWrite.length;
        },
      };
    };
    const engine = {
      iterator: level.iterator.bind(level),
      keys: level.keys.bind(level),
      get: level.get.bind(level),
      getSync: level.getSync.bind(level),
      snapshot: level.snapshot.bind(level),
      batch,
      clear: (range: Range) => write(range),
      compactRange: () => write([], { sync: true }),
      close: () => level.close(),
    };
    return engine as unknown as Engine;
  }
}
