/**
 * A PartiQL statement is done by what does the other operations. What must hold: a write is of one item,
 * which the statement names by its whole key.
 */
import type { Change } from '../../item/change.ts';
import { keyTests } from '../../item/expressions/keyCondition.ts';
import type { KeyNames } from '../../item/expressions/keyCondition.ts';
import type { Condition, Path } from '../../item/expressions/tree.ts';
import { valueAt } from '../../item/expressions/paths.ts';
import { attributesJson, attributesOf, jsonOf } from '../../item/json.ts';
import { nameOf } from '../../item/partiql/selectList.ts';
import { itemIn, rangesIn, splitKeys, splitSeveral } from '../../item/partiql/keysIn.ts';
import type { OneItem } from '../../item/partiql/keysIn.ts';
import type { Statement } from '../../item/partiql/statement.ts';
import { noKey } from '../../item/partiql/syntax.ts';
import type { Attributes } from '../../item/value.ts';
import { consumed } from '../capacity/capacity.ts';
import type { Wanted } from '../capacity/capacity.ts';
import type { Context } from '../context.ts';
import { ApiError, duplicateItem, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { keyAttributes, keyOf, keyOfItem } from '../table/itemKeys.ts';
import { checkItem, writeItem } from '../items/itemWrite.ts';
import { queryItems } from './query.ts';
import { scanItems } from './scan.ts';
import { refuseKeys, returnedOf } from './updateItem.ts';
import { Source } from '../items/readSource.ts';
import { tokenOf } from './statementToken.ts';
import type { Position } from './statementToken.ts';
import type { Table } from '../table/table.ts';

/** What a request says beside its statement. */
export interface StatementOptions extends Position {
  readonly isConsistent: boolean;
  readonly limit: number;
  readonly wanted: Wanted;
  readonly tellsFailed: boolean;
}

type Of<K extends Statement['is']> = Extract<Statement, { is: K }>;

const allOf = (of: readonly Condition[]): Condition | undefined =>
  of.length > 1 ? { op: 'and', of } : of[0];

/** Items stand in the order of their keys, and can be read one way or the other. `partitions`: how many it names. */
function checkOrder(
  { where, order }: Of<'select'>,
  { partition, sort }: KeyNames,
  partitions: number,
): void {
  if (order.length === 0) return;
  if (where.length === 0)
    throw validation('Must have WHERE clause in the statement when using ORDER BY clause.');
  if (partitions === 0)
    throw validation(
      'Must have at least one non-optional hash key condition in WHERE clause when using ORDER BY clause.',
    );
  for (const { path } of order)
    if (path.length > 1 || ![...partition, ...sort].includes(path[0] as string))
      throw validation(
        `Variable reference ${String(path[0])} in ORDER BY clause must be part of the primary key`,
      );
  if (partitions > 1 && order[0]!.path[0] !== partition[0])
    throw validation(
      'Must have hash key in ORDER BY clause when more than one hash key condition specified in WHERE clause.',
    );
}

export function picked(item: Json, paths: readonly Path[]): Json {
  const attributes = attributesOf(item);
  const found = paths.map((path) => [nameOf(path), valueAt(attributes, path)] as const);
  return Object.fromEntries(
    found.flatMap(([name, value]) => (value === undefined ? [] : [[name, jsonOf(value)]])),
  );
}

const partitionsMax = 50;
/** Of those that a statement names, a page has no more. */
const partitionsAtOnce = 10;

/** `partitions`: how many the statement names. Undefined: this was its last page. */
function nextToken({ passed }: Position, partitions: number, last: unknown): string | undefined {
  if (last !== undefined) return tokenOf(passed, last);
  const next = passed + partitionsAtOnce;
  return next < partitions ? tokenOf(next, undefined) : undefined;
}

async function select(context: Context, s: Of<'select'>, o: StatementOptions): Promise<Json> {
  if (s.isCheck) throw validation('EXISTS can only be used in ExecuteTransaction write requests.');
  const table = await context.tables.get(s.table);
  const { names } = new Source(table, s.index, 'Scan');
  const [[partition = ''], [sort]] = [names.partition, names.sort];
  const { keys, others } =
    names.partition.length === 1
      ? splitKeys(s.where, s.values, { partition, sort })
      : splitSeveral(s.where, names);
  const partitions = keys?.length ?? 0;
  checkOrder(s, names, partitions);
  if (partitions > partitionsMax)
    throw validation('Too many decomposed read operations for a given query.');
  const isReverse = (name: string | undefined): boolean =>
    s.order.some((each) => each.path[0] === name && each.isReverse);
  const inOrder = isReverse(partition) ? keys?.toReversed() : keys;
  const reads = inOrder
    ?.slice(o.passed, o.passed + partitionsAtOnce)
    .map((key) => keyTests(key, s.values));
  const isFlat = s.paths?.every((path) => path.length === 1) ?? true;
  const heads = s.paths && [...new Set(s.paths.map(([name]) => name!))].map((name) => [name]);
  const shown = { values: s.values, filter: allOf(others), paths: heads };
  const parameters = { ...o, name: s.table, index: s.index, select: undefined };
  const page =
    reads === undefined
      ? await scanItems(context, parameters, { shown })
      : await queryItems(context, parameters, {
          reads,
          limits: rangesIn(others, names.sort).flatMap((each) => keyTests(each, s.values)),
          shown,
          isReverse: names.sort.some(isReverse),
        });
  const { Items, LastEvaluatedKey, ConsumedCapacity } = page;
  const items = Items as readonly Json[];
  const NextToken = nextToken(o, partitions, LastEvaluatedKey);
  return {
    Items: isFlat ? items : items.map((item) => picked(item, s.paths!)),
    ...(LastEvaluatedKey !== undefined && { LastEvaluatedKey }),
    ...(NextToken !== undefined && { NextToken }),
    ...(ConsumedCapacity !== undefined && { ConsumedCapacity }),
  };
}

/** Undefined: the statement may mean several items. */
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
  /** The item, or its key. */
  readonly attributes: Attributes;
}

function insertOf(table: Table, { item, values }: Of<'insert'>): Write {
  checkItem(item);
  const change = { kind: 'put', item, condition: isThere(table, false), values } as const;
  return { key: keyOfItem(table, item), change, attributes: item };
}

/** An item that is not there is no match, and is not made. */
function updateOf(table: Table, statement: Of<'update'>): Write {
  const { update, values } = statement;
  const { key, others } = itemOf(table, statement);
  const { text } = keyOf(table, key);
  refuseKeys(table, update);
  const condition = allOf([isThere(table, true), ...others]);
  return { key: text, attributes: key, change: { kind: 'update', key, update, condition, values } };
}

/** An item that is not there is deleted already, whatever else was asked of it. */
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

/** What `EXISTS` asks for; nothing is deleted. */
function checkOf(table: Table, statement: Of<'select'>): Write {
  const { key, others } = itemOf(table, statement);
  if (others.length === 0)
    throw validation('EXISTS() must contain a single item read with additional condition');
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
    needsSeen: returned !== undefined,
    tellsFailed: o.tellsFailed,
    wanted: o.wanted,
  });
  const written = await writing.catch((error: unknown): never => {
    const isTaken = statement.is === 'insert' && error instanceof ApiError;
    throw isTaken && error.code === 'ConditionalCheckFailed' ? duplicateItem() : error;
  });
  const update = statement.is === 'update' ? statement.update : undefined;
  const shown = returnedOf(returned, written, update);
  return {
    Items: shown === undefined ? [] : [attributesJson(shown)],
    ...consumed(o.wanted, table.name, written.units),
  };
}
