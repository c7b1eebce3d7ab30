import { attributesIn } from '../../item/expressions/attributesIn.ts';
import { keyCondition, keyTests } from '../../item/expressions/keyCondition.ts';
import type { KeyTest } from '../../item/expressions/keyCondition.ts';
import { compareTexts } from '../../item/value.ts';
import type { Operation } from '../context.ts';
import { validation } from '../errors.ts';
import { expressionsOf } from '../input/expressionParameters.ts';
import {
  checkKeyValues,
  isEmptyRange,
  keyRange,
  partitionKeyOf,
  rangeAfter,
} from '../items/keyRanges.ts';
import { checkShown, readItems, readParameters, shownIn, startKeyIn } from '../items/itemsRead.ts';
import type { Part, Shown } from '../items/itemsRead.ts';
import type { Parameters } from '../input/parameters.ts';
import { Source } from '../items/readSource.ts';
import type { Place } from '../items/readSource.ts';
import type { Table } from '../table/table.ts';

/** Key attributes belong in the key condition, so a filter must not refer to them. */
function refuseKeys(given: Parameters, source: Source, { filter }: Shown): void {
  const names = filter === undefined ? [] : attributesIn(filter);
  const key = source.keys.find(({ name }) => names.includes(name));
  if (key === undefined) return;
  const parameter = given.has('QueryFilter') ? 'QueryFilter' : 'Filter Expression';
  throw validation(
    `${parameter} can only contain non-primary key attributes: Primary key attribute: ${key.name}`,
  );
}

/**
 * Validates a key condition as Query does, for callers such as exports that read the items from
 * elsewhere.
 */
export function checkKeyCondition(
  given: Parameters,
  table: Table,
  { tests, selection }: { readonly tests: readonly KeyTest[]; readonly selection: Shown },
): void {
  const source = new Source(table, undefined, 'Query');
  checkKeyValues(source, keyCondition(tests, source.names));
  refuseKeys(given, source, selection);
}

function checkStart({ text }: Place, partition: Place, { from, until }: Part): void {
  if (compareTexts(`${text}\u0000`, from) >= 0 && compareTexts(text, until) < 0) return;
  throw validation(
    text.startsWith(partition.text)
      ? 'The provided starting key does not match the range key predicate'
      : 'The provided starting key is outside query boundaries based on provided conditions',
  );
}

export const query: Operation = async (given, context) => {
  const parameters = readParameters(given);
  const isReverse = !(given.flag('ScanIndexForward') ?? true);
  checkShown(given, parameters, 'QueryFilter');
  const startKey = startKeyIn(given);
  const all = expressionsOf(given);
  const text = given.text('KeyConditionExpression');
  const read =
    text === undefined
      ? all.older.keyCondition()
      : all.expressions.condition('KeyConditionExpression', text);
  const selection = shownIn(given, all, 'QueryFilter');
  if (read === undefined)
    throw validation(
      'Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.',
    );
  selection.expressions.finish();
  const tests = keyTests(read, selection.values);
  const source = new Source(await context.tables.get(parameters.name), parameters.index, 'Query');
  source.check(parameters, selection);
  source.checkFilter(parameters, selection);
  const condition = keyCondition(tests, source.names);
  checkKeyValues(source, condition);
  refuseKeys(given, source, selection);
  let range = keyRange(source, context.items, condition);
  const isSingleItem = parameters.index === undefined && source.names.sort.length === 0;
  if (startKey !== undefined) {
    const start = source.start(context.items, startKey);
    checkStart(start, source.partition(context.items, condition.partition), range);
    if (isSingleItem)
      throw validation('The query can return at most one row and cannot be restarted');
    range = rangeAfter(range, start.text, isReverse);
  }
  const parts = isEmptyRange(range) ? [] : [range];
  const key = partitionKeyOf(source, condition);
  return readItems(
    context,
    { startKey, ...parameters },
    { source, parts, isReverse, selection, key, isSingleItem },
  );
};
