/**
 * Makes eventually consistent reads lag reproducibly. A stale read is served from a snapshot taken
 * before a recent write, so it returns only what the table or index once held. Lag is counted in
 * reads, and depends on the seed and the order of one table's requests: not on time, names, keys or
 * other tables, all of which vary between runs of a test suite.
 */
import { hash } from 'node:crypto';
import type { MemoryRegion, RegionSnapshot } from '../../services/local/memoryRegion.ts';
import { ItemClient } from '../../services/requests/itemClient.ts';
import type { RangeRequest } from '../../services/requests/itemClient.ts';
import type { ItemsPage } from '../../services/requests/itemRequests.ts';
import { tableOfKey } from '../../services/requests/keyLayout.ts';
import type { Table } from '../table/table.ts';

/** The most reads of one table or index that miss a write, so that polling always ends. */
const missesMax = 3;
/** Older writes of a table are always visible, which bounds the memory held by snapshots. */
const hiddenWritesMax = 8;

interface HiddenWrite {
  readonly snapshotBefore: RegionSnapshot;
  /** How many more reads miss the write, by the ID of the table or index. */
  readonly staleReadsLeft: Map<string, number>;
}

interface History {
  writeCount: number;
  /** Oldest first. */
  readonly hiddenWrites: HiddenWrite[];
}

const tableAndIndexIds = ({ id, local = [], global = [] }: Table): readonly string[] => [
  id,
  ...[...local, ...global].map((index) => index.id),
];

type ChooseSnapshot = (source: string) => RegionSnapshot | undefined;

/** The items as one request sees them: each table or index in a single state. */
class LaggingItems extends ItemClient {
  readonly #choose: ChooseSnapshot;
  readonly #chosen = new Map<string, RegionSnapshot | undefined>();

  constructor({ client, groups }: MemoryRegion, choose: ChooseSnapshot) {
    super(client, groups);
    this.#choose = choose;
  }

  #snapshotFor(key: string, isEventual: boolean): RegionSnapshot | undefined {
    if (!isEventual) return undefined;
    const source = tableOfKey(key);
    if (!this.#chosen.has(source)) this.#chosen.set(source, this.#choose(source));
    return this.#chosen.get(source);
  }

  override get(...args: Parameters<ItemClient['get']>): Promise<string | null> {
    const [key, isEventual] = args;
    return this.#snapshotFor(key, isEventual)?.get(key) ?? super.get(...args);
  }

  override range(request: RangeRequest): Promise<ItemsPage> {
    return (
      this.#snapshotFor(request.from, request.isEventual)?.range(request) ?? super.range(request)
    );
  }
}

/** Requires that requests run one at a time, and that indexes are current before each. */
export class StaleReads {
  readonly #region: MemoryRegion;
  readonly #seed: number;
  /** By ID. A table and its indexes share one history. */
  readonly #histories = new Map<string, History>();

  constructor(region: MemoryRegion, seed: number) {
    this.#region = region;
    this.#seed = seed;
  }

  /** The item client for one request. */
  items(): ItemClient {
    return new LaggingItems(this.#region, (source) => this.#countRead(source));
  }

  /** Returns the state before the oldest write that this read misses, if any. */
  #countRead(source: string): RegionSnapshot | undefined {
    const hidden = this.#histories.get(source)?.hiddenWrites ?? [];
    const missed = hidden.filter(({ staleReadsLeft: misses }) => (misses.get(source) ?? 0) > 0);
    for (const { staleReadsLeft: misses } of missed) misses.set(source, misses.get(source)! - 1);
    return missed[0]?.snapshotBefore;
  }

  /** Runs a write to `tables`, and hides its effect from the next few reads. */
  async hide<T>(tables: readonly Table[], write: () => Promise<T>): Promise<T> {
    const snapshots = tables.map(() => this.#region.snapshot());
    let unneeded = snapshots;
    try {
      const result = await write();
      unneeded = tables.flatMap((table, i) => this.#add(table, snapshots[i]!) ?? []);
      return result;
    } finally {
      await Promise.all(unneeded.map((snapshot) => snapshot.close()));
    }
  }

  /** Returns the snapshot that the new one displaces. */
  #add(table: Table, before: RegionSnapshot): RegionSnapshot | undefined {
    const history = this.#histories.get(table.id) ?? { writeCount: 0, hiddenWrites: [] };
    history.writeCount += 1;
    const misses = new Map<string, number>();
    for (const [i, source] of tableAndIndexIds(table).entries()) {
      this.#histories.set(source, history);
      const random = hash('sha256', `${this.#seed} ${history.writeCount} ${i}`, 'buffer');
      misses.set(source, random.readUInt8() % (missesMax + 1));
    }
    history.hiddenWrites.push({ snapshotBefore: before, staleReadsLeft: misses });
    return history.hiddenWrites.length > hiddenWritesMax
      ? history.hiddenWrites.shift()!.snapshotBefore
      : undefined;
  }

  /** Releases the snapshots of a deleted table. */
  async forget(table: Table): Promise<void> {
    const hidden = this.#histories.get(table.id)?.hiddenWrites.splice(0) ?? [];
    for (const source of tableAndIndexIds(table)) this.#histories.delete(source);
    await Promise.all(hidden.map(({ snapshotBefore: before }) => before.close()));
  }
}
