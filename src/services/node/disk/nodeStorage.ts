/**
 * What a node keeps: the log of all its groups, and their items. What must hold: a group whose
 * records are damaged is not told, so that nobody votes or serves for it; after a failure nothing
 * more is written, and the node is told once.
 */
import { memoryEngine, widen } from '../../../storage/items/itemEngine.ts';
import { ItemStore } from '../../../storage/items/itemStore.ts';
import { failureOf, StoreDamaged, StoreFull } from '../../../storage/items/storeFailure.ts';
import type { Engine, ItemStoreOptions } from '../../../storage/items/itemStore.ts';
import { markDamaged, openItems } from '../../../storage/items/setAside.ts';
import { LogFull, LogStopped } from '../../../storage/log/log.ts';
import type { Kept, LogMode } from '../../../storage/log/log.ts';
import { LogFile } from '../../../storage/log/logFile.ts';
import type { Clock, Timer } from '../../../world/clock.ts';
import type { Disk } from '../../../world/disk.ts';
import type { DiskPace } from './diskPace.ts';
import { DiskSpace } from './diskSpace.ts';
import { EndedGroups } from './endedGroups.ts';
import { LogScrubbing } from './logScrubbing.ts';
import type { LogPosition } from './otherLogs.ts';
import { entryOf, keptRecord, replicaRecord } from '../../replica/groupRecords.ts';
import type { GroupRecord } from '../../replica/groupRecords.ts';
import { ImageReader } from '../../replica/imageReader.ts';
import type { GroupImage } from '../../replica/imageReader.ts';
import { Items } from '../../replica/items.ts';
import { usualLimits } from '../../replica/limits.ts';
import type { Limits } from '../../replica/limits.ts';

/** What is dropped is so many times as large as what is written again in its place. */
const carriedShare = 4;
/** More appends than these may not wait. */
export const pendingMax = 65_536;
const pendingBytesMax = 32 << 20;
/** Ends of groups that are written at once. */
const endsMax = 4_096;
/** Between two compactions of deleted items, so that many small deletions share one. */
const reclaimMs = 10_000;
/** The log's current segment holds deleted items too, and is replaced if it is larger than this. */
const sealBytesMin = 256 << 10;

export interface NodeStorageOptions {
  readonly disk: Disk;
  /** Where the item store lies; undefined: in memory. */
  readonly itemsFolder: string | undefined;
  /** Opens the item store where it is neither in that folder nor in this memory: in a simulated world. */
  readonly engine?: () => Promise<Engine>;
  readonly clock: Clock;
  /** Once: the disk is full, and what is there can still be read. */
  readonly full: (error: Error) => void;
  /** Once: the disk has failed. */
  readonly failed: (error: Error) => void;
  /** Told of every append, and when it is durable. */
  readonly pace?: DiskPace;
  readonly limits?: Limits | undefined;
}

const ownEngine = ({ itemsFolder, disk, clock }: NodeStorageOptions): Promise<Engine> =>
  itemsFolder === undefined ? memoryEngine() : openItems(disk, itemsFolder, clock);

function once(work: () => Promise<void>): () => Promise<void> {
  let done: Promise<void> | undefined;
  return () => (done ??= work());
}

/** A store that cannot finish what it had begun makes way for another one, as where it does not open. */
async function openStore(o: NodeStorageOptions, options: ItemStoreOptions): Promise<ItemStore> {
  const engine = o.engine ?? (() => ownEngine(o));
  try {
    return await ItemStore.open(await engine(), options);
  } catch (error) {
    if (!(error instanceof StoreDamaged)) throw error;
    await markDamaged(o.disk);
    return ItemStore.open(await engine(), options);
  }
}

interface Opened {
  readonly log: LogFile;
  readonly items: ItemStore;
  readonly images: Map<number, ImageReader>;
  /** See endedGroups.ts. */
  readonly ended: number[];
}

export class NodeStorage {
  readonly scrubbing: LogScrubbing;
  readonly space: DiskSpace;
  readonly #o: NodeStorageOptions;
  readonly #log: LogFile;
  readonly #items: ItemStore;
  readonly #itemsOf = new Map<number, Items>();
  /** The last slot that a durable record tells to be chosen. */
  readonly #kept = new Map<number, number>();
  readonly #images: Map<number, ImageReader>;
  readonly #toEnd: number[];
  /** Of which the log held something on opening, whole or not, while it had damage. */
  readonly #suspects: readonly number[];
  readonly #timer: Timer;
  /** What was appended last: promises of the log are kept in order. */
  #logged: Promise<unknown> = Promise.resolve();
  #truncating = false;
  /** Infinity while a pass is running. */
  #reclaimAtMs = 0;
  #ended = false;

