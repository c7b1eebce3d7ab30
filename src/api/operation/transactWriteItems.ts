import type { Change } from '../../item/change.ts';
import type { Attributes } from '../../item/value.ts';
import type { Operation } from '../context.ts';
import { validation } from '../errors.ts';
import { conditionIn, expressionsOf } from '../input/expressionParameters.ts';
import { indexed, indexingOf } from '../indexes/indexing.ts';
import { keyOf, keyOfItem } from '../table/itemKeys.ts';
import { checkItem, conditionNames, writeParameters } from '../items/itemWrite.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table } from '../table/table.ts';
import type { Asked } from '../transaction/members.ts';
import { writeAll } from '../transaction/writeAll.ts';
import type { Write } from '../transaction/writeAll.ts';
import { checkUpdate } from './updateItem.ts';

const kinds = ['ConditionCheck', 'Put', 'Delete', 'Update'] as const;
type Kind = (typeof kinds)[number];

const ofAll = [
  'TableName',
  'ExpressionAttributeNames',
  'ExpressionAttributeValues',
  'ReturnValuesOnConditionCheckFailure',
];

function changeIn(given: Parameters, kind: Kind, attributes: Attributes): Change {
  if (kind === 'Put') checkItem(attributes);
  const all = expressionsOf(given);
  const update = kind === 'Update' && all.expressions.update(given.neededText('UpdateExpression'));
  const common = { condition: conditionIn(given, all, conditionNames), values: all.values };
  all.expressions.finish();
  if (update) return { kind: 'update', key: attributes, update, ...common };
  return kind === 'Put'
    ? { kind: 'put', item: attributes, ...common }
    : { kind: 'delete', ...common };
}

function keyIn(table: Table, change: Change, attributes: Attributes): string {
  const key = change.kind === 'put' ? keyOfItem(table, attributes) : keyOf(table, attributes).text;
  if (change.kind === 'update') checkUpdate(table, change.update, change.values);
  // An invalid index key is rejected regardless of the condition.
  indexed(change, indexingOf(table, key, 0));
  return key;
}

function askedIn(item: Parameters): Asked<Write> {
  const [kind, other] = kinds.filter((each) => item.has(each));
  if (kind === undefined || other !== undefined)
    throw validation('TransactItems can only contain one of Check, Put, Update or Delete');
  const of = kind === 'Put' ? 'Item' : 'Key';
  const expressions = [...(kind === 'Update' ? ['UpdateExpression'] : []), 'ConditionExpression'];
  const given = item.inner(kind)!.only([of, ...expressions, ...ofAll]);
  const { name, attributes, returnsOldOnFailure } = writeParameters(given, of, expressions);
  const change = changeIn(given, kind, attributes);
  const isCheck = kind === 'ConditionCheck';
  return {
    name,
    in: (table) => ({
      key: keyIn(table, change, attributes),
      change,
      isCheck,
      returnsOldOnFailure,
      attributes,
    }),
  };
}

export const transactWriteItems: Operation = (given, context) =>
  writeAll(context, given.each('TransactItems').map(askedIn), given);
