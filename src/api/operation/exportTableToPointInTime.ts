import { pointNow } from '../backup/backups.ts';
import { checkTime, earliestMs, notRecoverable } from '../backup/recovery.ts';
import type { Context, Operation } from '../context.ts';
import { backupsNotThere, invalidValues, noSuch, notYet } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table } from '../table/table.ts';
import { isServed } from '../table/tables.ts';
import { nameOfResource } from '../table/tags.ts';
import { beginJob, checkFormats, checkPlace } from '../transfer/beginJob.ts';
import { exportFilter } from '../transfer/exportFilter.ts';
import type { Job } from '../transfer/job.ts';
import { exportDescription } from '../transfer/jobDescriptions.ts';
import { withJob } from '../transfer/tableJobs.ts';

const periodMsMin = 15 * 60_000;
const periodMsMax = 24 * 3_600_000;
const error = 'InvalidExportTimeException';

function checkType(given: Parameters): void {
  const isIncremental = given.text('ExportType') === 'INCREMENTAL_EXPORT';
  const period = given.inner('IncrementalExportSpecification');
  if (isIncremental !== (period !== undefined))
    throw invalidValues(
      'ExportType INCREMENTAL_EXPORT and IncrementalExportSpecification must be specified together',
    );
  if (period === undefined) return;
  if (!period.has('ExportFromTime') || given.has('ExportTime'))
    throw invalidValues(
      'An incremental export requires ExportFromTime and does not accept ExportTime',
    );
  if (given.has('FilterSpecification'))
    throw notYet('FilterSpecification of an incremental export');
}

async function sourceOf(
  context: Context,
  table: Table,
  given: Parameters,
): Promise<NonNullable<Job['source']>> {
  const period = given.inner('IncrementalExportSpecification');
  const parameter = period === undefined ? 'ExportTime' : 'ExportToTime';
  const askedMs = (period ?? given).timeMs(parameter);
  const atMs = askedMs ?? context.nowMs();
  if (askedMs !== undefined) await checkTime(context, table, { atMs, parameter, error });
  if (period === undefined)
    return {
      atMs,
      point: { ...(await pointNow(context, table)), ...(askedMs !== undefined && { atMs }) },
    };
  const fromMs = period.timeMs('ExportFromTime')!;
  await checkTime(context, table, { atMs: fromMs, parameter: 'ExportFromTime', error });
  if (atMs - fromMs < periodMsMin || atMs - fromMs > periodMsMax)
    throw noSuch(error, 'The period of an incremental export is from 15 minutes to 24 hours long');
  return { atMs, fromMs, point: { ...(await pointNow(context, table)), atMs } };
}

export const exportTableToPointInTime: Operation = async (given, context) => {
  const name = nameOfResource(given.neededText('TableArn'));
  checkPlace(given, 'S3Prefix', true);
  checkType(given);
  const job = await beginJob(context, given, {
    kind: 'export',
    operation: 'ExportTableToPointInTime',
    conflict: () =>
      noSuch(
        'ExportConflictException',
        'The client token was used for an export with other parameters',
      ),
    async plan() {
      const table = await context.tables.findMade(name);
      if (table === undefined || !isServed(table)) throw backupsNotThere(name);
      if (earliestMs(context, table) === undefined) throw notRecoverable(name);
      checkFormats(given, ['ExportFormat']);
      exportFilter(given, table);
      return { table: { name, id: table.id }, source: await sourceOf(context, table, given) };
    },
    async tellTable(planned) {
      const told = await context.tables.update(name, (now) => {
        if (now.id !== planned.table.id || !isServed(now)) throw backupsNotThere(name);
        return withJob(now, planned);
      });
      if (told === undefined) throw backupsNotThere(name);
    },
  });
  return { ExportDescription: exportDescription(job) };
};
