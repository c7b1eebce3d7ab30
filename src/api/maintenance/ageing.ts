/** What is kept for a time leaves after it. What must hold: no client is told of it any more by then, whenever it goes. */
import { sleep } from '../../world/clock.ts';
import { hasPassed } from '../jobs/agreedTime.ts';
import type { Context } from '../context.ts';
import { removeOldStreams } from '../stream/keptStreams.ts';
import { JobRecords } from '../transfer/jobRecords.ts';
import { archiveOf, isRestoring, readableBackup } from '../backup/backups.ts';

/** A process that begins has other things to do. */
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

/** What fails keeps nothing else from going, and is tried again the next time. */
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
