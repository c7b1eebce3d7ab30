/**
 * Brings the entries of global secondary indexes up to date with the items of their tables. Spec:
 * specs/indexes/IndexFeed.tla. What must hold: a mark goes only once all that it asks for was written;
 * of two feeders that are at one place of an index, one writes there, and the other begins again. Groups that
 * split from one another are one source: a mark may stand in one, and its item in another by now. Marks
 * that wait for a group that is away keep no others waiting.
 *
 * A delayed update could resurrect a deleted entry, so each index group keeps a version per source
 * group. The endpoint reads that version before the items, and its write fails if the version has
 * changed.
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
/** One write of an index ends with the entry with which it gets so long. */
const writeLengthMax = 1 << 18;
/** Marks that were left by other endpoints are looked for so often. */
const restMs = 1_000;
/** No table has this id. */
const places = 'places'.padEnd(tableIdLength, '-');

type Write = Several['also'][number];

/** What the entries that marks of one item name have to be now. */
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

/** How far a feeder has gone past marks that wait for groups that are away. */
interface Passed {
  /** The last mark that it has looked at. */
  readonly mark: string;
  /** What the marks up to there wait for. */
  readonly absences: ReadonlySet<Absence>;
}

export class Feed {
  /** Called with the group of each write, so that a missing feeder can be started. */
  onWrite: ((group: number) => void) | undefined;
  readonly #items: Items;
  readonly #clock: Clock;
  readonly #newName: () => string;
  readonly #away: AwayGroups;
  /** By group: marks gather as long as another one is away, and are not read again and again. */
  readonly #passed = new Map<number, Passed>();
  readonly #places = new Map<string, string>();
  /** By group, when the oldest write was made that has a mark. */
  readonly #oldest = new Map<number, number>();
  readonly #resting = new Map<number, () => void>();
  readonly #woken = new Set<number>();
  /** By source: of two that feed from it at once one would begin again. */
  readonly #turns = new Map<number, Promise<unknown>>();

  /** `newName` returns a text that no feeder has written before. */
  constructor(items: Items, clock: Clock, newName: () => string) {
    this.#newName = newName;
    this.#items = items;
    this.#clock = clock;
    this.#away = new AwayGroups(items);
  }

  /** How far indexes are behind their tables. */
  lagMs(nowMs: number): number {
    return [...this.#oldest.values()].reduce((most, atMs) => Math.max(most, nowMs - atMs), 0);
  }

  /** An item was written that has entries in global indexes. */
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

  /** Feeds from the items of a group until it is aborted. */
  async run(group: number, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#woken.delete(group);
      let isMore = false;
      try {
        isMore = await this.step(group);
      } catch (error) {
        // The marks are there still.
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

  /** Deals with the oldest marks of a group that it has not passed; false: there are none. */
  async step(group: number): Promise<boolean> {
    if (this.#away.has(group)) {
      // By a write: one that answers reads alone would hold all others up again.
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
    // The oldest one is among those that were passed.
    if (passed !== undefined) return marks;
    if (marks.length === 0) this.#oldest.delete(group);
    else this.#oldest.set(group, marks[0]!.atMs);
    return marks;
  }

  /**
   * A mark for those of its indexes that need no group that is away; the mark itself where none does. Adds to
   * `absences` what the others wait for.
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

  /** Does for items what it does for marks: for those that no write has left one for. */
  async fill(marks: readonly Mark[]): Promise<void> {
    const items = this.#items;
    const sources = grouped(marks, ({ key }) => items.rootOf(items.groupOf(key)));
    for (const [source, own] of sources) while (!(await this.#follow(source, own)));
  }

  /** False: another feeder was there, and the marks are to be looked at again. */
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
    // Before any item is read, or what is newer could be overwritten.
    const stands = await Promise.all(
      groups.map((group) => this.#read(this.#place(group, `from ${from}`))),
    );
    const byItem = grouped(marks, ({ key }) => key);
    const writes = await Promise.all(
      [...byItem].map(async ([key, own]) => writesOf(own, await this.#read(key))),
    );
    const byGroup = grouped(writes.flat(), ({ key }) => items.groupOf(key));
    // One has split since: there nothing was read before the items were.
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

  /** A key in one group that tells how far it has followed another. */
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
