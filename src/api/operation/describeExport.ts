import type { Operation } from '../context.ts';
import { dynamoDbError } from '../errors.ts';
import { exportDescription } from '../transfer/jobDescriptions.ts';
import { JobRecords } from '../transfer/jobRecords.ts';

export const describeExport: Operation = async (input, context) => {
  const arn = input.requiredText('ExportArn');
  const job = await new JobRecords(context).findByArn('export', arn);
  if (job === undefined) throw dynamoDbError('ExportNotFoundException', `Export not found: ${arn}`);
  return { ExportDescription: exportDescription(job) };
};
