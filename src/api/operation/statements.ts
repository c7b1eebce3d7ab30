/**
 * Executes PartiQL statements through the same code as the other item operations.
 *
 * Invariant: a write affects one item, which the statement identifies by its full key.
 */
import type { Change } from '../../item/change.ts';
import type { Condition } from '../../item/expressions/tree.ts';
import { attributesJson } from '../../item/json.ts';
import { itemIn } from '../../item/partiql/keysIn.ts';
import type { OneItem } from '../../item/partiql/keysIn.ts';
import type { Statement } from '../../item/partiql/statement.ts';
import { noKey } from '../../item/partiql/syntax.ts';
import type { Attributes } from '../../item/value.ts';
import { consumed } from '../capacity/capacity.ts';
import type { Context } from '../context.ts';
import { ApiError, duplicateItem, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { keyAttributes, keyOf, keyOfItem } from '../table/itemKeys.ts';
import { checkItem, writeItem } from '../items/itemWrite.ts';
import { select } from './selectStatement.ts';
import type { SelectOptions } from './selectStatement.ts';
import { checkUpdate, returnedOf } from './updateItem.ts';
import { InvalidMember } from '../transaction/members.ts';
import type { Table } from '../table/table.ts';

/** The options that a request specifies in addition to its statement. */
export interface StatementOptions extends SelectOptions {
  readonly returnsOldOnFailure: boolean;
}

type Of<K extends Statement['is']> = Extract<Statement, { is: K }>;

const allOf = (of: readonly Condition[]): Condition | undefined =>
  of.length > 1 ? { op: 'and', of } : of[0];

/** Returns undefined if the WHERE clause can match more than one item. */
export const oneItemIn = (table: Table, { where, values }: Of<'select' | 'update' | 'delete'>) =>
  itemIn(
    where,
    values,
    keyAttributes(table).map(({ name }) => name),
  );

function itemOf(table: Table, statement: Of<'select' | 'update' | 'delete'>): OneItem {
  const item = oneItemIn(table, statement);
  if (item !== undefined) return item;
  throw validation(noKey);
}

const isThere = (table: Table, is: boolean): Condition => {
  return { op: 'exists', path: [table.partition.name], is };
};

interface Write {
  readonly key: string;
  readonly change: Change;
  /** The item or its key. */
  readonly attributes: Attributes;
}

function insertOf(table: Table, { item, values }: Of<'insert'>): Write {
  checkItem(item);
  const change = { kind: 'put', item, condition: isThere(table, false), values } as const;
  return { key: keyOfItem(table, item), change, attributes: item };
}

/** A missing item fails the condition, and is not created. */
function updateOf(table: Table, statement: Of<'update'>): Write {
  const { update, values } = statement;
  const { key, others } = itemOf(table, statement);
  const { text } = keyOf(table, key);
  checkUpdate(table, update, values);
  const condition = allOf([isThere(table, true), ...others]);
  return { key: text, attributes: key, change: { kind: 'update', key, update, condition, values } };
}

/** Deleting a missing item succeeds, whatever the other conditions are. */
function deletionOf(table: Table, statement: Of<'delete'>): Write {
  const { key, others } = itemOf(table, statement);
  const rest = allOf(others);
  const condition: Condition | undefined = rest && { op: 'or', of: [isThere(table, false), rest] };
  const { text } = keyOf(table, key);
  return {
    key: text,
    attributes: key,
    change: { kind: 'delete', condition, values: statement.values },
  };
}

/** The condition check for `EXISTS`. It has the form of a delete, but deletes nothing. */
function checkOf(table: Table, statement: Of<'select'>): Write {
  const { key, others = [] } = oneItemIn(table, statement) ?? {};
  if (key === undefined || others.length === 0)
    throw new InvalidMember('EXISTS() must contain a single item read with additional condition');
  const condition = allOf([isThere(table, true), ...others]);
  const { text } = keyOf(table, key);
  return {
    key: text,
    attributes: key,
    change: { kind: 'delete', condition, values: statement.values },
  };
}

export function writeOf(table: Table, statement: Statement): Write {
  if (statement.is === 'select') return checkOf(table, statement);
  if (statement.is === 'insert') return insertOf(table, statement);
  return statement.is === 'update' ? updateOf(table, statement) : deletionOf(table, statement);
}

export async function execute(
  context: Context,
  statement: Statement,
  o: StatementOptions,
): Promise<Json> {
  if (statement.is === 'select') return select(context, statement, o);
  const table = await context.tables.get(statement.table);
  const returned = statement.is === 'insert' ? undefined : statement.returned;
  const write = { table, ...writeOf(table, statement) };
  const writing = writeItem(context, {
    ...write,
    needsOldItem: returned !== undefined,
    returnsOldOnFailure: o.returnsOldOnFailure,
    capacityLevel: o.capacityLevel,
  });
  const written = await writing.catch((error: unknown): never => {
    const isTaken = statement.is === 'insert' && error instanceof ApiError;
    throw isTaken && error.code === 'ConditionalCheckFailed' ? duplicateItem() : error;
  });
  const update = statement.is === 'update' ? statement.update : undefined;
  const shown = returnedOf(returned, written, update);
  return {
    Items: shown === undefined ? [] : [attributesJson(shown)],
    ...consumed(o.capacityLevel, table.name, written.units),
  };
}
