import { evaluateCondition } from '../../item/expressions/evaluate.ts';
import { projectItem } from '../../item/expressions/project.ts';
import type { Path } from '../../item/expressions/tree.ts';
import { attributesToJson, parseAttributeValue } from '../../item/json.ts';
import { attributesBytes } from '../../item/size.ts';
import type { Attributes } from '../../item/value.ts';
import { toFloat32, vectorToList, unpackVector } from '../../item/vectors.ts';
import { vectorBytes } from '../../item/capacityUnits.ts';
import { shouldReportCapacity, requestedCapacityDetail } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import { validation } from '../errors.ts';
import {
  checkExpressions,
  readExpressions,
  readProjection,
} from '../input/expressionParameters.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table, VectorIndex } from '../table/table.ts';
import { findNearest } from '../vector/nearest.ts';
import { resolvePartitionValue, parseSearchComparisons } from '../vector/searchCondition.ts';
import { isVectorIndex } from '../vector/vectorDefinitions.ts';

const topKMax = 100;
const responseBytesMax = 16 << 20;
const conditionName = 'SearchConditionExpression';

function parseTopK(input: Parameters): number {
  const topK = input.integer('TopK')!;
  if (topK <= topKMax) return topK;
  throw validation(
    `Provided TopK value '${topK}' is out of valid range. The value must be between 1 and ${topKMax} inclusive`,
  );
}

function parseSearchVector(input: Parameters): Float32Array {
  return Float32Array.from(input.list('SearchVector')!, (json) => {
    const element = toFloat32(parseAttributeValue(json));
    if (element !== undefined) return element;
    throw validation(
      'Search vector contains invalid values. All values in the search vector must be 32-bit floating point numbers',
    );
  });
}

function findSearchableIndex(
  { global = [] }: Table,
  name: string,
  vector: Float32Array,
): VectorIndex {
  const index = global.filter(isVectorIndex).find((each) => each.name === name);
  // `work` is set while the index is being built or deleted.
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
function projectEntry(
  { vector: { attribute, dimensions } }: VectorIndex,
  entry: Attributes,
  paths: readonly Path[] | undefined,
): Attributes {
  const item = new Map(entry);
  item.delete(attribute);
  if (paths === undefined) return item;
  const vector = new Float32Array(dimensions);
  if (paths.some(([name]) => name === attribute) && unpackVector(entry.get(attribute), vector))
    item.set(attribute, vectorToList(vector));
  return projectItem(item, paths);
}

export const searchVectors: Operation = async (input, context) => {
  const topK = parseTopK(input);
  const vector = parseSearchVector(input);
  checkExpressions(input, ['ProjectionExpression', conditionName]);
  const parsed = readExpressions(input);
  const text = input.text(conditionName);
  const condition =
    text === undefined ? undefined : parsed.expressions.condition(conditionName, text);
  const tests = parseSearchComparisons(condition, parsed.values);
  const paths = readProjection(input, parsed);
  parsed.expressions.finish();
  const table = await context.tables.get(input.requiredText('TableName'));
  const index = findSearchableIndex(table, input.requiredText('IndexName'), vector);
  const hash = resolvePartitionValue(index, tests);
  const matches = (item: Attributes): boolean =>
    condition === undefined || evaluateCondition(condition, { item, values: parsed.values });
  const { found, bytes } = await findNearest(context, {
    table,
    index,
    vector,
    topK,
    hash,
    matches,
  });
  const items = found.map(({ entry }) => projectEntry(index, entry, paths));
  const responseBytes = items.reduce((sum, item) => sum + attributesBytes(item), 0);
  if (responseBytes > responseBytesMax)
    throw validation(
      'The response would be larger than 16 MB. Use a narrower ProjectionExpression or reduce TopK',
    );
  return {
    ...(shouldReportCapacity(requestedCapacityDetail(input)) && {
      ConsumedCapacity: { VectorSearchRequestBytes: vectorBytes(bytes + responseBytes) },
    }),
    SearchResults: items.map((item, i) => ({
      Item: attributesToJson(item),
      Score: found[i]!.score,
    })),
  };
};
