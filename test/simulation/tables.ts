/**
 * The embedded item store of a simulated machine: as LevelDB it keeps its writes in a log of its own,
 * and loses, where the machine stops, the end of what was not synced. What must hold: a synced batch
 * is there whole afterwards; a batch is there whole or not at all.
 */
import { MemoryLevel } from 'memory-level';
import { groupOf, groupsUntil, keyOf, receiptRange } from '../../src/storage/items/itemCodec.ts';
import type { Engine } from '../../src/storage/items/itemStore.ts';
import { hasPlace, itemMark } from '../../src/storage/placement.ts';
import type { DiskState } from './processDisk.ts';
import type { ProcessLife } from './processLife.ts';
import type { SeededRandom } from './seededRandom.ts';

type Operation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer };

interface Range {
  readonly gte: Buffer;
  readonly lt: Buffer;
}

type Change = readonly Operation[] | Range;
interface Synced {
  readonly sync?: boolean;
}

const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const;

const textOf = (key: Buffer): string => key.toString('latin1');

export class Tables {
  /** Keys as latin1 text, which has the order of their bytes. */
  readonly #durable = new Map<string, Buffer>();
  #rotten: { readonly key: string; readonly value: Buffer } | undefined;
  /** Since the last sync. */
  #unsynced: Change[] = [];
  /** As the process that runs reads it. */
  #level: MemoryLevel<Buffer, Buffer> | undefined;

  /** A disk that was copied, with all that its file system showed then. */
  copy(): Tables {
    const copy = new Tables();
    for (const [key, value] of this.#durable) copy.#durable.set(key, value);
    copy.#unsynced = [...this.#unsynced];
    copy.#keep(copy.#unsynced.length);
    return copy;
  }

  /** Some byte of what is stored is another one now; gives the group whose that was. */
  rot(random: SeededRandom, among: (key: Buffer) => boolean = () => true): number | undefined {
    const keys = [...this.#durable.keys()]
      .map((key) => Buffer.from(key, 'latin1'))
      // Receipts have no value and belong to no group.
      .filter((key) => key.compare(receiptRange.gte) < 0 && among(key));
    if (keys.length === 0) return undefined;
    const key = random.pick(keys);
    const value = Buffer.from(this.#durable.get(textOf(key))!);
    if (value.length > 0) value[random.below(value.length)]! ^= 1 << random.below(8);
    this.#durable.set(textOf(key), value);
    this.#rotten = { key: textOf(key), value };
    void this.#level?.put(key, value);
    return groupOf(key);
  }

  /** The process that runs reads every item wrongly, as by a bug that all have; the disk is as it was. */
  misread(): void {
    for (const [text, stored] of this.#durable) {
      const key = Buffer.from(text, 'latin1');
      if (Buffer.compare(key, groupsUntil) >= 0)
        void this.#level?.put(key, Buffer.from(stored).reverse());
    }
  }

  /** What was changed last stands there as it was changed, as far as all is synced. */
  get isRotten(): boolean {
    const { key = '', value } = this.#rotten ?? {};
    return value !== undefined && this.#durable.get(key) === value;
  }

  /** The same of an item, which nobody reads until somebody asks for it. */
  rotItem(random: SeededRandom): number | undefined {
    // Records of tables are written anew whenever somebody sees to one, and are whole again then.
    const isRecord = (key: Buffer): boolean => {
      const own = textOf(keyOf(key));
      return own.startsWith(itemMark) && !hasPlace(own);
    };
    return this.rot(random, (key) => Buffer.compare(key, groupsUntil) >= 0 && !isRecord(key));
  }

  /** The machine has stopped: of what was not synced some first batches are there. */
  stopped(random: SeededRandom): void {
    this.#keep(random.between(0, this.#unsynced.length));
    this.#unsynced = [];
  }

  #keep(changes: number): void {
    for (const change of this.#unsynced.splice(0, changes)) {
      if ('gte' in change) {
        const [from, until] = [textOf(change.gte), textOf(change.lt)];
        for (const key of this.#durable.keys())
          if (key >= from && key < until) this.#durable.delete(key);
        continue;
      }
      for (const each of change) {
        if (each.type === 'del') this.#durable.delete(textOf(each.key));
        else this.#durable.set(textOf(each.key), each.value);
      }
    }
  }

  /** As one process has it; what an earlier one wrote is there. */
  async open(life: ProcessLife, state: DiskState, random: SeededRandom): Promise<Engine> {
    this.#keep(this.#unsynced.length);
    const level = new MemoryLevel<Buffer, Buffer>({ ...encodings, storeEncoding: 'buffer' });
    await level.open();
    const all = [...this.#durable].map(([key, value]) => {
      return { type: 'put', key: Buffer.from(key, 'latin1'), value } as const;
    });
    await level.batch(all);
    this.#level = level;
    const write = async (what: Change, { sync = false }: Synced = {}): Promise<void> => {
      await life.wait(1 + random.around(state.times.cachedUs) + state.itemStallUs());
      state.begin(true);
      if (life.ended) await life.wait(1);
      if ('gte' in what) await level.clear(what);
      else await level.batch([...what]);
      this.#unsynced.push(what);
      if (!sync) return;
      this.#keep(this.#unsynced.length);
      await life.wait(1 + random.around(state.times.syncUs));
    };
    const batch = (given?: Operation[], options?: Synced): unknown => {
      if (given !== undefined) return write(given, options);
      const all: Operation[] = [];
      return {
        put: (key: Buffer, value: Buffer) => all.push({ type: 'put', key, value }),
        del: (key: Buffer) => all.push({ type: 'del', key }),
        write: (how?: Synced) => write(all, how),
        get length() {
          return all.length;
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
