import type { Operation } from '../context.ts';
import { dynamoDbError } from '../errors.ts';
import { bulkDescription } from '../transfer/jobDescriptions.ts';
import { JobRecords } from '../transfer/jobRecords.ts';

export const describeBulkOperation: Operation = async (input, context) => {
  const arn = input.requiredText('BulkOperationArn');
  const job = await new JobRecords(context).findByArn('bulk', arn);
  if (job === undefined)
    throw dynamoDbError('ResourceNotFoundException', `Bulk operation not found: ${arn}`);
  return { BulkOperationDescription: bulkDescription(job) };
};
