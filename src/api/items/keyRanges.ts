/** Translates key conditions into ranges of stored keys, for Query and PartiQL. */
import type { KeyCondition, SortRange } from '../../item/expressions/keyCondition.ts';
import { prefixUpperBound, encodeKeyValue } from '../../item/keyText.ts';
import { compareTexts } from '../../item/value.ts';
import type { Attributes } from '../../item/value.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import { invalidValues } from '../errors.ts';
import { checkKeyValue } from '../table/itemKeys.ts';
import type { StoredKeyRange } from './itemsRead.ts';
import type { KeyLocation, ReadSource, SortKeyEncoding } from './readSource.ts';

/**
 * Returns the start and end of a range of sort keys. Undefined means the bound of the partition.
 */
function sortKeyBounds(
  { op, values: [first, second] }: SortRange,
  { lowerBound, upperBound, prefix: encodePrefix }: SortKeyEncoding,
): readonly (string | undefined)[] {
  const text = encodeKeyValue(first!);
  switch (op) {
    case '=':
      return [lowerBound(text), upperBound(text)];
    case '<':
      return [undefined, lowerBound(text)];
    case '<=':
      return [undefined, upperBound(text)];
    case '>':
      return [upperBound(text), undefined];
    case '>=':
      return [lowerBound(text), undefined];
    case 'between':
      return [lowerBound(text), upperBound(encodeKeyValue(second!))];
    case 'beginsWith':
      return [encodePrefix(text), encodeOptionalPrefix(prefixUpperBound(first!), encodePrefix)];
  }
}

const encodeOptionalPrefix = (
  text: string | undefined,
  encodePrefix: SortKeyEncoding['prefix'],
): string | undefined => (text === undefined ? undefined : encodePrefix(text));

/**
 * The exclusive upper bound of the keys with this prefix. It always exists, because no prefix ends
 * with the last ASCII character.
 */
const prefixEnd = (prefix: string): string => prefixUpperBound({ type: 'S', value: prefix })!;

export const intersection = (a: StoredKeyRange, b: StoredKeyRange): StoredKeyRange => ({
  group: a.group,
  from: compareTexts(a.from, b.from) < 0 ? b.from : a.from,
  until: compareTexts(a.until, b.until) < 0 ? a.until : b.until,
});

export const isEmptyRange = ({ from, until }: StoredKeyRange): boolean =>
  compareTexts(from, until) >= 0;

/** The part of a range that a read has yet to cover after the stored key `last`. */
export const rangeAfter = (
  range: StoredKeyRange,
  last: string,
  isReverse: boolean,
): StoredKeyRange =>
  intersection(range, isReverse ? { ...range, until: last } : { ...range, from: `${last}\u0000` });

export function keyRange(
  source: ReadSource,
  items: ItemClient,
  { partition, sort }: KeyCondition,
): StoredKeyRange {
  if (sort.length === 0) return source.partitionRange(items, partition);
  return sortKeyRange(source, source.partition(items, partition), sort);
}

/** A range within one partition. `sort` must not be empty. */
export function sortKeyRange(
  source: ReadSource,
  { text, group }: KeyLocation,
  sort: readonly SortRange[],
): StoredKeyRange {
  // All sort key attributes but the last have an equality condition.
  const encodedEqualities = sort
    .slice(0, -1)
    .map(({ values }) => source.encoding.lowerBound(encodeKeyValue(values[0]!)));
  const prefix = text + encodedEqualities.join('');
  const [from = '', until] = sortKeyBounds(sort.at(-1)!, source.encoding);
  return {
    group,
    from: prefix + from,
    until: until === undefined ? prefixEnd(prefix) : prefix + until,
  };
}

export const partitionKeyOf = (source: ReadSource, { partition }: KeyCondition): Attributes =>
  new Map(partition.map((value, i) => [source.keys[i]!.name, value]));

export function checkKeyValues(source: ReadSource, { partition, sort }: KeyCondition): void {
  const keyValues = [...partition.map((value) => [value]), ...sort.map(({ values }) => values)];
  for (const [i, key] of source.keys.entries())
    for (const value of keyValues[i] ?? []) {
      if (value.type !== key.type)
        throw invalidValues('Condition parameter type does not match schema type');
      source.rejectEmptyIndexKey(key, value);
      checkKeyValue(key, value, i >= partition.length);
    }
}
