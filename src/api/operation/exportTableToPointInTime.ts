import { currentLogPoint } from '../backup/backups.ts';
import {
  checkRestorableTime,
  earliestRestorableMs,
  recoveryNotEnabled,
} from '../backup/recovery.ts';
import type { Context, Operation } from '../context.ts';
import { tableNotFoundException, invalidValues, dynamoDbError, notSupported } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table } from '../table/table.ts';
import { isServed } from '../table/tables.ts';
import { nameOfResource } from '../table/tags.ts';
import { beginJob, checkFormats, checkS3Location } from '../transfer/beginJob.ts';
import { parseExportFilter } from '../transfer/exportFilter.ts';
import type { Job } from '../transfer/job.ts';
import { exportDescription } from '../transfer/jobDescriptions.ts';
import { withJob } from '../transfer/tableJobs.ts';

const periodMsMin = 15 * 60_000;
const periodMsMax = 24 * 3_600_000;
const invalidTimeError = 'InvalidExportTimeException';

function checkType(input: Parameters): void {
  const isIncremental = input.text('ExportType') === 'INCREMENTAL_EXPORT';
  const period = input.nested('IncrementalExportSpecification');
  if (isIncremental !== (period !== undefined))
    throw invalidValues(
      'ExportType INCREMENTAL_EXPORT and IncrementalExportSpecification must be specified together',
    );
  if (period === undefined) return;
  if (!period.has('ExportFromTime') || input.has('ExportTime'))
    throw invalidValues(
      'An incremental export requires ExportFromTime and does not accept ExportTime',
    );
  if (input.has('FilterSpecification'))
    throw notSupported('FilterSpecification of an incremental export');
}

async function resolveExportSource(
  context: Context,
  table: Table,
  input: Parameters,
): Promise<NonNullable<Job['source']>> {
  const period = input.nested('IncrementalExportSpecification');
  const parameter = period === undefined ? 'ExportTime' : 'ExportToTime';
  const requestedMs = (period ?? input).timeMs(parameter);
  const atMs = requestedMs ?? context.nowMs();
  if (requestedMs !== undefined)
    await checkRestorableTime(context, table, { atMs, parameter, error: invalidTimeError });
  if (period === undefined)
    return {
      atMs,
      point: {
        ...(await currentLogPoint(context, table)),
        ...(requestedMs !== undefined && { atMs }),
      },
    };
  const fromMs = period.timeMs('ExportFromTime')!;
  await checkRestorableTime(context, table, {
    atMs: fromMs,
    parameter: 'ExportFromTime',
    error: invalidTimeError,
  });
  if (atMs - fromMs < periodMsMin || atMs - fromMs > periodMsMax)
    throw dynamoDbError(
      invalidTimeError,
      'The period of an incremental export is from 15 minutes to 24 hours long',
    );
  return { atMs, fromMs, point: { ...(await currentLogPoint(context, table)), atMs } };
}

export const exportTableToPointInTime: Operation = async (input, context) => {
  const name = nameOfResource(input.requiredText('TableArn'));
  checkS3Location(input, 'S3Prefix', true);
  checkType(input);
  const job = await beginJob(context, input, {
    kind: 'export',
    operation: 'ExportTableToPointInTime',
    tokenConflictError: () =>
      dynamoDbError(
        'ExportConflictException',
        'The client token was used for an export with other parameters',
      ),
    async plan() {
      const table = await context.tables.findWhenCreated(name);
      if (table === undefined || !isServed(table)) throw tableNotFoundException(name);
      if (earliestRestorableMs(context, table) === undefined) throw recoveryNotEnabled(name);
      checkFormats(input, ['ExportFormat']);
      parseExportFilter(input, table);
      return {
        table: { name, id: table.id },
        source: await resolveExportSource(context, table, input),
      };
    },
    async registerWithTable(planned) {
      const updated = await context.tables.update(name, (current) => {
        if (current.id !== planned.table.id || !isServed(current))
          throw tableNotFoundException(name);
        return withJob(current, planned);
      });
      if (updated === undefined) throw tableNotFoundException(name);
    },
  });
  return { ExportDescription: exportDescription(job) };
};
