/**
 * What Query and Scan read: a table, or one of its indexes. What must hold: an item has one place
 * there, which follows from its keys alone, so that a reader can go on from any.
 */
import { attributesIn } from '../../item/expressions/attributesIn.ts';
import { emptyKey } from '../../item/indexChecks.ts';
import {
  afterEnded,
  ended,
  escaped,
  indexedValues,
  keysOf,
  partitionKeysOf,
  partitionText,
  sortKeysOf,
} from '../../item/indexes.ts';
import type { KeyNames } from '../../item/expressions/keyCondition.ts';
import { endOfBeginning } from '../../item/keyText.ts';
import type { KeyValue } from '../../item/keyText.ts';
import type { Attributes, Value } from '../../item/value.ts';
import { itemMark, partitionPrefix } from '../../services/requests/keyLayout.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import type { Units } from '../capacity/capacity.ts';
import { invalidValues, validation } from '../errors.ts';
import { entryKey, heldNames } from '../indexes/indexing.ts';
import { keyAttributes, keyOfItem, notOfSchema, partitionOf } from '../table/itemKeys.ts';
import type { Part, ReadParameters, Sight } from './itemsRead.ts';
import type { Index, KeyAttribute, Table } from '../table/table.ts';

/** How texts of sort keys stand there. */
export interface Texts {
  readonly begin: (text: string) => string;
  readonly after: (text: string) => string;
  readonly open: (text: string) => string;
}

const same = (text: string): string => text;
const ofTable: Texts = { begin: same, after: (text) => `${text}\u0000`, open: same };
const ofIndex: Texts = { begin: ended, after: afterEnded, open: escaped };

export interface Place {
  readonly text: string;
  /** Undefined: whoever has the place now. */
  readonly group: number | undefined;
}

const afterPlaces = '\u007f';
const notToStart = 'The provided starting key is invalid';
const wrongStart = `${notToStart}: ${notOfSchema}`;

type Asked = Pick<ReadParameters, 'isConsistent' | 'select'>;

type Reader = 'Query' | 'Scan' | 'SearchVectors' | 'Select';

export class Source {
  readonly #table: Table;
  readonly #index: Index | undefined;
  readonly #isGlobal: boolean;
  readonly #operation: Reader;

