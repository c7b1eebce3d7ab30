/**
 * Reads and writes the items of tables through a region's native client, routing each request to
 * the replication group that owns its key.
 *
 * A table either has dedicated groups, or is stored in the shared groups that the region's config
 * lists. Each dedicated group owns a range of key hashes, and can split into a parent and a child.
 *
 * Invariant: In every table, all items with the same partition key are stored in one group, in key
 * order.
 */
import { ValidationError } from '../../item/validationError.ts';
import type { Owner, Owners, Range } from '../../protocol/split.ts';
import {
  hasKeyHash,
  itemGroupOf,
  configuredGroupsMax,
  keyHashLength,
  keyHashOfKey,
  rangeKey,
  tableOfKey,
  tablePrefixOf,
} from '../../storage/placement.ts';
import type { TablePartition } from '../../storage/placement.ts';
import { readRange } from '../../storage/rangeText.ts';
import { Throttled } from '../admission/admissionClient.ts';
import type { CapacityCharge } from '../admission/capacityCharge.ts';
import { decodeWrittenUnits } from '../admission/measuredUnits.ts';
import { randomName } from '../../platform/random.ts';
import { GroupGone, Unavailable } from './client.ts';
import type { Client } from './client.ts';
import { readPage } from './itemRequests.ts';
import type { ItemOp, ItemsPage } from './itemRequests.ts';
import { RouteCache } from './routeCache.ts';
import type { RouteLookup } from './routeCache.ts';
import type { Response } from './requestCodec.ts';
import { changeBytesMax, exceedsBytes, findLimitViolation } from './requestLimits.ts';

export type { TablePartition };

/** The result of a write. */
export interface ChangeResult {
  /** Whether the write was applied. */
  readonly isDone: boolean;
  /**
   * The stored item against which the write was evaluated: null if there was none, undefined if
   * unknown.
   */
  readonly seen: string | null | undefined;
  /**
   * The capacity units that the write consumed. Set only if the write had a capacity charge, was
   * applied, and did not return the item.
   */
  readonly units?: number | undefined;
}

export interface RangeRequest {
  /** Set to read across all partition keys of one group. Otherwise the range is routed by key. */
  readonly group?: number | undefined;
  readonly from: string;
  readonly until: string;
  readonly isReverse?: boolean;
  readonly isEventual: boolean;
  readonly itemsMax: number;
  readonly charge?: CapacityCharge | undefined;
}

/** Looks up routes in the metadata service: see src/services/router/router.ts. */
export interface ItemRouter {
  readonly ask: RouteLookup;
  onRouteChanged: (table: string, owner: Owner) => void;
}

/** A range read across several groups ends its page after this many characters. */
const pageLengthMax = 1 << 18;

export class ItemClient {
  /** The number of shared groups. */
  readonly groups: number;
  readonly #client: Client;
  /**
   * The routes of the tables that have dedicated groups. All other items are stored in the shared
   * groups.
   */
  readonly #routes = new RouteCache();
  #router: ItemRouter | undefined;

  constructor(client: Client, groups: number) {
    this.#client = client;
    this.groups = groups;
  }

  /**
   * Makes every request also look up its route through `router`, whose replies update the route
   * cache.
   */
  useRouter(router: ItemRouter): void {
    this.#router = router;
    router.onRouteChanged = (table, owner) => this.#routes.learnOwner(table, owner);
  }

  groupOf(key: string): number {
    const owner = this.#routes.ownerOf(tableOfKey(key), keyHashOfKey(key));
    return owner?.group ?? itemGroupOf(key, this.groups);
  }

  /** The group that permanently owns a key, or undefined if a split may move the key. */
  fixedGroupOf(key: string): number | undefined {
    return this.#routes.has(tableOfKey(key)) ? undefined : itemGroupOf(key, this.groups);
  }

  /**
   * Registers the dedicated groups of a table. `ids` lists the table's ID, then those of its
   * indexes.
   */
  registerTable(
    ids: readonly string[],
    partitions: readonly TablePartition[],
    owners?: Owners,
  ): void {
    this.#routes.registerTable(ids, partitions, owners);
  }

