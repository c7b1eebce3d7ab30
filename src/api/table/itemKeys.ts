/**
 * Where the items of tables stand. What must hold: an item is found under its primary key alone, and
 * what is no key of its table is refused.
 */
import { checkKeySize, isKeyValue, keyText } from '../../item/keyText.ts';
import type { KeyValue } from '../../item/keyText.ts';
import type { Attributes } from '../../item/value.ts';
import { partitionPrefix } from '../../services/requests/keyLayout.ts';
import { invalidValues, validation } from '../errors.ts';
import { notOfSchema } from '../input/limits.ts';
import type { KeyAttribute, Table } from './table.ts';

export const keyAttributes = ({ partition, sort }: Table): readonly KeyAttribute[] =>
  sort === undefined ? [partition] : [partition, sort];

/** The type is part of it: a number is another key than its text. */
export const partitionOf = (table: Table, key: KeyValue): string =>
  partitionPrefix(table.id, key.type + keyText(key));

/** Whether a key may have this value, its type apart. */
export function checkKeyValue({ name }: KeyAttribute, value: KeyValue, isSort: boolean): void {
  if (value.value === '') {
    const kind = value.type === 'B' ? 'binary' : 'string';
    throw validation(
      'One or more parameter values are not valid. The AttributeValue for a key attribute cannot ' +
        `contain an empty ${kind} value. Key: ${name}`,
    );
  }
  checkKeySize(value, isSort);
}

function textOf(table: Table, values: readonly KeyValue[]): string {
  const [partition, sort] = values;
  for (const [i, each] of keyAttributes(table).entries()) checkKeyValue(each, values[i]!, i > 0);
  return partitionOf(table, partition!) + (sort === undefined ? '' : keyText(sort));
}

/** Of an item that is to be written, or was. */
export function keyOfItem(table: Table, item: Attributes): string {
  const values = keyAttributes(table).map(({ name, type }) => {
    const value = item.get(name);
    if (value === undefined) throw invalidValues(`Missing the key ${name} in the item`);
    if (value.type !== type)
      throw invalidValues(`Type mismatch for key ${name} expected: ${type} actual: ${value.type}`);
    return value;
  });
  return textOf(table, values.filter(isKeyValue));
}

export { notOfSchema };

/** Of a `Key` of a request: it has nothing else. */
export function keyOf(
  table: Table,
  key: Attributes,
): { readonly text: string; readonly key: Attributes } {
  const attributes = keyAttributes(table);
  const isRight = ({ name, type }: KeyAttribute): boolean => key.get(name)?.type === type;
  if (key.size !== attributes.length || !attributes.every(isRight)) throw validation(notOfSchema);
  const values = attributes.map(({ name }) => key.get(name)!).filter(isKeyValue);
  return { text: textOf(table, values), key };
}
