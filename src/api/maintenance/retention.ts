/**
 * Removes backups, job records and streams whose retention period has ended.
 *
 * Invariant: expired data is already hidden from clients, so it does not matter when it is removed.
 */
import { sleep } from '../../platform/clock.ts';
import { hasPassed } from '../jobs/deletionTime.ts';
import type { Context } from '../context.ts';
import { removeOldStreams } from '../stream/retainedStreams.ts';
import { JobRecords } from '../transfer/jobRecords.ts';
import { archiveOf, isRestoring, findBackupIfReadable } from '../backup/backups.ts';

/** The first run is delayed, because a process is busy when it starts. */
const initialDelayMs = 600_000;
const intervalMs = 3_600_000;

async function removeBackupIfExpired(context: Context, id: string): Promise<void> {
  const backup = await findBackupIfReadable(context, id);
  if (backup?.expiresMs === undefined || !(await hasPassed(context, backup.expiresMs))) return;
  if (!(await isRestoring(context, backup))) await archiveOf(context).backups.remove(id);
}

async function removeExpiredBackups(context: Context): Promise<void> {
  for (const id of await archiveOf(context).backups.ids())
    await removeBackupIfExpired(context, id).catch(context.reportError);
}

const removeBackupLeftovers = async (context: Context): Promise<void> =>
  archiveOf(context).backups.finishInterruptedRemovals(context.reportError);

/** Runs one pass. A failed step does not block the others, and is retried in the next pass. */
export async function runRetentionPass(context: Context): Promise<void> {
  await new JobRecords(context).removeExpired().catch(context.reportError);
  await removeOldStreams(context).catch(context.reportError);
  await removeExpiredBackups(context).catch(context.reportError);
  await removeBackupLeftovers(context).catch(context.reportError);
}

/** Removes expired backups, job records and streams. */
export async function runRetention(context: Context, signal: AbortSignal): Promise<void> {
  await sleep(context.clock, initialDelayMs, signal);
  while (!signal.aborted) {
    await runRetentionPass(context);
    await sleep(context.clock, intervalMs, signal);
  }
}
