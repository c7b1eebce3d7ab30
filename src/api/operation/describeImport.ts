import type { Operation } from '../context.ts';
import { dynamoDbError } from '../errors.ts';
import { isJobFinished } from '../transfer/job.ts';
import { importDescription } from '../transfer/jobDescriptions.ts';
import { JobRecords } from '../transfer/jobRecords.ts';
import { withoutJob } from '../transfer/tableJobs.ts';

export const describeImport: Operation = async (input, context) => {
  const arn = input.requiredText('ImportArn');
  const job = await new JobRecords(context).findByArn('import', arn);
  if (job === undefined) throw dynamoDbError('ImportNotFoundException', `Import not found: ${arn}`);
  // A client that sees the import finished will read the table next, so make the table available
  // first.
  if (isJobFinished(job))
    await context.tables.update(job.table.name, (current) => withoutJob(current, job, job));
  return { ImportTableDescription: importDescription(job) };
};
