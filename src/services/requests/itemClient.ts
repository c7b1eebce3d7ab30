/**
 * Reads and writes the items of tables through a region's native client, routing each request to
 * the group that owns its key.
 *
 * Invariant: In every table, all items with the same partition key are stored in one group, in key
 * order.
 */
import { Refused } from '../../item/refused.ts';
import type { Owner, Owners, Range } from '../../protocol/split.ts';
import {
  hasPlace,
  itemGroupOf,
  placedAfter,
  placeLength,
  placeOfKey,
  rangeKey,
  tableOfKey,
  tablePrefixOf,
} from '../../storage/placement.ts';
import type { Part } from '../../storage/placement.ts';
import { readRange } from '../../storage/rangeText.ts';
import { Throttled } from '../admission/tolls.ts';
import type { Toll } from '../admission/toll.ts';
import { writtenUnitsIn } from '../admission/writtenUnits.ts';
import { randomName } from '../../world/random.ts';
import { GroupGone, Unavailable } from './client.ts';
import type { Client } from './client.ts';
import { readPage } from './itemRequests.ts';
import type { ItemOp, ItemsPage } from './itemRequests.ts';
import { PlacedTables } from './placedTables.ts';
import type { Ask } from './placedTables.ts';
import type { Response } from './requestCodec.ts';
import { changeBytesMax, isLonger, refusalOf } from './texts.ts';

export type { Part };

/** The result of a write. */
export interface Changed {
  readonly isDone: boolean;
  /**
   * The item against which the write was evaluated: null if there was none, undefined if unknown.
   */
  readonly seen: string | null | undefined;
  /** The capacity units consumed by a charged write that was applied without returning the item. */
  readonly units?: number | undefined;
}

export interface ItemsAsk {
  /** Set to read across all partition keys of one group. Otherwise the range is routed by key. */
  readonly group?: number | undefined;
  readonly from: string;
  readonly until: string;
  readonly isReverse?: boolean;
  readonly isEventual: boolean;
  readonly itemsMax: number;
  readonly toll?: Toll | undefined;
}

/** See src/services/router/router.ts. */
export interface ItemRouter {
  readonly ask: Ask;
  learn: (table: string, owner: Owner) => void;
}

/** A range read across several groups ends its page after this many characters. */
const pageLengthMax = 1 << 18;

export class ItemClient {
  readonly groups: number;
  readonly #client: Client;
  /** The tables that have dedicated groups. All other items are stored in the config's groups. */
  readonly #placed = new PlacedTables();
  #router: ItemRouter | undefined;

  constructor(client: Client, groups: number) {
    this.#client = client;
    this.groups = groups;
  }

  /**
   * Also looks up every request's route through `router`, and learns newer routes from the replies.
   */
  goBy(router: ItemRouter): void {
    this.#router = router;
    router.learn = (table, owner) => this.#placed.answered(table, owner);
  }

  groupOf(key: string): number {
    const owner = this.#placed.ownerOf(tableOfKey(key), placeOfKey(key));
    return owner?.group ?? itemGroupOf(key, this.groups);
  }

  /** The group that permanently owns a key, or undefined if a split may move the key. */
  fixedGroupOf(key: string): number | undefined {
    return this.#placed.has(tableOfKey(key)) ? undefined : itemGroupOf(key, this.groups);
  }

  /**
   * Registers the dedicated groups of a table. `ids` lists the table's ID, then those of its
   * indexes.
   */
  place(ids: readonly string[], parts: readonly Part[], owners?: Owners): void {
    this.#placed.place(ids, parts, owners);
  }

  forget(ids: readonly string[]): void {
    this.#placed.forget(ids);
  }

  /**
   * Routes the index `id` like the table of `key`, even if the index was not registered with it.
   */
  placeWith(id: string, key: string): void {
    this.#placed.placeWith(id, tableOfKey(key));
  }

  isPlaced(id: string): boolean {
    return this.#placed.has(id);
  }

  /** The cached owner of a key hash, in a table with dedicated groups. */
  ownerAt(id: string, place: string): number {
    const owner = this.#placed.ownerOf(id, place);
    if (owner === undefined) throw new GroupGone('the table is gone');
    return owner.group;
  }

  learn(range: Range): void {
    this.#placed.learn(range);
  }

  /** The groups that store a table or index, according to the cache. */
  groupsOf(id: string): readonly number[] {
    const placed = this.#placed.ownersOf(id)?.map(({ group }) => group);
    return placed ?? Array.from({ length: this.groups }, (_, i) => i + 1);
  }

