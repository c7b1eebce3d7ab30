import type { Operation } from '../context.ts';
import { tableNotFound, tokenMismatch } from '../errors.ts';
import { nameOfTable } from '../table/tableArn.ts';
import { requireActive } from '../table/tables.ts';
import { beginJob, checkBuckets, checkFormats, checkS3Location } from '../transfer/beginJob.ts';
import { bulkDescription } from '../transfer/jobDescriptions.ts';
import { withJob } from '../transfer/tableJobs.ts';

export const startBulkPutItems: Operation = async (input, context) => {
  const name = nameOfTable(input.requiredText('TableName'));
  const inputConfig = input.nested('InputS3Configuration')!;
  checkS3Location(inputConfig, 'S3KeyPrefix', false);
  checkS3Location(input.nested('OutputS3Configuration')!, 'S3KeyPrefix', true);
  checkFormats(inputConfig, ['InputFormat', 'InputCompressionType']);
  const job = await beginJob(context, input, {
    kind: 'bulk',
    operation: 'StartBulkPutItems',
    tokenConflictError: tokenMismatch,
    async plan() {
      const table = await context.tables.findWhenCreated(name);
      if (table === undefined) throw tableNotFound(name);
      checkBuckets(context);
      return { table: { name, id: table.id } };
    },
    async registerWithTable(planned) {
      const updated = await context.tables.update(name, (current) => {
        if (current.id !== planned.table.id) throw tableNotFound(name);
        requireActive(current);
        return withJob(current, planned);
      });
      if (updated === undefined) throw tableNotFound(name);
    },
  });
  return { BulkOperationDescription: bulkDescription(job) };
};
