/** What a leader must write with an item: index entries, stream records and replication data. */
import type { Change } from '../../item/change.ts';
import { bytesWithEntries, checkIndexedItem, checkIndexedUpdate } from '../../item/indexChecks.ts';
import type { Indexing } from '../../item/indexes.ts';
import { itemBytesMax } from '../../item/size.ts';
import { itemTooLarge } from '../errors.ts';
import { replicatingOf } from '../table/replication.ts';
import { destinationStreaming } from '../kinesis/destinations.ts';
import type { Table } from '../table/table.ts';
import { streamingOf } from '../stream/streams.ts';
import { indexesOf, writtenIndexes } from './entries.ts';

export { entryKey, heldNames, marksRange, writtenIndexes } from './entries.ts';

/** Undefined: the table has no indexes, no stream and no replicas. `key`: the item's. */
export function indexingOf(
  table: Table,
  key: string,
  atMs: number,
  isExpiry?: boolean,
): Indexing | undefined {
  const { local = [] } = table;
  const global = writtenIndexes(table);
  const stream = streamingOf(table);
  const destination = destinationStreaming(table);
  const replicas = replicatingOf(table);
  if (
    local.length === 0 &&
    global.length === 0 &&
    (stream ?? destination ?? replicas) === undefined
  )
    return undefined;
  return {
    // First: nodes tell by the beginning of a change what it needs.
    replicas: replicas && { ...replicas, isExpiry },
    destination: destination && { ...destination, isExpiry },
    stream: stream && { ...stream, isExpiry },
    ...indexesOf(table, key, atMs),
  };
}

/** Throws where the indexes cannot have what a change brings, whatever its condition. */
export function indexed(change: Change, indexing: Indexing | undefined): Change {
  if (indexing === undefined) return change;
  if (change.kind === 'update') checkIndexedUpdate(indexing, change.update, change.values);
  if (change.kind === 'put') {
    checkIndexedItem(indexing, change.item);
    if (indexing.local.length > 0 && bytesWithEntries(indexing, change.item) > itemBytesMax)
      throw itemTooLarge();
  }
  return { ...change, indexing };
}
