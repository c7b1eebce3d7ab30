import type { Context, Operation } from '../context.ts';
import { tableNotThere, validation } from '../errors.ts';
import { listKept } from '../stream/keptStreams.ts';
import type { KeptStream } from '../stream/keptStreams.ts';
import { labelOf, readableStreams, streamArn } from '../stream/streams.ts';
import { describedRegion, nameOfTable, partInArn, withRegion } from '../table/tableArn.ts';

const pageMax = 100;

/**
 * Reads the streams of deleted tables last, so that a stream is not missed while its table is being
 * deleted.
 */
async function streamsOf(
  context: Context,
  name: string | undefined,
): Promise<readonly Omit<KeptStream, 'shards'>[]> {
  const { tables, archive } = context;
  const found =
    name === undefined
      ? await tables.readAll()
      : [await tables.find(name)].filter((each) => each !== undefined);
  const live = found.flatMap((table) =>
    readableStreams(context, table).map((stream) => ({ table, stream })),
  );
  const kept = archive === undefined ? [] : await listKept(context, name && nameOfTable(name));
  if (name !== undefined && found.length + kept.length === 0) throw tableNotThere(name);
  return [...new Map([...live, ...kept].map((each) => [each.stream.id, each])).values()];
}

export const listStreams: Operation = async (given, context) => {
  const start = given.text('ExclusiveStartStreamArn');
  if (start !== undefined && partInArn(start, 'stream') === undefined)
    throw validation('Invalid ExclusiveStartStreamArn');
  const after = withRegion(start ?? '', describedRegion);
  const all = (await streamsOf(context, given.text('TableName')))
    .map(({ table, stream }) => ({
      StreamArn: streamArn(table, stream),
      TableName: table.name,
      StreamLabel: labelOf(stream),
    }))
    .filter(({ StreamArn }) => StreamArn > after)
    .sort((a, b) => (a.StreamArn < b.StreamArn ? -1 : 1));
  const page = all.slice(0, given.whole('Limit') ?? pageMax);
  return {
    Streams: page,
    ...(page.length < all.length && { LastEvaluatedStreamArn: page.at(-1)!.StreamArn }),
  };
};
