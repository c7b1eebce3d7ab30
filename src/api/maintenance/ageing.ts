/**
 * Removes backups, job records and streams whose retention period has ended.
 *
 * Invariant: expired data is already hidden from clients, so it does not matter when it is removed.
 */
import { sleep } from '../../world/clock.ts';
import { hasPassed } from '../jobs/agreedTime.ts';
import type { Context } from '../context.ts';
import { removeOldStreams } from '../stream/keptStreams.ts';
import { JobRecords } from '../transfer/jobRecords.ts';
import { archiveOf, isRestoring, readableBackup } from '../backup/backups.ts';

/** The first run is delayed, because a process is busy when it starts. */
const firstMs = 600_000;
const everyMs = 3_600_000;

async function removeIfExpired(context: Context, id: string): Promise<void> {
  const backup = await readableBackup(context, id);
  if (backup?.expiresMs === undefined || !(await hasPassed(context, backup.expiresMs))) return;
  if (!(await isRestoring(context, backup))) await archiveOf(context).backups.remove(id);
}

async function removeExpired(context: Context): Promise<void> {
  for (const id of await archiveOf(context).backups.ids())
    await removeIfExpired(context, id).catch(context.failed);
}

const removeLeft = async (context: Context): Promise<void> =>
  archiveOf(context).backups.removeLeft(context.failed);

/** Runs one pass. A failed step does not block the others, and is retried in the next pass. */
export async function removeAged(context: Context): Promise<void> {
  await new JobRecords(context).removeOld().catch(context.failed);
  await removeOldStreams(context).catch(context.failed);
  await removeExpired(context).catch(context.failed);
  await removeLeft(context).catch(context.failed);
}

/** Removes expired backups, job records and streams. */
export async function runRetention(context: Context, signal: AbortSignal): Promise<void> {
  await sleep(context.clock, firstMs, signal);
  while (!signal.aborted) {
    await removeAged(context);
    await sleep(context.clock, everyMs, signal);
  }
}
