/**
 * The table catalog of a region, and this endpoint's cache of it. Table records are items of an
 * unnamed internal table, in one partition, sorted by name. A table with dedicated replication
 * groups has its record in the metadata group. A legacy table has its record and its items in the
 * shared groups that the region's config lists.
 *
 * Invariants:
 * - A name refers to one table at a time.
 * - A recreated table has a new ID, and sees none of its predecessor's data.
 */
import { encodeChange } from '../../item/change.ts';
import type { Change } from '../../item/change.ts';
import { Expressions } from '../../item/expressions/expressions.ts';
import type { Attributes } from '../../item/value.ts';
import { Unavailable } from '../../services/requests/client.ts';
import { partitionPrefix, tableIdLength } from '../../services/requests/keyLayout.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import { tablesId } from '../../services/metadata/metadata.ts';
import type { TableGroups } from '../../services/metadata/tableGroups.ts';
import { sleep } from '../../platform/clock.ts';
import type { Clock } from '../../platform/clock.ts';
import { internalError, resourceInUse, resourceNotFound, unavailable } from '../errors.ts';
import { LastKnownTables } from './lastKnown.ts';
import { isWitnessName, transitionalStatus, replicationIds } from './replication.ts';
import type { Table } from './table.ts';
import { decodeTable, tableText } from './tableCodec.ts';
import { nameOfTable } from './tableArn.ts';

const isLoadingItems = ({ restored, isImporting }: Table): boolean =>
  restored?.isFilling === true || isImporting === true;

/** Whether the table serves client requests. */
export const isServed = (table: Table): boolean =>
  table.status === 'ACTIVE' &&
  !isLoadingItems(table) &&
  transitionalStatus(table) === undefined &&
  !isWitnessName(table.name);

/**
 * Throws `ResourceInUseException` if the table is being created or deleted. Call this before
 * changing its settings.
 */
export function requireActive(table: Table): void {
  if (isServed(table)) return;
  const activity = [table.status, transitionalStatus(table)].includes('DELETING')
    ? 'deleted'
    : 'created';
  throw resourceInUse(
    `Attempt to change a resource which is still in use: Table is being ${activity}: ${table.name}`,
  );
}

/** The IDs under which the table stores data, starting with its own. */
const idsOf = (table: Table): readonly string[] => [
  table.id,
  ...[...(table.local ?? []), ...(table.global ?? [])].map((index) => index.id),
  ...replicationIds(table),
];

/** The key prefix of table records that were written before the metadata group existed. */
const legacyPrefix = partitionPrefix('0'.repeat(tableIdLength), '');
const metadataPrefix = partitionPrefix(tablesId, '');
/** Only a table with dedicated groups has `parts`, the list of its initial partitions. */
const keyOf = ({ name, parts }: Table): string => (parts ? metadataPrefix : legacyPrefix) + name;
/** Sorts after every table name, because names are ASCII. */
const afterNames = '\u007f';
/**
 * How long a definition is cached. It is short, because another endpoint may have deleted the
 * table.
 */
export const tableCacheTtlMs = 1_000;
/**
 * A cached definition that is in use is refreshed at this age, so that no request waits for the
 * read.
 */
const refreshAgeMs = 750;
const tablesPerPage = 100;
/**
 * How long the list of all tables is cached. Background workers poll it at most once per second.
 */
const listCacheTtlMs = 500;
const noValues: Attributes = new Map();

const encodeTable = (table: Table): Attributes =>
  new Map([
    ['id', { type: 'S', value: table.id }],
    ['status', { type: 'S', value: table.status }],
    ['table', { type: 'S', value: tableText(table) }],
  ]);

interface TablesOptions {
  readonly items: ItemClient;
  readonly clock: Clock;
  /** The wall clock. */
  readonly nowMs: () => number;
  /** If undefined, new tables use the shared groups. */
  readonly groups?: TableGroups | undefined;
}

/** The polling interval and the timeout when waiting for a table to be created. */
const creationPollMs = 20;
const creationTimeoutMs = 30_000;

interface TablesPage {
  readonly tables: readonly Table[];
  /** More tables may follow this page. */
  readonly hasMore: boolean;
}

interface CacheEntry {
  readonly table: Table;
  readonly readAtMs: number;
  readonly readAtWallMs: number;
  isRefreshing: boolean;
}

/** A read of a table record that is in flight. */
interface PendingRead {
  readonly name: string;
  /** This endpoint changed the table after the read began, so the result may be stale. */
  isInvalidated: boolean;
}

interface Lookup {
  readonly result: Promise<Table | undefined>;
  readonly startMs: number;
}

/**
 * Joins the lookup that is in flight, unless it began so long ago that its result could not be
 * cached.
 */
