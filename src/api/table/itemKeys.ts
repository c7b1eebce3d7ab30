/**
 * Derives the stored key of an item from its primary key.
 *
 * Invariants:
 * - An item's stored key depends only on its table and primary key.
 * - A key that does not match the table's schema is rejected.
 */
import { checkKeySize, isKeyValue, encodeKeyValue } from '../../item/keyText.ts';
import type { KeyValue } from '../../item/keyText.ts';
import type { Attributes } from '../../item/value.ts';
import { partitionPrefix } from '../../services/requests/keyLayout.ts';
import { EmptyKeyError, invalidValues, validation } from '../errors.ts';
import { keySchemaMismatch } from '../input/limits.ts';
import type { KeyAttribute, Table } from './table.ts';

export const keyAttributes = ({ partition, sort }: Table): readonly KeyAttribute[] =>
  sort === undefined ? [partition] : [partition, sort];

/**
 * The stored key prefix of a partition. It includes the type, so a number and a string with the
 * same text are different keys.
 */
export const partitionOf = (table: Table, key: KeyValue): string =>
  partitionPrefix(table.id, key.type + encodeKeyValue(key));

/** Validates a key value, except for its type. */
export function checkKeyValue({ name }: KeyAttribute, value: KeyValue, isSort: boolean): void {
  if (value.value === '') throw new EmptyKeyError(name, value.type === 'B' ? 'binary' : 'string');
  checkKeySize(value, isSort);
}

function encodeKey(table: Table, values: readonly KeyValue[]): string {
  const [partition, sort] = values;
  for (const [i, each] of keyAttributes(table).entries()) checkKeyValue(each, values[i]!, i > 0);
  return partitionOf(table, partition!) + (sort === undefined ? '' : encodeKeyValue(sort));
}

/** Returns the stored key of a complete item. */
export function keyOfItem(table: Table, item: Attributes): string {
  const values = keyAttributes(table).map(({ name, type }) => {
    const value = item.get(name);
    if (value === undefined) throw invalidValues(`Missing the key ${name} in the item`);
    if (value.type !== type)
      throw invalidValues(`Type mismatch for key ${name} expected: ${type} actual: ${value.type}`);
    return value;
  });
  return encodeKey(table, values.filter(isKeyValue));
}

/**
 * Validates the `Key` of a request, which must contain exactly the key attributes. `text` is the
 * stored key.
 */
export function keyOf(
  table: Table,
  key: Attributes,
): { readonly text: string; readonly key: Attributes } {
  const attributes = keyAttributes(table);
  const hasDeclaredType = ({ name, type }: KeyAttribute): boolean => key.get(name)?.type === type;
  if (key.size !== attributes.length || !attributes.every(hasDeclaredType))
    throw validation(keySchemaMismatch);
  const values = attributes.map(({ name }) => key.get(name)!).filter(isKeyValue);
  return { text: encodeKey(table, values), key };
}
