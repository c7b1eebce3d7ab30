import { projected } from '../../item/expressions/project.ts';
import { checkOperandSize, wrongType } from '../../item/expressions/applyUpdate.ts';
import type { Condition, Update } from '../../item/expressions/tree.ts';
import { Refused } from '../../item/refused.ts';
import type { Attributes } from '../../item/value.ts';
import type { Operation } from '../context.ts';
import { invalidValues, validation } from '../errors.ts';
import { withErrorPrefix } from '../input/errorPrefix.ts';
import { conditionIn, expressionsOf } from '../input/expressionParameters.ts';
import type { Parameters } from '../input/parameters.ts';
import { keyAttributes, keyOf } from '../table/itemKeys.ts';
import {
  checkName,
  conditionNames,
  writeAnswer,
  writeItem,
  writeParameters,
} from '../items/itemWrite.ts';
import type { Written } from '../items/itemWrite.ts';
import type { Table } from '../table/table.ts';

const nothing: Update = { set: [], remove: [], add: [], delete: [] };

const pathsOf = ({ set, remove, add, delete: taken }: Update) =>
  [...set, ...add, ...taken].map(({ path }) => path).concat(remove);

/** The checks of an update that do not depend on the stored item. */
export function checkUpdate(table: Table, update: Update, values: Attributes): void {
  for (const { name } of keyAttributes(table)) {
    if (!pathsOf(update).some(([first]) => first === name)) continue;
    throw invalidValues(`Cannot update attribute ${name}. This attribute is part of the key`);
  }
  checkOperandSize(update, values);
}

export function returnedOf(
  returnValues: string | undefined,
  { before, after }: Written,
  update = nothing,
): Attributes | undefined {
  const item = returnValues?.endsWith('_OLD') === true ? before : after;
  if (returnValues === undefined || returnValues === 'NONE' || item === undefined) return undefined;
  if (returnValues.startsWith('ALL_')) return item;
  const changed = projected(item, pathsOf(update));
  return changed.size === 0 ? undefined : changed;
}

interface UpdateExpressions {
  readonly update: Update;
  readonly condition: Condition | undefined;
  readonly values: Attributes;
}

function updateExpressions(given: Parameters): UpdateExpressions {
  for (const each of given.members('AttributeUpdates')?.keys() ?? []) checkName(each);
  const all = expressionsOf(given);
  const text = given.text('UpdateExpression');
  const update =
    text === undefined ? (all.older.update() ?? nothing) : all.expressions.update(text);
  const condition = conditionIn(given, all, conditionNames);
  all.expressions.finish();
  return { update, condition, values: all.values };
}

export const updateItem: Operation = async (given, context) => {
  const parameters = withErrorPrefix(() =>
    writeParameters(given, 'Key', ['UpdateExpression', 'ConditionExpression']),
  );
  const { name, attributes, returnValues, returnsOldOnFailure, capacityLevel } = parameters;
  const { update, condition, values } = withErrorPrefix(() => updateExpressions(given));
  const table = await context.tables.get(name);
  const { text: place, key } = keyOf(table, attributes);
  checkUpdate(table, update, values);
  const writing = writeItem(context, {
    table,
    key: place,
    attributes,
    change: { kind: 'update', key, update, condition, values },
    needsOldItem: returnValues !== undefined && returnValues !== 'NONE',
    returnsOldOnFailure,
    capacityLevel,
  });
  const written = await writing.catch((error: unknown): never => {
    // The legacy `AttributeUpdates` parameter has a different message for this error.
    const isOlder = given.has('AttributeUpdates') && error instanceof Refused;
    throw isOlder && error.message === wrongType
      ? validation('Type mismatch for attribute to update')
      : error;
  });
  return writeAnswer(parameters, written, returnedOf(returnValues, written, update));
};
