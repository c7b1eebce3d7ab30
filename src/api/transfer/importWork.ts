/**
 * Runs an import, which loads a new table in the same way as a restore.
 *
 * Invariant: an import accepts the items that `PutItem` would accept.
 */
import { parseAttributeMap } from '../../item/json.ts';
import { checkAttributeTypes, isObject } from '../../item/jsonTypes.ts';
import { attributesBytes } from '../../item/size.ts';
import { putInitialItem } from '../backup/initialLoad.ts';
import type { Json } from '../errors.ts';
import { withIndexing, indexingOf } from '../indexes/indexing.ts';
import { keyOfItem } from '../table/itemKeys.ts';
import { checkItem } from '../items/itemWrite.ts';
import { Parameters } from '../input/parameters.ts';
import type { InputFormat } from './inputRecords.ts';
import type { JobResult, JobRun } from './job.ts';
import { loadFiles, writeRecord } from './loading.ts';
import type { RecordOutcome } from './loading.ts';

function parseInputFormat(input: Parameters): InputFormat {
  const options = input.nested('InputFormatOptions')?.nested('Csv');
  const csv = {
    delimiter: options?.text('Delimiter'),
    header: options?.texts('HeaderList'),
  };
  return {
    isGzip: input.text('InputCompressionType') === 'GZIP',
    ...(input.text('InputFormat') === 'CSV' && { csv }),
  };
}

async function importRecord({ context, table }: JobRun, { Item }: Json): Promise<RecordOutcome> {
  if (!isObject(Item)) return { kind: 'ERROR', fault: 'it has no Item' };
  checkAttributeTypes(Item);
  // Starting at depth -1 allows one extra level of nesting. Earlier releases stored such items, and
  // every export must be importable.
  const item = parseAttributeMap(Item, -1);
  checkItem(item);
  // These two calls only validate the item's index keys.
  const indexing = indexingOf(table, keyOfItem(table, item), 0);
  withIndexing({ kind: 'put', item, values: new Map() }, indexing);
  await putInitialItem(context, table, item);
  return { kind: 'written', bytes: attributesBytes(item) };
}

export async function runImport(run: JobRun): Promise<JobResult> {
  const input = new Parameters(run.job.request);
  const { failed, firstFault } = await loadFiles(run, {
    location: input.nested('S3BucketSource')!,
    format: parseInputFormat(input),
    write: (batch) =>
      Promise.all(batch.map((each) => writeRecord(each, (json) => importRecord(run, json)))),
  });
  if (failed === 0) return { status: 'COMPLETED' };
  const message = `Some of the items failed validation checks and were not imported. The first: ${firstFault}`;
  return { status: 'FAILED', failure: { code: 'ItemValidationError', message } };
}
