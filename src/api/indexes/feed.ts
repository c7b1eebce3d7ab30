/**
 * Propagates writes from tables to their global secondary indexes. Each write leaves a mark, a
 * record of the index entries that may have to change. A feeder is the loop that processes the
 * marks of one group. Spec: specs/indexes/IndexFeed.tla.
 *
 * A delayed update could resurrect a deleted entry, so each index group keeps a version per source
 * group. The feeder reads that version before the items, and its write fails if the version has
 * changed.
 *
 * Invariants:
 * - A mark is removed only after all of its index updates have been written.
 * - If two feeders read the same version, one of them writes and the other starts again.
 * - Groups that split from the same root count as one source, because a mark may be in one of them
 *   while its item has moved to another.
 * - Marks that wait for an unavailable group do not block other marks.
 */
import { severalText } from '../../item/change.ts';
import type { Several } from '../../item/change.ts';
import { entryOf, hasEntry } from '../../item/indexes.ts';
import type { Mark } from '../../item/indexes.ts';
import { readStored, storedText } from '../../item/storedText.ts';
import { isUnanswered } from '../../services/requests/requestErrors.ts';
import {
  keyInGroup,
  partitionPrefix,
  placedAfter,
  tableIdLength,
} from '../../services/requests/keyLayout.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import type { Clock } from '../../world/clock.ts';
import { AwayGroups } from './awayGroups.ts';
import type { Absence } from './awayGroups.ts';
import { entryKey, marksRange } from './entries.ts';

const marksAtOnce = 50;
/** A write to an index ends with the entry that brings it to this length. */
const writeLengthMax = 1 << 18;
/** How often to poll for marks left by writes through other endpoints. */
const restMs = 1_000;
/**
 * The pseudo table id under which shared groups store index versions. No real table has this id.
 */
const places = 'places'.padEnd(tableIdLength, '-');

type Write = Several['also'][number];

/**
 * Returns the writes that make the index entries named by one item's marks match the stored item.
 */
function writesOf(marks: readonly Mark[], stored: string | null): readonly Write[] {
  const item = stored === null ? undefined : readStored(stored);
  const values = new Map<string, string | null>();
  for (const { key, global, items } of marks) {
    for (const index of global) {
      const now = hasEntry(index, item) ? entryKey(index, item, key) : undefined;
      for (const touched of items.map((text) => entryKey(index, readStored(text), key))) {
        if (touched === undefined) continue;
        values.set(touched, touched === now ? storedText(entryOf(index, index.held, item!)) : null);
      }
    }
  }
  return [...values].map(([key, value]) => ({ key, value }));
}

function grouped<K, T>(all: readonly T[], keyOf: (one: T) => K): ReadonlyMap<K, readonly T[]> {
  const groups = new Map<K, T[]>();
  for (const one of all) {
    const group = groups.get(keyOf(one));
    if (group === undefined) groups.set(keyOf(one), [one]);
    else group.push(one);
  }
  return groups;
}

function inParts(writes: readonly Write[]): readonly (readonly Write[])[] {
  const parts: Write[][] = [];
  let length = Infinity;
  for (const write of writes) {
    if (length >= writeLengthMax) {
      parts.push([]);
      length = 0;
    }
    parts.at(-1)!.push(write);
    length += write.key.length + (write.value?.length ?? 0);
  }
  return parts;
}

type Items = Pick<ItemClient, 'groupOf' | 'rootOf' | 'get' | 'change' | 'range' | 'placeWith'>;

/** How far a feeder has skipped past marks that wait for unavailable groups. */
interface Passed {
  /** The key of the last mark that the feeder has examined. */
  readonly mark: string;
  /** The outages that the skipped marks are waiting for. */
  readonly absences: ReadonlySet<Absence>;
}

