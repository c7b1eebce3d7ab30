/**
 * Preserves the data that outlives a deleted table: its streams for one day and, if it had
 * point-in-time recovery, a system backup for 35 days.
 *
 * Invariants:
 * - Both contain every write that the table accepted.
 * - The table keeps its groups until both have been saved.
 */
import { keepStream } from '../../services/backup/keptStream.ts';
import { GroupGone } from '../../services/requests/client.ts';
import type { Context } from '../context.ts';
import { gone, raiseFence } from '../jobs/fence.ts';
import { addKept } from '../stream/keptStreams.ts';
import { readerOf } from '../stream/streams.ts';
import type { Backup, Table } from '../table/table.ts';
import { archiveOf, backupNow } from './backups.ts';

const systemBackupMs = 35 * 86_400_000;

export const hasRemains = ({ status, recovery, streams = [] }: Table): boolean =>
  status === 'DELETING' && (recovery !== undefined || streams.some(({ isKept }) => !isKept));

/**
 * The final version of a deleted table. Only the commits and aborts of its open transactions are
 * written with this version.
 */
export const lastVersion = ({ version = 0 }: Table): number => version + 1;

async function keepStreams(context: Context, table: Table): Promise<void> {
  const { name, partition, sort, streams = [] } = table;
  for (const stream of streams) {
    const reader = readerOf(context, table, stream);
    const shards = await keepStream(archiveOf(context).objects, { stream: stream.id, reader });
    await addKept(context, {
      table: { name, partition, ...(sort && { sort }) },
      stream: { ...stream, status: 'DISABLED', endedMs: stream.endedMs ?? context.nowMs() },
      shards,
    });
  }
}

async function systemBackup(context: Context, table: Table): Promise<Backup> {
  const backup = await backupNow(
    context,
    { ...table, status: 'ACTIVE' },
    `${table.name}$DeletedTableBackup`,
  );
  return { ...backup, expiresMs: backup.createdMs + systemBackupMs };
}

/**
 * Stops all writes and archives the table's streams. Returns the backups that remain to be written.
 */
async function kept(context: Context, table: Table): Promise<readonly Backup[]> {
  try {
    // After these steps, every transaction that committed in another table has committed in this
    // one too, and none is still prepared.
    await raiseFence(context.items, table.id, lastVersion(table));
    await context.transactions.sweep.endAllOf(table.id);
    await raiseFence(context.items, table.id, gone);
    await keepStreams(context, table);
    return table.recovery === undefined ? [] : [await systemBackup(context, table)];
  } catch (error) {
    // Another endpoint has finished the job, or an endpoint of an earlier release has dropped the
    // groups. Either way, nothing is left to preserve.
    if (error instanceof GroupGone) return [];
    throw error;
  }
}

export async function keepRemains(context: Context, { name, id }: Table): Promise<void> {
  const table = await context.tables.find(name);
  if (table?.id !== id || !hasRemains(table)) return;
  const backups = await kept(context, table);
  await context.tables.update(name, (now) => {
    if (now.id !== id || !hasRemains(now)) return now;
    const { recovery: _, streams = [], backingUp = [], ...rest } = now;
    const marked = streams.map((each) => ({ ...each, isKept: true as const }));
    return { ...rest, streams: marked, backingUp: [...backingUp, ...backups] };
  });
}
