/**
 * Runs a job to completion. Any endpoint can do so: unfinished jobs are listed in table metadata,
 * and claims on them only avoid duplicate work.
 *
 * Invariants:
 * - A job is removed from its table's metadata only after it has finished.
 * - The first result that is stored is final.
 */
import { isLost } from '../../services/backup/tableHistory.ts';
import { BucketRefused } from '../../services/backup/buckets.ts';
import { endFilling } from '../backup/filling.ts';
import type { Context } from '../context.ts';
import type { JobName } from '../table/table.ts';
import { begun } from './beginJob.ts';
import { bulkWork } from './bulkWork.ts';
import { exportWork } from './exportWork.ts';
import { importWork } from './importWork.ts';
import { isOver, JobFailed } from './job.ts';
import type { Ending, Job, JobRun } from './job.ts';
import { JobRecords } from './jobRecords.ts';
import { Overtaken } from './loading.ts';
import { withoutJob } from './tableJobs.ts';

const works = { export: exportWork, import: importWork, bulk: bulkWork };

const cancelled: Ending = {
  status: 'CANCELLED',
  failure: { code: 'Cancelled', message: 'The bulk operation was cancelled' },
};

/** Returns undefined if another endpoint has taken the job over, or a client has cancelled it. */
async function endingOf(run: JobRun): Promise<Ending | undefined> {
  try {
    return await works[run.job.kind](run);
  } catch (error) {
    if (error instanceof Overtaken) return undefined;
    if (error instanceof JobFailed || error instanceof BucketRefused) {
      const isDeleted = run.job.kind === 'import' && error.code === 'TableDeleted';
      const failure = { code: error.code, message: error.message };
      return { status: isDeleted ? 'CANCELLED' : 'FAILED', failure };
    }
    if (!isLost(error)) throw error;
    run.context.failed(new Error(`an export of ${run.table.name} was abandoned`, { cause: error }));
    const message =
      "The archive no longer has the table's data for that time; see the endpoint's log";
    return { status: 'FAILED', failure: { code: 'InternalServerError', message } };
  }
}

/** Returns the updated job. */
async function worked(run: JobRun): Promise<Job | undefined> {
  const { context, job } = run;
  const records = new JobRecords(context);
  const ending = job.status === 'IN_PROGRESS' ? (job.ending ?? (await endingOf(run))) : undefined;
  // Items that were imported before a failure are served, so fence the table against late writes
  // from the import.
  if (job.kind === 'import' && ending !== undefined && run.table.status === 'ACTIVE') {
    await records.update(job, (now) => ({ ending, ...now }));
    await endFilling(context, run.table, run.signal);
  }
  return records.update(job, (now) => {
    const end = now.status === 'CANCELLING' ? cancelled : ending && (now.ending ?? ending);
    return isOver(now) || end === undefined ? now : { endMs: context.nowMs(), ...now, ...end };
  });
}

export async function doJob(
  context: Context,
  { table: name, ...named }: JobName & { readonly table: string },
  signal: AbortSignal,
): Promise<void> {
  const records = new JobRecords(context);
  const table = await context.tables.findMade(name);
  if (table?.jobs?.some(({ id }) => id === named.id) !== true || table.status === 'CREATING')
    return;
  const found = await records.find(name, named);
  const before = found && (await records.update(found, begun));
  const job = before && (await worked({ context, job: before, table, signal }));
  if (job === undefined || isOver(job))
    await context.tables.update(name, (now) => withoutJob(now, named, job));
}
