/**
 * Checks that every item store equals the chosen (committed) log, applied up to the slot that the
 * store reports. It checks each read and each synced batch, and scans a whole group after the store
 * opens, forks a child group for a split, or installs a copy.
 */
import { groupNumberMax } from '../../../src/storage/items/extent.ts';
import { bytesOf, ItemsDamaged, latin1Of } from '../../../src/storage/items/itemCodec.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import type { Engine } from '../../../src/storage/items/itemStore.ts';
import type { SeededRandom } from '../seededRandom.ts';
import { callers, excerpt } from '../failureContext.ts';
import { SimulatedItemEngine } from '../itemEngine.ts';
import type { ChosenLogs } from './chosenLogs.ts';
import type { Spies } from './spies.ts';
import { StoredItems, unlessDamaged } from './storedItems.ts';
import type { Entry } from './storedItems.ts';

/** The fraction of applied batches after which a range of the group is scanned. */
const scanProbability = 0.05;

interface WatchedStore {
  readonly host: string;
  readonly stored: StoredItems;
  isClosed: boolean;
}

interface PendingScan {
  readonly store: ItemStore;
  readonly watchedStore: WatchedStore;
  readonly group: number;
  readonly isFullScan: boolean;
}

const bytesOfKey = (key: string): Buffer => Buffer.from(key, 'latin1');

export class ItemWatch {
  readonly #spies: Spies;
  readonly #chosenLogs: ChosenLogs;
  readonly #random: SeededRandom;
  readonly #storesByEngine = new WeakMap<Engine, WatchedStore>();
  readonly #storedItemsByHost = new Map<string, StoredItems>();
  readonly #storesByHost = new Map<string, ItemStore>();
  /** Scans are deferred to the end of the event, because a split is applied before its fork. */
  readonly #pendingScans: PendingScan[] = [];

  constructor(spies: Spies, chosen: ChosenLogs, random: SeededRandom) {
    this.#spies = spies;
    this.#chosenLogs = chosen;
    this.#random = random;
    const watchEngine = this.#watchEngine.bind(this);
    spies.wrap(SimulatedItemEngine.prototype, 'open', (open) => {
      return async function (this: SimulatedItemEngine, proc, ...rest) {
        return watchEngine(proc.host, await open.call(this, proc, ...rest));
      };
    });
    spies.wrap(ItemStore, 'open', (open) => async (engine, options) => {
      const store = await open.call(ItemStore, engine, options);
      const watchedStore = this.#storesByEngine.get(engine);
      if (watchedStore !== undefined) this.#watchStore(store, watchedStore);
      return store;
    });
  }