export class Feed {
  /** Called with the group of each write, so that a missing feeder can be started. */
  onWrite: ((group: number) => void) | undefined;
  readonly #items: Items;
  readonly #clock: Clock;
  readonly #newName: () => string;
  readonly #away: AwayGroups;
  /**
   * By group. Marks accumulate during an outage, and this cursor avoids rereading them on every
   * step.
   */
  readonly #passed = new Map<number, Passed>();
  readonly #places = new Map<string, string>();
  /** The time of the oldest write that still has a mark, by group. */
  readonly #oldest = new Map<number, number>();
  readonly #resting = new Map<number, () => void>();
  readonly #woken = new Set<number>();
  /**
   * Serializes the writes from each source, because one of two concurrent writes would have to
   * start again.
   */
  readonly #turns = new Map<number, Promise<unknown>>();

  /** `newName` must return a version string that no feeder has written before. */
  constructor(items: Items, clock: Clock, newName: () => string) {
    this.#newName = newName;
    this.#items = items;
    this.#clock = clock;
    this.#away = new AwayGroups(items);
  }

  /** How far the indexes lag behind their tables. */
  lagMs(nowMs: number): number {
    return [...this.#oldest.values()].reduce((most, atMs) => Math.max(most, nowMs - atMs), 0);
  }

  /** Call after writing an item that has entries in global indexes. */
  wake(key: string): void {
    const group = this.#items.groupOf(key);
    this.#woken.add(group);
    this.#resting.get(group)?.();
    this.onWrite?.(group);
  }

  /** Applies all writes reported to `wake`. For an endpoint that does not call `run`. */
  async drain(): Promise<void> {
    for (const group of this.#woken) {
      this.#woken.delete(group);
      try {
        while (await this.step(group));
      } catch (error) {
        this.#woken.add(group);
        throw error;
      }
    }
  }

  /** Runs the feeder of a group until the signal aborts. */
  async run(group: number, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#woken.delete(group);
      let isMore = false;
      try {
        isMore = await this.step(group);
      } catch (error) {
        // The marks remain, so the next step retries them.
        if (!isUnanswered(error)) throw error;
      }
      if (!isMore && !this.#woken.has(group) && !signal.aborted) await this.#rest(group, signal);
    }
    this.#oldest.delete(group);
    this.#passed.delete(group);
    this.#away.delete(group);
  }

  #rest(group: number, signal: AbortSignal): Promise<void> {
    return new Promise((done) => {
      const end = (): void => {
        timer.cancel();
        signal.removeEventListener('abort', end);
        this.#resting.delete(group);
        done();
      };
      const timer = this.#clock.after(restMs, end);
      signal.addEventListener('abort', end);
      this.#resting.set(group, end);
    });
  }