  forgetTable(ids: readonly string[]): void {
    this.#routes.forgetTable(ids);
  }

  /**
   * Routes the index `indexId` like the table of `key`, even if the index was not registered with
   * it.
   */
  routeIndexWithTable(indexId: string, key: string): void {
    this.#routes.registerIndex(indexId, tableOfKey(key));
  }

  hasDedicatedGroups(tableId: string): boolean {
    return this.#routes.has(tableId);
  }

  /** The cached owner of a key hash, in a table with dedicated groups. */
  ownerAt(tableId: string, keyHash: string): number {
    const owner = this.#routes.ownerOf(tableId, keyHash);
    if (owner === undefined) throw new GroupGone('the table is gone');
    return owner.group;
  }

  learn(range: Range): void {
    this.#routes.learnRange(range);
  }

  /** The groups that store a table or index, according to the cache. */
  groupsOf(tableId: string): readonly number[] {
    const groups = this.#routes.ownersOf(tableId)?.map(({ group }) => group);
    return groups ?? Array.from({ length: this.groups }, (_, i) => i + 1);
  }

  /** The key hashes at the boundaries between a table's groups, according to the cache. */
  groupBoundariesOf(tableId: string): readonly string[] {
    return (this.#routes.ownersOf(tableId) ?? []).flatMap(({ until }) => until ?? []);
  }

  /** The initial group from which `group` descends through splits. */
  rootOf(group: number): number {
    return this.#routes.rootOf(group);
  }

  /**
   * Fetches a group's key hash range and caches it. Returns undefined if the group stores no range.
   */
  async fetchRange(group: number): Promise<Range | undefined> {
    if (group <= configuredGroupsMax) return undefined;
    const text = await this.get(rangeKey, false, group);
    if (text === null) return undefined;
    const range = readRange(text);
    this.#routes.learnRange(range);
    return range;
  }

  #notifyRouter(key: string): void {
    if (this.#router !== undefined)
      this.#routes.onRequest(tableOfKey(key), keyHashOfKey(key), this.#router.ask);
  }

  /**
   * Returns the group of a key and notifies the router. This is for a request that is sent to that
   * group under a different key.
   */
  route(key: string): number {
    this.#notifyRouter(key);
    return this.groupOf(key);
  }

  /** Sends a request, and follows redirects at once if the key has moved to another group. */
  #send(group: number, key: string, op: ItemOp, charge?: CapacityCharge): Promise<Response> {
    this.#notifyRouter(key);
    const onWrongGroup = (rangeText: string): number | undefined => {
      const range = readRange(rangeText);
      const nextGroup = this.#routes.redirect(
        { place: keyHashOfKey(key), group: range.group },
        range,
      );
      const canRedirect = op.kind !== 'range' && this.#routes.has(tableOfKey(key));
      return canRedirect ? (nextGroup ?? this.groupOf(key)) : undefined;
    };
    return this.#client
      .ask(group, key, op, { moved: onWrongGroup, charge })
      .catch((error: unknown) => this.#handleFailure(group, key, error));
  }

