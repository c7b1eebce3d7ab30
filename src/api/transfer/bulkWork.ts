/**
 * Runs a bulk put: one `PutItem` for each record, concurrently with the table's other clients.
 *
 * Invariants:
 * - A record with an unknown member is not written, because that member might be a misspelled
 *   condition.
 * - A batch's report is stored before the batch counts as done.
 */
import { attributesJson, attributesOf } from '../../item/json.ts';
import { attributesBytes } from '../../item/size.ts';
import { sleep } from '../../world/clock.ts';
import { archiveOf } from '../backup/backups.ts';
import { writeUnits } from '../capacity/capacity.ts';
import { ApiError } from '../errors.ts';
import type { Json } from '../errors.ts';
import { checkInput } from '../input/checkInput.ts';
import { putItem } from '../operation/putItem.ts';
import { Parameters } from '../input/parameters.ts';
import type { InputRecord } from './inputRecords.ts';
import type { Ending, JobRun, Progress } from './job.ts';
import { folderIn } from './jobDescriptions.ts';
import { checkWanted, load, outcomeOf } from './loading.ts';
import type { Outcome } from './loading.ts';

const members = [
  'Item',
  'ConditionExpression',
  'ExpressionAttributeNames',
  'ExpressionAttributeValues',
];
/** Bounds memory, because each write may return an item for the report. */
const writesAtOnce = 32;
const againMs = 250;
const nameLengthMax = 100;

const isPassing = (error: unknown): boolean =>
  error instanceof ApiError && (error.isThrottling || error.code === 'TransactionConflict');

async function put({ context, table }: JobRun, json: Json): Promise<Outcome> {
  const unknown = Object.keys(json).find((name) => !members.includes(name));
  if (unknown !== undefined)
    return {
      is: 'ERROR',
      fault:
        'unknown member ' +
        `${JSON.stringify(unknown.slice(0, nameLengthMax))}; expected one ` +
        `of ${members.join(', ')}`,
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
    return { is: 'written', bytes: attributesBytes(attributesOf(json['Item'])) };
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 'ConditionalCheckFailed') throw error;
    return { is: 'CONDITION_CHECK_FAILURE', old: error.body['Item'] as Json | undefined };
  }
}

/** Retries throttled and conflicting writes for as long as the job is active. */
async function putAll(run: JobRun, records: readonly InputRecord[]): Promise<readonly Outcome[]> {
  const outcomes = new Map<InputRecord, Outcome>();
  for (;;) {
    // Check before every attempt. Otherwise an endpoint that was paused could write to a new table
    // with the same name.
    await checkWanted(run);
    const left = records.filter((record) => !outcomes.has(record));
    const tries = await Promise.allSettled(
      left.map(async (record) =>
        outcomes.set(record, await outcomeOf(record, (json) => put(run, json))),
      ),
    );
    const errors = tries.flatMap((each): unknown[] =>
      each.status === 'rejected' ? [each.reason] : [],
    );
    if (errors.length === 0) return records.map((record) => outcomes.get(record)!);
    await sleep(run.context.clock, againMs, run.signal);
    if (errors.every(isPassing)) continue;
    await checkWanted(run);
    throw errors.find((error) => !isPassing(error));
  }
}

function reportLine(file: string, record: InputRecord, outcome: Outcome): string {
  const told =
    'old' in outcome && 'json' in record
      ? { Item: attributesJson(attributesOf(record.json['Item'])), ExistingItem: outcome.old }
      : { Message: 'fault' in outcome ? outcome.fault : undefined };
  return `${JSON.stringify({ Type: outcome.is, S3Key: file, Line: record.line, ...told })}\n`;
}

/**
 * The file is named after the number of its first record, so a repeated batch overwrites its
 * earlier report.
 */
async function report(
  { context, job }: JobRun,
  first: number,
  lines: readonly string[],
): Promise<void> {
  if (lines.length === 0) return;
  const output = new Parameters(job.request).inner('OutputS3Configuration')!;
  const name = `${String(first).padStart(12, '0')}.json`;
  const key = `${folderIn(output.text('S3KeyPrefix'))}${job.id}/report/${name}`;
  await archiveOf(context).buckets.put(
    output.neededText('S3Bucket'),
    key,
    Buffer.from(lines.join('')),
  );
}

async function putBatch(
  run: JobRun,
  batch: readonly InputRecord[],
  before: Progress,
): Promise<readonly Outcome[]> {
  const { clock } = run.context;
  const given = new Parameters(run.job.request);
  const reported = given.inner('OutputS3Configuration')!.texts('OutputType')!;
  const all: Outcome[] = [];
  for (let at = 0; at < batch.length; at += writesAtOnce) {
    const [records, startMs] = [batch.slice(at, at + writesAtOnce), clock.nowMs()];
    const outcomes = await putAll(run, records);
    const lines = outcomes.flatMap((outcome, i) =>
      reported.includes(outcome.is) ? reportLine(before.file, records[i]!, outcome) : [],
    );
    await report(run, before.processed + at, lines);
    all.push(...outcomes.map((each) => ('old' in each ? { ...each, old: undefined } : each)));
    const units = outcomes.reduce(
      (sum, each) => sum + ('bytes' in each ? writeUnits(each.bytes) : 1),
      0,
    );
    const dueMs = startMs + (1_000 * units) / (given.whole('MaxWriteRequestUnits') ?? Infinity);
    if (dueMs > clock.nowMs()) await sleep(clock, dueMs - clock.nowMs(), run.signal);
  }
  return all;
}

export async function bulkWork(run: JobRun): Promise<Ending> {
  const location = new Parameters(run.job.request).inner('InputS3Configuration')!;
  const { failed } = await load(run, {
    location,
    format: { isGzip: location.text('InputCompressionType') === 'GZIP' },
    write: (batch, before) => putBatch(run, batch, before),
  });
  return { status: failed === 0 ? 'COMPLETED' : 'COMPLETED_WITH_ERRORS' };
}
