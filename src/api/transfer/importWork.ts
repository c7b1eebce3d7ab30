/**
 * Runs an import, which loads a new table in the same way as a restore.
 *
 * Invariant: an import accepts the items that `PutItem` would accept.
 */
import { attributesOf } from '../../item/json.ts';
import { checkAttributeTypes, isObject } from '../../item/jsonTypes.ts';
import { attributesBytes } from '../../item/size.ts';
import { putFirst } from '../backup/filling.ts';
import type { Json } from '../errors.ts';
import { indexed, indexingOf } from '../indexes/indexing.ts';
import { keyOfItem } from '../table/itemKeys.ts';
import { checkItem } from '../items/itemWrite.ts';
import { Parameters } from '../input/parameters.ts';
import type { InputFormat } from './inputRecords.ts';
import type { Ending, JobRun } from './job.ts';
import { load, outcomeOf } from './loading.ts';
import type { Outcome } from './loading.ts';

function formatOf(given: Parameters): InputFormat {
  const options = given.inner('InputFormatOptions')?.inner('Csv');
  const csv = {
    delimiter: options?.text('Delimiter'),
    header: options?.texts('HeaderList'),
  };
  return {
    isGzip: given.text('InputCompressionType') === 'GZIP',
    ...(given.text('InputFormat') === 'CSV' && { csv }),
  };
}

async function put({ context, table }: JobRun, { Item }: Json): Promise<Outcome> {
  if (!isObject(Item)) return { is: 'ERROR', fault: 'it has no Item' };
  checkAttributeTypes(Item);
  // Released versions stored one more level of nesting, and every export must be importable.
  const item = attributesOf(Item, -1);
  checkItem(item);
  const indexing = indexingOf(table, keyOfItem(table, item), 0);
  indexed({ kind: 'put', item, values: new Map() }, indexing);
  await putFirst(context, table, item);
  return { is: 'written', bytes: attributesBytes(item) };
}

export async function importWork(run: JobRun): Promise<Ending> {
  const given = new Parameters(run.job.request);
  const { failed, firstFault } = await load(run, {
    location: given.inner('S3BucketSource')!,
    format: formatOf(given),
    write: (batch) => Promise.all(batch.map((each) => outcomeOf(each, (json) => put(run, json)))),
  });
  if (failed === 0) return { status: 'COMPLETED' };
  const message = `Some of the items failed validation checks and were not imported. The first: ${firstFault}`;
  return { status: 'FAILED', failure: { code: 'ItemValidationError', message } };
}
