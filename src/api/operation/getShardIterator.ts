import { secondsOf } from '../../item/streamRecord.ts';
import type { StreamRecord } from '../../item/streamRecord.ts';
import { endOfSlot } from '../../services/requests/shardReader.ts';
import type { SeenShard, Shards } from '../../services/requests/shardReader.ts';
import type { Operation } from '../context.ts';
import { notThere, validation } from '../errors.ts';
import type { ApiError } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { iteratorText, shardId, trimmed } from '../stream/shardIterator.ts';
import { readStream, streamArn } from '../stream/streams.ts';

/**
 * A record's timestamp is the time at which its write was sent, and writes that wait for a leader
 * commit in any order. Timestamps within a shard can therefore go backward by up to the write
 * timeout.
 */
const overtakenMs = 15_000;
const pageMax = 1_000;

const noShard = (): ApiError => notThere('Requested resource not found: Shard does not exist');

/** Returns undefined unless the iterator type is `AT_TIMESTAMP`. */
function timeIn(given: Parameters, nowMs: number): number | undefined {
  const atMs = given.timeMs('Timestamp');
  if ((given.neededText('ShardIteratorType') === 'AT_TIMESTAMP') !== (atMs !== undefined))
    throw validation('Must specify a Timestamp with AT_TIMESTAMP, and with no other type');
  if (atMs !== undefined && atMs > nowMs) throw validation('Timestamp must not be in the future');
  return atMs;
}

const isBefore = (record: StreamRecord, atMs: number): boolean => secondsOf(record) * 1_000 < atMs;

/**
 * Binary search for the sequence number of a record that is older than `atMs` and whose successor
 * is not. Returns the trim horizon if there is none.
 */
async function nearTo(atMs: number, reader: Shards, shard: SeenShard): Promise<string> {
  let [low, high] = [BigInt(await reader.horizon(shard)), BigInt(await reader.latest(shard))];
  while (low < high) {
    const middle = (low + high) / 2n;
    const page = await reader.read({ ...shard, passed: String(middle) }, 1);
    if (page === 'unknown') throw noShard();
    if (page === 'trimmed') low = middle + 1n;
    else {
      const [next] = page.records;
      if (next === undefined || !isBefore(next, atMs)) high = middle;
      else low = BigInt(next.sequence);
    }
  }
  return String(low);
}

/**
 * Returns the position just before the first record at or after `atMs`. Timestamps are compared in
 * whole seconds.
 */
async function passedAt(atMs: number, reader: Shards, shard: SeenShard): Promise<string> {
  let passed = await nearTo(atMs - overtakenMs, reader, shard);
  const latest = await reader.latest(shard);
  while (passed < latest) {
    const page = await reader.read({ ...shard, passed }, pageMax);
    if (page === 'unknown') throw noShard();
    if (page === 'trimmed') {
      passed = await reader.horizon(shard);
      continue;
    }
    const first = page.records.findIndex((record) => !isBefore(record, atMs));
    if (first >= 0) return page.records[first - 1]?.sequence ?? passed;
    passed = page.records.at(-1)?.sequence ?? latest;
  }
  return passed;
}

/** Returns the sequence number after which reading starts. */
async function passedIn(
  given: Parameters,
  {
    reader,
    shard,
    nowMs,
  }: { readonly reader: Shards; readonly shard: SeenShard; readonly nowMs: number },
): Promise<string> {
  const atMs = timeIn(given, nowMs);
  const type = given.neededText('ShardIteratorType');
  const sequence = given.text('SequenceNumber');
  if (type.endsWith('SEQUENCE_NUMBER') !== (sequence !== undefined))
    throw validation(
      'Must either specify (1) AT_SEQUENCE_NUMBER or AFTER_SEQUENCE_NUMBER and a SequenceNumber or (2) TRIM_HORIZON or LATEST and no SequenceNumber',
    );
  if (atMs !== undefined) return passedAt(atMs, reader, shard);
  if (sequence === undefined)
    return type === 'LATEST' ? reader.latest(shard) : reader.horizon(shard);
  if (
    !/^\d{21}$/.test(sequence) ||
    sequence <= endOfSlot(shard.after) ||
    sequence > endOfSlot(shard.last)
  )
    throw validation(`Invalid SequenceNumber for the shard: ${sequence}`);
  const passed = type === 'AT_SEQUENCE_NUMBER' ? String(BigInt(sequence) - 1n) : sequence;
  if (passed < (await reader.horizon(shard))) throw trimmed();
  return passed;
}

export const getShardIterator: Operation = (given, context) =>
  readStream(context, given.neededText('StreamArn'), async ({ table, stream, reader }) => {
    const id = given.neededText('ShardId');
    const shard = (await reader.shards()).find((each) => shardId(each) === id);
    if (shard === undefined) throw noShard();
    const cursor = {
      ...shard,
      passed: await passedIn(given, { reader, shard, nowMs: context.nowMs() }),
    };
    return {
      ShardIterator: iteratorText({
        arn: streamArn(table, stream),
        madeMs: context.nowMs(),
        cursor,
      }),
    };
  });
