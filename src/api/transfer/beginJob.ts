/**
 * A job is written down, and then its table is told: endpoints find their work in the records of tables. What must
 * hold: a request that is repeated with its token finishes what the first one began, and begins nothing else.
 */
import { isDeepStrictEqual } from 'node:util';
import { bucketFault, prefixFault } from '../../services/backup/buckets.ts';
import { newBackupId } from '../backup/backups.ts';
import type { Context } from '../context.ts';
import { ApiError, invalidValues, notYet, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { inputs } from '../input/inputs.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Job, JobKind } from './job.ts';
import { JobRecords } from './jobRecords.ts';

/** It is kept with the job, and written again with each step. */
const requestLengthMax = 64 << 10;
/** Leaves room for the names of the files that are written under it. */
const writtenPrefixBytesMax = 500;

export interface Beginning {
  readonly kind: JobKind;
  readonly operation: string;
  /** For a token that came with other parameters before. */
  readonly conflict: () => ApiError;
  /** Checks the request against its table; changes nothing. */
  readonly plan: () => Promise<Pick<Job, 'table' | 'source'>>;
  /** Writes the job into the record of its table, unless it is there. */
  readonly tellTable: (job: Job) => Promise<void>;
}

export function checkBuckets({ archive }: Context): void {
  if (archive !== undefined) return;
  throw validation(
    'Buckets require an archive, and this region has none. Configure ' +
      '`archive` in region.json and store the region on disk',
  );
}

/** `prefix`: the parameter that has it. */
export function checkPlace(place: Parameters, prefix: string, isWritten: boolean): void {
  const [bucket = '', key = ''] = [place.text('S3Bucket'), place.text(prefix)];
  const [ofBucket, ofKey] = [bucketFault(bucket), prefixFault(key)];
  if (ofBucket !== undefined) throw invalidValues(`S3Bucket: ${ofBucket}`);
  if (ofKey !== undefined) throw invalidValues(`${prefix}: ${ofKey}`);
  if (isWritten && Buffer.byteLength(key) > writtenPrefixBytesMax)
    throw invalidValues(`${prefix}: it has more than ${writtenPrefixBytesMax} bytes`);
  for (const name of ['S3SseAlgorithm', 'S3SseKmsKeyId']) if (place.has(name)) throw notYet(name);
}

/** `names`: of parameters that say what the files are like. */
export function checkFormats(given: Parameters, names: readonly string[]): void {
  for (const name of names)
    if (given.text(name) === 'ION' || given.text(name) === 'ZSTD')
      throw notYet(`${name} ${given.text(name)}`);
}

export const begun = (job: Job): Job =>
  job.status === 'NEW' ? { ...job, status: 'IN_PROGRESS' } : job;

/** As it is read back from its record. */
function requestIn(given: Parameters, operation: string): Json {
  const names = [...inputs.get(operation)!.members.keys()];
  let text: string | undefined;
  try {
    text = JSON.stringify(Object.fromEntries(names.map((name) => [name, given.object(name)])));
  } catch (error) {
    // Members that no operation has may be nested without end.
    if (!(error instanceof RangeError)) throw error;
  }
  if (text === undefined || text.length > requestLengthMax)
    throw validation(`The request may have ${requestLengthMax} characters at most`);
  return JSON.parse(text) as Json;
}

async function recorded(context: Context, request: Json, o: Beginning): Promise<Job> {
  const records = new JobRecords(context);
  const { kind } = o;
  for (;;) {
    const { stands, job: first } = await records.withToken({ kind, request });
    if (first !== undefined && !isDeepStrictEqual(first.request, request)) throw o.conflict();
    if (first !== undefined) return first;
    const [id, startMs] = [newBackupId(context), context.nowMs()];
    const job: Job = { kind, id, request, status: 'NEW', startMs, ...(await o.plan()) };
    if (await records.add(job, stands)) return job;
  }
}

export async function beginJob(context: Context, given: Parameters, o: Beginning): Promise<Job> {
  const records = new JobRecords(context);
  const job = await recorded(context, requestIn(given, o.operation), o);
  if (job.status !== 'NEW') return job;
  await o.tellTable(job).catch(async (error: unknown) => {
    // After any other error nobody knows whether the table was told.
    if (error instanceof ApiError) await records.remove(job);
    throw error;
  });
  await records.update(job, begun);
  return begun(job);
}
