/**
 * Validates items against the key types and size limits of their table's secondary indexes.
 *
 * Invariant: An update is validated only on the attributes that it changes, so that an item that
 * predates an index can still be updated.
 */
import type { Update } from './expressions/tree.ts';
import { definedOf, entryOf, filtersOf, hasEntry, isSortKey, keysOf } from './indexes.ts';
import type { IndexKeys, Indexing, KeyAttribute } from './indexes.ts';
import { isKeySize, isKeyValue, keyBytes, keyBytesMax } from './keyText.ts';
import { invalidValues, Refused } from './refused.ts';
import { attributesBytes } from './size.ts';
import { equalValues } from './value.ts';
import type { Attributes, Value } from './value.ts';
import { checkVector } from './vectors.ts';

/**
 * AWS's error message depends on the source of the value: a whole item, an operand of an update, or
 * the computed result of an update.
 */
type Origin = 'item' | 'update' | 'result';

const attempted = 'The update expression attempted to update';

function checkType(index: IndexKeys, key: KeyAttribute, value: Value, origin: Origin): void {
  if (value.type === key.type) return;
  throw origin === 'result'
    ? new Refused(`${attempted} the secondary index key to unsupported type`)
    : invalidValues(
        `Type mismatch for Index Key ${key.name} Expected: ${key.type} Actual: ${value.type} IndexName: ${index.name}`,
      );
}

export function emptyKey(index: IndexKeys, key: KeyAttribute, origin: Origin = 'item'): Refused {
  const kind = key.type === 'S' ? 'string' : 'binary';
  const rule = `The AttributeValue for a key attribute cannot contain an empty ${kind} value.`;
  const why =
    origin === 'item'
      ? `A value specified for a secondary index key is not supported. ${rule} IndexName: ${index.name}, IndexKey: ${key.name}`
      : `${attempted} a secondary index key to a value that is not supported. ${rule}`;
  return new Refused(`One or more parameter values are not valid. ${why}`);
}

function checkKey(index: IndexKeys, key: KeyAttribute, value: Value, origin: Origin): void {
  checkType(index, key, value, origin);
  if (value.value === '') throw emptyKey(index, key, origin);
  const isSort = isSortKey(index, key.name);
  if (!isKeyValue(value) || isKeySize(value, isSort)) return;
  throw origin === 'result'
    ? new Refused(`${attempted} the secondary index key beyond allowed size limits`)
    : invalidValues(
        `Size limit exceeded for Index Key ${key.name} Actual Size: ${keyBytes(value)} bytes ` +
          `Max Size: ${keyBytesMax(isSort)} bytes IndexName: ${index.name}`,
      );
}

/**
 * Throws a validation error if an attribute is an index key, filter or vector, but has an invalid
 * value for it.
 */
function checkAttributes({ local, global }: Indexing, given: Attributes, origin: Origin): void {
  const filled = global.filter(({ isFilling = false }) => !isFilling);
  const byName = [...local, ...filled].sort((a, b) => (a.name < b.name ? -1 : 1));
  const ifGiven = (name: string, check: (value: Value) => void): void => {
    const value = given.get(name);
    if (value !== undefined) check(value);
  };
  for (const index of byName) {
    const { vector } = index;
    if (vector) ifGiven(vector.attribute, (value) => checkVector(vector, value, index.name));
    for (const key of keysOf(index))
      ifGiven(key.name, (value) => checkKey(index, key, value, origin));
    for (const key of filtersOf(index))
      ifGiven(key.name, (value) => checkType(index, key, value, origin));
  }
}

export const checkIndexedItem = (indexing: Indexing, item: Attributes): void =>
  checkAttributes(indexing, item, 'item');

/** Validates the constants that an update assigns, which does not require the item. */
export function checkIndexedUpdate(indexing: Indexing, { set }: Update, values: Attributes): void {
  const given = new Map<string, Value>();
  for (const { path, to } of set)
    if (path.length === 1 && to.op === 'value') given.set(path[0] as string, values.get(to.name)!);
  checkAttributes(indexing, given, 'update');
}

export function checkIndexedResult(
  indexing: Indexing,
  before: Attributes | undefined,
  after: Attributes,
): void {
  const indexes: readonly IndexKeys[] = [...indexing.local, ...indexing.global];
  const names = indexes.flatMap((index) => [
    ...definedOf(index).map(({ name }) => name),
    ...(index.vector ? [index.vector.attribute] : []),
  ]);
  const changed = new Map<string, Value>();
  for (const name of names) {
    const [was, is] = [before?.get(name), after.get(name)];
    if (is !== undefined && (was === undefined || !equalValues(was, is))) changed.set(name, is);
  }
  checkAttributes(indexing, changed, 'result');
}

/** The size of an item plus its entries in local indexes, which count towards the same limit. */
export function bytesWithEntries({ local }: Indexing, item: Attributes): number {
  let bytes = attributesBytes(item);
  for (const index of local) {
    const { held } = index;
    if (held !== undefined && hasEntry(index, item))
      bytes += attributesBytes(held === 'all' ? item : entryOf(index, held, item));
  }
  return bytes;
}
