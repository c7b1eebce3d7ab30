/**
 * Retains the stream of a deleted table as objects in the archive.
 *
 * Invariant: A consumer that was reading the stream from the table's groups continues here with the
 * same cursor, and misses no record.
 */
import { decodeStreamRecord, encodeStreamRecord } from '../../item/streamRecord.ts';
import { randomName } from '../../platform/random.ts';
import type { Cursor, ListedShard, ShardReader, Shards } from '../requests/shardReader.ts';
import { backupsPrefix } from './tableBackups.ts';
import type { ChecksummedObjects } from './tableBackups.ts';

const recordsPerPart = 1_000;

interface RetainedShard {
  readonly shard: ListedShard;
  /** Records up to this sequence number had been trimmed before the copy. */
  readonly horizon: string;
  /** `last` is the sequence number of the part's last record. */
  readonly parts: readonly { readonly name: string; readonly last: string }[];
}

/** The prefix of the object names for a stream ID. */
export const retainedStreamPrefix = (stream: string): string =>
  `${backupsPrefix}-stream-${stream}-`;

/**
 * Copies a stream to the archive; it must no longer be written to or trimmed. Returns the name of
 * the object that lists the others.
 */
export async function retainStream(
  objects: ChecksummedObjects,
  { stream, reader }: { readonly stream: string; readonly reader: ShardReader },
): Promise<string> {
  // The name is random because another endpoint may be copying the same stream.
  const prefix = retainedStreamPrefix(stream) + randomName();
  const retained: RetainedShard[] = [];
  for (const shard of await reader.shards()) {
    const horizon = await reader.horizon(shard);
    const parts: RetainedShard['parts'][number][] = [];
    for (let cursor: Cursor | undefined = { ...shard, passed: horizon }; cursor !== undefined;) {
      const page: Awaited<ReturnType<Shards['read']>> = await reader.read(cursor, recordsPerPart);
      if (typeof page === 'string' || page.next.last !== shard.last)
        throw new Error(`stream ${stream} has changed while it was copied`);
      const name = `${prefix}-${retained.length}-${parts.length}`;
      if (page.records.length > 0) {
        await objects.put(name, page.records.map(encodeStreamRecord));
        parts.push({ name, last: page.next.passed });
      }
      cursor = page.isCut ? page.next : undefined;
    }
    retained.push({ shard, horizon, parts });
  }
  await objects.put(prefix, retained);
  return prefix;
}

/**
 * Opens a retained stream by the name that `retainStream` returned. Returns undefined if it was
 * deleted.
 */
export async function openRetainedStream(
  objects: ChecksummedObjects,
  name: string,
): Promise<Shards | undefined> {
  const retainedShards = await objects.get<readonly RetainedShard[]>(name);
  if (retainedShards === undefined) return undefined;
  const find = ({ group, after }: Pick<Cursor, 'group' | 'after'>): RetainedShard | undefined =>
    retainedShards.find(({ shard }) => shard.group === group && shard.after === after);
  const lastSequenceOf = ({ parts, horizon }: RetainedShard): string =>
    parts.at(-1)?.last ?? horizon;
  return {
    shards: () => Promise.resolve(retainedShards.map(({ shard }) => shard)),
    horizon: (shard) => Promise.resolve(find(shard)!.horizon),
    latest: (shard) => Promise.resolve(lastSequenceOf(find(shard)!)),
    async read(cursor, max) {
      const retained = find(cursor);
      if (retained === undefined) return 'unknown';
      // `cursor.passed` is the sequence number after which reading continues.
      const part = retained.parts.find(({ last }) => last > cursor.passed);
      const texts = part === undefined ? [] : await objects.get<readonly string[]>(part.name);
      if (cursor.passed < retained.horizon || texts === undefined) return 'trimmed';
      const records = texts
        .map(decodeStreamRecord)
        .filter(({ sequence }) => sequence > cursor.passed)
        .slice(0, max);
      const passed = records.at(-1)?.sequence ?? cursor.passed;
      return { records, next: { ...cursor, passed }, isCut: passed < lastSequenceOf(retained) };
    },
  };
}