  /**
   * Rethrows an error, but reports a missing child group as unavailable if its table still exists.
   * After a crash, the child may be missing from every node until its parent applies the split
   * again.
   */
  async #handleFailure(group: number, key: string, error: unknown): Promise<never> {
    if (!(error instanceof GroupGone)) throw error;
    const owner =
      hasKeyHash(key) && this.hasDedicatedGroups(tableOfKey(key)) ? this.groupOf(key) : group;
    const root = this.rootOf(owner);
    if (root === owner) throw error;
    await this.fetchRange(root);
    throw new Unavailable(`group ${owner} has not started yet`);
  }

  /**
   * Returns the stored text of an item, or null. Throws `Throttled` if the partition lacks
   * capacity.
   */
  async get(
    key: string,
    isEventual: boolean,
    group = this.groupOf(key),
    charge?: CapacityCharge,
  ): Promise<string | null> {
    const { status, value } = await this.#send(group, key, { kind: 'item', isEventual }, charge);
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
    charge?: CapacityCharge,
  ): Promise<ChangeResult> {
    // The write would otherwise go to a shared group, which does not know that the table was
    // deleted, and the item would stay there for ever.
    if (this.#routes.isDeleted(tableOfKey(key))) throw new GroupGone('its table is deleted');
    // A node would respond to an oversized request by closing the connection, which would fail all
    // other requests on it.
    if (exceedsBytes(change, changeBytesMax))
      throw new ValidationError('Request size exceeded the limit of a write');
    const op = { kind: 'change', token: randomName(), change } as const;
    const { status, value } = await this.#send(group, key, op, charge);
    if (status === 'throttled') throw new Throttled('partition');
    if (status === 'refused') return { isDone: false, seen: undefined };
    if (status !== 'ok') return { isDone: false, seen: value };
    // The leader recognized this request as a retry, and no longer has the item against which it
    // was evaluated.
    if (value === null) return { isDone: true, seen: undefined };
    const units = decodeWrittenUnits(value);
    return units === undefined
      ? { isDone: true, seen: value || null }
      : { isDone: true, seen: undefined, units };
  }

  /**
   * Reads one page of a range. Pass `group` for keys that have no key hash or exist in every group.
   */
  async range({ group, ...options }: RangeRequest): Promise<ItemsPage> {
    const tableId = tableOfKey(options.from);
    if (group === undefined && this.#routes.has(tableId))
      return this.#readRangeAcrossGroups(tableId, options);
    const page = await this.#readRangeInGroup(group ?? this.groupOf(options.from), options);
    if (page === undefined) throw new GroupGone(`a part of group ${group} is gone`);
    return page;
  }

  /**
   * Returns undefined if the group does not own the whole range. The route cache has then been
   * updated.
   */
  async #readRangeInGroup(
    group: number,
    options: Omit<RangeRequest, 'group'>,
  ): Promise<ItemsPage | undefined> {
    const { from, until, isReverse = false, isEventual, itemsMax, charge } = options;
    const op = { kind: 'range', until, isReverse, isEventual, itemsMax } as const;
    // A node would close the connection on an oversized request.
    const limitViolation = findLimitViolation(from, op);
    if (limitViolation !== undefined)
      throw new ValidationError(`A range read cannot have ${limitViolation}`);
    const { status, value } = await this.#send(group, from, op, charge);
    if (status === 'throttled') throw new Throttled('partition');
    return status === 'refused' ? undefined : readPage(value ?? '-');
  }

  /** Reads a range across a table's groups, looking up each next owner as it goes. */
  async #readRangeAcrossGroups(
    tableId: string,
    options: Omit<RangeRequest, 'group'>,
  ): Promise<ItemsPage> {
    const prefix = tablePrefixOf(options.from);
    const items: string[] = [];
    let { from, until } = options;
    for (let length = 0; ;) {
      const keyHash = (options.isReverse === true ? until : from).slice(prefix.length);
      const owner =
        options.isReverse === true
          ? this.#routes.ownerBefore(tableId, keyHash)
          : this.#routes.ownerOf(tableId, keyHash.slice(0, keyHashLength));
      if (owner === undefined) throw new GroupGone('the table is gone');
      const groupStart = prefix + owner.from;
      const groupEnd = owner.until === null ? until : prefix + owner.until;
      const subrange = {
        from: from > groupStart ? from : groupStart,
        until: until < groupEnd ? until : groupEnd,
      };
      const itemsMax = options.itemsMax - items.length;
      const page = await this.#readRangeInGroup(owner.group, { ...options, ...subrange, itemsMax });
      if (page === undefined) continue;
      for (const item of page.items) {
        items.push(item);
        length += item.length;
      }
      if (page.isCut) return { items, isCut: true };
      // String comparison is valid here only up to the key hashes. Nodes order the rest of a key by
      // bytes.
      const isLastGroup =
        options.isReverse === true ? subrange.from === from : subrange.until === until;
      if (isLastGroup) return { items, isCut: false };
      if (items.length >= options.itemsMax || length >= pageLengthMax)
        return { items, isCut: true };
      if (options.isReverse === true) until = subrange.from;
      else from = subrange.until;
    }
  }
}
