/**
 * What outlives a deleted table: its streams for a day, and a system backup for 35 where it had point-in-time
 * recovery. What must hold: both have every write that the table took; it keeps its groups until they are made.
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

/** Of a table that is deleted: only the ends of its transactions are written as of this one. */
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

/** Gives the backups that are still to be made. */
async function kept(context: Context, table: Table): Promise<readonly Backup[]> {
  try {
    // What has committed in other tables has done so here, too; and nothing is prepared any more.
    await raiseFence(context.items, table.id, lastVersion(table));
    await context.transactions.sweep.endAllOf(table.id);
    await raiseFence(context.items, table.id, gone);
    await keepStreams(context, table);
    return table.recovery === undefined ? [] : [await systemBackup(context, table)];
  } catch (error) {
    // Another one has done it; or one of an earlier version has dropped the groups, and nothing is left to keep.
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