  /**
   * The slot up to which a host's items of a group would be applied after a crash. Undefined if the
   * store is damaged.
   */
  storedSlot(host: string, group: number): number | undefined {
    return unlessDamaged(() => this.#storedItemsByHost.get(host)?.slotOf(group));
  }

  appliedSlot(host: string, group: number): number {
    return this.#storesByHost.get(host)?.applied(group) ?? 0;
  }

  /** Runs the deferred scans. Call this after each event. */
  check(): void {
    for (let scan; (scan = this.#pendingScans.pop()) !== undefined;) void this.#scan(scan);
  }

  #report(check: string, { host }: WatchedStore, violation: string | undefined): void {
    this.#spies.report(check, violation && `the item store of ${host}: ${violation}`);
  }

  async #watchEngine(host: string, engine: Engine): Promise<Engine> {
    const watchedStore = { host, stored: new StoredItems(), isClosed: false };
    const { stored } = watchedStore;
    const onSynced = (entries: readonly Entry[]): void => {
      stored.write(entries);
      const difference = unlessDamaged(() => stored.findDifference(this.#chosenLogs));
      this.#report('item commits checked', watchedStore, difference);
    };
    onSynced((await engine.iterator().all()).map(([key, value]) => ({ key, value })));
    this.#storesByEngine.set(engine, watchedStore);
    this.#storedItemsByHost.set(host, stored);
    const [createBatch, close] = [engine.batch.bind(engine), engine.close.bind(engine)];
    const unsynced: Entry[] = [];
    const batch = (): unknown => {
      const realBatch = createBatch();
      const entries: Entry[] = [];
      return {
        put: (key: Buffer, value: Buffer) => (
          entries.push({ key, value }),
          realBatch.put(key, value)
        ),
        del: (key: Buffer) => (entries.push({ key, value: undefined }), realBatch.del(key)),
        write: async (options: { readonly sync?: boolean } = {}) => {
          await realBatch.write(options);
          for (const entry of entries) unsynced.push(entry);
          if (options.sync === true) onSynced(unsynced.splice(0));
        },
        get length() {
          return realBatch.length;
        },
      };
    };
    return Object.assign(engine, { batch, close: () => ((watchedStore.isClosed = true), close()) });
  }

  #watchStore(store: ItemStore, watchedStore: WatchedStore): void {
    this.#storesByHost.set(watchedStore.host, store);
    const scan = (group: number | undefined, isFullScan = true): void => {
      if (group !== undefined && group <= groupNumberMax)
        this.#pendingScans.push({ store, watchedStore, group, isFullScan });
    };
    const { value, durable, apply, fork, install } = ItemStore.prototype;
    store.value = (group, key) => {
      const found = value.call(store, group, key);
      const [text, slot] = [latin1Of(key), store.applied(group)];
      const expected = this.#chosenLogs.logOf(group).valueAt(text, slot);
      const isCorrect = found === undefined ? !expected : expected?.equals(bytesOf(found));
      // At slot 0 the store guarantees nothing, because a copy may be half installed. No client
      // may be served then, which traffic/responses.ts and duties/readProbes.ts check.
      if (isCorrect !== true && slot > 0)
        this.#spies.failure ??= `the item store of ${watchedStore.host}: group ${group} reads ${JSON.stringify(text)} at slot ${slot} as ${excerpt(found?.toString())}, but ${excerpt(expected?.toString())} is chosen\ncalled from: ${callers()}`;
      return found;
    };
    store.durable = (group) => {
      const slot = durable.call(store, group);
      if (slot > (unlessDamaged(() => watchedStore.stored.slotOf(group)) ?? slot))
        this.#spies.failure ??= `the item store of ${watchedStore.host}: slot ${slot} of group ${group} is called durable before it is synced`;
      return slot;
    };
    store.apply = (group, applied) => {
      apply.call(store, group, applied);
      if (this.#random.chance(scanProbability)) scan(group, false);
    };
    store.fork = (group, forkOptions) => {
      fork.call(store, group, forkOptions);
      this.#report('item forks checked', watchedStore, undefined);
      for (const each of [group, forkOptions.child]) scan(each);
    };
    store.install = async (group, slot, items) => {
      await install.call(store, group, slot, items);
      scan(group);
    };
    for (const group of store.groups) scan(group);
  }

  /** Reads a range key by key, and through a snapshot with a random direction and batch size. */
  async #scan({ store, watchedStore, group, isFullScan }: PendingScan): Promise<void> {
    if (watchedStore.isClosed || store.applied(group) === 0) return;
    const [log, random] = [this.#chosenLogs.logOf(group), this.#random];
    const allKeys = [...log.keys].sort();
    const start = isFullScan ? 0 : random.below(allKeys.length + 1);
    const end = isFullScan ? allKeys.length : start + random.between(1, 12);
    const [from, until] = [start > 0 ? allKeys[start] : undefined, allKeys[end]];
    const keys = allKeys.slice(from === undefined ? 0 : start, end);
    const range = {
      ...(from !== undefined && { from: bytesOfKey(from) }),
      ...(until !== undefined && { until: bytesOfKey(until) }),
      reverse: random.chance(0.5),
      expectedItems: random.pick([1, 3, 1_000]),
    };
    const snapshot = store.snapshot(group);
    const { slot } = snapshot;
    const expected = keys.filter((key) => log.valueAt(key, slot) !== undefined);
    if (range.reverse) expected.reverse();
    try {
      // Skip the keys that a split has moved. The parent group still returns them until its commit
      // finishes, and real callers check a key's owner first.
      for (const key of keys) if (!log.hasMoved(key, slot)) store.value(group, bytesOfKey(key));
      const found: string[] = [];
      for await (const { key, value } of snapshot.items(range)) {
        const text = latin1Of(key);
        found.push(log.valueAt(text, slot)?.equals(value) === true ? text : `a wrong ${text}`);
      }
      const [actualText, expectedText] = [JSON.stringify(found), JSON.stringify(expected)];
      const violation = `a scan of group ${group} at slot ${slot} returns ${actualText} instead of ${expectedText}`;
      this.#report(
        'item scans checked',
        watchedStore,
        actualText === expectedText ? undefined : violation,
      );
    } catch (error) {
      if (!(error instanceof ItemsDamaged) && !watchedStore.isClosed) throw error;
    } finally {
      await snapshot.close();
    }
  }
}
