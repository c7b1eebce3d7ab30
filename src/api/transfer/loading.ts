/**
 * Loads the records of input files into a table in batches, for an import or a bulk put.
 *
 * Invariants:
 * - A batch is counted exactly once, after it is written.
 * - An endpoint that takes over resumes after the last counted batch.
 */
import { JsonShapeError } from '../../item/jsonTypes.ts';
import { ValidationError } from '../../item/validationError.ts';
import type { BucketFile } from '../../services/backup/buckets.ts';
import { archiveOf } from '../backup/backups.ts';
import { ApiError } from '../errors.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { inputRecords } from './inputRecords.ts';
import type { InputFormat, InputRecord } from './inputRecords.ts';
import { JobFailed } from './job.ts';
import type { JobRun, JobProgress } from './job.ts';
import { JobRecords } from './jobRecords.ts';

const batchRecordsMax = 256;
const batchLengthMax = 1 << 20;
const faultLengthMax = 1_000;

/**
 * The result of one record. `fault` says why the record is invalid, and `old` is the existing item
 * for which its condition failed.
 */
export type RecordOutcome =
  | { readonly kind: 'written'; readonly bytes: number }
  | { readonly kind: 'ERROR'; readonly fault: string }
  | { readonly kind: 'CONDITION_CHECK_FAILURE'; readonly old: Json | undefined };

export interface LoadOptions {
  /** The parameters `S3Bucket` and `S3KeyPrefix`. */
  readonly location: Parameters;
  readonly format: InputFormat;
  /** Returns an outcome for each record. `before` is the progress at the start of the batch. */
  readonly write: (
    batch: readonly InputRecord[],
    before: JobProgress,
  ) => Promise<readonly RecordOutcome[]>;
}

/**
 * The job was cancelled or taken over. The endpoint that ran it must stop without further changes.
 */
export class JobSuperseded extends Error {
  override readonly name = 'JobSuperseded';
}

/** Writes one record. A validation error becomes its outcome, and does not affect other records. */
export async function writeRecord(
  record: InputRecord,
  write: (json: Json) => Promise<RecordOutcome>,
): Promise<RecordOutcome> {
  if ('fault' in record) return { kind: 'ERROR', fault: record.fault };
  try {
    return await write(record.json);
  } catch (error) {
    const isInvalid = error instanceof ApiError && error.code === 'Validation';
    if (!(isInvalid || error instanceof ValidationError || error instanceof JsonShapeError))
      throw error;
    return { kind: 'ERROR', fault: error.message.slice(0, faultLengthMax).toWellFormed() };
  }
}

/** Throws if the job must not continue. */
export async function checkJobActive({ context, job, signal }: JobRun): Promise<void> {
  signal.throwIfAborted();
  // The last argument bypasses the table cache.
  if ((await context.tables.findById(job.table.name, job.table.id, true)) === undefined)
    throw new JobFailed('TableDeleted', `Table ${job.table.name} was deleted`);
  if ((await new JobRecords(context).find(job.table.name, job))?.status !== 'IN_PROGRESS')
    throw new JobSuperseded();
}

async function saveProgress(
  run: JobRun,
  before: JobProgress | undefined,
  after: JobProgress,
): Promise<JobProgress> {
  await new JobRecords(run.context).update(run.job, (current) => {
    if (JSON.stringify(current.progress) !== JSON.stringify(before)) throw new JobSuperseded();
    return { ...current, progress: after };
  });
  await checkJobActive(run);
  return after;
}

function advanceProgress(
  before: JobProgress,
  batch: readonly InputRecord[],
  outcomes: readonly RecordOutcome[],
): JobProgress {
  const written = outcomes.filter((each) => each.kind === 'written');
  const faults = outcomes.flatMap((each, i) =>
    each.kind === 'ERROR' ? `${before.file}, line ${batch[i]!.line}: ${each.fault}` : [],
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

/** Skips the records that were loaded before the job was interrupted. */
async function* batchesOf(
  file: string,
  records: AsyncIterable<InputRecord>,
  skipCount: number,
): AsyncGenerator<readonly InputRecord[]> {
  let [batch, length, recordCount]: [InputRecord[], number, number] = [[], 0, 0];
  for await (const record of records) {
    if ((recordCount += 1) <= skipCount) continue;
    length += record.length;
    if (batch.push(record) < batchRecordsMax && length < batchLengthMax) continue;
    yield batch;
    [batch, length] = [[], 0];
  }
  if (batch.length > 0) yield batch;
  if (recordCount < skipCount) {
    const problem = `${file} can no longer be read up to its record ${skipCount}, at which the job was interrupted`;
    throw new JobFailed(
      'ItemValidationError',
      `${problem}. Check that it is UTF-8, and start again.`,
    );
  }
}

const bytesOf = (files: readonly BucketFile[]): number =>
  files.reduce((sum, { bytes }) => sum + bytes, 0);

/** Returns the final progress over all files. */
export async function loadFiles(
  run: JobRun,
  { location, format, write }: LoadOptions,
): Promise<JobProgress> {
  const { buckets } = archiveOf(run.context);
  const [bucket, prefix = ''] = [location.requiredText('S3Bucket'), location.text('S3KeyPrefix')];
  await checkJobActive(run);
  const files = await buckets.list(bucket, prefix);
  if (files.length === 0)
    throw new JobFailed('S3NoSuchKey', `There are no files under s3://${bucket}/${prefix}`);
  const zeroProgress = {
    file: '',
    records: 0,
    processed: 0,
    written: 0,
    failed: 0,
    writtenBytes: 0,
  };
  let progress =
    run.job.progress ??
    (await saveProgress(run, undefined, {
      ...zeroProgress,
      readBytes: 0,
      totalBytes: bytesOf(files),
    }));
  let readBytes = 0;
  for (const file of files) {
    if (file.key >= progress.file && file.bytes > 0) {
      const records = inputRecords(buckets.read(bucket, file), format, run.table);
      let recordsDone = file.key === progress.file ? progress.records : 0;
      for await (const batch of batchesOf(file.key, records, recordsDone)) {
        const before = { ...progress, file: file.key, records: recordsDone, readBytes };
        progress = await saveProgress(
          run,
          progress,
          advanceProgress(before, batch, await write(batch, before)),
        );
        recordsDone = progress.records;
      }
    }
    readBytes += file.bytes;
  }
  return saveProgress(run, progress, { ...progress, readBytes });
}
