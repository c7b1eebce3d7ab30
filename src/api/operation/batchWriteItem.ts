import type { Change } from '../../item/change.ts';
import { attributesOf } from '../../item/json.ts';
import { apiErrorOf } from '../apiErrorOf.ts';
import { added, consumedByAll, wantedCapacity } from '../capacity/capacity.ts';
import type { Units } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import { validation } from '../errors.ts';
import type { ApiError, Json } from '../errors.ts';
import { indexed, indexingOf } from '../indexes/indexing.ts';
import { batchWritesMax } from '../input/limits.ts';
import { collectionsOf, wantsCollection } from '../items/itemCollection.ts';
import { keyAttributes, keyOf } from '../table/itemKeys.ts';
import { checkItem, writeItem } from '../items/itemWrite.ts';
import type { Table } from '../table/table.ts';
import type { Attributes } from '../../item/value.ts';

const none = new Map();

interface Asked {
  readonly name: string;
  readonly request: Json;
  /** The item to put, or the key to delete. */
  readonly attributes: Attributes;
  readonly item: Attributes | undefined;
}

/** Parses one write request, with the checks that do not need the table's definition. */
function askedOf(name: string, request: Json): Asked {
  const { PutRequest: put, DeleteRequest: taken } = request as Readonly<
    Record<string, { readonly Item: unknown; readonly Key: unknown } | null | undefined>
  >;
  if (Boolean(put) === Boolean(taken))
    throw validation(
      'Supplied AttributeValue has more than one datatypes set, must contain exactly one of the supported datatypes',
    );
  const item = put ? attributesOf(put.Item) : undefined;
  if (item !== undefined) checkItem(item);
  return { name, request, item, attributes: item ?? attributesOf(taken!.Key) };
}

interface Write extends Asked {
  readonly table: Table;
  readonly key: string;
  readonly change: Change;
}

function writeOf(table: Table, asked: Asked): Write {
  const { item, attributes } = asked;
  const change: Change =
    item === undefined ? { kind: 'delete', values: none } : { kind: 'put', item, values: none };
  // Unlike PutItem, a batch reports an item's invalid key with the same error as any other invalid
  // key.
  const names = keyAttributes(table).map(({ name }) => name);
  const key = item ? new Map([...item].filter(([name]) => names.includes(name))) : attributes;
  return { ...asked, table, key: keyOf(table, key).text, change };
}

export const batchWriteItem: Operation = async (given, context) => {
  const capacityLevel = wantedCapacity(given);
  const all = Object.entries(given.neededObject('RequestItems')).flatMap(([name, requests]) =>
    (requests as readonly Json[]).map((request) => askedOf(name, request)),
  );
  if (all.length > batchWritesMax)
    throw validation('Too many items requested for the BatchWriteItem call');
  const writes: Write[] = [];
  for (const asked of all) writes.push(writeOf(await context.tables.get(asked.name), asked));
  if (new Set(writes.map(({ key }) => key)).size < writes.length)
    throw validation('Provided list of item keys contains duplicates');
  // An invalid index key fails the whole request. It must not be returned as an unprocessed item to
  // retry.
  for (const { table, key, change } of writes)
    indexed(change, indexingOf(table, key, context.nowMs()));
  const errors: ApiError[] = [];
  const done = await Promise.all(
    writes.map((write) =>
      writeItem(context, { ...write, needsOldItem: false, returnsOldOnFailure: false, capacityLevel }).then(
        ({ units }) => units,
        // Writes fail independently, and the client retries the unprocessed ones.
        (error: unknown) => {
          errors.push(apiErrorOf(error, context.failed));
          return undefined;
        },
      ),
    ),
  );
  // An unprocessed item was not written, so a write with an unknown outcome (500) fails the request.
  const unknown = errors.find(({ status }) => status === 500);
  if (unknown !== undefined) throw unknown;
  // If no write succeeded, the request fails, unless all failures were transaction conflicts.
  const why = errors.find((each) => each.isThrottling) ?? errors.find(({ status }) => status > 500);
  if (why !== undefined && errors.length === writes.length) throw why;
  const units = new Map<string, Units>();
  const left = new Map<string, Json[]>();
  for (const [i, { name, request }] of writes.entries()) {
    if (done[i] === undefined) left.set(name, [...(left.get(name) ?? []), request]);
    else units.set(name, added(units.get(name) ?? 0, done[i]));
  }
  return {
    UnprocessedItems: Object.fromEntries(left),
    ...(wantsCollection(given) && collectionsOf(writes.filter((_, i) => done[i] !== undefined))),
    ...consumedByAll(capacityLevel, units),
  };
};
