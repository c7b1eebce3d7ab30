import { projectItem } from '../../item/expressions/project.ts';
import type { Path } from '../../item/expressions/tree.ts';
import { attributesToJson, parseAttributeMap } from '../../item/json.ts';
import { attributesBytes } from '../../item/size.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import { equalAttributes } from '../../item/value.ts';
import type { Attributes } from '../../item/value.ts';
import { readUnits } from '../../item/capacityUnits.ts';
import { consumedCapacityByTable, requestedCapacityDetail } from '../capacity/capacity.ts';
import type { Context, Operation } from '../context.ts';
import { ApiError, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import {
  checkExpressions,
  readExpressions,
  readProjection,
} from '../input/expressionParameters.ts';
import { isStrong } from '../table/replication.ts';
import { learnItem } from '../global/strong.ts';
import { keyOf } from '../table/itemKeys.ts';
import { Meter, rethrowUnlessThrottled } from '../capacity/metering.ts';
import { batchKeysMax } from '../input/limits.ts';
import { rejectMixedParameters } from '../input/legacyParameters.ts';
import type { Parameters } from '../input/parameters.ts';

/** AWS documents that its 16 MB limit holds 52 items of 300 KB, so these are decimal megabytes. */
const responseBytesMax = 16_000_000;
/** Keys are read in small concurrent batches, so that little is read beyond the response limit. */
const concurrentReadsMax = 25;

interface TableRead {
  readonly name: string;
  readonly keys: readonly Attributes[];
  readonly isConsistent: boolean;
  readonly paths: readonly Path[] | undefined;
}

/**
 * The request for one table, before its keys and expressions are parsed. The shape of all requests
 * is validated first.
 */
interface RawTableRead {
  readonly name: string;
  readonly input: Parameters;
  readonly keys: readonly unknown[];
  readonly isConsistent: boolean;
}

function parseTableRead({ name, input, keys, isConsistent }: RawTableRead): TableRead {
  checkExpressions(input, ['ProjectionExpression']);
  const attributes = keys.map((key) => parseAttributeMap(key));
  const isDuplicate = (key: Attributes, index: number): boolean =>
    attributes.slice(0, index).some((other) => equalAttributes(other, key));
  if (attributes.some(isDuplicate))
    throw validation('Provided list of item keys contains duplicates');
  const expressions = readExpressions(input);
  const paths = readProjection(input, expressions);
  expressions.expressions.finish();
  return { name, keys: attributes, isConsistent, paths };
}

interface TableReadResult {
  readonly items: readonly Json[];
  readonly units: number;
  readonly bytes: number;
  /** The unprocessed keys, which the client must request again. */
  readonly unprocessed: readonly Attributes[];
  /** The error of the first throttled key. */
  readonly throttlingError?: ApiError | undefined;
}

interface ItemRead {
  readonly item: Attributes | undefined;
  readonly bytes: number;
  readonly units: number;
  /** Charges the item if it fits into the response, and refunds it otherwise. */
  readonly complete: (isReturned: boolean) => void;
}

async function readItem(
  { items }: Context,
  meter: Meter,
  key: string,
  isConsistent: boolean,
): Promise<ItemRead> {
  const request = { group: items.groupOf(key), units: readUnits(0, isConsistent) };
  const text = await meter.pay(request, (charge) =>
    items.get(key, !isConsistent, request.group, charge),
  );
  const item = text === null ? undefined : decodeStoredItem(text);
  const bytes = item === undefined ? 0 : attributesBytes(item);
  const units = readUnits(bytes, isConsistent);
  await meter.settle(units);
  const complete: ItemRead['complete'] = (isReturned) =>
    isReturned ? meter.completeRequest(request, units) : meter.refund();
  return { item, bytes, units, complete };
}

/** `bytesLeft` is the space that remains in the response. */
async function readTable(
  context: Context,
  tableRead: TableRead,
  bytesLeft: number,
): Promise<TableReadResult> {
  const { name, keys, isConsistent, paths } = tableRead;
  const table = await context.tables.get(name);
  const storedKeys = keys.map((key) => keyOf(table, key).text);
  const read = (index: number): Promise<ItemRead | ApiError> => {
    const meter = new Meter(context, { table, kind: 'read', key: keys[index] });
    return readItem(context, meter, storedKeys[index]!, isConsistent).catch(rethrowUnlessThrottled);
  };
  const items: Json[] = [];
  const unprocessed: Attributes[] = [];
  let throttlingError: ApiError | undefined;
  let [units, bytes] = [0, 0];
  for (let batchStart = 0; batchStart < storedKeys.length; batchStart += concurrentReadsMax) {
    const batch = storedKeys.slice(batchStart, batchStart + concurrentReadsMax);
    // In a strongly consistent global table, first learn the latest values from other regions.
    if (isConsistent && isStrong(table))
      await Promise.all(batch.map((key) => learnItem(context, table, key)));
    const results = await Promise.all(batch.map((_, i) => read(batchStart + i)));
    for (const [i, result] of results.entries()) {
      if (result instanceof ApiError) {
        throttlingError ??= result;
        unprocessed.push(keys[batchStart + i]!);
        continue;
      }
      if (bytes + result.bytes > bytesLeft) {
        for (const each of results.slice(i)) if (!(each instanceof ApiError)) each.complete(false);
        unprocessed.push(...keys.slice(batchStart + i));
        return { items, units, bytes, unprocessed };
      }
      result.complete(true);
      bytes += result.bytes;
      units += result.units;
      const { item } = result;
      if (item) items.push(attributesToJson(paths === undefined ? item : projectItem(item, paths)));
    }
  }
  return { items, units, bytes, unprocessed, throttlingError };
}

export const batchGetItem: Operation = async (input, context) => {
  const requests = input.requiredObject('RequestItems');
  const capacityLevel = requestedCapacityDetail(input);
  const rawReads = [...(input.nestedMap('RequestItems') ?? [])].map(
    ([name, each]): RawTableRead => ({
      name,
      input: each,
      keys: each.list('Keys') ?? [],
      isConsistent: each.flag('ConsistentRead') ?? false,
    }),
  );
  rejectMixedParameters(
    rawReads.map((each) => each.input),
    ['ProjectionExpression'],
  );
  if (rawReads.reduce((count, { keys }) => count + keys.length, 0) > batchKeysMax)
    throw validation('Too many items requested for the BatchGetItem call');
  const tableReads = rawReads.map(parseTableRead);
  const responses = new Map<string, readonly Json[]>();
  const units = new Map<string, number>();
  const unprocessed = new Map<string, Json>();
  let bytesLeft = responseBytesMax;
  let throttlingError: ApiError | undefined;
  let isAnyProcessed = false;
  for (const tableRead of tableReads) {
    const { name, keys } = tableRead;
    const result = await readTable(context, tableRead, bytesLeft);
    responses.set(name, result.items);
    units.set(name, result.units);
    bytesLeft -= result.bytes;
    if (result.unprocessed.length < keys.length) isAnyProcessed = true;
    throttlingError ??= result.throttlingError;
    if (result.unprocessed.length === 0) continue;
    unprocessed.set(name, {
      ...(requests[name] as Json),
      Keys: result.unprocessed.map(attributesToJson),
    });
  }
  // If no key was processed, the request fails with the throttling error.
  if (throttlingError !== undefined && !isAnyProcessed) throw throttlingError;
  return {
    Responses: Object.fromEntries(responses),
    UnprocessedKeys: Object.fromEntries(unprocessed),
    ...consumedCapacityByTable(capacityLevel, units),
  };
};
