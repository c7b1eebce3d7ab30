/**
 * The items of one table as they were, from the archive alone. What must hold: each group gives what it had at
 * one slot, and names the group that began where it ended then; so no item is missed or given twice, however
 * the table was splitting.
 */
import { parentOf } from '../../protocol/streams.ts';
import type { Group } from '../../protocol/streams.ts';
import { Archive, ArchiveDamaged } from '../../storage/archive/archive.ts';
import type { Scratch } from '../../storage/items/scratchEngine.ts';
import { RebuiltCopy } from '../../storage/log/rebuild.ts';
import { inTable } from '../../storage/placement.ts';
import { writesOf } from '../node/archiving/archivedCommand.ts';
import type { ArchiveAccess } from './archiveAccess.ts';

export interface Point {
  /** The table's id. */
  readonly table: string;
  /** The groups that it was made with. */
  readonly roots: readonly number[];
  /** By the numbers of all its groups: a slot of each that has a write, and so comes into the archive. */
  readonly slots: Readonly<Record<number, number>>;
  /** A time before those; undefined: the slots themselves are meant. */
  readonly atMs?: number;
}

export interface HeldItem {
  /** Which of the point's roots its group comes from. */
  readonly root: number;
  readonly key: Uint8Array;
  readonly text: string;
}

export interface WriteTimes {
  /** Undefined: the archive has no write of it. */
  of(key: Uint8Array): Promise<number | undefined>;
  close(): Promise<void>;
}

/** It is of no use to try again. */
export const lost = (why: string): Error => new ArchiveDamaged(why);
export const isLost = (error: unknown): boolean => error instanceof ArchiveDamaged;

export class TableHistory {
  readonly #archive: Archive;
  readonly #scratch: () => Promise<Scratch>;

  constructor({ store, scratch }: Pick<ArchiveAccess, 'store' | 'scratch'>) {
    this.#archive = new Archive(store);
    this.#scratch = scratch;
  }

  /** The archive is some seconds behind; and of its last segment it may learn the times only with the next. */
  async reaches({ slots }: Point): Promise<boolean> {
    for (const [group, slot] of Object.entries(slots))
      if (((await this.#archive.slotAt(Number(group), Infinity)) ?? 0) < slot) return false;
    return true;
  }

  /** The archive of a child begins a moment after the child itself, and has nothing earlier. */
  async #bornAt(group: number): Promise<number> {
    return (await this.#archive.snapshots(group).births()).at(-1)?.slot ?? 0;
  }

  async #slotOf(group: number, { slots, atMs }: Point): Promise<number> {
    const slot =
      atMs === undefined
        ? Math.max(slots[group] ?? 0, await this.#bornAt(group))
        : await this.#archive.slotAt(group, atMs);
    if (slot === undefined)
      throw new ArchiveDamaged(`the archive cannot restore group ${group} to that time`);
    return slot;
  }

  /** Whether it can tell how a table was at a time, as far as is known yet. `groups`: all that it has now. */
  async tells(groups: readonly Group[], atMs: number): Promise<boolean> {
    if (atMs < ((await this.#archive.owner())?.sinceMs ?? 0)) return false;
    const slots = new Map<Group, number>();
    for (const each of groups) {
      const parent = parentOf(groups, each);
      if (parent !== undefined && (slots.get(parent) ?? 0) < each.base) continue;
      const slot = await this.#archive.slotAt(each.group, atMs);
      // A root that has no times at all is about to list its first segment.
      const isUnknown = async (): Promise<boolean> =>
        parent !== undefined || (await this.#archive.newestMs(each.group)) !== undefined;
      if (slot === undefined && (await isUnknown())) return false;
      slots.set(each, slot ?? 0);
    }
    return true;
  }

  /** Their stored texts. Throws `ArchiveDamaged` where they cannot be had, now or later. */
  async *items(point: Point, signal: AbortSignal): AsyncGenerator<string> {
    for await (const { text } of this.held(point, signal)) yield text;
  }

  /** The same, by their roots and then by their keys. */
  async *held(point: Point, signal: AbortSignal): AsyncGenerator<HeldItem> {
    const { engine, close } = await this.#scratch();
    try {
      for (const [root, first] of point.roots.entries())
        for (let group: number | undefined = first; group !== undefined;) {
          const upTo: number = await this.#slotOf(group, point);
          if (upTo === 0 && group !== first)
            throw new Error(`group ${group} is not in the archive yet`);
          const copy: RebuiltCopy = new RebuiltCopy(this.#archive, engine, {
            group,
            upTo,
            writesOf,
            signal,
          });
          await copy.build();
          for await (const { key, value } of copy.under(inTable('', point.table)))
            yield { root, key, text: Buffer.from(value).toString() };
          await copy.close();
          group = copy.range?.child?.group;
        }
    } finally {
      await close();
    }
  }

  /** The writes to one group's items after a time and up to a point, as many as were archived together. */
  async *#writes(
    group: number,
    point: Required<Point>,
    fromMs: number,
  ): AsyncGenerator<readonly { readonly key: Buffer; readonly atMs: number }[]> {
    const prefix = Buffer.from(inTable('', point.table));
    const after = (await this.#archive.slotAt(group, fromMs)) ?? (await this.#bornAt(group));
    const upTo = (await this.#archive.slotAt(group, point.atMs)) ?? 0;
    if (upTo <= after) return;
    for await (const { entries, marks } of this.#archive.parts(group, after + 1, upTo))
      yield entries.flatMap((entry) => {
        const { atMs } = marks.find(({ slot }) => slot >= entry.slot) ?? marks.at(-1) ?? point;
        return writesOf(entry)
          .filter(({ key }) => prefix.equals(key.subarray(0, prefix.length)))
          .map(({ key }) => ({ key: Buffer.from(key), atMs }));
      });
  }

  /** When each item was last written, of those that were after `fromMs`; in a temporary folder. */
  async writeTimes(
    point: Required<Point>,
    fromMs: number,
    signal: AbortSignal,
  ): Promise<WriteTimes> {
    const { engine, close } = await this.#scratch();
    try {
      // A child has a greater number than its parent, and the later writes.
      for (const group of Object.keys(point.slots).map(Number))
        for await (const writes of this.#writes(group, point, fromMs)) {
          const batch = engine.batch();
          for (const { key, atMs } of writes) batch.put(key, Buffer.from(String(atMs)));
          await batch.write();
          signal.throwIfAborted();
        }
    } catch (error) {
      await close();
      throw error;
    }
    const of: WriteTimes['of'] = async (key) => {
      const text = await engine.get(Buffer.from(key));
      return text && Number(text.toString());
    };
    return { of, close };
  }
}
