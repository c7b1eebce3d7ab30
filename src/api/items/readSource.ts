/**
 * The source that Query and Scan read from: a table, or one of its indexes.
 *
 * Invariant: an item has one position in the source, determined by its keys alone, so a read can
 * resume after any item.
 */
import { attributesIn } from '../../item/expressions/attributesIn.ts';
import { emptyKeyError } from '../../item/indexChecks.ts';
import {
  keyPartUpperBound,
  terminateKeyPart,
  escapeKeyPart,
  indexedValues,
  keysOf,
  partitionKeysOf,
  encodeIndexPartitionKey,
  sortKeysOf,
} from '../../item/indexes.ts';
import type { KeyNames } from '../../item/expressions/keyCondition.ts';
import { prefixUpperBound } from '../../item/keyText.ts';
import type { KeyValue } from '../../item/keyText.ts';
import type { Attributes, Value } from '../../item/value.ts';
import { itemKeyPrefix, partitionPrefix } from '../../services/requests/keyLayout.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import type { Units } from '../../item/capacityUnits.ts';
import { invalidValues, validation } from '../errors.ts';
import { entryKey, projectedNames } from '../indexes/indexing.ts';
import { keySchemaMismatch } from '../input/limits.ts';
import { keyAttributes, keyOfItem, partitionOf } from '../table/itemKeys.ts';
import type { StoredKeyRange, ReadParameters, ItemSelection } from './itemsRead.ts';
import type { Index, KeyAttribute, Table } from '../table/table.ts';

/** How a source encodes a sort key value within its stored keys. */
export interface SortKeyEncoding {
  /** The inclusive lower bound of the keys with this value. */
  readonly lowerBound: (text: string) => string;
  /** The exclusive upper bound of the keys with this value. */
  readonly upperBound: (text: string) => string;
  /** The common prefix of the keys whose value starts with this text. */
  readonly prefix: (text: string) => string;
}

const identity = (text: string): string => text;
const tableEncoding: SortKeyEncoding = {
  lowerBound: identity,
  upperBound: (text) => `${text}\u0000`,
  prefix: identity,
};
const indexEncoding: SortKeyEncoding = {
  lowerBound: terminateKeyPart,
  upperBound: keyPartUpperBound,
  prefix: escapeKeyPart,
};

/** A stored key or key prefix, and the group that stores it. */
export interface KeyLocation {
  readonly text: string;
  /** Undefined means whichever group currently owns the key hash. */
  readonly group: number | undefined;
}

const afterAllHashes = '\u007f';
const invalidStartKey = 'The provided starting key is invalid';
const startKeySchemaMismatch = `${invalidStartKey}: ${keySchemaMismatch}`;

type ReadMode = Pick<ReadParameters, 'isConsistent' | 'select'>;

type ReadOperation = 'Query' | 'Scan' | 'SearchVectors' | 'Select';

export class ReadSource {
  readonly #table: Table;
  readonly #index: Index | undefined;
  readonly #isGlobal: boolean;
  readonly #operation: ReadOperation;

  constructor(table: Table, name: string | undefined, operation: ReadOperation) {
    const { local = [], global = [] } = table;
    this.#table = table;
    this.#operation = operation;
    const isSelect = operation === 'Select';
    this.#index = [...local, ...global].find((index) => index.name === name);
    this.#isGlobal = this.#index !== undefined && global.includes(this.#index);
    // `work` is set while the index is being built or, in the phase `gone`, deleted.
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

  /** Returns the attributes among `names` that the index does not project. */
  #unprojectedAttributes(names: readonly unknown[]): readonly string[] {
    const indexAttributeNames = this.#index && projectedNames(this.#table, this.#index);
    if (indexAttributeNames === undefined) return [];
    return [...new Set(names.map(String))].filter((name) => !indexAttributeNames.includes(name));
  }

  /** Throws if the index cannot serve the request. */
  checkRequest(mode: ReadMode, selection: ItemSelection): void {
    if (this.#isGlobal) this.#checkGlobal(mode, selection);
  }

  /**
   * Rejects a filter on attributes that the index does not project. Only reads by key call this: a
   * scan treats such attributes as missing.
   */
  checkFilter(mode: ReadMode, selection: ItemSelection): void {
    const { filter } = selection;
    const missing = filter === undefined ? [] : this.#unprojectedAttributes(attributesIn(filter));
    if (missing.length > 0 && !this.needsTableFetch(mode, selection))
      throw invalidValues(
        `Secondary index ${this.#index!.name} does not project one or more filter attributes: [${missing.join(', ')}]`,
      );
  }

  #checkGlobal({ isConsistent, select }: ReadMode, { paths = [] }: ItemSelection): void {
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
    const missing = this.#unprojectedAttributes(paths.map(([first]) => first));
    if (missing.length > 0)
      throw invalidValues(
        `Global secondary index ${name} does not project [${missing.join(', ')}]`,
      );
  }

