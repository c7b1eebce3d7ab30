import type { Operation } from '../context.ts';
import { tableNotThere, tokenMismatch } from '../errors.ts';
import { nameOfTable } from '../table/tableArn.ts';
import { refuseDeleted } from '../table/tables.ts';
import { beginJob, checkBuckets, checkFormats, checkPlace } from '../transfer/beginJob.ts';
import { bulkDescription } from '../transfer/jobDescriptions.ts';
import { withJob } from '../transfer/tableJobs.ts';

export const startBulkPutItems: Operation = async (given, context) => {
  const name = nameOfTable(given.neededText('TableName'));
  const inputConfig = given.inner('InputS3Configuration')!;
  checkPlace(inputConfig, 'S3KeyPrefix', false);
  checkPlace(given.inner('OutputS3Configuration')!, 'S3KeyPrefix', true);
  checkFormats(inputConfig, ['InputFormat', 'InputCompressionType']);
  const job = await beginJob(context, given, {
    kind: 'bulk',
    operation: 'StartBulkPutItems',
    conflict: tokenMismatch,
    async plan() {
      const table = await context.tables.findMade(name);
      if (table === undefined) throw tableNotThere(name);
      checkBuckets(context);
      return { table: { name, id: table.id } };
    },
    async tellTable(planned) {
      const told = await context.tables.update(name, (now) => {
        if (now.id !== planned.table.id) throw tableNotThere(name);
        refuseDeleted(now);
        return withJob(now, planned);
      });
      if (told === undefined) throw tableNotThere(name);
    },
  });
  return { BulkOperationDescription: bulkDescription(job) };
};