  private constructor(o: NodeStorageOptions, opened: Opened) {
    this.#o = o;
    this.#log = opened.log;
    this.#items = opened.items;
    this.#images = opened.images;
    this.#toEnd = opened.ended;
    this.#suspects = this.mode === 'up' ? [] : [...opened.images.keys(), ...opened.log.named];
    for (const [group, { kept }] of opened.images) this.#kept.set(group, kept);
    const { commitMs, logRestMs: restMs } = o.limits ?? usualLimits;
    const stopped = (error: Error): void => this.#end(error);
    this.scrubbing = new LogScrubbing({ log: opened.log, clock: o.clock, restMs, stopped });
    this.space = new DiskSpace({
      disk: o.disk,
      loggedBytes: () => opened.log.appendedBytes,
      pendingBytes: () => opened.items.unwrittenBytes,
    });
    this.#timer = o.clock.every(commitMs, () => {
      this.#items.commit().catch((error: unknown) => this.#end(error as Error));
    });
  }

  static async open(o: NodeStorageOptions): Promise<NodeStorage> {
    const images = new Map<number, ImageReader>();
    const ends = new EndedGroups();
    let appended = (_: Promise<unknown>): void => undefined;
    const turn = (): Promise<void> => new Promise((done) => o.clock.soon(done));
    const log = await LogFile.open(o.disk, {
      segmentBytesMax: (o.limits ?? usualLimits).segmentBytes,
      pendingMax,
      // One fsync then covers the input of all sockets that are readable, not only the first.
      gather: turn,
      onAppend: (kept) => appended(kept),
      onWithheld: (entry) => ends.note(entry),
      onRecord: (entry) => {
        ends.note(entry);
        const { group, kind, body } = entry;
        let image = images.get(group);
        if (image === undefined) images.set(group, (image = new ImageReader()));
        image.add({ kind, body });
      },
    });
    try {
      let end = (_: Error): void => undefined;
      const failed = (error: Error): void => end(error);
      let logged = (_: ReadonlyMap<number, number>): Promise<unknown> => Promise.resolve();
      const options: ItemStoreOptions = {
        pendingBytesMax,
        failed,
        turn,
        ...(o.itemsFolder !== undefined && { widen: once(() => widen(o.disk)) }),
        logged: (slots) => logged(slots),
      };
      const items = await openStore(o, options);
      const ended = ends.due(log, items.groups);
      const storage = new NodeStorage(o, { log, items, images, ended });
      appended = (kept) => storage.#appended(kept);
      logged = (slots) => storage.#logKept(slots);
      end = (error) => storage.#end(error);
      return storage;
    } catch (error) {
      await log.close();
      throw error;
    }
  }

  /** How far the log is durable. */
  get position(): LogPosition {
    return { log: this.#log.name, position: this.#log.durable };
  }

  get mode(): LogMode {
    return this.#log.mode;
  }

  /**
   * Whether durable records are lost that may have been all of their group. Once that damage has left the log,
   * nothing tells that the group was here: the disk must go by another name then, lest its member begin anew. A
   * split does not bear it again: its parent's records leave first, and only once its items are past them.
   */
  get hasLostUnknown(): boolean {
    return this.#log.damage.some(
      ({ reason, group }) => reason === 'corrupt' && group === undefined,
    );
  }

  /** Before any replica begins: groups in quarantine of which nothing is here are none any more. */
  async endAgain(): Promise<void> {
    const end = async (group: number): Promise<void> => {
      const record = replicaRecord('');
      await this.begin(group, record);
      const image = new ImageReader();
      image.add(record);
      this.#images.set(group, image);
    };
    try {
      while (this.#toEnd.length > 0) await Promise.all(this.#toEnd.splice(0, endsMax).map(end));
    } catch (error) {
      // They stay in quarantine until a start with room.
      if (!(error instanceof LogFull)) throw error;
      this.#end(error);
    }
  }

  /** The groups that the log held something of on opening. */
  get groups(): readonly number[] {
    return [...this.#images.keys()];
  }

  /** Groups whose replica here had ended on opening, while its items were there still. */
  get groupsLeft(): readonly number[] {
    return this.#items.groups.filter(
      (group) => this.modeOf(group) === 'up' && this.replicaOf(group) === '',
    );
  }

  /** Of a group: whether its records may be trusted. */
  modeOf(group: number): LogMode {
    return this.#log.modeOf(group);
  }

  /** Those that the log holds something of. Where it has lost records of nobody knows whom, all others are, too. */
  get quarantined(): readonly number[] {
    if (this.mode === 'up') return [];
    return this.#suspects.filter((group) => this.modeOf(group) === 'quarantined');
  }

  holds(group: number): boolean {
    return this.#images.has(group);
  }

  /** What the log held of a group on opening; undefined: nothing. */
  imageOf(group: number): GroupImage | undefined {
    return this.#images.get(group)?.image;
  }

  /** Whose records the log held on opening; undefined where it does not say. */
  replicaOf(group: number): string | undefined {
    return this.#images.get(group)?.replica;
  }

  /**
   * Which replica may go on in doubt, of a group in quarantine: where all that it lost may never have
   * been durable, and what is left tells how it began. Else '', and nothing is done.
   */
  doubt(group: number): string {
    const replica = this.replicaOf(group) ?? '';
    if (replica === '' || !this.#log.isTorn(group)) return '';
    try {
      // Also one that was in no epoch yet: its group may have made it a member meanwhile.
      this.imageOf(group);
    } catch {
      // Slots are missing that others have dropped.
      return '';
    }
    this.#log.doubt(group).catch(() => undefined);
    return replica;
  }

  /** Whether a replica that begins here does so in doubt: what was lost may have been about one before it. */
  doubtNew(group: number): boolean {
    if (this.modeOf(group) !== 'quarantined' || !this.#log.isTorn(group)) return false;
    this.#log.doubt(group).catch(() => undefined);
    return true;
  }

  /** What the replica had lost it has again. */
  trust(group: number): void {
    this.#log.trust(group).catch(() => undefined);
  }

  /** A replica of a group begins, with nothing: what the log held of the group counts no more. */
  async begin(group: number, record: GroupRecord): Promise<void> {
    await this.#log.begin(entryOf(group, record));
    this.#images.delete(group);
    this.#kept.delete(group);
    this.#itemsOf.get(group)?.gone();
    this.#itemsOf.delete(group);
  }

  /** Nothing is left of what was applied; only where no replica of the group is here. */
  forget(group: number): Promise<void> {
    return this.#items.remove(group);
  }

  /** The replicas have begun: what was read for them is not held twice. */
  forgetImages(): void {
    this.#images.clear();
  }

  /**
   * Drops what the groups need no more of the oldest segments. What is written again in their place
   * is small beside them, or nothing is done; unless they have damage, with which the node bears no new groups,
   * or which its next start would meet.
   */
  async truncate(keptOf: (group: number) => Kept, carriedBytes: number): Promise<void> {
    const { segmentBytes } = this.#o.limits ?? usualLimits;
    const old = (this.#log.segments.length - 1) * segmentBytes;
    const isDamaged = this.mode === 'quarantined' || this.#log.scrub.rotten.length > 0;
    const isWorth = old >= carriedShare * carriedBytes || isDamaged;
    if (this.#truncating || this.#ended || !isWorth || old === 0) return;
    this.#truncating = true;
    try {
      await this.#log.truncate(keptOf);
    } catch (error) {
      this.#end(error as Error);
    } finally {
      this.#truncating = false;
    }
  }

  /** Frees the space of deleted items in the background. Call it regularly. */
  async reclaim(): Promise<void> {
    const { clock } = this.#o;
    if (this.#ended || clock.nowMs() < this.#reclaimAtMs || !this.space.hasWorkingSpace) return;
    this.#reclaimAtMs = Infinity;
    try {
      const hasRun = await this.#items.reclaimer.pass(this.space.level() !== 'ample');
      if (hasRun && !this.#ended) await this.#log.seal(sealBytesMin);
      this.#reclaimAtMs = hasRun ? clock.nowMs() + reclaimMs : 0;
    } catch (error) {
      this.#end(error instanceof LogStopped ? error : failureOf(error));
    }
  }

  itemsOf(group: number): Items {
    let items = this.#itemsOf.get(group);
    if (items === undefined) {
      items = new Items(this.#items, group, () => this.#kept.get(group) ?? 0);
      this.#itemsOf.set(group, items);
    }
    return items;
  }

  /**
   * What the items are about to hold durably is chosen: the log says so first, after the entries. A
   * copy of items alone says nothing: the log beside it may be behind, and of another ballot.
   */
  #logKept(slots: ReadonlyMap<number, number>): Promise<unknown> {
    for (const [group, slot] of slots) {
      const kept = Math.min(slot, this.#itemsOf.get(group)?.known ?? 0);
      this.#log.append(entryOf(group, keptRecord(kept, 0))).then(
        () => this.#kept.set(group, Math.max(kept, this.#kept.get(group) ?? 0)),
        () => undefined,
      );
    }
    return this.#logged;
  }

  /** Where replicas append their records. */
  get log(): Pick<LogFile, 'append' | 'mode' | 'damage' | 'salvage' | 'repair'> {
    return this.#log;
  }

  #appended(kept: Promise<unknown>): void {
    this.#logged = kept;
    const { pace } = this.#o;
    pace?.append();
    kept.then(
      () => pace?.kept(),
      (error: unknown) => this.#end(error as Error),
    );
  }

  #end(error: Error): void {
    if (this.#ended) return;
    this.#ended = true;
    if (error instanceof LogFull || error instanceof StoreFull) this.#o.full(error);
    else this.#o.failed(error);
  }

  /** `last` may write to the log after the items and truncation have stopped. */
  async close(last?: () => Promise<void>): Promise<void> {
    this.#ended = true;
    this.#timer.cancel();
    // First: the log tells what the items hold.
    const failed = await this.#items.close().then(
      () => undefined,
      (error: unknown) => error as Error,
    );
    const { mode } = this.#log;
    try {
      await last?.();
    } finally {
      await this.#log.close();
    }
    if (failed !== undefined && mode === 'up') throw failed;
  }
}
