/**
 * The tables of a region: items of a table that has no name, in one partition, in the order of their
 * names. Those that have groups for themselves stand with the metadata; older ones, and their items, in the
 * groups of the config. What must hold: a name stands for one table at a time; a table that was made anew is another
 * one, with an id of its own, and meets nothing of the one before.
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

/** For what changes a table itself. */
export function refuseDeleted(table: Table): void {
  if (isServed(table)) return;
  const what = [table.status, passingStatus(table)].includes('DELETING') ? 'deleted' : 'created';
  throw inUse(
    `Attempt to change a resource which is still in use: Table is being ${what}: ${table.name}`,
  );
}

/** Its own first. */
const idsOf = (table: Table): readonly string[] => [
  table.id,
  ...[...(table.local ?? []), ...(table.global ?? [])].map((index) => index.id),
  ...replicationIds(table),
];

/** Before there was a group for metadata. */
const ofOlder = partitionPrefix('0'.repeat(tableIdLength), '');
const ofTables = partitionPrefix(tablesId, '');
const keyOf = ({ name, parts }: Table): string => (parts ? ofTables : ofOlder) + name;
/** Names are ASCII. */
const afterNames = '\u007f';
/** So long a table is taken for what it was: another endpoint may have deleted it. */
export const knownMs = 1_000;
/** One that is in use is asked for again at this age, so that no request waits for the answer. */
const renewedMs = 750;
const tablesAtOnce = 100;
/** Whoever looks at all tables does so every second or less often. */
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
  /** Of the wall clock. */
  readonly nowMs: () => number;
  /** Undefined: new tables stand in the groups of the config. */
  readonly groups?: TableGroups | undefined;
}

/** A table that is being made is looked at so often by who waits for it, and so long. */
const makingMs = 20;
const makingMsMax = 30_000;

interface TablesPage {
  readonly tables: readonly Table[];
  readonly isCut: boolean;
}

interface Known {
  readonly table: Table;
  readonly askedMs: number;
  readonly askedWallMs: number;
  isRenewed: boolean;
}

/** A question for a table that is under way. */
interface Question {
  readonly name: string;
  /** This endpoint has changed the table since: the answer may be of before. */
  isOvertaken: boolean;
}

interface Lookup {
  readonly found: Promise<Table | undefined>;
  readonly beganMs: number;
}