  /** The key hashes at the boundaries between a table's groups, according to the cache. */
  boundsOf(id: string): readonly string[] {
    return (this.#placed.ownersOf(id) ?? []).flatMap(({ until }) => until ?? []);
  }

  /** The initial group from which `group` descends through splits. */
  rootOf(group: number): number {
    return this.#placed.rootOf(group);
  }

  /**
   * Fetches a group's key hash range and caches it. Returns undefined if the group stores no range.
   */
  async look(group: number): Promise<Range | undefined> {
    if (group <= placedAfter) return undefined;
    const text = await this.get(rangeKey, false, group);
    if (text === null) return undefined;
    const range = readRange(text);
    this.#placed.learn(range);
    return range;
  }

  #tellRouter(key: string): void {
    if (this.#router !== undefined)
      this.#placed.call(tableOfKey(key), placeOfKey(key), this.#router.ask);
  }

  /** Routes a key, for a request that is sent to its group under a different key. */
  route(key: string): number {
    this.#tellRouter(key);
    return this.groupOf(key);
  }

  /** Sends a request, and follows redirects at once if the key has moved to another group. */
  #ask(group: number, key: string, op: ItemOp, toll?: Toll): Promise<Response> {
    this.#tellRouter(key);
    const moved = (text: string): number | undefined => {
      const range = readRange(text);
      const next = this.#placed.redirect({ place: placeOfKey(key), group: range.group }, range);
      const isFound = op.kind !== 'range' && this.#placed.has(tableOfKey(key));
      return isFound ? (next ?? this.groupOf(key)) : undefined;
    };
    return this.#client
      .ask(group, key, op, { moved, toll })
      .catch((error: unknown) => this.#failed(group, key, error));
  }

  /**
   * Rethrows an error, but reports a missing child group as unavailable if its table still exists.
   * After a crash, no node may have the child until its parent redoes the split.
   */
  async #failed(group: number, key: string, error: unknown): Promise<never> {
    if (!(error instanceof GroupGone)) throw error;
    const last = hasPlace(key) && this.isPlaced(tableOfKey(key)) ? this.groupOf(key) : group;
    const root = this.rootOf(last);
    if (root === last) throw error;
    await this.look(root);
    throw new Unavailable(`group ${last} has not started yet`);
  }

  /**
   * Returns the stored text of an item, or null. Throws `Throttled` if the partition lacks
   * capacity.
   */
  async get(
    key: string,
    isEventual: boolean,
    group = this.groupOf(key),
    toll?: Toll,
  ): Promise<string | null> {
    const { status, value } = await this.#ask(group, key, { kind: 'item', isEventual }, toll);
    if (status === 'throttled') throw new Throttled('partition');
    if (status === 'refused') throw new GroupGone(`the table of a key of group ${group} is gone`);
    return value;
  }

  /**
   * Applies a change encoded by src/item/change.ts. A change that spans several groups is not
   * applied.
   */
  async change(
    key: string,
    change: string,
    group = this.groupOf(key),
    toll?: Toll,
  ): Promise<Changed> {
    // The write would go to one of the config's groups, which has no fence for this table, and stay
    // there.
    if (this.#placed.isGone(tableOfKey(key))) throw new GroupGone('its table is deleted');
    // A node would close the connection, which would fail all other requests on it.
    if (isLonger(change, changeBytesMax))
      throw new Refused('Request size exceeded the limit of a write');
    const op = { kind: 'change', token: randomName(), change } as const;
    const { status, value } = await this.#ask(group, key, op, toll);
    if (status === 'throttled') throw new Throttled('partition');
    if (status === 'refused') return { isDone: false, seen: undefined };
    if (status !== 'ok') return { isDone: false, seen: value };
    // A retry that was recognized in the log no longer has the item against which it was evaluated.
    if (value === null) return { isDone: true, seen: undefined };
    const units = writtenUnitsIn(value);
    return units === undefined
      ? { isDone: true, seen: value || null }
      : { isDone: true, seen: undefined, units };
  }

  /**
   * Reads one page of a range. Pass `group` for keys that have no key hash or exist in every group.
   */
  async range({ group, ...o }: ItemsAsk): Promise<ItemsPage> {
    const id = tableOfKey(o.from);
    if (group === undefined && this.#placed.has(id)) return this.#placedRange(id, o);
    const page = await this.#rangeIn(group ?? this.groupOf(o.from), o);
    if (page === undefined) throw new GroupGone(`a part of group ${group} is gone`);
    return page;
  }

  /**
   * Returns undefined if the group does not own the whole range. The cache has then been updated.
   */
  async #rangeIn(group: number, o: Omit<ItemsAsk, 'group'>): Promise<ItemsPage | undefined> {
    const { from, until, isReverse = false, isEventual, itemsMax, toll } = o;
    const op = { kind: 'range', until, isReverse, isEventual, itemsMax } as const;
    // A node would close the connection on an oversized request.
    const refusal = refusalOf(from, op);
    if (refusal !== undefined) throw new Refused(`A range read cannot have ${refusal}`);
    const { status, value } = await this.#ask(group, from, op, toll);
    if (status === 'throttled') throw new Throttled('partition');
    return status === 'refused' ? undefined : readPage(value ?? '-');
  }

  /** Reads a range across a table's groups, looking up each next owner as it goes. */
  async #placedRange(id: string, o: Omit<ItemsAsk, 'group'>): Promise<ItemsPage> {
    const prefix = tablePrefixOf(o.from);
    const items: string[] = [];
    let { from, until } = o;
    for (let length = 0; ;) {
      const place = (o.isReverse === true ? until : from).slice(prefix.length);
      const owner =
        o.isReverse === true
          ? this.#placed.ownerBefore(id, place)
          : this.#placed.ownerOf(id, place.slice(0, placeLength));
      if (owner === undefined) throw new GroupGone('the table is gone');
      const begins = prefix + owner.from;
      const ends = owner.until === null ? until : prefix + owner.until;
      const part = { from: from > begins ? from : begins, until: until < ends ? until : ends };
      const itemsMax = o.itemsMax - items.length;
      const page = await this.#rangeIn(owner.group, { ...o, ...part, itemsMax });
      if (page === undefined) continue;
      for (const item of page.items) {
        items.push(item);
        length += item.length;
      }
      if (page.isCut) return { items, isCut: true };
      // Compare keys as strings only up to their key hashes. Nodes order the rest by bytes.
      const isLast = o.isReverse === true ? part.from === from : part.until === until;
      if (isLast) return { items, isCut: false };
      if (items.length >= o.itemsMax || length >= pageLengthMax) return { items, isCut: true };
      if (o.isReverse === true) until = part.from;
      else from = part.until;
    }
  }
}
