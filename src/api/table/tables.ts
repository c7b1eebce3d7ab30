/**
 * The table catalog of a region, and this endpoint's cache of it. Table records are items of an
 * unnamed internal table, in one partition, sorted by name. A table with dedicated groups has its
 * record in the metadata group. A legacy table has its record and its items in the shared groups
 * that the region's config lists.
 *
 * Invariants:
 * - A name refers to one table at a time.
 * - A recreated table has a new ID, and sees none of its predecessor's data.
 */
import { changeText } from '../../item/change.ts';
import type { Change } from '../../item/change.ts';
import { Expressions } from '../../item/expressions/expressions.ts';
import type { Attributes } from '../../item/value.ts';
import { Unavailable } from '../../services/requests/client.ts';
import { partitionPrefix, tableIdLength } from '../../services/requests/keyLayout.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import { tablesId } from '../../services/metadata/metadata.ts';
import { tableIn } from '../../services/metadata/tableRecords.ts';
import type { TableGroups } from '../../services/metadata/tableGroups.ts';
import { sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';
import { internal, inUse, notThere, unavailable } from '../errors.ts';
import { LastKnownTables } from './lastKnown.ts';
import { isOfWitness, passingStatus, replicationIds } from './replication.ts';
import type { Table } from './table.ts';
import { nameOfTable } from './tableArn.ts';

const isFilling = ({ restored, isImporting }: Table): boolean =>
  restored?.isFilling === true || isImporting === true;

export const isServed = (table: Table): boolean =>
  table.status === 'ACTIVE' &&
  !isFilling(table) &&
  passingStatus(table) === undefined &&
  !isOfWitness(table.name);

/**
 * Throws `ResourceInUseException` if the table is being created or deleted. Call this before
 * changing its settings.
 */
export function refuseDeleted(table: Table): void {
  if (isServed(table)) return;
  const what = [table.status, passingStatus(table)].includes('DELETING') ? 'deleted' : 'created';
  throw inUse(
    `Attempt to change a resource which is still in use: Table is being ${what}: ${table.name}`,
  );
}

/** The IDs under which the table stores data, starting with its own. */
const idsOf = (table: Table): readonly string[] => [
  table.id,
  ...[...(table.local ?? []), ...(table.global ?? [])].map((index) => index.id),
  ...replicationIds(table),
];

/** The key prefix of table records that were written before the metadata group existed. */
const ofOlder = partitionPrefix('0'.repeat(tableIdLength), '');
const ofTables = partitionPrefix(tablesId, '');
const keyOf = ({ name, parts }: Table): string => (parts ? ofTables : ofOlder) + name;
/** Sorts after every table name, because names are ASCII. */
const afterNames = '\u007f';
/**
 * How long a definition is cached. It is short, because another endpoint may have deleted the
 * table.
 */
export const knownMs = 1_000;
/**
 * A cached definition that is in use is refreshed at this age, so that no request waits for the
 * read.
 */
const renewedMs = 750;
const tablesAtOnce = 100;
/**
 * How long the list of all tables is cached. Background workers poll it at most once per second.
 */
const seenMs = 500;
const none: Attributes = new Map();

const written = (table: Table): Attributes =>
  new Map([
    ['id', { type: 'S', value: table.id }],
    ['status', { type: 'S', value: table.status }],
    ['table', { type: 'S', value: JSON.stringify(table) }],
  ]);

const read = (text: string): Table => tableIn(text);

interface TablesOptions {
  readonly items: ItemClient;
  readonly clock: Clock;
  /** The wall clock. */
  readonly nowMs: () => number;
  /** If undefined, new tables use the shared groups. */
  readonly groups?: TableGroups | undefined;
}

/** The polling interval and the timeout when waiting for a table to be created. */
const makingMs = 20;
const makingMsMax = 30_000;

interface TablesPage {
  readonly tables: readonly Table[];
  readonly isCut: boolean;
}

interface Known {
  readonly table: Table;
  readonly readAtMs: number;
  readonly readAtWallMs: number;
  isRefreshing: boolean;
}

/** A read of a table record that is in flight. */
interface Question {
  readonly name: string;
  /** This endpoint changed the table after the read began, so the result may be stale. */
  isInvalidated: boolean;
}

interface Lookup {
  readonly found: Promise<Table | undefined>;
  readonly startMs: number;
}

/**
 * Joins the lookup that is in flight, unless it began so long ago that its result could not be
 * cached.
 */
function once(
  underWay: Map<string, Lookup>,
  { name, nowMs }: { readonly name: string; readonly nowMs: number },
  begin: () => Lookup['found'],
): Lookup['found'] {
  const earlier = underWay.get(name);
  if (earlier !== undefined && nowMs - earlier.startMs < knownMs) return earlier.found;
  const found = begin().finally(() => {
    if (underWay.get(name)?.found === found) underWay.delete(name);
  });
  underWay.set(name, { found, startMs: nowMs });
  return found;
}

export class Tables {
  readonly #items: ItemClient;
  readonly #clock: Clock;
  readonly #nowMs: () => number;
  readonly #groups: TableGroups | undefined;
  readonly #known = new Map<string, Known>();
  readonly #last: LastKnownTables;
  readonly #finding = new Map<string, Lookup>();
  readonly #looking = new Map<string, Lookup>();
  readonly #questions = new Set<Question>();
  #seen: { readonly tables: Promise<readonly Table[]>; readonly untilMs: number } | undefined;

  constructor({ items, clock, nowMs, groups }: TablesOptions) {
    this.#items = items;
    this.#clock = clock;
    this.#nowMs = nowMs;
    this.#groups = groups;
    this.#last = new LastKnownTables(clock, isServed);
  }

  /** The number of tables that are served from their last known definition. */
  get staleCount(): number {
    return this.#last.staleCount;
  }

  /** Reads the current definition, bypassing the cache. */
  async find(nameOrArn: string): Promise<Table | undefined> {
    const name = nameOfTable(nameOrArn);
    // The cache entry's age counts from the start of the read, because the process may pause before
    // it sees the result.
    const [readAtMs, readAtWallMs] = [this.#clock.nowMs(), this.#nowMs()];
    const question = { name, isInvalidated: false };
    this.#questions.add(question);
    try {
      const order = this.#last.beginRead();
      const stored = await this.#stored(name);
      const table = stored && (await this.#made(stored));
      this.#last.set(name, table, order);
      const isOld = question.isInvalidated && table === stored;
      if (table === undefined) this.#known.delete(name);
      else if (table.status !== 'CREATING' && !isFilling(table) && !isOld)
        this.#known.set(name, { table, readAtMs, readAtWallMs, isRefreshing: false });
      return table;
    } finally {
      this.#questions.delete(question);
    }
  }

  async #places(): Promise<readonly string[]> {
    return (await this.#groups?.isReady()) === true ? [ofTables, ofOlder] : [ofOlder];
  }

  async #stored(name: string): Promise<Table | undefined> {
    // Read sequentially, so that a table with dedicated groups does not depend on a shared group.
    for (const place of await this.#places()) {
      const text = await this.#items.get(place + name, false);
      if (text !== null) return read(text);
    }
    return undefined;
  }

  async #groupsOf({ id, name, parts }: Table): Promise<Table['parts']> {
    const isGone = async (): Promise<boolean> => {
      const now = await this.#stored(name);
      return now?.id !== id || now.status === 'DELETING';
    };
    return parts && this.#groups?.made(id, parts, isGone);
  }

  /** The first endpoint to see that a new table's groups exist marks the table `ACTIVE`. */
  async #made(table: Table): Promise<Table> {
    if (table.status !== 'CREATING') return this.#place(table);
    const parts = await this.#groupsOf(table);
    if (parts === undefined) return table;
    const after: Table = { ...table, status: 'ACTIVE', parts };
    await this.#replace(table, after);
    return this.#place(after);
  }

  #place(table: Table): Table {
    const { parts, owners, status } = table;
    // The initial groups are known once they are created, and do not change afterward.
    if (parts !== undefined && status !== 'CREATING')
      this.#items.place(idsOf(table), parts, owners);
    return table;
  }

  /** Like `find`, but waits for a table that is being created. */
  async findMade(name: string): Promise<Table | undefined> {
    const untilMs = this.#clock.nowMs() + makingMsMax;
    for (;;) {
      const table = await this.find(name);
      if (table?.status !== 'CREATING' || this.#clock.nowMs() > untilMs) return table;
      await sleep(this.#clock, makingMs);
    }
  }

  /** Like `findMade`, but falls back on the last known definition if the record is unreadable. */
  findOrLast(name: string): Promise<Table | undefined> {
    return this.#last.orLast(name, () => this.findMade(name));
  }

  /**
   * Concurrent callers share one lookup, so an endpoint with a cold cache reads each table once.
   */
  #findOnce(name: string): Promise<Table | undefined> {
    return once(this.#finding, { name, nowMs: this.#clock.nowMs() }, () => this.findMade(name));
  }

  /** Returns the cached definition, or undefined if there is none or it has expired. */
  known(name: string): Table | undefined {
    const known = this.#known.get(name);
    if (known === undefined) return undefined;
    // Use both clocks: the wall clock can be set back, and the monotonic clock stops while the
    // machine sleeps.
    const ageMs = Math.max(this.#clock.nowMs() - known.readAtMs, this.#nowMs() - known.readAtWallMs);
    if (ageMs >= knownMs) return undefined;
    if (ageMs >= renewedMs && !known.isRefreshing) {
      known.isRefreshing = true;
      // If the refresh fails, the entry expires, and the next request reads again and reports the
      // error.
      this.#lookOnce(name).catch(() => undefined);
    }
    return known.table;
  }

  #lookOnce(name: string): Promise<Table | undefined> {
    return once(this.#looking, { name, nowMs: this.#clock.nowMs() }, () => this.find(name));
  }

  /** Returns the cached or freshly read definition, whatever the table's status is. */
  async lately(name: string): Promise<Table | undefined> {
    return this.known(name) ?? this.#last.orLast(name, () => this.#lookOnce(name));
  }

  /** Whether a table of this name existed at the last lookup. */
  isKnown(name: string): boolean {
    return (this.#known.has(name) || this.#last.stale(name) !== undefined) && !isOfWitness(name);
  }

  /**
   * Returns a possibly cached definition for item operations. Throws `ResourceNotFoundException`
   * unless the table serves requests.
   */
  async get(nameOrArn: string): Promise<Table> {
    const name = nameOfTable(nameOrArn);
    const known = this.known(name);
    if (known !== undefined && isServed(known)) return known;
    const table = await this.#last.orLast(name, () => this.#findOnce(name));
    if (table === undefined || !isServed(table)) throw notThere();
    return table;
  }

  /**
   * Returns the table with this ID, from the cache unless `isStale`. Undefined means that it is
   * permanently deleted.
   */
  async withId(name: string, id: string, isStale: boolean): Promise<Table | undefined> {
    const known = isStale ? undefined : (this.#last.stale(name) ?? this.#known.get(name)?.table);
    const table = known?.id === id ? known : await this.find(name);
    return table?.id === id && table.status === 'ACTIVE' ? table : undefined;
  }

  /** Rereads a table after a fence rejected a write. Throws if the table was deleted. */
  async newer({ name, id, version = 0 }: Table): Promise<Table> {
    const table = await this.find(name);
    if (table?.id !== id || !isServed(table)) throw notThere();
    if ((table.version ?? 0) <= version) throw internal();
    return table;
  }

  /**
   * Conditionally writes or deletes a table record, and invalidates the cache. For a put, `table`
   * is the new definition.
   */
  async #change(table: Table, condition: string, change: Change): Promise<boolean> {
    const expressions = new Expressions(new Map([['#table', 'table']]), change.values);
    const tested = {
      ...change,
      condition: expressions.condition('ConditionExpression', condition),
    };
    const { isDone } = await this.#items.change(keyOf(table), changeText(tested));
    const after = change.kind === 'put' ? table : undefined;
    if (isDone) this.#last.set(table.name, after, this.#last.beginRead());
    this.#known.delete(table.name);
    this.#finding.delete(table.name);
    this.#looking.delete(table.name);
    for (const each of this.#questions) if (each.name === table.name) each.isInvalidated = true;
    return isDone;
  }

  /** Returns false if the name is taken. */
  async create(asked: Table): Promise<boolean> {
    const table = await this.#withParts(asked);
    const change = { kind: 'put', item: written(table), values: none } as const;
    if (!(await this.#change(table, 'attribute_not_exists(id)', change))) return false;
    await this.#groupsOf(table);
    return true;
  }

  /** Assigns dedicated partitions, unless a legacy table has this name. */
  async #withParts(table: Table): Promise<Table> {
    if (this.#groups === undefined) return table;
    const untilMs = this.#clock.nowMs() + makingMsMax;
    while (!(await this.#groups.isReady())) {
      if (this.#clock.nowMs() > untilMs) throw unavailable();
      await sleep(this.#clock, makingMs);
    }
    if ((await this.#items.get(ofOlder + table.name, false)) !== null) return table;
    return { ...table, status: 'CREATING', parts: this.#groups.partsFor(table.throughput) };
  }

  /**
   * Applies `change` with compare-and-swap, and retries after a concurrent update. Returns the
   * updated table, or undefined if it does not exist.
   */
  async update(name: string, change: (table: Table) => Table): Promise<Table | undefined> {
    for (;;) {
      const before = await this.findMade(name);
      if (before === undefined) return undefined;
      const after = change(before);
      if (after === before) return before;
      if (await this.#replace(before, after)) return this.#place(after);
    }
  }

  #replace(before: Table, after: Table): Promise<boolean> {
    const values: Attributes = new Map([[':before', { type: 'S', value: JSON.stringify(before) }]]);
    const put = { kind: 'put', item: written(after), values } as const;
    return this.#change(after, '#table = :before', put);
  }

  /** Deletes the table's record, which frees its name. */
  async endDeletion(table: Table): Promise<void> {
    const values: Attributes = new Map([[':id', { type: 'S', value: table.id }]]);
    await this.#change(table, 'id = :id', { kind: 'delete', values });
    this.#items.forget(idsOf(table));
  }

  /**
   * Returns a briefly cached list of all tables, which the background workers share. Legacy tables
   * are omitted while the shared group that lists them is unavailable, because the other tables do
   * not depend on it.
   */
  all(): Promise<readonly Table[]> {
    const nowMs = this.#clock.nowMs();
    if (this.#seen === undefined || nowMs >= this.#seen.untilMs)
      this.#seen = { untilMs: nowMs + seenMs, tables: this.#readThere() };
    return this.#seen.tables;
  }

  async #readThere(): Promise<readonly Table[]> {
    const places = await this.#places();
    try {
      return await this.#readIn(places);
    } catch (error) {
      if (!(error instanceof Unavailable && places.includes(ofTables))) throw error;
      return this.#readIn([ofTables]);
    }
  }

  /** Reads all tables, bypassing the cache. */
  async readAll(): Promise<readonly Table[]> {
    return this.#readIn(await this.#places());
  }

  async #readIn(places: readonly string[]): Promise<readonly Table[]> {
    const order = this.#last.beginRead();
    const tables: Table[] = [];
    for (let isCut = true; isCut;) {
      const page = await this.#listIn(places, tables.at(-1)?.name ?? '', tablesAtOnce);
      tables.push(...page.tables);
      isCut = page.isCut;
    }
    // The workers list all tables every second, which keeps even unused definitions current.
    this.#last.setAll(tables, order, ({ parts }) => places.includes(parts ? ofTables : ofOlder));
    return tables;
  }

  /** Lists the tables whose names follow `after`, in name order. */
  async list(after: string, max: number): Promise<TablesPage> {
    return this.#listIn(await this.#places(), after, max);
  }

  async #listIn(places: readonly string[], after: string, max: number): Promise<TablesPage> {
    const pages = await Promise.all(
      places.map((place) => {
        const from = after === '' ? place : `${place}${after}\u0000`;
        const range = { from, until: place + afterNames, isEventual: false, itemsMax: max };
        return this.#items.range(range);
      }),
    );
    const all = pages.map(({ items, isCut }) => ({ tables: items.map(read), isCut }));
    // Drop names beyond the end of a truncated page, because unread tables may precede them.
    const ends = all.flatMap(({ tables, isCut }) => (isCut ? tables.at(-1)!.name : []));
    const found = all
      .flatMap(({ tables }) => tables)
      .filter(({ name }) => ends.every((end) => name <= end))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    const tables = found.slice(0, max).map((table) => this.#place(table));
    return { tables, isCut: ends.length > 0 || found.length > max };
  }
}