  /** Rejects an empty index key. DynamoDB uses a different message than for a table key. */
  rejectEmptyIndexKey(key: KeyAttribute, { value }: KeyValue): void {
    if (this.#index !== undefined && value === '') throw emptyKeyError(this.#index, key);
  }

  get keys(): readonly KeyAttribute[] {
    return keysOf(this.#index ?? this.#table);
  }

  get names(): KeyNames {
    const keys = this.#index ?? this.#table;
    const namesOf = (all: readonly KeyAttribute[]) => all.map(({ name }) => name);
    return { partition: namesOf(partitionKeysOf(keys)), sort: namesOf(sortKeysOf(keys)) };
  }

  get encoding(): SortKeyEncoding {
    return this.#index === undefined ? tableEncoding : indexEncoding;
  }

  /**
   * The table or global index that is charged for the read. A local index uses its table's
   * capacity.
   */
  get payer(): { readonly table: Table; readonly index: Index | undefined } {
    return { table: this.#table, index: this.#isGlobal ? this.#index : undefined };
  }

  /** The common prefix of all stored keys of this source. */
  get prefix(): string {
    return itemKeyPrefix + (this.#index ?? this.#table).id;
  }

  /**
   * The stored key ranges between two key hashes. A table without replication groups of its own is
   * spread over the region's shared groups, and has one range in each.
   */
  hashRanges(
    items: ItemClient,
    from: string,
    until: string | undefined,
  ): readonly StoredKeyRange[] {
    const range = { from: this.prefix + from, until: this.prefix + (until ?? afterAllHashes) };
    const { id } = this.#table;
    return items.hasDedicatedGroups(id)
      ? [range]
      : items.groupsOf(id).map((group) => ({ group, ...range }));
  }

  /**
   * Returns the key prefix and the group of one partition. `key` holds the partition key values.
   */
  partition(items: ItemClient, key: readonly KeyValue[]): KeyLocation {
    const text = partitionPrefix((this.#index ?? this.#table).id, encodeIndexPartitionKey(key));
    return {
      text,
      group: items.fixedGroupOf(this.#isGlobal ? text : partitionOf(this.#table, key[0]!)),
    };
  }

  /** The range that covers one whole partition. */
  partitionRange(items: ItemClient, key: readonly KeyValue[]): StoredKeyRange {
    const { text, group } = this.partition(items, key);
    const hasOneItem = this.#index === undefined && this.#table.sort === undefined;
    const until = hasOneItem
      ? tableEncoding.upperBound(text)
      : prefixUpperBound({ type: 'S', value: text })!;
    return { group, from: text, until };
  }

  #storedKeyOf(item: Attributes): string {
    const tableKey = keyOfItem(this.#table, item);
    return this.#index === undefined ? tableKey : entryKey(this.#index, item, tableKey)!;
  }

  locate(items: ItemClient, item: Attributes): KeyLocation {
    const text = this.#storedKeyOf(item);
    const isRoutedByOwnKey = this.#index === undefined || this.#isGlobal;
    return {
      text,
      group: items.fixedGroupOf(isRoutedByOwnKey ? text : keyOfItem(this.#table, item)),
    };
  }

  /** Validates and locates an `ExclusiveStartKey`. */
  locateStartKey(items: ItemClient, key: Attributes): KeyLocation {
    const isQuery = this.#operation === 'Query';
    const names = this.#keyNames();
    if (key.size !== names.size || [...names].some((name) => !key.has(name)))
      throw validation(isQuery ? invalidStartKey : startKeySchemaMismatch);
    if (this.keys.some(({ name, type }) => key.get(name)!.type !== type))
      throw validation(isQuery ? keySchemaMismatch : startKeySchemaMismatch);
    if (this.#index !== undefined && indexedValues(this.#index, key) === undefined)
      throw validation(isQuery ? invalidStartKey : startKeySchemaMismatch);
    if (keyAttributes(this.#table).some(({ name, type }) => key.get(name)!.type !== type))
      throw validation(startKeySchemaMismatch);
    return this.locate(items, key);
  }

  #keyNames(): ReadonlySet<string> {
    return new Set([...keyAttributes(this.#table), ...this.keys].map(({ name }) => name));
  }

  /** The `LastEvaluatedKey` with which a client resumes after this item. */
  keyOf(item: Attributes): Attributes {
    const names = [...this.#keyNames()];
    return new Map(names.map((name): [string, Value] => [name, item.get(name)!]));
  }

  /** Whether the request needs attributes that the local index does not project. */
  needsTableFetch({ select }: Pick<ReadMode, 'select'>, { paths = [] }: ItemSelection): boolean {
    if (this.#index === undefined || this.#isGlobal) return false;
    const needsWholeItem = select === 'ALL_ATTRIBUTES' && this.#index.projection !== 'ALL';
    return needsWholeItem || this.#unprojectedAttributes(paths.map(([first]) => first)).length > 0;
  }

  /**
   * Splits consumed capacity between the table and the index. `rangeUnits` is the units for the range,
   * and `fetchedUnits` the units for items fetched from the table.
   */
  consumedUnits(rangeUnits: number, fetchedUnits: number): Units {
    if (this.#index === undefined) return rangeUnits;
    const [indexUnits, noUnits] = [
      new Map([[this.#index.name, rangeUnits]]),
      new Map<string, number>(),
    ];
    return {
      table: fetchedUnits,
      ...(this.#isGlobal
        ? { local: noUnits, global: indexUnits }
        : { local: indexUnits, global: noUnits }),
    };
  }

  /** Returns the attributes of an item that this source projects. */
  project(item: Attributes): Attributes {
    const names = this.#index && projectedNames(this.#table, this.#index);
    return names === undefined ? item : new Map([...item].filter(([name]) => names.includes(name)));
  }
}