function coalesceLookup(
  inFlight: Map<string, Lookup>,
  { name, nowMs }: { readonly name: string; readonly nowMs: number },
  startLookup: () => Lookup['result'],
): Lookup['result'] {
  const earlier = inFlight.get(name);
  if (earlier !== undefined && nowMs - earlier.startMs < tableCacheTtlMs) return earlier.result;
  const result = startLookup().finally(() => {
    if (inFlight.get(name)?.result === result) inFlight.delete(name);
  });
  inFlight.set(name, { result, startMs: nowMs });
  return result;
}

export class Tables {
  readonly #items: ItemClient;
  readonly #clock: Clock;
  readonly #nowMs: () => number;
  readonly #groups: TableGroups | undefined;
  readonly #cache = new Map<string, CacheEntry>();
  readonly #lastKnown: LastKnownTables;
  readonly #findWhenCreatedLookups = new Map<string, Lookup>();
  readonly #findLookups = new Map<string, Lookup>();
  readonly #pendingReads = new Set<PendingRead>();
  #cachedList: { readonly tables: Promise<readonly Table[]>; readonly untilMs: number } | undefined;

  constructor({ items, clock, nowMs, groups }: TablesOptions) {
    this.#items = items;
    this.#clock = clock;
    this.#nowMs = nowMs;
    this.#groups = groups;
    this.#lastKnown = new LastKnownTables(clock, isServed);
  }

  /** The number of tables that are served from their last known definition. */
  get staleCount(): number {
    return this.#lastKnown.staleCount;
  }

  /** Reads the current definition, bypassing the cache. */
  async find(nameOrArn: string): Promise<Table | undefined> {
    const name = nameOfTable(nameOrArn);
    // The cache entry's age counts from the start of the read, because the process may pause before
    // it sees the result.
    const [readAtMs, readAtWallMs] = [this.#clock.nowMs(), this.#nowMs()];
    const pendingRead = { name, isInvalidated: false };
    this.#pendingReads.add(pendingRead);
    try {
      const readSequence = this.#lastKnown.beginRead();
      const stored = await this.#readRecord(name);
      const table = stored && (await this.#activateIfReady(stored));
      this.#lastKnown.set(name, table, readSequence);
      const mayBeStale = pendingRead.isInvalidated && table === stored;
      if (table === undefined) this.#cache.delete(name);
      else if (table.status !== 'CREATING' && !isLoadingItems(table) && !mayBeStale)
        this.#cache.set(name, { table, readAtMs, readAtWallMs, isRefreshing: false });
      return table;
    } finally {
      this.#pendingReads.delete(pendingRead);
    }
  }

  async #recordPrefixes(): Promise<readonly string[]> {
    return (await this.#groups?.isReady()) === true
      ? [metadataPrefix, legacyPrefix]
      : [legacyPrefix];
  }

  async #readRecord(name: string): Promise<Table | undefined> {
    // Read sequentially, so that a table with dedicated groups does not depend on a shared group.
    for (const prefix of await this.#recordPrefixes()) {
      const text = await this.#items.get(prefix + name, false);
      if (text !== null) return decodeTable(text);
    }
    return undefined;
  }

  async #ensureGroups({ id, name, parts }: Table): Promise<Table['parts']> {
    const isDeleted = async (): Promise<boolean> => {
      const current = await this.#readRecord(name);
      return current?.id !== id || current.status === 'DELETING';
    };
    return parts && this.#groups?.ensureGroups(id, parts, isDeleted);
  }

