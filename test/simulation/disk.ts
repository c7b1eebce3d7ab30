/**
 * An in-memory disk that tracks what is durable. After a crash, each unsynced write may be present
 * in full, in part (any subset of its sectors) or not at all, in any order. The same applies to
 * each file creation, rename and removal since the folder was last synced.
 *
 * Invariant: Synced data is never lost, and no data appears that was never written.
 */
import type { Disk, DiskFile } from '../../src/platform/disk.ts';

export const sectorBytes = 512;

interface PendingWrite {
  readonly position: number;
  readonly bytes: Uint8Array;
}

interface FileContent {
  /** The content as seen through the page cache. */
  cached: Buffer;
  /** The content on stable storage. */
  durable: Buffer;
  /** The writes since the last sync, split at sector boundaries. */
  pending: PendingWrite[];
}

export interface SimulatedFile extends DiskFile {
  /**
   * Starts a sync that takes time. Everything written so far becomes durable when the returned
   * function is called.
   */
  startSync(): () => void;
}

/**
 * An atomic change of directory entries. It maps each name to its new content, or to undefined if
 * the name is removed.
 */
type NameChange = ReadonlyMap<string, FileContent | undefined>;

/** Called before every operation that is a possible crash point. It may throw. */
export type Hook = (operation: string) => void;

const systemError = (code: string, name: string): Error =>
  Object.assign(new Error(`${code}: ${name}`), { code });

export class SimulatedDisk implements Disk {
  /** The folder as seen through the page cache. */
  readonly files = new Map<string, FileContent>();
  hook: Hook = () => undefined;
  /** Called when a sync succeeds, with the content that the disk has thereby promised to keep. */
  onSynced: (name: string, content: Buffer) => void = () => undefined;
  /** How many of the requested bytes a write accepts. Replace it to simulate short writes. */
  bytesAccepted: (length: number) => number = (length) => length;
  /** If set, an fsync reports success without making anything durable. */
  ignoresSyncs = false;
  /** If set, an fsync fails, but its unwritten data stays in the page cache and is marked clean. */
  dropsWritesOnSync = false;
  #durableNames = new Map<string, FileContent>();
  #pendingNameChanges: NameChange[] = [];
  readonly #locks = new Map<string, object>();

  async open(name: string, mode: 'create' | 'existing'): Promise<SimulatedFile> {
    this.hook(`open ${name}`);
    const existing = this.files.get(name);
    if (mode === 'existing') {
      if (existing === undefined) throw systemError('ENOENT', name);
      return this.#fileOf(name, existing);
    }
    if (existing !== undefined) throw systemError('EEXIST', name);
    const empty = Buffer.alloc(0);
    const content = { cached: empty, durable: empty, pending: [] };
    this.#applyNameChange(new Map([[name, content]]));
    return this.#fileOf(name, content);
  }

  async list(): Promise<string[]> {
    return [...this.files.keys()].sort();
  }

  async rename(from: string, to: string): Promise<void> {
    this.hook(`rename ${from}`);
    const content = this.files.get(from);
    if (content === undefined) throw systemError('ENOENT', from);
    const change = new Map<string, FileContent | undefined>();
    this.#applyNameChange(change.set(from, undefined).set(to, content));
  }

  async remove(name: string): Promise<void> {
    this.hook(`remove ${name}`);
    if (!this.files.has(name)) throw systemError('ENOENT', name);
    this.#applyNameChange(new Map([[name, undefined]]));
  }

  async syncFolder(): Promise<void> {
    this.hook('syncFolder');
    this.#durableNames = new Map(this.files);
    this.#pendingNameChanges = [];
  }

  async lock(name: string): Promise<(() => Promise<void>) | undefined> {
    if (this.#locks.has(name)) return undefined;
    const owner = {};
    this.#locks.set(name, owner);
    return async () => {
      if (this.#locks.get(name) === owner) this.#locks.delete(name);
    };
  }

  /**
   * Simulates the death of all processes. The page cache survives, but their locks are released.
   */
  killProcesses(): this {
    this.#locks.clear();
    this.hook = () => undefined;
    return this;
  }

  #applyNameChange(change: NameChange): void {
    this.#pendingNameChanges.push(change);
    rename(this.files, change);
  }

  #fileOf(name: string, content: FileContent): SimulatedFile {
    const operation = (what: string): void => this.hook(`${what} ${name}`);
    const startSync = (): (() => void) => {
      operation('sync');
      if (this.ignoresSyncs) return () => this.onSynced(name, content.cached);
      const coveredWrites = new Set(content.pending);
      if (this.dropsWritesOnSync) {
        content.pending = [];
        throw systemError('EIO', name);
      }
      const { length } = content.cached;
      return () => {
        const synced = content.pending.filter((sector) => coveredWrites.has(sector));
        for (const sector of synced) content.durable = applyWrite(content.durable, sector);
        // A later sync may have completed first.
        const longest = Math.max(length, content.durable.length);
        content.durable = resize(content.durable, Math.min(longest, content.cached.length));
        content.pending = content.pending.filter((sector) => !coveredWrites.has(sector));
        this.onSynced(name, content.durable);
      };
    };
    return {
      write: async (bytes, position) => {
        operation('write');
        const part = Buffer.from(bytes.subarray(0, this.bytesAccepted(bytes.length)));
        content.cached = applyWrite(content.cached, { position, bytes: part });
        content.pending.push(...splitIntoSectors({ position, bytes: part }));
        return part.length;
      },
      read: async (position, length) =>
        Buffer.from(content.cached.subarray(position, position + length)),
      size: async () => content.cached.length,
      truncate: async (length) => {
        operation('truncate');
        content.cached = Buffer.from(content.cached.subarray(0, length));
      },
      sync: async () => startSync()(),
      startSync,
      close: async () => undefined,
    };
  }

