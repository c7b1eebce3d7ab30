/**
 * Loads the records of input files into a table in batches, for an import or a bulk put.
 *
 * Invariants:
 * - A batch is counted exactly once, after it is written.
 * - An endpoint that takes over resumes after the last counted batch.
 */
import { WrongShape } from '../../item/jsonTypes.ts';
import { Refused } from '../../item/refused.ts';
import type { BucketFile } from '../../services/backup/buckets.ts';
import { archiveOf } from '../backup/backups.ts';
import { ApiError } from '../errors.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { inputRecords } from './inputRecords.ts';
import type { InputFormat, InputRecord } from './inputRecords.ts';
import { JobFailed } from './job.ts';
import type { JobRun, Progress } from './job.ts';
import { JobRecords } from './jobRecords.ts';

const batchRecordsMax = 256;
const batchLengthMax = 1 << 20;
const faultLengthMax = 1_000;

/** The result of one record. `old` is the existing item for which its condition failed. */
export type Outcome =
  | { readonly is: 'written'; readonly bytes: number }
  | { readonly is: 'ERROR'; readonly fault: string }
  | { readonly is: 'CONDITION_CHECK_FAILURE'; readonly old: Json | undefined };

export interface Loading {
  /** The parameters `S3Bucket` and `S3KeyPrefix`. */
  readonly location: Parameters;
  readonly format: InputFormat;
  /** Returns an outcome for each record. `before` is the progress at the start of the batch. */
  readonly write: (batch: readonly InputRecord[], before: Progress) => Promise<readonly Outcome[]>;
}

/**
 * The job was cancelled or taken over. The endpoint that ran it must stop without further changes.
 */
export class Overtaken extends Error {
  override readonly name = 'JobSuperseded';
}

/** Writes one record. A validation error becomes its outcome, and does not affect other records. */
export async function outcomeOf(
  record: InputRecord,
  write: (json: Json) => Promise<Outcome>,
): Promise<Outcome> {
  if ('fault' in record) return { is: 'ERROR', fault: record.fault };
  try {
    return await write(record.json);
  } catch (error) {
    const isInvalid = error instanceof ApiError && error.code === 'Validation';
    if (!(isInvalid || error instanceof Refused || error instanceof WrongShape)) throw error;
    return { is: 'ERROR', fault: error.message.slice(0, faultLengthMax).toWellFormed() };
  }
}

/** Throws if the job must not continue. */
export async function checkWanted({ context, job, signal }: JobRun): Promise<void> {
  signal.throwIfAborted();
  if ((await context.tables.withId(job.table.name, job.table.id, true)) === undefined)
    throw new JobFailed('TableDeleted', `Table ${job.table.name} was deleted`);
  if ((await new JobRecords(context).find(job.table.name, job))?.status !== 'IN_PROGRESS')
    throw new Overtaken();
}

async function save(run: JobRun, before: Progress | undefined, after: Progress): Promise<Progress> {
  await new JobRecords(run.context).update(run.job, (now) => {
    if (JSON.stringify(now.progress) !== JSON.stringify(before)) throw new Overtaken();
    return { ...now, progress: after };
  });
  await checkWanted(run);
  return after;
}

function counted(
  before: Progress,
  batch: readonly InputRecord[],
  outcomes: readonly Outcome[],
): Progress {
  const written = outcomes.filter((each) => each.is === 'written');
  const faults = outcomes.flatMap((each, i) =>
    each.is === 'ERROR' ? `${before.file}, line ${batch[i]!.line}: ${each.fault}` : [],
  );
  return {
    ...(faults[0] !== undefined && { firstFault: faults[0] }),
    ...before,
    records: before.records + batch.length,
    processed: before.processed + batch.length,
    written: before.written + written.length,
    failed: before.failed + faults.length,
    writtenBytes: written.reduce((sum, { bytes }) => sum + bytes, before.writtenBytes),
  };
}

async function* batchesOf(
  records: AsyncIterable<InputRecord>,
  skipped: number,
): AsyncGenerator<readonly InputRecord[]> {
  let [batch, length, seen]: [InputRecord[], number, number] = [[], 0, 0];
  for await (const record of records) {
    if ((seen += 1) <= skipped) continue;
    length += record.length;
    if (batch.push(record) < batchRecordsMax && length < batchLengthMax) continue;
    yield batch;
    [batch, length] = [[], 0];
  }
  if (batch.length > 0) yield batch;
}

const bytesOf = (files: readonly BucketFile[]): number =>
  files.reduce((sum, { bytes }) => sum + bytes, 0);

/** Returns the final progress over all files. */
export async function load(run: JobRun, { location, format, write }: Loading): Promise<Progress> {
  const { buckets } = archiveOf(run.context);
  const [bucket, prefix = ''] = [location.neededText('S3Bucket'), location.text('S3KeyPrefix')];
  await checkWanted(run);
  const files = await buckets.list(bucket, prefix);
  if (files.length === 0)
    throw new JobFailed('S3NoSuchKey', `There are no files under s3://${bucket}/${prefix}`);
  const none = { file: '', records: 0, processed: 0, written: 0, failed: 0, writtenBytes: 0 };
  let progress =
    run.job.progress ??
    (await save(run, undefined, { ...none, readBytes: 0, totalBytes: bytesOf(files) }));
  let readBytes = 0;
  for (const file of files) {
    if (file.key >= progress.file && file.bytes > 0) {
      const records = inputRecords(buckets.read(bucket, file), format, run.table);
      let done = file.key === progress.file ? progress.records : 0;
      for await (const batch of batchesOf(records, done)) {
        const before = { ...progress, file: file.key, records: done, readBytes };
        progress = await save(run, progress, counted(before, batch, await write(batch, before)));
        done = progress.records;
      }
    }
    readBytes += file.bytes;
  }
  return save(run, progress, { ...progress, readBytes });
}
