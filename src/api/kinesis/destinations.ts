/**
 * The Kinesis destinations in a table's metadata.
 *
 * Invariants:
 * - At most one destination receives records.
 * - Like a stream, a destination starts and ends at a table version. It has its own records, which
 *   contain both the old and the new image.
 */
import { changeText } from '../../item/change.ts';
import type { Streaming } from '../../item/streamRecord.ts';
import { ownId } from '../../services/metadata/placements.ts';
import { partitionPrefix } from '../../services/requests/keyLayout.ts';
import { recordsPrefix } from '../../services/requests/shardReader.ts';
import type { Context } from '../context.ts';
import { tableNotThere, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { raiseFence } from '../jobs/fence.ts';
import { keyAttributes } from '../table/itemKeys.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Destination, Table } from '../table/table.ts';
import { refuseDeleted } from '../table/tables.ts';

/** Extracts the name from the ARN of a data stream, ignoring the region and account. */
export const dataStreamIn = (arn: string): string | undefined =>
  /^arn:aws[a-z-]*:kinesis:[a-z0-9-]+:\d{12}:stream\/([a-zA-Z0-9_.-]{1,128})$/.exec(arn)?.[1];

/** The destination that may still have records, if any. */
export function liveDestination({ destinations }: Table): Destination | undefined {
  const latest = destinations?.at(-1);
  return latest?.status === 'DISABLED' || latest?.status === 'ENABLE_FAILED' ? undefined : latest;
}

export function destinationStreaming(table: Table): Streaming | undefined {
  const destination = liveDestination(table);
  if (destination === undefined) return undefined;
  const { id, since, until } = destination;
  const keys = keyAttributes(table).map(({ name }) => name);
  return { records: recordsPrefix(id), view: 'NEW_AND_OLD_IMAGES', since, until, keys };
}

/**
 * Throws `Unavailable` if a node runs a version without Kinesis support, because the table would
 * then reject every write. The probe deletes an item that never exists.
 */
export async function checkNodes({ items }: Context): Promise<void> {
  const key = partitionPrefix(ownId('nothing'), '');
  const destination: Streaming = { records: key, view: 'KEYS_ONLY', keys: [], since: 0 };
  const indexing = { destination, key, end: '', local: [], global: [], marks: key, atMs: 0 };
  await items.change(key, changeText({ kind: 'delete', values: new Map(), indexing }));
}

/** Applies `change` unless the destination's status has changed concurrently. */
export async function changeDestination(
  { tables }: Context,
  { name }: Table,
  { before, change }: { readonly before: Destination; readonly change: Partial<Destination> },
): Promise<void> {
  await tables.update(name, (table) => {
    const live = liveDestination(table);
    if (live?.id !== before.id || live.status !== before.status) return table;
    return { ...table, destinations: table.destinations!.with(-1, { ...live, ...change }) };
  });
}

/** Marks the destination `ACTIVE` once all groups enforce the table version at which it starts. */
export async function activate(context: Context, table: Table): Promise<void> {
  const before = liveDestination(table);
  if (before?.status !== 'ENABLING') return;
  await raiseFence(context.items, table.id, before.since);
  await changeDestination(context, table, { before, change: { status: 'ACTIVE' } });
}

/**
 * Marks the destination `DISABLING`. forwarding.ts then fences the groups and sends the remaining
 * records.
 */
export function disabling(table: Table, nowMs: number): Table {
  const live = liveDestination(table);
  if (live === undefined || live.status === 'DISABLING') return table;
  const version = (table.version ?? 0) + 1;
  const ending: Destination = { ...live, status: 'DISABLING', until: version, endedMs: nowMs };
  return { ...table, version, destinations: table.destinations!.with(-1, ending) };
}

/**
 * Serves a request that needs an active destination. `operation` is the name that AWS uses in its
 * error message.
 */
export async function changeActive(
  { tables }: Context,
  given: Parameters,
  {
    operation,
    change,
  }: { readonly operation: string; readonly change: (table: Table, live: Destination) => Table },
): Promise<Json> {
  const [name, StreamArn] = [given.neededText('TableName'), given.neededText('StreamArn')];
  const table = await tables.update(name, (before) => {
    refuseDeleted(before);
    const live = liveDestination(before);
    if (live?.status === 'ACTIVE' && live.arn === StreamArn) return change(before, live);
    throw validation(
      `Table is not in a valid state to ${operation.toLowerCase()} Kinesis Streaming Destination: ` +
        `KinesisStreamingDestination must be ACTIVE to perform ${operation} operation.`,
    );
  });
  if (table === undefined) throw tableNotThere(name);
  return { TableName: table.name, StreamArn };
}