  /** What the file would hold if a crash undid every pending change. */
  durableContentOf(name: string): Buffer | undefined {
    return this.#durableNames.get(name)?.durable;
  }

  /** Returns a new disk on which the currently visible content is durable. */
  copy(): SimulatedDisk {
    const copy = new SimulatedDisk();
    for (const [name, { cached }] of this.files) copy.#addDurableFile(name, Buffer.from(cached));
    return copy;
  }

  /**
   * Returns the disk as it is after a crash. `survives` decides the fate of each pending name
   * change and sector.
   */
  afterCrash(survives: (what: 'name' | 'sector') => boolean): SimulatedDisk {
    const crashedDisk = new SimulatedDisk();
    const names = new Map(this.#durableNames);
    for (const change of this.#pendingNameChanges) if (survives('name')) rename(names, change);
    for (const content of this.#uncertainContents()) {
      let surviving: Buffer = Buffer.from(content.durable);
      for (const sector of content.pending)
        if (survives('sector')) surviving = applyWrite(surviving, sector);
      for (const [name, namedContent] of names)
        if (namedContent === content) crashedDisk.#addDurableFile(name, surviving);
    }
    for (const [name, { durable, pending }] of names) {
      if (pending.length === 0) crashedDisk.#addDurableFile(name, Buffer.from(durable));
    }
    return crashedDisk;
  }

  #addDurableFile(name: string, bytes: Buffer): void {
    const content = { cached: bytes, durable: Buffer.from(bytes), pending: [] };
    this.files.set(name, content);
    this.#durableNames.set(name, content);
  }

  /** Returns the files with unsynced writes, in a deterministic order. */
  #uncertainContents(): FileContent[] {
    const contents = new Set<FileContent>();
    for (const content of this.#durableNames.values()) contents.add(content);
    for (const change of this.#pendingNameChanges) {
      for (const content of change.values()) if (content !== undefined) contents.add(content);
    }
    return [...contents].filter(({ pending }) => pending.length > 0);
  }

  /** The number of pending changes, each of which may or may not survive a crash now. */
  get pendingChangeCount(): number {
    const unsynced = this.#uncertainContents();
    return unsynced.reduce(
      (sum, { pending }) => sum + pending.length,
      this.#pendingNameChanges.length,
    );
  }
}

function rename(names: Map<string, FileContent>, change: NameChange): void {
  for (const [name, content] of change) {
    if (content === undefined) names.delete(name);
    else names.set(name, content);
  }
}

/** Buffers that were allocated with spare capacity, which only their own file uses. */
const growableBuffers = new WeakSet<ArrayBufferLike>();

/**
 * Applies a write in place if there is spare capacity, so that a growing log is not copied for
 * every record.
 */
function applyWrite(content: Buffer, { position, bytes }: PendingWrite): Buffer {
  const written = resize(content, Math.max(content.length, position + bytes.length));
  written.set(bytes, position);
  return written;
}

function resize(content: Buffer, length: number): Buffer {
  if (length === content.length) return content;
  if (length < content.length) return Buffer.from(content.subarray(0, length));
  const { buffer, byteOffset } = content;
  if (growableBuffers.has(buffer) && byteOffset + length <= buffer.byteLength) {
    return Buffer.from(buffer, byteOffset, length);
  }
  const grown = Buffer.alloc(2 * length);
  growableBuffers.add(grown.buffer);
  content.copy(grown);
  return grown.subarray(0, length);
}

function splitIntoSectors({ position, bytes }: PendingWrite): PendingWrite[] {
  const parts: PendingWrite[] = [];
  for (let offset = 0; offset < bytes.length;) {
    const next = Math.min(bytes.length, offset + sectorBytes - ((position + offset) % sectorBytes));
    parts.push({ position: position + offset, bytes: bytes.subarray(offset, next) });
    offset = next;
  }
  return parts;
}
