/**
 * Background jobs that write backups and load restored tables.
 *
 * Invariants:
 * - Any endpoint can restart either kind of job from the beginning.
 * - A restored table is served only after it is fully loaded and all of its groups reject further
 *   writes from the loader.
 */
import { readStored } from '../../item/storedText.ts';
import { isLost } from '../../services/backup/tableHistory.ts';
import type { Point } from '../../services/backup/tableHistory.ts';
import type { Context } from '../context.ts';
import { liveDestination } from '../kinesis/destinations.ts';
import type { Backup, Table } from '../table/table.ts';
import { forEachTable } from '../jobs/tableRounds.ts';
import { doJob } from '../transfer/jobWork.ts';
import { archiveOf, untilArchived } from './backups.ts';
import { claimed } from '../jobs/claimed.ts';
import { endFilling, putFirst } from './filling.ts';
import type { JobQueue } from '../jobs/jobQueue.ts';
import { hasRemains, keepRemains } from './remains.ts';

const tablesMs = 1_000;
const writesAtOnce = 64;

async function* itemsAt(
  context: Context,
  point: Point,
  signal: AbortSignal,
): AsyncGenerator<string> {
  await untilArchived(context, point, signal);
  yield* archiveOf(context).history.items(point, signal);
}

async function backUp(context: Context, backup: Backup, signal: AbortSignal): Promise<void> {
  const { tables } = context;
  const { backups } = archiveOf(context);
  const { id, table, point } = backup;
  // Another endpoint may have finished the backup, and the client may have deleted it since.
  const isWanted = async (): Promise<boolean> =>
    (await tables.find(table.name))?.backingUp?.some((each) => each.id === id) === true;
  if (!(await isWanted())) return;
  try {
    const content = await backups.write(id, itemsAt(context, point, signal));
    if (await isWanted()) await backups.list({ ...backup, ...content });
    else await backups.discard(content);
  } catch (error) {
    if (!isLost(error)) throw error;
    if (!(await backups.isListed(id))) await backups.removeParts(id);
    context.failed(
      new Error(`backup ${backup.name} of ${table.name} was abandoned`, { cause: error }),
    );
  }
  await tables.update(table.name, ({ backingUp = [], ...now }) => ({
    ...now,
    backingUp: backingUp.filter((each) => each.id !== id),
  }));
}

async function fill(context: Context, table: Table, texts: AsyncIterable<string>): Promise<void> {
  const waiting: string[] = [];
  const write = (): Promise<unknown> =>
    Promise.all(waiting.splice(0).map((text) => putFirst(context, table, readStored(text))));
  for await (const text of texts) if (waiting.push(text) >= writesAtOnce) await write();
  await write();
}

async function restore(context: Context, { name, id }: Table, signal: AbortSignal): Promise<void> {
  const table = await context.tables.findMade(name);
  if (table?.id !== id || table.status !== 'ACTIVE' || table.restored?.isFilling !== true) return;
  const { restored } = table;
  const { from } = restored;
  let ending: Partial<Table> = { restored: { ...restored, isFilling: false } };
  try {
    await fill(
      context,
      table,
      typeof from === 'string'
        ? archiveOf(context).backups.items(from)
        : itemsAt(context, from, signal),
    );
    await endFilling(context, table, signal);
  } catch (error) {
    if (!isLost(error)) throw error;
    context.failed(
      new Error(`table ${name} cannot be restored and will be deleted`, { cause: error }),
    );
    ending = { status: 'DELETING' };
  }
  await context.tables.update(name, (now) =>
    now.id === id && now.restored?.isFilling ? { ...now, ...ending } : now,
  );
}

function queueDue(context: Context, table: Table, signal: AbortSignal): void {
  const { jobs, transfers } = archiveOf(context);
  // A job is claimed only when it reaches the front of the queue, so another endpoint may take it
  // until then.
  const add = (queue: JobQueue, name: string, work: () => Promise<void>): void =>
    queue.add(name, async () => {
      if (!signal.aborted) await claimed(context, name, work).catch(context.failed);
    });
  for (const backup of table.backingUp ?? [])
    add(jobs, backup.id, () => backUp(context, backup, signal));
  if (table.restored?.isFilling) add(jobs, table.id, () => restore(context, table, signal));
  if (hasRemains(table)) add(jobs, `${table.id} remains`, () => keepRemains(context, table));
  for (const job of table.jobs ?? [])
    add(transfers, job.id, () => doJob(context, { ...job, table: table.name }, signal));
}

/** Queues the backups, restores, exports, imports and bulk operations that are due. */
export function runArchiveJobs(context: Context, signal: AbortSignal): Promise<void> {
  return forEachTable(context, { pauseMs: tablesMs, signal }, (table) =>
    Promise.resolve(queueDue(context, table, signal)),
  );
}

/**
 * Whether a table that is being deleted can be dropped: no Kinesis destination, backup, restore or
 * other job still needs it.
 */
export async function isSpare({ tables, archive }: Context, table: Table): Promise<boolean> {
  if (liveDestination(table) !== undefined) return false;
  if (archive === undefined) return true;
  const all = await tables.readAll();
  const now = all.find(({ id }) => id === table.id);
  if (now !== undefined && (now.jobs !== undefined || hasRemains(now))) return false;
  const points = all.flatMap(({ backingUp = [], restored }) => [
    ...backingUp.map(({ point }) => point),
    ...(restored?.isFilling && typeof restored.from !== 'string' ? [restored.from] : []),
  ]);
  return points.every((point) => point.table !== table.id);
}
