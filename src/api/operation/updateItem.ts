import { projectItem } from '../../item/expressions/project.ts';
import { checkOperandSize, OperandTypeError } from '../../item/expressions/applyUpdate.ts';
import type { Condition, Update } from '../../item/expressions/tree.ts';
import type { Attributes } from '../../item/value.ts';
import type { Operation } from '../context.ts';
import { invalidValues, validation } from '../errors.ts';
import { withErrorPrefix } from '../input/errorPrefix.ts';
import { readCondition, readExpressions } from '../input/expressionParameters.ts';
import type { Parameters } from '../input/parameters.ts';
import { keyAttributes, keyOf } from '../table/itemKeys.ts';
import {
  checkAttributeName,
  conditionParameterNames,
  writeResponse,
  writeItem,
  parseWriteParameters,
} from '../items/itemWrite.ts';
import type { WriteResult } from '../items/itemWrite.ts';
import type { Table } from '../table/table.ts';

const emptyUpdate: Update = { set: [], remove: [], add: [], delete: [] };

const updatedPaths = ({ set, remove, add, delete: deletions }: Update) =>
  [...set, ...add, ...deletions].map(({ path }) => path).concat(remove);

/** The checks of an update that do not depend on the stored item. */
export function checkUpdate(table: Table, update: Update, values: Attributes): void {
  for (const { name } of keyAttributes(table)) {
    if (!updatedPaths(update).some(([first]) => first === name)) continue;
    throw invalidValues(`Cannot update attribute ${name}. This attribute is part of the key`);
  }
  checkOperandSize(update, values);
}

export function returnedAttributes(
  returnValues: string | undefined,
  { before, after }: WriteResult,
  update = emptyUpdate,
): Attributes | undefined {
  const item = returnValues?.endsWith('_OLD') === true ? before : after;
  if (returnValues === undefined || returnValues === 'NONE' || item === undefined) return undefined;
  if (returnValues.startsWith('ALL_')) return item;
  const changed = projectItem(item, updatedPaths(update));
  return changed.size === 0 ? undefined : changed;
}

interface UpdateExpressions {
  readonly update: Update;
  readonly condition: Condition | undefined;
  readonly values: Attributes;
}

function parseUpdateExpressions(input: Parameters): UpdateExpressions {
  for (const each of input.nestedMap('AttributeUpdates')?.keys() ?? []) checkAttributeName(each);
  const parsed = readExpressions(input);
  const text = input.text('UpdateExpression');
  const update =
    text === undefined
      ? (parsed.legacy.parseUpdate() ?? emptyUpdate)
      : parsed.expressions.update(text);
  const condition = readCondition(input, parsed, conditionParameterNames);
  parsed.expressions.finish();
  return { update, condition, values: parsed.values };
}

export const updateItem: Operation = async (input, context) => {
  const parameters = withErrorPrefix(() =>
    parseWriteParameters(input, 'Key', ['UpdateExpression', 'ConditionExpression']),
  );
  const { name, attributes, returnValues, returnsOldOnFailure, capacityLevel } = parameters;
  const { update, condition, values } = withErrorPrefix(() => parseUpdateExpressions(input));
  const table = await context.tables.get(name);
  const { text: storedKey, key } = keyOf(table, attributes);
  checkUpdate(table, update, values);
  const pendingWrite = writeItem(context, {
    table,
    key: storedKey,
    attributes,
    change: { kind: 'update', key, update, condition, values },
    needsOldItem: returnValues !== undefined && returnValues !== 'NONE',
    returnsOldOnFailure,
    capacityLevel,
  });
  const result = await pendingWrite.catch((error: unknown): never => {
    // The legacy `AttributeUpdates` parameter has a different message for this error.
    throw input.has('AttributeUpdates') && error instanceof OperandTypeError
      ? validation('Type mismatch for attribute to update')
      : error;
  });
  return writeResponse(parameters, result, returnedAttributes(returnValues, result, update));
};
