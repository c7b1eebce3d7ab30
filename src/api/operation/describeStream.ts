import { sequenceOf } from '../../item/streamRecord.ts';
import { endOfSlot } from '../../services/requests/shardReader.ts';
import type { SeenShard } from '../../services/requests/shardReader.ts';
import type { Operation } from '../context.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { shardId } from '../stream/shardIterator.ts';
import { labelOf, readStream, streamArn } from '../stream/streams.ts';
import type { FoundStream } from '../stream/streams.ts';
import type { Stream } from '../table/table.ts';
import { schemaOf } from '../tableDescription.ts';

const pageMax = 100;

function shardDescription(shard: SeenShard, { status }: Stream): Json {
  const { after, last, parent } = shard;
  const isClosed = last !== undefined || status === 'DISABLED';
  return {
    ShardId: shardId(shard),
    SequenceNumberRange: {
      StartingSequenceNumber: sequenceOf(after + 1, 0),
      ...(isClosed && { EndingSequenceNumber: endOfSlot(last) }),
    },
    ...(parent && { ParentShardId: shardId(parent) }),
  };
}

async function described(given: Parameters, { table, stream, reader }: FoundStream): Promise<Json> {
  const after = given.text('ExclusiveStartShardId') ?? '';
  const wanted = given.inner('ShardFilter')?.text('ShardId');
  const all = (await reader.shards())
    .filter((shard) => shardId(shard) > after)
    .filter(({ parent }) => wanted === undefined || (parent && shardId(parent)) === wanted)
    .sort((a, b) => (shardId(a) < shardId(b) ? -1 : 1));
  const page = all.slice(0, given.whole('Limit') ?? pageMax);
  return {
    StreamDescription: {
      StreamArn: streamArn(table, stream),
      StreamLabel: labelOf(stream),
      StreamStatus: stream.status,
      StreamViewType: stream.view,
      CreationRequestDateTime: stream.createdMs / 1_000,
      TableName: table.name,
      KeySchema: schemaOf(table),
      Shards: page.map((shard) => shardDescription(shard, stream)),
      ...(page.length < all.length && { LastEvaluatedShardId: shardId(page.at(-1)!) }),
    },
  };
}

export const describeStream: Operation = (given, context) =>
  readStream(context, given.neededText('StreamArn'), (found) => described(given, found));
