/**
 * The `FilterSpecification` of an export.
 *
 * Invariant: it selects the same items as the equivalent `Query` or `Scan`.
 */
import { holds } from '../../item/expressions/evaluate.ts';
import { keyTests } from '../../item/expressions/keyCondition.ts';
import { projected } from '../../item/expressions/project.ts';
import type { Attributes } from '../../item/value.ts';
import { checkExpressions, expressionsOf } from '../input/expressionParameters.ts';
import { shownIn } from '../items/itemsRead.ts';
import { checkKeyCondition } from '../operation/query.ts';
import { Parameters } from '../input/parameters.ts';
import type { Table } from '../table/table.ts';

const expressionNames = ['KeyConditionExpression', 'FilterExpression', 'ProjectionExpression'];
const placeholders = ['ExpressionAttributeNames', 'ExpressionAttributeValues'];

/** Returns the attributes of an item to export, or undefined to skip the item. */
export type ExportFilter = (item: Attributes) => Attributes | undefined;

/** Throws if the filter is invalid for this table. */
export function exportFilter(request: Parameters, table: Table): ExportFilter {
  const asked = request.inner('FilterSpecification') ?? new Parameters({});
  const given = asked.only([...expressionNames, ...placeholders]);
  checkExpressions(given, expressionNames);
  const all = expressionsOf(given);
  const text = given.text('KeyConditionExpression');
  const ofKeys =
    text === undefined ? undefined : all.expressions.condition('KeyConditionExpression', text);
  const selection = shownIn(given, all, 'QueryFilter');
  const { filter, paths, values } = selection;
  all.expressions.finish();
  if (ofKeys !== undefined)
    checkKeyCondition(given, table, { tests: keyTests(ofKeys, values), selection });
  const conditions = [ofKeys, filter].filter((each) => each !== undefined);
  return (item) => {
    if (!conditions.every((condition) => holds(condition, { item, values }))) return undefined;
    return paths === undefined ? item : projected(item, paths);
  };
}
