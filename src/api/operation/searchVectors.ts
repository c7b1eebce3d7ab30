import { holds } from '../../item/expressions/evaluate.ts';
import { projected } from '../../item/expressions/project.ts';
import type { Path } from '../../item/expressions/tree.ts';
import { attributesJson, valueOf } from '../../item/json.ts';
import { attributesBytes } from '../../item/size.ts';
import type { Attributes } from '../../item/value.ts';
import { elementOf, listOf, unpack } from '../../item/vectors.ts';
import { isTold, vectorBytes, wantedCapacity } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import { validation } from '../errors.ts';
import { checkExpressions, expressionsOf, pathsIn } from '../input/expressionParameters.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table, VectorIndex } from '../table/table.ts';
import { nearest } from '../vector/nearest.ts';
import { hashIn, searchTests } from '../vector/searchCondition.ts';
import { isVectorIndex } from '../vector/vectorDefinitions.ts';

const topKMax = 100;
const answerBytesMax = 16 << 20;
const conditionName = 'SearchConditionExpression';

function topKIn(given: Parameters): number {
  const topK = given.whole('TopK')!;
  if (topK <= topKMax) return topK;
  throw validation(
    `Provided TopK value '${topK}' is out of valid range. The value must be between 1 and ${topKMax} inclusive`,
  );
}

function vectorIn(given: Parameters): Float32Array {
  return Float32Array.from(given.list('SearchVector')!, (json) => {
    const element = elementOf(valueOf(json));
    if (element !== undefined) return element;
    throw validation(
      'Search vector contains invalid values. All values in the search vector must be 32-bit floating point numbers',
    );
  });
}

function indexIn({ global = [] }: Table, name: string, vector: Float32Array): VectorIndex {
  const index = global.filter(isVectorIndex).find((each) => each.name === name);
  if (index?.work?.phase === 'filling')
    throw validation(`Cannot search backfilling vector index: ${name}`);
  if (index === undefined || index.work !== undefined)
    throw validation(`The table does not have the specified index: ${name}`);
  const { dimensions } = index.vector;
  if (vector.length === dimensions) return index;
  throw validation(
    `Input search vector dimension ${vector.length} does not match vector index dimension ${dimensions}`,
  );
}

/** The vector is returned only if the projection names it. */
function shownOf(
  { vector: { attribute, dimensions } }: VectorIndex,
  entry: Attributes,
  paths: readonly Path[] | undefined,
): Attributes {
  const item = new Map(entry);
  item.delete(attribute);
  if (paths === undefined) return item;
  const vector = new Float32Array(dimensions);
  if (paths.some(([name]) => name === attribute) && unpack(entry.get(attribute), vector))
    item.set(attribute, listOf(vector));
  return projected(item, paths);
}

export const searchVectors: Operation = async (given, context) => {
  const topK = topKIn(given);
  const vector = vectorIn(given);
  checkExpressions(given, ['ProjectionExpression', conditionName]);
  const all = expressionsOf(given);
  const text = given.text(conditionName);
  const condition = text === undefined ? undefined : all.expressions.condition(conditionName, text);
  const tests = searchTests(condition, all.values);
  const paths = pathsIn(given, all);
  all.expressions.finish();
  const table = await context.tables.get(given.neededText('TableName'));
  const index = indexIn(table, given.neededText('IndexName'), vector);
  const hash = hashIn(index, tests);
  const matches = (item: Attributes): boolean =>
    condition === undefined || holds(condition, { item, values: all.values });
  const { found, bytes } = await nearest(context, { table, index, vector, topK, hash, matches });
  const items = found.map(({ entry }) => shownOf(index, entry, paths));
  const shownBytes = items.reduce((sum, item) => sum + attributesBytes(item), 0);
  if (shownBytes > answerBytesMax)
    throw validation(
      'The response would be larger than 16 MB. Use a narrower ProjectionExpression or reduce TopK',
    );
  return {
    ...(isTold(wantedCapacity(given)) && {
      ConsumedCapacity: { VectorSearchRequestBytes: vectorBytes(bytes + shownBytes) },
    }),
    SearchResults: items.map((item, i) => ({ Item: attributesJson(item), Score: found[i]!.score })),
  };
};
