import type { Change } from '../../item/change.ts';
import { parseAttributeMap } from '../../item/json.ts';
import { apiErrorOf } from '../apiErrorOf.ts';
import {
  addUnits,
  consumedCapacityByTable,
  requestedCapacityDetail,
} from '../capacity/capacity.ts';
import type { Units } from '../../item/capacityUnits.ts';
import type { Operation } from '../context.ts';
import { validation } from '../errors.ts';
import type { ApiError, Json } from '../errors.ts';
import { withIndexing, indexingOf } from '../indexes/indexing.ts';
import { batchWritesMax } from '../input/limits.ts';
import { collectionMetricsByTable, wantsCollectionMetrics } from '../items/itemCollection.ts';
import { keyAttributes, keyOf } from '../table/itemKeys.ts';
import { checkItem, writeItem } from '../items/itemWrite.ts';
import type { Table } from '../table/table.ts';
import type { Attributes } from '../../item/value.ts';

const noValues = new Map();

interface ParsedWrite {
  readonly name: string;
  readonly request: Json;
  /** The item to put, or the key to delete. */
  readonly attributes: Attributes;
  readonly item: Attributes | undefined;
}

/** Parses one write request, with the checks that do not need the table's definition. */
function parseWrite(name: string, request: Json): ParsedWrite {
  const { PutRequest: put, DeleteRequest: deletion } = request as Readonly<
    Record<string, { readonly Item: unknown; readonly Key: unknown } | null | undefined>
  >;
  if (Boolean(put) === Boolean(deletion))
    throw validation(
      'Supplied AttributeValue has more than one datatypes set, must contain exactly one of the supported datatypes',
    );
  const item = put ? parseAttributeMap(put.Item) : undefined;
  if (item !== undefined) checkItem(item);
  return { name, request, item, attributes: item ?? parseAttributeMap(deletion!.Key) };
}

interface Write extends ParsedWrite {
  readonly table: Table;
  readonly key: string;
  readonly change: Change;
}

function resolveWrite(table: Table, parsed: ParsedWrite): Write {
  const { item, attributes } = parsed;
  const change: Change =
    item === undefined
      ? { kind: 'delete', values: noValues }
      : { kind: 'put', item, values: noValues };
  // Unlike PutItem, a batch reports an item's invalid key with the same error as any other invalid
  // key.
  const names = keyAttributes(table).map(({ name }) => name);
  const key = item ? new Map([...item].filter(([name]) => names.includes(name))) : attributes;
  return { ...parsed, table, key: keyOf(table, key).text, change };
}

export const batchWriteItem: Operation = async (input, context) => {
  const capacityLevel = requestedCapacityDetail(input);
  const parsedWrites = Object.entries(input.requiredObject('RequestItems')).flatMap(
    ([name, requests]) => (requests as readonly Json[]).map((request) => parseWrite(name, request)),
  );
  if (parsedWrites.length > batchWritesMax)
    throw validation('Too many items requested for the BatchWriteItem call');
  const writes: Write[] = [];
  for (const parsed of parsedWrites)
    writes.push(resolveWrite(await context.tables.get(parsed.name), parsed));
  if (new Set(writes.map(({ key }) => key)).size < writes.length)
    throw validation('Provided list of item keys contains duplicates');
  // An invalid index key fails the whole request. It must not be returned as an unprocessed item to
  // retry.
  for (const { table, key, change } of writes)
    withIndexing(change, indexingOf(table, key, context.nowMs()));
  const errors: ApiError[] = [];
  const unitsByWrite = await Promise.all(
    writes.map((write) =>
      writeItem(context, {
        ...write,
        needsOldItem: false,
        returnsOldOnFailure: false,
        capacityLevel,
      }).then(
        ({ units }) => units,
        // Writes fail independently, and the client retries the unprocessed ones.
        (error: unknown) => {
          errors.push(apiErrorOf(error, context.reportError));
          return undefined;
        },
      ),
    ),
  );
  // Clients assume that an unprocessed item was not written, so a write with an unknown outcome
  // (status 500) fails the whole request.
  const unknownOutcomeError = errors.find(({ status }) => status === 500);
  if (unknownOutcomeError !== undefined) throw unknownOutcomeError;
  // If no write succeeded, the request fails, unless all failures were transaction conflicts.
  const requestError =
    errors.find((each) => each.isThrottling) ?? errors.find(({ status }) => status > 500);
  if (requestError !== undefined && errors.length === writes.length) throw requestError;
  const units = new Map<string, Units>();
  const unprocessed = new Map<string, Json[]>();
  for (const [i, { name, request }] of writes.entries()) {
    if (unitsByWrite[i] === undefined)
      unprocessed.set(name, [...(unprocessed.get(name) ?? []), request]);
    else units.set(name, addUnits(units.get(name) ?? 0, unitsByWrite[i]));
  }
  return {
    UnprocessedItems: Object.fromEntries(unprocessed),
    ...(wantsCollectionMetrics(input) &&
      collectionMetricsByTable(writes.filter((_, i) => unitsByWrite[i] !== undefined))),
    ...consumedCapacityByTable(capacityLevel, units),
  };
};