  constructor(table: Table, name: string | undefined, operation: Reader) {
    const { local = [], global = [] } = table;
    this.#table = table;
    this.#operation = operation;
    const isSelect = operation === 'Select';
    this.#index = [...local, ...global].find((index) => index.name === name);
    this.#isGlobal = this.#index !== undefined && global.includes(this.#index);
    const phase = this.#index?.work?.phase;
    if (name !== undefined && (this.#index === undefined || phase === 'gone'))
      throw validation(`The table does not have the specified index${isSelect ? '' : `: ${name}`}`);
    if (this.#index?.vector !== undefined && operation !== 'SearchVectors')
      throw validation(
        `${isSelect ? 'Scan' : operation} operation not supported on this index type.`,
      );
    if (phase !== undefined)
      throw validation(`Cannot read from backfilling global secondary index: ${name}`);
  }

  /** Those of these attributes that an index does not have. */
  #missing(names: readonly unknown[]): readonly string[] {
    const held = this.#index && heldNames(this.#table, this.#index);
    if (held === undefined) return [];
    return [...new Set(names.map(String))].filter((name) => !held.includes(name));
  }

  /** Throws where an index cannot give what is asked for. */
  check(asked: Asked, shown: Sight): void {
    if (this.#isGlobal) this.#checkGlobal(asked, shown);
  }

  /** Only reads by key reject such a filter. A scan treats unprojected attributes as missing. */
  checkFilter(asked: Asked, shown: Sight): void {
    const { filter } = shown;
    const missing = filter === undefined ? [] : this.#missing(attributesIn(filter));
    if (missing.length > 0 && !this.needsItems(asked, shown))
      throw invalidValues(
        `Secondary index ${this.#index!.name} does not project one or more filter attributes: [${missing.join(', ')}]`,
      );
  }

  #checkGlobal({ isConsistent, select }: Asked, { paths = [] }: Sight): void {
    const { name, projection } = this.#index!;
    if (isConsistent)
      throw validation(
        this.#operation === 'Select'
          ? 'Strongly consistent read is not supported on Global Secondary Indexes'
          : 'Consistent reads are not supported on global secondary indexes',
      );
    if (select === 'ALL_ATTRIBUTES' && projection !== 'ALL')
      throw invalidValues(
        `Select type ALL_ATTRIBUTES is not supported for global secondary index ${name} because its projection type is not ALL`,
      );
    const missing = this.#missing(paths.map(([first]) => first));
    if (missing.length > 0)
      throw invalidValues(
        `Global secondary index ${name} does not project [${missing.join(', ')}]`,
      );
  }

  /** An index has its own words for it. */
  refuseEmpty(key: KeyAttribute, { value }: KeyValue): void {
    if (this.#index !== undefined && value === '') throw emptyKey(this.#index, key);
  }

  get keys(): readonly KeyAttribute[] {
    return keysOf(this.#index ?? this.#table);
  }

  get names(): KeyNames {
    const keys = this.#index ?? this.#table;
    const namesOf = (all: readonly KeyAttribute[]) => all.map(({ name }) => name);
    return { partition: namesOf(partitionKeysOf(keys)), sort: namesOf(sortKeysOf(keys)) };
  }

  get texts(): Texts {
    return this.#index === undefined ? ofTable : ofIndex;
  }

  /** Whose capacity is read: that of a local index is its table's. */
  get payer(): { readonly table: Table; readonly index: Index | undefined } {
    return { table: this.#table, index: this.#isGlobal ? this.#index : undefined };
  }

  /** What the keys of all that it has begin with. */
  get prefix(): string {
    return itemMark + (this.#index ?? this.#table).id;
  }

  /** All that it has between two places: of a table without groups for itself, group by group. */
  between(items: ItemClient, from: string, until: string | undefined): readonly Part[] {
    const range = { from: this.prefix + from, until: this.prefix + (until ?? afterPlaces) };
    const { id } = this.#table;
    return items.isPlaced(id) ? [range] : items.groupsOf(id).map((group) => ({ group, ...range }));
  }

  /** The same of one partition, and the group where that stands. `key`: the values of its attributes. */
  partition(items: ItemClient, key: readonly KeyValue[]): Place {
    const text = partitionPrefix((this.#index ?? this.#table).id, partitionText(key));
    return {
      text,
      group: items.fixedGroupOf(this.#isGlobal ? text : partitionOf(this.#table, key[0]!)),
    };
  }

  /** All that one partition has. */
  whole(items: ItemClient, key: readonly KeyValue[]): Part {
    const { text, group } = this.partition(items, key);
    const hasOneItem = this.#index === undefined && this.#table.sort === undefined;
    const until = hasOneItem ? ofTable.after(text) : endOfBeginning({ type: 'S', value: text })!;
    return { group, from: text, until };
  }

  #textOf(item: Attributes): string {
    const own = keyOfItem(this.#table, item);
    return this.#index === undefined ? own : entryKey(this.#index, item, own)!;
  }

  place(items: ItemClient, item: Attributes): Place {
    const text = this.#textOf(item);
    const isOwn = this.#index === undefined || this.#isGlobal;
    return { text, group: items.fixedGroupOf(isOwn ? text : keyOfItem(this.#table, item)) };
  }

  /** Validates and locates an `ExclusiveStartKey`. */
  start(items: ItemClient, key: Attributes): Place {
    const isQuery = this.#operation === 'Query';
    const names = this.#keyNames();
    if (key.size !== names.size || [...names].some((name) => !key.has(name)))
      throw validation(isQuery ? notToStart : wrongStart);
    if (this.keys.some(({ name, type }) => key.get(name)!.type !== type))
      throw validation(isQuery ? notOfSchema : wrongStart);
    if (this.#index !== undefined && indexedValues(this.#index, key) === undefined)
      throw validation(isQuery ? notToStart : wrongStart);
    if (keyAttributes(this.#table).some(({ name, type }) => key.get(name)!.type !== type))
      throw validation(wrongStart);
    return this.place(items, key);
  }

  #keyNames(): ReadonlySet<string> {
    return new Set([...keyAttributes(this.#table), ...this.keys].map(({ name }) => name));
  }

  /** What a reader goes on from after this item. */
  keyOf(item: Attributes): Attributes {
    const names = [...this.#keyNames()];
    return new Map(names.map((name): [string, Value] => [name, item.get(name)!]));
  }

  /** Whether more of each item is asked for than a local index has of it. */
  needsItems({ select }: Pick<Asked, 'select'>, { paths = [] }: Sight): boolean {
    if (this.#index === undefined || this.#isGlobal) return false;
    const isWhole = select === 'ALL_ATTRIBUTES' && this.#index.projection !== 'ALL';
    return isWhole || this.#missing(paths.map(([first]) => first)).length > 0;
  }

  /** As what was read consumed them: an index has units of its own. `fetched`: of the items beside it. */
  units(read: number, fetched: number): Units {
    if (this.#index === undefined) return read;
    const [own, none] = [new Map([[this.#index.name, read]]), new Map<string, number>()];
    return {
      table: fetched,
      ...(this.#isGlobal ? { local: none, global: own } : { local: own, global: none }),
    };
  }

  /** What an index has of an item. */
  held(item: Attributes): Attributes {
    const names = this.#index && heldNames(this.#table, this.#index);
    return names === undefined ? item : new Map([...item].filter(([name]) => names.includes(name)));
  }
}
