import { projected } from '../../item/expressions/project.ts';
import type { Path } from '../../item/expressions/tree.ts';
import { attributesJson, attributesOf } from '../../item/json.ts';
import { attributesBytes } from '../../item/size.ts';
import { readStored } from '../../item/storedText.ts';
import { equalAttributes } from '../../item/value.ts';
import type { Attributes } from '../../item/value.ts';
import { consumedByAll, readUnits, wantedCapacity } from '../capacity/capacity.ts';
import type { Context, Operation } from '../context.ts';
import { ApiError, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { checkExpressions, expressionsOf, pathsIn } from '../input/expressionParameters.ts';
import { isStrong } from '../table/replication.ts';
import { learnItem } from '../global/strong.ts';
import { keyOf } from '../table/itemKeys.ts';
import { Meter, unlessThrottled } from '../capacity/metering.ts';
import { batchKeysMax } from '../input/limits.ts';
import { refuseBoth } from '../input/olderParameters.ts';
import type { Parameters } from '../input/parameters.ts';

/** AWS documents that its 16 MB limit holds 52 items of 300 KB, so these are decimal megabytes. */
const answerBytesMax = 16_000_000;
/** Keys are read in small concurrent batches, so that little is read beyond the response limit. */
const atOnce = 25;

interface Wanted {
  readonly name: string;
  readonly keys: readonly Attributes[];
  readonly isConsistent: boolean;
  readonly paths: readonly Path[] | undefined;
}

/**
 * The request for one table, before its keys and expressions are parsed. The shape of all requests
 * is validated first.
 */
interface Asked {
  readonly name: string;
  readonly input: Parameters;
  readonly keys: readonly unknown[];
  readonly isConsistent: boolean;
}

function wantedOf({ name, input, keys, isConsistent }: Asked): Wanted {
  checkExpressions(input, ['ProjectionExpression']);
  const attributes = keys.map((key) => attributesOf(key));
  const isAgain = (key: Attributes, at: number): boolean =>
    attributes.slice(0, at).some((other) => equalAttributes(other, key));
  if (attributes.some(isAgain)) throw validation('Provided list of item keys contains duplicates');
  const expressions = expressionsOf(input);
  const paths = pathsIn(input, expressions);
  expressions.expressions.finish();
  return { name, keys: attributes, isConsistent, paths };
}

interface Found {
  readonly items: readonly Json[];
  readonly units: number;
  readonly bytes: number;
  /** The unprocessed keys, which the client must request again. */
  readonly unprocessed: readonly Attributes[];
  /** The error of the first throttled key. */
  readonly throttled?: ApiError | undefined;
}

type Stored = string | null | ApiError;

/** `bytesLeft` is the space that remains in the response. */
async function readTable(context: Context, wanted: Wanted, bytesLeft: number): Promise<Found> {
  const { name, keys, isConsistent, paths } = wanted;
  const table = await context.tables.get(name);
  const places = keys.map((key) => keyOf(table, key).text);
  const meters = keys.map((key) => new Meter(context, { table, kind: 'read', key }));
  const least = readUnits(0, isConsistent);
  const read = (key: string, meter: Meter): Promise<Stored> => {
    const group = context.items.groupOf(key);
    return meter
      .pay({ group, units: least }, (toll) => context.items.get(key, !isConsistent, group, toll))
      .catch(unlessThrottled);
  };
  const items: Json[] = [];
  const unprocessed: Attributes[] = [];
  let throttled: ApiError | undefined;
  let [units, bytes] = [0, 0];
  for (let at = 0; at < places.length; at += atOnce) {
    const some = places.slice(at, at + atOnce);
    if (isConsistent && isStrong(table))
      await Promise.all(some.map((key) => learnItem(context, table, key)));
    const texts = await Promise.all(some.map((key, i) => read(key, meters[at + i]!)));
    for (const [i, text] of texts.entries()) {
      if (text instanceof ApiError) {
        throttled ??= text;
        unprocessed.push(keys[at + i]!);
        continue;
      }
      const item = text === null ? undefined : readStored(text);
      const size = item === undefined ? 0 : attributesBytes(item);
      if (bytes + size > bytesLeft) {
        unprocessed.push(...keys.slice(at + i));
        return { items, units, bytes, unprocessed };
      }
      bytes += size;
      const used = readUnits(size, isConsistent);
      meters[at + i]!.owe(context.items.groupOf(some[i]!), used - least);
      units += used;
      if (item) items.push(attributesJson(paths === undefined ? item : projected(item, paths)));
    }
  }
  return { items, units, bytes, unprocessed, throttled };
}

export const batchGetItem: Operation = async (input, context) => {
  const requests = input.neededObject('RequestItems');
  const wantsCapacity = wantedCapacity(input);
  const asked = [...(input.members('RequestItems') ?? [])].map(([name, each]): Asked => ({
    name,
    input: each,
    keys: each.list('Keys') ?? [],
    isConsistent: each.flag('ConsistentRead') ?? false,
  }));
  refuseBoth(
    asked.map((each) => each.input),
    ['ProjectionExpression'],
  );
  if (asked.reduce((count, { keys }) => count + keys.length, 0) > batchKeysMax)
    throw validation('Too many items requested for the BatchGetItem call');
  const all = asked.map(wantedOf);
  const responses = new Map<string, readonly Json[]>();
  const units = new Map<string, number>();
  const unprocessed = new Map<string, Json>();
  let bytesLeft = answerBytesMax;
  let throttled: ApiError | undefined;
  let isAnySeen = false;
  for (const wanted of all) {
    const { name, keys } = wanted;
    const found = await readTable(context, wanted, bytesLeft);
    responses.set(name, found.items);
    units.set(name, found.units);
    bytesLeft -= found.bytes;
    if (found.unprocessed.length < keys.length) isAnySeen = true;
    throttled ??= found.throttled;
    if (found.unprocessed.length === 0) continue;
    unprocessed.set(name, { ...(requests[name] as Json), Keys: found.unprocessed.map(attributesJson) });
  }
  // If no key was processed, the request fails with the throttling error.
  if (throttled !== undefined && !isAnySeen) throw throttled;
  return {
    Responses: Object.fromEntries(responses),
    UnprocessedKeys: Object.fromEntries(unprocessed),
    ...consumedByAll(wantsCapacity, units),
  };
};
