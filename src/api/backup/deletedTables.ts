/**
 * Preserves the data that outlives a deleted table: its streams for one day and, if it had
 * point-in-time recovery, a system backup for 35 days. `isKept` is set on a stream once its records
 * are in the archive, and `backingUp` lists the backups that remain to be written.
 *
 * Invariants:
 * - The archived streams and the backup contain every write that the table accepted.
 * - The table keeps its replication groups until both have been saved.
 */
import { retainStream } from '../../services/backup/retainedStream.ts';
import { GroupGone } from '../../services/requests/client.ts';
import type { Context } from '../context.ts';
import { deletedFence, raiseFence } from '../jobs/fence.ts';
import { addRetainedStream } from '../stream/retainedStreams.ts';
import { shardReaderFor } from '../stream/streams.ts';
import type { Backup, Table } from '../table/table.ts';
import { archiveOf, newBackup } from './backups.ts';

const systemBackupRetentionMs = 35 * 86_400_000;

export const hasDataToPreserve = ({ status, recovery, streams = [] }: Table): boolean =>
  status === 'DELETING' && (recovery !== undefined || streams.some(({ isKept }) => !isKept));

/**
 * The final version of a deleted table. Only the commits and aborts of its open transactions are
 * written with this version.
 */
export const finalTableVersion = ({ version = 0 }: Table): number => version + 1;

async function archiveStreams(context: Context, table: Table): Promise<void> {
  const { name, partition, sort, streams = [] } = table;
  for (const stream of streams) {
    const reader = shardReaderFor(context, table, stream);
    const shards = await retainStream(archiveOf(context).objects, { stream: stream.id, reader });
    await addRetainedStream(context, {
      table: { name, partition, ...(sort && { sort }) },
      stream: { ...stream, status: 'DISABLED', endedMs: stream.endedMs ?? context.nowMs() },
      shards,
    });
  }
}

async function newSystemBackup(context: Context, table: Table): Promise<Backup> {
  const backup = await newBackup(
    context,
    { ...table, status: 'ACTIVE' },
    `${table.name}$DeletedTableBackup`,
  );
  return { ...backup, expiresMs: backup.createdMs + systemBackupRetentionMs };
}

/**
 * Stops all writes and archives the table's streams. Returns the backups that remain to be written.
 */
async function sealAndArchive(context: Context, table: Table): Promise<readonly Backup[]> {
  try {
    // A fence is the lowest table version whose writes a group accepts. After these steps, every
    // transaction that committed in another table has committed in this one too, and none is still
    // prepared.
    await raiseFence(context.items, table.id, finalTableVersion(table));
    await context.transactions.sweep.finishAllOnTable(table.id);
    await raiseFence(context.items, table.id, deletedFence);
    await archiveStreams(context, table);
    return table.recovery === undefined ? [] : [await newSystemBackup(context, table)];
  } catch (error) {
    // Another endpoint has finished the job, so nothing is left to preserve.
    if (error instanceof GroupGone) return [];
    throw error;
  }
}

export async function preserveDeletedTable(context: Context, { name, id }: Table): Promise<void> {
  const table = await context.tables.find(name);
  if (table?.id !== id || !hasDataToPreserve(table)) return;
  const backups = await sealAndArchive(context, table);
  await context.tables.update(name, (latest) => {
    if (latest.id !== id || !hasDataToPreserve(latest)) return latest;
    const { recovery: _, streams = [], backingUp = [], ...rest } = latest;
    const archivedStreams = streams.map((each) => ({ ...each, isKept: true as const }));
    return { ...rest, streams: archivedStreams, backingUp: [...backingUp, ...backups] };
  });
}
