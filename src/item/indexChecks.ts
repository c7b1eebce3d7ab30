/**
 * Validates items against the key types and size limits of their table's secondary indexes.
 *
 * Invariant: An update is validated only on the attributes that it changes, so that an item that
 * predates an index can still be updated.
 */
import type { Update } from './expressions/tree.ts';
import {
  typedAttributesOf,
  buildIndexEntry,
  filtersOf,
  hasEntry,
  isSortKey,
  keysOf,
} from './indexes.ts';
import type { IndexKeys, Indexing, KeyAttribute } from './indexes.ts';
import { isWithinKeySizeLimit, isKeyValue, keyBytes, keyBytesMax } from './keyText.ts';
import { EmptyIndexKeyError, invalidValues, ValidationError } from './validationError.ts';
import { attributesBytes } from './size.ts';
import { equalValues } from './value.ts';
import type { Attributes, Value } from './value.ts';
import { checkVector } from './vectors.ts';

/**
 * AWS's error message depends on the source of the value: a whole item, an operand of an update, or
 * the computed result of an update.
 */
type ValueOrigin = 'item' | 'update' | 'result';

const updateErrorPrefix = 'The update expression attempted to update';

function checkType(index: IndexKeys, key: KeyAttribute, value: Value, origin: ValueOrigin): void {
  if (value.type === key.type) return;
  throw origin === 'result'
    ? new ValidationError(`${updateErrorPrefix} the secondary index key to unsupported type`)
    : invalidValues(
        `Type mismatch for Index Key ${key.name} Expected: ${key.type} Actual: ${value.type} IndexName: ${index.name}`,
      );
}

export function emptyKeyError(
  index: IndexKeys,
  key: KeyAttribute,
  origin: ValueOrigin = 'item',
): ValidationError {
  const kind = key.type === 'S' ? 'string' : 'binary';
  const rule = `The AttributeValue for a key attribute cannot contain an empty ${kind} value.`;
  const reason =
    origin === 'item'
      ? `A value specified for a secondary index key is not supported. ${rule} IndexName: ${index.name}, IndexKey: ${key.name}`
      : `${updateErrorPrefix} a secondary index key to a value that is not supported. ${rule}`;
  return new EmptyIndexKeyError(`One or more parameter values are not valid. ${reason}`);
}

function checkKey(index: IndexKeys, key: KeyAttribute, value: Value, origin: ValueOrigin): void {
  checkType(index, key, value, origin);
  if (value.value === '') throw emptyKeyError(index, key, origin);
  const isSortAttribute = isSortKey(index, key.name);
  if (!isKeyValue(value) || isWithinKeySizeLimit(value, isSortAttribute)) return;
  throw origin === 'result'
    ? new ValidationError(`${updateErrorPrefix} the secondary index key beyond allowed size limits`)
    : invalidValues(
        `Size limit exceeded for Index Key ${key.name} Actual Size: ${keyBytes(value)} bytes ` +
          `Max Size: ${keyBytesMax(isSortAttribute)} bytes IndexName: ${index.name}`,
      );
}

/**
 * Throws a validation error if an index uses one of the attributes as a key, filter or vector, and
 * the attribute's value is invalid for that use. Indexes that are still being backfilled are
 * skipped.
 */
function checkAttributes(
  { local, global }: Indexing,
  attributes: Attributes,
  origin: ValueOrigin,
): void {
  const activeGlobalIndexes = global.filter(
    ({ isFilling: isBackfilling = false }) => !isBackfilling,
  );
  const sortedIndexes = [...local, ...activeGlobalIndexes].sort((a, b) =>
    a.name < b.name ? -1 : 1,
  );
  const ifPresent = (name: string, check: (value: Value) => void): void => {
    const value = attributes.get(name);
    if (value !== undefined) check(value);
  };
  for (const index of sortedIndexes) {
    const { vector } = index;
    if (vector) ifPresent(vector.attribute, (value) => checkVector(vector, value, index.name));
    for (const key of keysOf(index))
      ifPresent(key.name, (value) => checkKey(index, key, value, origin));
    for (const key of filtersOf(index))
      ifPresent(key.name, (value) => checkType(index, key, value, origin));
  }
}

export const checkIndexedItem = (indexing: Indexing, item: Attributes): void =>
  checkAttributes(indexing, item, 'item');

/** Validates the constants that an update assigns, which does not require the item. */
export function checkIndexedUpdate(indexing: Indexing, { set }: Update, values: Attributes): void {
  const assignedAttributes = new Map<string, Value>();
  for (const { path, to: assignedValue } of set)
    if (path.length === 1 && assignedValue.op === 'value')
      assignedAttributes.set(path[0] as string, values.get(assignedValue.name)!);
  checkAttributes(indexing, assignedAttributes, 'update');
}

/** Validates the indexed attributes that an update changed, given the item before and after it. */
export function checkIndexedResult(
  indexing: Indexing,
  before: Attributes | undefined,
  after: Attributes,
): void {
  const indexes: readonly IndexKeys[] = [...indexing.local, ...indexing.global];
  const names = indexes.flatMap((index) => [
    ...typedAttributesOf(index).map(({ name }) => name),
    ...(index.vector ? [index.vector.attribute] : []),
  ]);
  const changedAttributes = new Map<string, Value>();
  for (const name of names) {
    const [oldValue, newValue] = [before?.get(name), after.get(name)];
    if (newValue !== undefined && (oldValue === undefined || !equalValues(oldValue, newValue)))
      changedAttributes.set(name, newValue);
  }
  checkAttributes(indexing, changedAttributes, 'result');
}

/** The size of an item plus its entries in local indexes, which count towards the same limit. */
export function bytesWithLocalEntries({ local }: Indexing, item: Attributes): number {
  let bytes = attributesBytes(item);
  for (const index of local) {
    const { held: projected } = index; // The wire format calls the projected attributes `held`.
    if (hasEntry(index, item))
      bytes += attributesBytes(
        projected === 'all' ? item : buildIndexEntry(index, projected, item),
      );
  }
  return bytes;
}
