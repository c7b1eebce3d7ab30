/**
 * Background work for streams: completes their enabling and disabling, and trims records after a
 * day.
 *
 * Invariants:
 * - A stream is reported as enabled or disabled only after all groups enforce the change.
 * - Any endpoint can resume the work of another.
 */
import { forEachGroup } from '../../services/requests/lineage.ts';
import { hasPassed } from '../jobs/deletionTime.ts';
import type { Context } from '../context.ts';
import { raiseFence } from '../jobs/fence.ts';
import { startForwarding } from '../kinesis/forwarding.ts';
import type { Stream, Table } from '../table/table.ts';
import { forEachTable } from '../jobs/tableRounds.ts';
import { retentionMs } from './retainedStreams.ts';
import { liveStream, shardReaderFor } from './streams.ts';
import { trimAll, trimExpired } from './trimming.ts';

const pollIntervalMs = 1_000;
const trimIntervalMs = 60_000;

/**
 * Replaces a stream unless its status has changed concurrently. `replacement` has one element, or none to
 * remove the stream.
 */
async function replaceStream(
  { tables }: Context,
  { name }: Table,
  before: Stream,
  replacement: readonly Stream[],
): Promise<void> {
  await tables.update(name, (table) => {
    const { streams = [] } = table;
    const at = streams.findIndex(({ id, status }) => id === before.id && status === before.status);
    return at < 0 ? table : { ...table, streams: streams.toSpliced(at, 1, ...replacement) };
  });
}

/**
 * Throws `Unavailable` if a node runs a version without stream support, because the table would
 * then reject every write.
 */
export async function checkNodesSupportStreams({ transactions }: Context): Promise<void> {
  // Asks group 1 for its log position, a request that nodes without stream support do not know.
  await transactions.steps.ask({ kind: 'mark' }, () => 1);
}

/**
 * Completes a pending stream change: makes every group reject writes for older table versions (see
 * src/api/jobs/fence.ts), and then stores the final status.
 */
export async function completeStreamChange(context: Context, table: Table): Promise<void> {
  const stream = liveStream(table);
  if (table.status !== 'ACTIVE' || stream === undefined || stream.status === 'ENABLED') return;
  // `since` and `until` are the table versions at which the stream starts and ends.
  await raiseFence(context.items, table.id, stream.until ?? stream.since);
  const completed: Stream =
    stream.until === undefined
      ? { ...stream, status: 'ENABLED' }
      : { ...stream, status: 'DISABLED', endedMs: context.nowMs() };
  await replaceStream(context, table, stream, [completed]);
}

export function removeRecords(context: Context, table: Table, stream: Stream): Promise<void> {
  const reader = shardReaderFor(context, table, stream);
  return forEachGroup(context.items, table.id, (group) => trimAll(reader, group));
}

async function trimStream(context: Context, table: Table, stream: Stream): Promise<void> {
  if (await hasPassed(context, (stream.endedMs ?? Infinity) + retentionMs)) {
    await removeRecords(context, table, stream);
    return replaceStream(context, table, stream, []);
  }
  const reader = shardReaderFor(context, table, stream);
  await forEachGroup(context.items, table.id, (group) =>
    trimExpired(context, reader, { group, retentionMs }),
  );
}

async function trimTable(context: Context, table: Table): Promise<void> {
  for (const stream of table.streams ?? [])
    if (table.status === 'ACTIVE' && stream.createdMs < context.nowMs() - retentionMs)
      await trimStream(context, table, stream).catch(context.reportError);
}

/** Starts Kinesis forwarding, and resumes unfinished changes to stream settings. */
export function runChangeCapture(context: Context, signal: AbortSignal): Promise<void> {
  return forEachTable(context, { pauseMs: pollIntervalMs, signal }, async (table) => {
    startForwarding(context, table, signal);
    await completeStreamChange(context, table);
  });
}

/** Removes stream records that are past their retention period. */
export function runStreamTrimming(context: Context, signal: AbortSignal): Promise<void> {
  return forEachTable(context, { pauseMs: trimIntervalMs, signal }, (table) =>
    trimTable(context, table),
  );
}
