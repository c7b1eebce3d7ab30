import type { Operation } from '../context.ts';
import { noSuch } from '../errors.ts';
import { isOver } from '../transfer/job.ts';
import { importDescription } from '../transfer/jobDescriptions.ts';
import { JobRecords } from '../transfer/jobRecords.ts';
import { withoutJob } from '../transfer/tableJobs.ts';

export const describeImport: Operation = async (given, context) => {
  const arn = given.neededText('ImportArn');
  const job = await new JobRecords(context).withArn('import', arn);
  if (job === undefined) throw noSuch('ImportNotFoundException', `Import not found: ${arn}`);
  // A client that sees the import finished will read the table next, so make the table available
  // first.
  if (isOver(job)) await context.tables.update(job.table.name, (now) => withoutJob(now, job, job));
  return { ImportTableDescription: importDescription(job) };
};
