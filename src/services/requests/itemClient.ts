/**
 * Items of tables in the groups of a region, by a client of it. What must hold: the items of one
 * partition key stand in one group, in the order of their keys, whatever table they are of.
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

/** What became of a change. */
export interface Changed {
  readonly isDone: boolean;
  /** The item that it was decided on, null for none; undefined: not known any more. */
  readonly seen: string | null | undefined;
  /** Capacity units, of what paid a toll and was done without being looked at. */
  readonly units?: number | undefined;
}

export interface ItemsAsk {
  /** Given for all partition keys of a group; else whoever has them is asked. */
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

/** Ranges that go over several groups are answered by so much of them at once. */
const pageLengthMax = 1 << 18;

export class ItemClient {
  readonly groups: number;
  readonly #client: Client;
  /** All other items stand in the groups of the config. */
  readonly #placed = new PlacedTables();
  #router: ItemRouter | undefined;

  constructor(client: Client, groups: number) {
    this.#client = client;
    this.groups = groups;
  }

  /** Each request is asked for there as well, and what is newer is learned from the answers. */
  goBy(router: ItemRouter): void {
    this.#router = router;
    router.learn = (table, owner) => this.#placed.answered(table, owner);
  }

  groupOf(key: string): number {
    const owner = this.#placed.ownerOf(tableOfKey(key), placeOfKey(key));
    return owner?.group ?? itemGroupOf(key, this.groups);
  }

  /** The group that has a key for good; undefined: others may have it later. */
  fixedGroupOf(key: string): number | undefined {
    return this.#placed.has(tableOfKey(key)) ? undefined : itemGroupOf(key, this.groups);
  }

  /** A table has groups of its own, as long as it is there. `ids`: its own first, and those of its indexes. */
  place(ids: readonly string[], parts: readonly Part[], owners?: Owners): void {
    this.#placed.place(ids, parts, owners);
  }

  forget(ids: readonly string[]): void {
    this.#placed.forget(ids);
  }

  /** An index stands with the table of a key, whether or not that was told. */
  placeWith(id: string, key: string): void {
    this.#placed.placeWith(id, tableOfKey(key));
  }

  isPlaced(id: string): boolean {
    return this.#placed.has(id);
  }

  /** The group that has a place of a table for itself, as far as is known. */
  ownerAt(id: string, place: string): number {
    const owner = this.#placed.ownerOf(id, place);
    if (owner === undefined) throw new GroupGone('the table is gone');
    return owner.group;
  }

  learn(range: Range): void {
    this.#placed.learn(range);
  }

  /** The groups in which a table, or an index, has its items, as far as is known. */
  groupsOf(id: string): readonly number[] {
    const placed = this.#placed.ownersOf(id)?.map(({ group }) => group);
    return placed ?? Array.from({ length: this.groups }, (_, i) => i + 1);
  }

  /** The places at which one group of a table ends and the next begins, as far as is known. */
  boundsOf(id: string): readonly string[] {
    return (this.#placed.ownersOf(id) ?? []).flatMap(({ until }) => until ?? []);
  }

  /** See placedTables.ts. */
  rootOf(group: number): number {
    return this.#placed.rootOf(group);
  }

  /** Asks a group which places it has, and knows that from then on. Undefined: it does not say. */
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

  /** The group of a key, for what is sent there under another one. */
  route(key: string): number {
    this.#tellRouter(key);
    return this.groupOf(key);
  }

  /** What one group has not another one has: it is asked at once. */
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

  /** After a crash no node may have a child until its parent has split again: its table is there all the same. */
  async #failed(group: number, key: string, error: unknown): Promise<never> {
    if (!(error instanceof GroupGone)) throw error;
    const last = hasPlace(key) && this.isPlaced(tableOfKey(key)) ? this.groupOf(key) : group;
    const root = this.rootOf(last);
    if (root === last) throw error;
    await this.look(root);
    throw new Unavailable(`group ${last} has not started yet`);
  }

  /** The stored text of an item, or null. Throws `Throttled` where its partition cannot pay the toll. */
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

  /** `change`: a text of src/item/change.ts. It is not done either where it is for other groups, too. */
  async change(
    key: string,
    change: string,
    group = this.groupOf(key),
    toll?: Toll,
  ): Promise<Changed> {
    // It would go to a group of the config, which knows no fence of that table, and stay there.
    if (this.#placed.isGone(tableOfKey(key))) throw new GroupGone('its table is deleted');
    // A node would close the link, and fail all that is under way on it.
    if (isLonger(change, changeBytesMax))
      throw new Refused('Request size exceeded the limit of a write');
    const op = { kind: 'change', token: randomName(), change } as const;
    const { status, value } = await this.#ask(group, key, op, toll);
    if (status === 'throttled') throw new Throttled('partition');
    if (status === 'refused') return { isDone: false, seen: undefined };
    if (status !== 'ok') return { isDone: false, seen: value };
    // A write that was found in the log does not know any more what it was decided on.
    if (value === null) return { isDone: true, seen: undefined };
    const units = writtenUnitsIn(value);
    return units === undefined
      ? { isDone: true, seen: value || null }
      : { isDone: true, seen: undefined, units };
  }

  /** `group`: of what has no place, or stands in all groups; else whoever has the places is asked. */
  async range({ group, ...o }: ItemsAsk): Promise<ItemsPage> {
    const id = tableOfKey(o.from);
    if (group === undefined && this.#placed.has(id)) return this.#placedRange(id, o);
    const page = await this.#rangeIn(group ?? this.groupOf(o.from), o);
    if (page === undefined) throw new GroupGone(`a part of group ${group} is gone`);
    return page;
  }

  /** Undefined: the group has not all of it, and it is known now who has. */
  async #rangeIn(group: number, o: Omit<ItemsAsk, 'group'>): Promise<ItemsPage | undefined> {
    const { from, until, isReverse = false, isEventual, itemsMax, toll } = o;
    const op = { kind: 'range', until, isReverse, isEventual, itemsMax } as const;
    // As with a change that is too large.
    const refusal = refusalOf(from, op);
    if (refusal !== undefined) throw new Refused(`A range read cannot have ${refusal}`);
    const { status, value } = await this.#ask(group, from, op, toll);
    if (status === 'throttled') throw new Throttled('partition');
    return status === 'refused' ? undefined : readPage(value ?? '-');
  }

  /** From one group to the next, as they are when they are asked. */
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
      // Keys are never compared as texts beyond their places: nodes have them in the order of their bytes.
      const isLast = o.isReverse === true ? part.from === from : part.until === until;
      if (isLast) return { items, isCut: false };
      if (items.length >= o.itemsMax || length >= pageLengthMax) return { items, isCut: true };
      if (o.isReverse === true) until = part.from;
      else from = part.until;
    }
  }
}
