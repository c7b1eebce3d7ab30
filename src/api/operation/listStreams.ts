import type { Context, Operation } from '../context.ts';
import { tableNotFound, validation } from '../errors.ts';
import { listRetainedStreams } from '../stream/retainedStreams.ts';
import type { RetainedStream } from '../stream/retainedStreams.ts';
import { streamLabel, readableStreams, streamArn } from '../stream/streams.ts';
import { internalRegion, nameOfTable, parseSubresourceArn, withRegion } from '../table/tableArn.ts';

const pageMax = 100;

/**
 * Reads the streams of deleted tables last, so that a stream is not missed while its table is being
 * deleted.
 */
async function findStreams(
  context: Context,
  name: string | undefined,
): Promise<readonly Omit<RetainedStream, 'shards'>[]> {
  const { tables, archive } = context;
  const found =
    name === undefined
      ? await tables.readAll()
      : [await tables.find(name)].filter((each) => each !== undefined);
  const live = found.flatMap((table) =>
    readableStreams(context, table).map((stream) => ({ table, stream })),
  );
  const retained =
    archive === undefined ? [] : await listRetainedStreams(context, name && nameOfTable(name));
  if (name !== undefined && found.length + retained.length === 0) throw tableNotFound(name);
  return [...new Map([...live, ...retained].map((each) => [each.stream.id, each])).values()];
}

export const listStreams: Operation = async (input, context) => {
  const start = input.text('ExclusiveStartStreamArn');
  if (start !== undefined && parseSubresourceArn(start, 'stream') === undefined)
    throw validation('Invalid ExclusiveStartStreamArn');
  const after = withRegion(start ?? '', internalRegion);
  const all = (await findStreams(context, input.text('TableName')))
    .map(({ table, stream }) => ({
      StreamArn: streamArn(table, stream),
      TableName: table.name,
      StreamLabel: streamLabel(stream),
    }))
    .filter(({ StreamArn }) => StreamArn > after)
    .sort((a, b) => (a.StreamArn < b.StreamArn ? -1 : 1));
  const page = all.slice(0, input.integer('Limit') ?? pageMax);
  return {
    Streams: page,
    ...(page.length < all.length && { LastEvaluatedStreamArn: page.at(-1)!.StreamArn }),
  };
};
