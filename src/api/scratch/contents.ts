/** The stored items and index entries of one run, and the writes that a stale read may miss. */
import type { KeyWrite, Mark } from '../../item/indexes.ts';
import { indexMarksPrefix, itemKeyPrefix } from '../../services/requests/keyLayout.ts';
import { entryWritesFor } from '../indexes/feed.ts';
import type { StoredKeyRange } from '../items/itemsRead.ts';

/** Nodes order keys by their UTF-8 bytes, and JavaScript by UTF-16 units. */
function compareKeys(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a.charCodeAt(at) === b.charCodeAt(at)) at += 1;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}

const contains = ({ from, until }: StoredKeyRange, key: string): boolean =>
  compareKeys(from, key) <= 0 && compareKeys(key, until) < 0;

/** What a reader sees at once: an item with its local index entries, or one entry of a global index. */
export type AtomicWrite = readonly KeyWrite[];

const isMark = ({ key }: KeyWrite): boolean => key.startsWith(indexMarksPrefix);

export class Contents {
  /** The committed transactions, by their idempotency tokens. */
  readonly tokens = new Map<string, { readonly content: string; readonly atMs: number }>();
  /** The writes that a read may still miss, oldest first. */
  readonly log: { readonly redo: AtomicWrite; readonly undo: AtomicWrite }[] = [];
  readonly #values: Map<string, string>;

  constructor(source?: Contents) {
    this.#values = new Map(source && source.#values);
  }

  get(key: string): string | null {
    return this.#values.get(key) ?? null;
  }

  valuesIn(range: StoredKeyRange): string[] {
    return this.#itemKeysIn(range).map((key) => this.#values.get(key)!);
  }

  /** Writes an item and the result of `indexWrites`, whose marks become index entries at once. */
  write(item: KeyWrite, indexWrites: readonly KeyWrite[]): void {
    this.apply([item, ...indexWrites.filter((each) => !isMark(each))]);
    const marks = indexWrites.filter(isMark).map(({ value }) => JSON.parse(value!) as Mark);
    for (const entry of entryWritesFor(marks, item.value)) this.apply([entry]);
  }

  apply(redo: AtomicWrite): void {
    if (redo.every(({ key, value }) => value === this.get(key))) return;
    this.log.push({ redo, undo: redo.map(({ key }) => ({ key, value: this.get(key) })) });
    for (const { key, value } of redo) {
      if (value === null) this.#values.delete(key);
      else this.#values.set(key, value);
    }
  }

  /** From now on, every read sees the writes so far. */
  settle(): void {
    this.log.length = 0;
  }

  /** The writes that would undo the changes within these ranges, latest first. */
  undoWrites(ranges: readonly StoredKeyRange[]): AtomicWrite[] {
    const itemKeys = ranges.flatMap((range) => this.#itemKeysIn(range));
    const isRead = ({ key }: KeyWrite): boolean =>
      itemKeys.includes(key) || ranges.some((range) => contains(range, key));
    return this.log.flatMap(({ undo }) => (undo.some(isRead) ? [undo] : [])).reverse();
  }

  copyWith(writes: readonly AtomicWrite[]): Contents {
    const copy = new Contents(this);
    for (const each of writes) copy.apply(each);
    return copy;
  }

  /** The value of a local index entry is the key of its item. */
  #itemKeysIn(range: StoredKeyRange): string[] {
    return [...this.#values]
      .filter(([key]) => contains(range, key))
      .sort(([a], [b]) => compareKeys(a, b))
      .map(([key, value]) => (value.startsWith(itemKeyPrefix) ? value : key));
  }
}
