/**
 * Runs a bulk put: one `PutItem` for each record, concurrently with the table's other clients.
 *
 * Invariants:
 * - A record with an unknown member is not written, because that member might be a misspelled
 *   condition.
 * - A batch's report is stored before the batch counts as done.
 */
import { attributesToJson, parseAttributeMap } from '../../item/json.ts';
import { attributesBytes } from '../../item/size.ts';
import { sleep } from '../../platform/clock.ts';
import { archiveOf } from '../backup/backups.ts';
import { writeUnits } from '../../item/capacityUnits.ts';
import { ApiError } from '../errors.ts';
import type { Json } from '../errors.ts';
import { checkInput } from '../input/checkInput.ts';
import { putItem } from '../operation/putItem.ts';
import { Parameters } from '../input/parameters.ts';
import type { InputRecord } from './inputRecords.ts';
import type { JobResult, JobRun, JobProgress } from './job.ts';
import { outputFolder } from './jobDescriptions.ts';
import { checkJobActive, loadFiles, writeRecord } from './loading.ts';
import type { RecordOutcome } from './loading.ts';

const recordMembers = [
  'Item',
  'ConditionExpression',
  'ExpressionAttributeNames',
  'ExpressionAttributeValues',
];
/** Bounds memory, because each write may return an item for the report. */
const concurrentWritesMax = 32;
const retryDelayMs = 250;
const nameLengthMax = 100;

const isTransient = (error: unknown): boolean =>
  error instanceof ApiError && (error.isThrottling || error.code === 'TransactionConflict');

async function putRecord({ context, table }: JobRun, json: Json): Promise<RecordOutcome> {
  const unknownMember = Object.keys(json).find((name) => !recordMembers.includes(name));
  if (unknownMember !== undefined)
    return {
      kind: 'ERROR',
      fault:
        'unknown member ' +
        `${JSON.stringify(unknownMember.slice(0, nameLengthMax))}; expected one ` +
        `of ${recordMembers.join(', ')}`,
    };
  const request = {
    ...json,
    TableName: table.name,
    ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
  };
  try {
    checkInput('PutItem', request);
    // Rights and policies were checked when the job was started.
    await putItem(new Parameters(request), context, { isSecure: true });
    return { kind: 'written', bytes: attributesBytes(parseAttributeMap(json['Item'])) };
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 'ConditionalCheckFailed') throw error;
    return { kind: 'CONDITION_CHECK_FAILURE', old: error.body['Item'] as Json | undefined };
  }
}

/** Retries throttled and conflicting writes for as long as the job is active. */
async function putAll(
  run: JobRun,
  records: readonly InputRecord[],
): Promise<readonly RecordOutcome[]> {
  const outcomes = new Map<InputRecord, RecordOutcome>();
  for (;;) {
    // Check before every attempt. Otherwise an endpoint that was paused could write to a new table
    // with the same name.
    await checkJobActive(run);
    const remaining = records.filter((record) => !outcomes.has(record));
    const attempts = await Promise.allSettled(
      remaining.map(async (record) =>
        outcomes.set(record, await writeRecord(record, (json) => putRecord(run, json))),
      ),
    );
    const errors = attempts.flatMap((each): unknown[] =>
      each.status === 'rejected' ? [each.reason] : [],
    );
    if (errors.length === 0) return records.map((record) => outcomes.get(record)!);
    await sleep(run.context.clock, retryDelayMs, run.signal);
    if (errors.every(isTransient)) continue;
    await checkJobActive(run);
    throw errors.find((error) => !isTransient(error));
  }
}

function reportLine(file: string, record: InputRecord, outcome: RecordOutcome): string {
  const details =
    'old' in outcome && 'json' in record
      ? {
          Item: attributesToJson(parseAttributeMap(record.json['Item'])),
          ExistingItem: outcome.old,
        }
      : { Message: 'fault' in outcome ? outcome.fault : undefined };
  return `${JSON.stringify({ Type: outcome.kind, S3Key: file, Line: record.line, ...details })}\n`;
}

/**
 * The file is named after the number of its first record, so a repeated batch overwrites its
 * earlier report.
 */
async function writeReport(
  { context, job }: JobRun,
  firstRecordNumber: number,
  lines: readonly string[],
): Promise<void> {
  if (lines.length === 0) return;
  const output = new Parameters(job.request).nested('OutputS3Configuration')!;
  const name = `${String(firstRecordNumber).padStart(12, '0')}.json`;
  const key = `${outputFolder(output.text('S3KeyPrefix'))}${job.id}/report/${name}`;
  await archiveOf(context).buckets.put(
    output.requiredText('S3Bucket'),
    key,
    Buffer.from(lines.join('')),
  );
}

async function putBatch(
  run: JobRun,
  batch: readonly InputRecord[],
  progress: JobProgress,
): Promise<readonly RecordOutcome[]> {
  const { clock } = run.context;
  const input = new Parameters(run.job.request);
  const reportedTypes = input.nested('OutputS3Configuration')!.texts('OutputType')!;
  const batchOutcomes: RecordOutcome[] = [];
  for (let at = 0; at < batch.length; at += concurrentWritesMax) {
    const [records, startMs] = [batch.slice(at, at + concurrentWritesMax), clock.nowMs()];
    const outcomes = await putAll(run, records);
    const lines = outcomes.flatMap((outcome, i) =>
      reportedTypes.includes(outcome.kind) ? reportLine(progress.file, records[i]!, outcome) : [],
    );
    await writeReport(run, progress.processed + at, lines);
    batchOutcomes.push(
      ...outcomes.map((each) => ('old' in each ? { ...each, old: undefined } : each)),
    );
    const units = outcomes.reduce(
      (sum, each) => sum + ('bytes' in each ? writeUnits(each.bytes) : 1),
      0,
    );
    // Pace the writes to the rate that the request allows.
    const dueMs = startMs + (1_000 * units) / (input.integer('MaxWriteRequestUnits') ?? Infinity);
    if (dueMs > clock.nowMs()) await sleep(clock, dueMs - clock.nowMs(), run.signal);
  }
  return batchOutcomes;
}

export async function runBulkPut(run: JobRun): Promise<JobResult> {
  const location = new Parameters(run.job.request).nested('InputS3Configuration')!;
  const { failed } = await loadFiles(run, {
    location,
    format: { isGzip: location.text('InputCompressionType') === 'GZIP' },
    write: (batch, progress) => putBatch(run, batch, progress),
  });
  return { status: failed === 0 ? 'COMPLETED' : 'COMPLETED_WITH_ERRORS' };
}
