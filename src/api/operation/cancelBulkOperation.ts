import type { Operation } from '../context.ts';
import { resourceNotFound, validation } from '../errors.ts';
import { isJobFinished, jobArn } from '../transfer/job.ts';
import { JobRecords } from '../transfer/jobRecords.ts';

export const cancelBulkOperation: Operation = async (input, context) => {
  const arn = input.requiredText('BulkOperationArn');
  const records = new JobRecords(context);
  const found = await records.findByArn('bulk', arn);
  const job =
    found &&
    (await records.update(found, (current) =>
      isJobFinished(current) ? current : { ...current, status: 'CANCELLING' },
    ));
  if (job === undefined) throw resourceNotFound(`Bulk operation not found: ${arn}`);
  if (isJobFinished(job))
    throw validation(`Bulk operation is ${job.status}, and cannot be cancelled`);
  return { BulkOperationArn: jobArn(job), BulkOperationStatus: job.status };
};