/** Joins the one that is under way, unless its answer would be too old to be known by. */
function once(
  underWay: Map<string, Lookup>,
  { name, nowMs }: { readonly name: string; readonly nowMs: number },
  begin: () => Lookup['found'],
): Lookup['found'] {
  const earlier = underWay.get(name);
  if (earlier !== undefined && nowMs - earlier.beganMs < knownMs) return earlier.found;
  const found = begin().finally(() => {
    if (underWay.get(name)?.found === found) underWay.delete(name);
  });
  underWay.set(name, { found, beganMs: nowMs });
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

  /** As it is now. */
  async find(nameOrArn: string): Promise<Table | undefined> {
    const name = nameOfTable(nameOrArn);
    // From when it was asked: the endpoint may be held up before it sees the answer.
    const [askedMs, askedWallMs] = [this.#clock.nowMs(), this.#nowMs()];
    const question = { name, isOvertaken: false };
    this.#questions.add(question);
    try {
      const order = this.#last.beginRead();
      const stored = await this.#stored(name);
      const table = stored && (await this.#made(stored));
      this.#last.set(name, table, order);
      const isOld = question.isOvertaken && table === stored;
      if (table === undefined) this.#known.delete(name);
      else if (table.status !== 'CREATING' && !isFilling(table) && !isOld)
        this.#known.set(name, { table, askedMs, askedWallMs, isRenewed: false });
      return table;
    } finally {
      this.#questions.delete(question);
    }
  }

  async #places(): Promise<readonly string[]> {
    return (await this.#groups?.isReady()) === true ? [ofTables, ofOlder] : [ofOlder];
  }

  async #stored(name: string): Promise<Table | undefined> {
    // One after the other: a table with groups of its own then needs no group of the config.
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

  /** Whoever sees first that its groups are made writes that down. */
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
    // Its groups are known once they are made, and then for good.
    if (parts !== undefined && status !== 'CREATING')
      this.#items.place(idsOf(table), parts, owners);
    return table;
  }

  /** Waits for a table that is being made. */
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

  /** All who come meanwhile wait for the same answer: an endpoint that begins asks once for each table. */
  #findOnce(name: string): Promise<Table | undefined> {
    return once(this.#finding, { name, nowMs: this.#clock.nowMs() }, () => this.findMade(name));
  }

  /** As it was lately; undefined: that is not known without asking. */
  known(name: string): Table | undefined {
    const known = this.#known.get(name);
    if (known === undefined) return undefined;
    // The wall clock may be set back, and the other one stands still while a machine sleeps.
    const ageMs = Math.max(this.#clock.nowMs() - known.askedMs, this.#nowMs() - known.askedWallMs);
    if (ageMs >= knownMs) return undefined;
    if (ageMs >= renewedMs && !known.isRenewed) {
      known.isRenewed = true;
      // Where it fails the record runs out, and whoever then asks is told why.
      this.#lookOnce(name).catch(() => undefined);
    }
    return known.table;
  }

  #lookOnce(name: string): Promise<Table | undefined> {
    return once(this.#looking, { name, nowMs: this.#clock.nowMs() }, () => this.find(name));
  }

  /** As it was lately, whatever is being done to it. */
  async lately(name: string): Promise<Table | undefined> {
    return this.known(name) ?? this.#last.orLast(name, () => this.#lookOnce(name));
  }

  /** Whether there was one of that name when it was last looked for. */
  isKnown(name: string): boolean {
    return (this.#known.has(name) || this.#last.stale(name) !== undefined) && !isOfWitness(name);
  }

  /** For its items: as it was lately. Throws `ResourceNotFoundException`. */
  async get(nameOrArn: string): Promise<Table> {
    const name = nameOfTable(nameOrArn);
    const known = this.known(name);
    if (known !== undefined && isServed(known)) return known;
    const table = await this.#last.orLast(name, () => this.#findOnce(name));
    if (table === undefined || !isServed(table)) throw notThere();
    return table;
  }

  /** The one of an id, as it was lately unless `isStale`; undefined: it is gone for good. */
  async withId(name: string, id: string, isStale: boolean): Promise<Table | undefined> {
    const known = isStale ? undefined : (this.#last.stale(name) ?? this.#known.get(name)?.table);
    const table = known?.id === id ? known : await this.find(name);
    return table?.id === id && table.status === 'ACTIVE' ? table : undefined;
  }

  /** A write was not taken since the table has changed: what it is now. Throws where it is gone. */
  async newer({ name, id, version = 0 }: Table): Promise<Table> {
    const table = await this.find(name);
    if (table?.id !== id || !isServed(table)) throw notThere();
    if ((table.version ?? 0) <= version) throw internal();
    return table;
  }

  /** `table`: as it is after a put. */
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
    for (const each of this.#questions) if (each.name === table.name) each.isOvertaken = true;
    return isDone;
  }

  /** False: there is one of that name. */
  async create(asked: Table): Promise<boolean> {
    const table = await this.#withParts(asked);
    const change = { kind: 'put', item: written(table), values: none } as const;
    if (!(await this.#change(table, 'attribute_not_exists(id)', change))) return false;
    await this.#groupsOf(table);
    return true;
  }

  /** Of a name that no older table has. */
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
   * Gives the table as `change` made it of what it was: whoever else changed it meanwhile is not
   * overwritten. Undefined: there is none.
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

  /** Its name is free again. */
  async endDeletion(table: Table): Promise<void> {
    const values: Attributes = new Map([[':id', { type: 'S', value: table.id }]]);
    await this.#change(table, 'id = :id', { kind: 'delete', values });
    this.#items.forget(idsOf(table));
  }

  /**
   * As they were a moment ago: all that goes on beside requests looks at them together. Older tables are left out
   * while the group of the config is away that lists them: the others do not need it.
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

  /** As they are now. */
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

  /** In the order of their names, those after `after`. */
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
    // What comes after the end of a page that was cut is not known yet.
    const ends = all.flatMap(({ tables, isCut }) => (isCut ? tables.at(-1)!.name : []));
    const found = all
      .flatMap(({ tables }) => tables)
      .filter(({ name }) => ends.every((end) => name <= end))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    const tables = found.slice(0, max).map((table) => this.#place(table));
    return { tables, isCut: ends.length > 0 || found.length > max };
  }
}
