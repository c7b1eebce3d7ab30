/**
 * The `FilterSpecification` of an export.
 *
 * Invariant: it selects the same items as the equivalent `Query` or `Scan`.
 */
import { evaluateCondition } from '../../item/expressions/evaluate.ts';
import { parseKeyTests } from '../../item/expressions/keyCondition.ts';
import { projectItem } from '../../item/expressions/project.ts';
import type { Attributes } from '../../item/value.ts';
import { checkExpressions, readExpressions } from '../input/expressionParameters.ts';
import { parseSelection } from '../items/itemsRead.ts';
import { checkKeyCondition } from '../operation/query.ts';
import { Parameters } from '../input/parameters.ts';
import type { Table } from '../table/table.ts';

const expressionNames = ['KeyConditionExpression', 'FilterExpression', 'ProjectionExpression'];
const placeholders = ['ExpressionAttributeNames', 'ExpressionAttributeValues'];

/** Returns the attributes of an item to export, or undefined to skip the item. */
export type ExportFilter = (item: Attributes) => Attributes | undefined;

/** Throws if the filter is invalid for this table. */
export function parseExportFilter(request: Parameters, table: Table): ExportFilter {
  const specification = request.nested('FilterSpecification') ?? new Parameters({});
  const input = specification.pick([...expressionNames, ...placeholders]);
  checkExpressions(input, expressionNames);
  const parsed = readExpressions(input);
  const text = input.text('KeyConditionExpression');
  const keyExpression =
    text === undefined ? undefined : parsed.expressions.condition('KeyConditionExpression', text);
  const selection = parseSelection(input, parsed, 'QueryFilter');
  const { filter, paths, values } = selection;
  parsed.expressions.finish();
  if (keyExpression !== undefined)
    checkKeyCondition(input, table, { tests: parseKeyTests(keyExpression, values), selection });
  const conditions = [keyExpression, filter].filter((each) => each !== undefined);
  return (item) => {
    if (!conditions.every((condition) => evaluateCondition(condition, { item, values })))
      return undefined;
    return paths === undefined ? item : projectItem(item, paths);
  };
}