  /**
   * Processes the group's oldest marks that have not been skipped. Returns false if there are none.
   */
  async step(group: number): Promise<boolean> {
    if (this.#away.has(group)) {
      // Probe with a write. A group that serves only reads would block the other feeders again.
      await this.#clear(group, []);
      this.#away.delete(group);
    }
    const causes = this.#passed.get(group)?.absences ?? [];
    if ([...causes].some(({ isOver }) => isOver)) this.#passed.delete(group);
    const absences = new Set(this.#passed.get(group)?.absences);
    const marks = await this.#nextMarks(group);
    if (marks.length === 0) return false;
    const parts = marks.map((mark) => this.#partThere(mark, absences));
    const due = parts.filter(({ global }) => global.length > 0);
    if (!(await this.#follow(this.#items.rootOf(group), due))) return true;
    const done = marks.filter((mark, i) => parts[i] === mark);
    if (done.length > 0) await this.#clear(group, done);
    if (done.length < marks.length || this.#passed.has(group))
      this.#passed.set(group, { mark: marks.at(-1)!.mark, absences });
    return true;
  }

  async #nextMarks(group: number): Promise<readonly Mark[]> {
    const passed = this.#passed.get(group);
    const from = passed === undefined ? marksRange.from : `${passed.mark}\0`;
    const range = { ...marksRange, from, group, isEventual: false, itemsMax: marksAtOnce };
    const marks = (await this.#items.range(range)).items.map((text) => JSON.parse(text) as Mark);
    // The oldest mark is among those that were skipped, so the lag is unchanged.
    if (passed !== undefined) return marks;
    if (marks.length === 0) this.#oldest.delete(group);
    else this.#oldest.set(group, marks[0]!.atMs);
    return marks;
  }

  /**
   * Restricts a mark to the indexes whose groups are available, and returns the mark itself if all
   * are. Adds the outages that block the other indexes to `absences`.
   */
  #partThere(mark: Mark, absences: Set<Absence>): Mark {
    if (this.#away.isEmpty) return mark;
    const global = mark.global.filter((index) => {
      this.#items.placeWith(index.id, mark.key);
      const needed = [mark, ...writesOf([{ ...mark, global: [index] }], null)];
      const missed = needed.flatMap(({ key }) => this.#away.absenceAt(key) ?? []);
      for (const each of missed) absences.add(each);
      return missed.length === 0;
    });
    return global.length === mark.global.length ? mark : { ...mark, global };
  }

  async #clear(group: number, marks: readonly Mark[]): Promise<void> {
    const also = marks.map(({ mark }) => ({ key: mark, value: null }));
    await this.#items.change(this.#place(group, 'marks'), severalText({ value: null, also }));
  }

  /** Backfills index entries from synthetic marks, for items that no write has marked. */
  async fill(marks: readonly Mark[]): Promise<void> {
    const items = this.#items;
    const sources = grouped(marks, ({ key }) => items.rootOf(items.groupOf(key)));
    for (const [source, own] of sources) while (!(await this.#follow(source, own)));
  }

  /**
   * Writes the index updates of the marks. Returns false if another feeder or a split interfered,
   * in which case the caller must retry.
   */
  #follow(from: number, marks: readonly Mark[]): Promise<boolean> {
    const before = this.#turns.get(from) ?? Promise.resolve();
    const turn = before.then(() => this.#write(from, marks));
    this.#turns.set(
      from,
      turn.catch(() => undefined),
    );
    return turn;
  }

  async #write(from: number, marks: readonly Mark[]): Promise<boolean> {
    const items = this.#items;
    for (const { key, global } of marks) for (const { id } of global) items.placeWith(id, key);
    const touched = marks.flatMap((mark) => writesOf([mark], null));
    const groups = [...new Set(touched.map(({ key }) => items.groupOf(key)))];
    // The versions must be read before the items, or a newer entry could be overwritten.
    const stands = await Promise.all(
      groups.map((group) => this.#read(this.#place(group, `from ${from}`))),
    );
    const byItem = grouped(marks, ({ key }) => key);
    const writes = await Promise.all(
      [...byItem].map(async ([key, own]) => writesOf(own, await this.#read(key))),
    );
    const byGroup = grouped(writes.flat(), ({ key }) => items.groupOf(key));
    // An index group has split meanwhile, and the new group's version was not read before the
    // items.
    if ([...byGroup.keys()].some((group) => !groups.includes(group))) return false;
    const done = await Promise.all(
      groups.map((group, i) =>
        this.#writeIn(this.#place(group, `from ${from}`), stands[i]!, byGroup.get(group) ?? []),
      ),
    );
    return done.every((isDone) => isDone);
  }

  #read(key: string): Promise<string | null> {
    return this.#away.ask(key, () => this.#items.get(key, false));
  }

  async #writeIn(place: string, stands: string | null, writes: readonly Write[]): Promise<boolean> {
    let expected = stands;
    for (const also of inParts(writes)) {
      const value = this.#newName();
      const change = severalText({ expected, value, also });
      const { isDone } = await this.#away.ask(place, () => this.#items.change(place, change));
      if (!isDone) return false;
      expected = value;
    }
    return true;
  }

  /** Returns a key that belongs to `group`, for bookkeeping such as its version for one source. */
  #place(group: number, name: string): string {
    const called = `${group} ${name}`;
    if (group > placedAfter) return keyInGroup(group, name);
    let place = this.#places.get(called);
    for (let i = 0; place === undefined; i += 1) {
      const key = partitionPrefix(places, `${called} ${i}`);
      if (this.#items.groupOf(key) === group) place = key;
    }
    this.#places.set(called, place);
    return place;
  }
}
