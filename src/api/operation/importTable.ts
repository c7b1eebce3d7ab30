import type { Operation } from '../context.ts';
import { resourceInUse, invalidValues, dynamoDbError } from '../errors.ts';
import { creationParameters } from '../input/transferInputs.ts';
import type { Parameters } from '../input/parameters.ts';
import { beginJob, checkBuckets, checkFormats, checkS3Location } from '../transfer/beginJob.ts';
import { importDescription } from '../transfer/jobDescriptions.ts';
import { withJob } from '../transfer/tableJobs.ts';
import { parseTableDefinition } from './createTable.ts';

function checkCsv(input: Parameters): void {
  const csv = input.nested('InputFormatOptions')?.nested('Csv');
  if (csv !== undefined && input.text('InputFormat') !== 'CSV')
    throw invalidValues('InputFormatOptions can only be specified when InputFormat is CSV');
  const header = csv?.texts('HeaderList') ?? [];
  if (new Set(header).size < header.length || !header.every(Boolean))
    throw invalidValues('HeaderList must not contain duplicates or null');
}

export const importTable: Operation = async (input, context) => {
  const creationInput = input.nested('TableCreationParameters')!;
  const table = await parseTableDefinition(creationInput.pick(creationParameters), context);
  const { name } = table;
  checkS3Location(input.nested('S3BucketSource')!, 'S3KeyPrefix', false);
  checkFormats(input, ['InputFormat', 'InputCompressionType']);
  checkCsv(input);
  checkBuckets(context);
  const job = await beginJob(context, input, {
    kind: 'import',
    operation: 'ImportTable',
    tokenConflictError: () =>
      dynamoDbError(
        'ImportConflictException',
        'The client token was used for an import with other parameters',
      ),
    plan: () => Promise.resolve({ table: { name, id: table.id } }),
    async registerWithTable(planned) {
      const { id } = planned.table;
      // The table starts at version 1, because version 0 is reserved for the initial load. See
      // src/api/backup/initialLoad.ts.
      const newTable = withJob({ ...table, id, version: 1, isImporting: true }, planned);
      if (!(await context.tables.create(newTable)) && (await context.tables.find(name))?.id !== id)
        throw resourceInUse(`Table already exists: ${name}`);
    },
  });
  return { ImportTableDescription: importDescription(job) };
};
