import { formatSequenceNumber } from '../../item/streamRecord.ts';
import { endOfSlot } from '../../services/requests/shardReader.ts';
import type { ListedShard } from '../../services/requests/shardReader.ts';
import type { Operation } from '../context.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { shardId } from '../stream/shardIterator.ts';
import { streamLabel, readStream, streamArn } from '../stream/streams.ts';
import type { FoundStream } from '../stream/streams.ts';
import type { Stream } from '../table/table.ts';
import { describeKeySchema } from '../tableDescription.ts';

const pageMax = 100;

function shardDescription(shard: ListedShard, { status }: Stream): Json {
  // A shard covers the log slots of its group that follow `after`, up to and including `last`.
  const { after, last, parent } = shard;
  const isClosed = last !== undefined || status === 'DISABLED';
  return {
    ShardId: shardId(shard),
    SequenceNumberRange: {
      StartingSequenceNumber: formatSequenceNumber(after + 1, 0),
      ...(isClosed && { EndingSequenceNumber: endOfSlot(last) }),
    },
    ...(parent && { ParentShardId: shardId(parent) }),
  };
}

async function buildDescription(
  input: Parameters,
  { table, stream, reader }: FoundStream,
): Promise<Json> {
  const after = input.text('ExclusiveStartShardId') ?? '';
  const parentShardId = input.nested('ShardFilter')?.text('ShardId');
  const all = (await reader.shards())
    .filter((shard) => shardId(shard) > after)
    .filter(
      ({ parent }) => parentShardId === undefined || (parent && shardId(parent)) === parentShardId,
    )
    .sort((a, b) => (shardId(a) < shardId(b) ? -1 : 1));
  const page = all.slice(0, input.integer('Limit') ?? pageMax);
  return {
    StreamDescription: {
      StreamArn: streamArn(table, stream),
      StreamLabel: streamLabel(stream),
      StreamStatus: stream.status,
      StreamViewType: stream.view,
      CreationRequestDateTime: stream.createdMs / 1_000,
      TableName: table.name,
      KeySchema: describeKeySchema(table),
      Shards: page.map((shard) => shardDescription(shard, stream)),
      ...(page.length < all.length && { LastEvaluatedShardId: shardId(page.at(-1)!) }),
    },
  };
}

export const describeStream: Operation = (input, context) =>
  readStream(context, input.requiredText('StreamArn'), (found) => buildDescription(input, found));