  /** The first endpoint to see that a new table's groups exist marks the table `ACTIVE`. */
  async #activateIfReady(table: Table): Promise<Table> {
    if (table.status !== 'CREATING') return this.#registerRouting(table);
    const parts = await this.#ensureGroups(table);
    if (parts === undefined) return table;
    const after: Table = { ...table, status: 'ACTIVE', parts };
    await this.#replace(table, after);
    return this.#registerRouting(after);
  }

  #registerRouting(table: Table): Table {
    const { parts, owners, status } = table;
    // The initial groups are known once they are created, and do not change afterward.
    if (parts !== undefined && status !== 'CREATING')
      this.#items.registerTable(idsOf(table), parts, owners);
    return table;
  }

  /** Like `find`, but waits for a table that is being created. */
  async findWhenCreated(name: string): Promise<Table | undefined> {
    const untilMs = this.#clock.nowMs() + creationTimeoutMs;
    for (;;) {
      const table = await this.find(name);
      if (table?.status !== 'CREATING' || this.#clock.nowMs() > untilMs) return table;
      await sleep(this.#clock, creationPollMs);
    }
  }

  /** Like `findWhenCreated`, but falls back on the last known definition if the record is unreadable. */
  findOrLastKnown(name: string): Promise<Table | undefined> {
    return this.#lastKnown.readOrLastKnown(name, () => this.findWhenCreated(name));
  }

  /**
   * Concurrent callers share one lookup, so an endpoint with a cold cache reads each table once.
   */
  #findWhenCreatedCoalesced(name: string): Promise<Table | undefined> {
    return coalesceLookup(this.#findWhenCreatedLookups, { name, nowMs: this.#clock.nowMs() }, () =>
      this.findWhenCreated(name),
    );
  }

  /** Returns the cached definition, or undefined if there is none or it has expired. */
  cached(name: string): Table | undefined {
    const cached = this.#cache.get(name);
    if (cached === undefined) return undefined;
    // Use both clocks: the wall clock can be set back, and the monotonic clock stops while the
    // machine sleeps.
    const ageMs = Math.max(
      this.#clock.nowMs() - cached.readAtMs,
      this.#nowMs() - cached.readAtWallMs,
    );
    if (ageMs >= tableCacheTtlMs) return undefined;
    if (ageMs >= refreshAgeMs && !cached.isRefreshing) {
      cached.isRefreshing = true;
      // If the refresh fails, the entry expires, and the next request reads again and reports the
      // error.
      this.#findCoalesced(name).catch(() => undefined);
    }
    return cached.table;
  }

  #findCoalesced(name: string): Promise<Table | undefined> {
    return coalesceLookup(this.#findLookups, { name, nowMs: this.#clock.nowMs() }, () =>
      this.find(name),
    );
  }

  /** Returns the cached or freshly read definition, whatever the table's status is. */
  async findCached(name: string): Promise<Table | undefined> {
    return (
      this.cached(name) ?? this.#lastKnown.readOrLastKnown(name, () => this.#findCoalesced(name))
    );
  }

  /** Whether a table of this name existed at the last lookup. */
  isKnown(name: string): boolean {
    return (
      (this.#cache.has(name) || this.#lastKnown.staleDefinition(name) !== undefined) &&
      !isWitnessName(name)
    );
  }

  /**
   * Returns a possibly cached definition for item operations. Throws `ResourceNotFoundException`
   * unless the table serves requests.
   */
  async get(nameOrArn: string): Promise<Table> {
    const name = nameOfTable(nameOrArn);
    const cached = this.cached(name);
    if (cached !== undefined && isServed(cached)) return cached;
    const table = await this.#lastKnown.readOrLastKnown(name, () =>
      this.#findWhenCreatedCoalesced(name),
    );
    if (table === undefined || !isServed(table)) throw resourceNotFound();
    return table;
  }

  /**
   * Returns the table with this ID, from the cache unless `bypassesCache` is set. Returns undefined if it
   * is permanently deleted.
   */
  async findById(name: string, id: string, bypassesCache: boolean): Promise<Table | undefined> {
    const cached = bypassesCache
      ? undefined
      : (this.#lastKnown.staleDefinition(name) ?? this.#cache.get(name)?.table);
    const table = cached?.id === id ? cached : await this.find(name);
    return table?.id === id && table.status === 'ACTIVE' ? table : undefined;
  }

  /**
   * Rereads a table after a group rejected a write that was prepared for an older table version.
   * Throws if the table was deleted.
   */
  async reloadAfterFence({ name, id, version = 0 }: Table): Promise<Table> {
    const table = await this.find(name);
    if (table?.id !== id || !isServed(table)) throw resourceNotFound();
    if ((table.version ?? 0) <= version) throw internalError();
    return table;
  }

  /**
   * Conditionally writes or deletes a table record, and invalidates the cache. For a put, `table`
   * is the new definition.
   */
  async #writeRecord(table: Table, condition: string, change: Change): Promise<boolean> {
    const expressions = new Expressions(new Map([['#table', 'table']]), change.values);
    const conditionalChange = {
      ...change,
      condition: expressions.condition('ConditionExpression', condition),
    };
    const { isDone: isApplied } = await this.#items.change(
      keyOf(table),
      encodeChange(conditionalChange),
    );
    const after = change.kind === 'put' ? table : undefined;
    if (isApplied) this.#lastKnown.set(table.name, after, this.#lastKnown.beginRead());
    this.#cache.delete(table.name);
    this.#findWhenCreatedLookups.delete(table.name);
    this.#findLookups.delete(table.name);
    for (const each of this.#pendingReads) if (each.name === table.name) each.isInvalidated = true;
    return isApplied;
  }

  /** Returns false if the name is taken. */
  async create(definition: Table): Promise<boolean> {
    const table = await this.#withPartitions(definition);
    const change = { kind: 'put', item: encodeTable(table), values: noValues } as const;
    if (!(await this.#writeRecord(table, 'attribute_not_exists(id)', change))) return false;
    await this.#ensureGroups(table);
    return true;
  }

  /** Assigns dedicated partitions, unless a legacy table has this name. */
  async #withPartitions(table: Table): Promise<Table> {
    if (this.#groups === undefined) return table;
    const untilMs = this.#clock.nowMs() + creationTimeoutMs;
    while (!(await this.#groups.isReady())) {
      if (this.#clock.nowMs() > untilMs) throw unavailable();
      await sleep(this.#clock, creationPollMs);
    }
    if ((await this.#items.get(legacyPrefix + table.name, false)) !== null) return table;
    return {
      ...table,
      status: 'CREATING',
      parts: this.#groups.initialPartitionsFor(table.throughput),
    };
  }

  /**
   * Applies `change` with compare-and-swap, and retries after a concurrent update. Returns the
   * updated table, or undefined if it does not exist.
   */
  async update(name: string, change: (table: Table) => Table): Promise<Table | undefined> {
    for (;;) {
      const before = await this.findWhenCreated(name);
      if (before === undefined) return undefined;
      const after = change(before);
      if (after === before) return before;
      if (await this.#replace(before, after)) return this.#registerRouting(after);
    }
  }

  #replace(before: Table, after: Table): Promise<boolean> {
    const values: Attributes = new Map([[':before', { type: 'S', value: tableText(before) }]]);
    const put = { kind: 'put', item: encodeTable(after), values } as const;
    return this.#writeRecord(after, '#table = :before', put);
  }

  /** Deletes the table's record, which frees its name. */
  async finishDeletion(table: Table): Promise<void> {
    const values: Attributes = new Map([[':id', { type: 'S', value: table.id }]]);
    await this.#writeRecord(table, 'id = :id', { kind: 'delete', values });
    this.#items.forgetTable(idsOf(table));
  }

  /**
   * Returns a briefly cached list of all tables, which the background workers share. Legacy tables
   * are omitted while the shared group that lists them is unavailable, because the other tables do
   * not depend on it.
   */
  all(): Promise<readonly Table[]> {
    const nowMs = this.#clock.nowMs();
    if (this.#cachedList === undefined || nowMs >= this.#cachedList.untilMs)
      this.#cachedList = { untilMs: nowMs + listCacheTtlMs, tables: this.#readAvailable() };
    return this.#cachedList.tables;
  }

  async #readAvailable(): Promise<readonly Table[]> {
    const prefixes = await this.#recordPrefixes();
    try {
      return await this.#readAllUnder(prefixes);
    } catch (error) {
      if (!(error instanceof Unavailable && prefixes.includes(metadataPrefix))) throw error;
      return this.#readAllUnder([metadataPrefix]);
    }
  }

  /** Reads all tables, bypassing the cache. */
  async readAll(): Promise<readonly Table[]> {
    return this.#readAllUnder(await this.#recordPrefixes());
  }

  async #readAllUnder(prefixes: readonly string[]): Promise<readonly Table[]> {
    const readSequence = this.#lastKnown.beginRead();
    const tables: Table[] = [];
    for (let hasMore = true; hasMore;) {
      const page = await this.#listUnder(prefixes, tables.at(-1)?.name ?? '', tablesPerPage);
      tables.push(...page.tables);
      hasMore = page.hasMore;
    }
    // The workers list all tables every second, which keeps even unused definitions current.
    this.#lastKnown.setAll(tables, readSequence, ({ parts }) =>
      prefixes.includes(parts ? metadataPrefix : legacyPrefix),
    );
    return tables;
  }

  /** Lists the tables whose names follow `after`, in name order. */
  async list(after: string, max: number): Promise<TablesPage> {
    return this.#listUnder(await this.#recordPrefixes(), after, max);
  }

  async #listUnder(prefixes: readonly string[], after: string, max: number): Promise<TablesPage> {
    const pages = await Promise.all(
      prefixes.map((prefix) => {
        const from = after === '' ? prefix : `${prefix}${after}\u0000`;
        const range = { from, until: prefix + afterNames, isEventual: false, itemsMax: max };
        return this.#items.range(range);
      }),
    );
    const decodedPages = pages.map(({ items, isCut: hasMore }) => ({
      tables: items.map(decodeTable),
      hasMore,
    }));
    // Drop names beyond the end of a truncated page, because unread tables may precede them.
    const truncatedPageEnds = decodedPages.flatMap(({ tables, hasMore }) =>
      hasMore ? tables.at(-1)!.name : [],
    );
    const found = decodedPages
      .flatMap(({ tables }) => tables)
      .filter(({ name }) => truncatedPageEnds.every((end) => name <= end))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    const tables = found.slice(0, max).map((table) => this.#registerRouting(table));
    return { tables, hasMore: truncatedPageEnds.length > 0 || found.length > max };
  }
}
