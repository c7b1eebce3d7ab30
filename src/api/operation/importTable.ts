import type { Operation } from '../context.ts';
import { inUse, invalidValues, noSuch } from '../errors.ts';
import { creationParameters } from '../input/transferInputs.ts';
import type { Parameters } from '../input/parameters.ts';
import { beginJob, checkBuckets, checkFormats, checkPlace } from '../transfer/beginJob.ts';
import { importDescription } from '../transfer/jobDescriptions.ts';
import { withJob } from '../transfer/tableJobs.ts';
import { tableAsked } from './createTable.ts';

function checkCsv(given: Parameters): void {
  const csv = given.inner('InputFormatOptions')?.inner('Csv');
  if (csv !== undefined && given.text('InputFormat') !== 'CSV')
    throw invalidValues('InputFormatOptions can only be specified when InputFormat is CSV');
  const header = csv?.texts('HeaderList') ?? [];
  if (new Set(header).size < header.length || !header.every(Boolean))
    throw invalidValues('HeaderList must not contain duplicates or null');
}

export const importTable: Operation = async (given, context) => {
  const asked = given.inner('TableCreationParameters')!;
  const table = await tableAsked(asked.only(creationParameters), context);
  const { name } = table;
  checkPlace(given.inner('S3BucketSource')!, 'S3KeyPrefix', false);
  checkFormats(given, ['InputFormat', 'InputCompressionType']);
  checkCsv(given);
  checkBuckets(context);
  const job = await beginJob(context, given, {
    kind: 'import',
    operation: 'ImportTable',
    conflict: () =>
      noSuch(
        'ImportConflictException',
        'The client token was used for an import with other parameters',
      ),
    plan: () => Promise.resolve({ table: { name, id: table.id } }),
    async tellTable(planned) {
      const { id } = planned.table;
      // The table starts at version 1, because version 0 is reserved for the initial load. See
      // src/api/backup/filling.ts.
      const made = withJob({ ...table, id, version: 1, isImporting: true }, planned);
      if (!(await context.tables.create(made)) && (await context.tables.find(name))?.id !== id)
        throw inUse(`Table already exists: ${name}`);
    },
  });
  return { ImportTableDescription: importDescription(job) };
};
