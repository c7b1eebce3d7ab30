/** Formats exports, imports and bulk operations for API responses. */
import type { Json } from '../errors.ts';
import { Parameters } from '../input/parameters.ts';
import { arnOf } from '../table/tableArn.ts';
import { idOf } from '../tableDescription.ts';
import { isOver, jobArn } from './job.ts';
import type { Job } from './job.ts';

/** The folder in a bucket under which all job output is written. */
export const folderIn = (prefix = ''): string =>
  `${prefix}${prefix === '' || prefix.endsWith('/') ? '' : '/'}AWSDynamoDB/`;

export const exportFolder = ({ request, id }: Job): string =>
  `${folderIn(request['S3Prefix'] as string | undefined)}${id}/`;

export const exportType = ({ source }: Job): string =>
  source?.fromMs === undefined ? 'FULL_EXPORT' : 'INCREMENTAL_EXPORT';

export const exportView = ({ request }: Job): string =>
  new Parameters(request).inner('IncrementalExportSpecification')?.text('ExportViewType') ??
  'NEW_AND_OLD_IMAGES';

const timesOf = (job: Job): Json => ({
  StartTime: job.startMs / 1_000,
  ...(isOver(job) && { EndTime: job.endMs! / 1_000 }),
});

const courseOf = (job: Job): Json => ({
  ...timesOf(job),
  ...(job.failure && { FailureCode: job.failure.code, FailureMessage: job.failure.message }),
});

export const exportSummary = (job: Job): Json => ({
  ExportArn: jobArn(job),
  ExportStatus: job.status,
  ExportType: exportType(job),
});

function exportTimes(job: Job): Json {
  const { atMs, fromMs } = job.source!;
  if (fromMs === undefined) return { ExportTime: atMs / 1_000 };
  return {
    IncrementalExportSpecification: {
      ExportFromTime: fromMs / 1_000,
      ExportToTime: atMs / 1_000,
      ExportViewType: exportView(job),
    },
  };
}

export const exportDescription = (job: Job): Json => ({
  ...job.request,
  ...exportSummary(job),
  ...courseOf(job),
  ...exportTimes(job),
  TableArn: arnOf(job.table.name),
  TableId: idOf(job.table),
  ExportFormat: 'DYNAMODB_JSON',
  ...(job.status === 'COMPLETED' && {
    ExportManifest: `${exportFolder(job)}manifest-summary.json`,
    ItemCount: job.exported?.items,
    BilledSizeBytes: job.exported?.bytes,
  }),
});

export const importSummary = (job: Job): Json => ({
  ImportArn: jobArn(job),
  ImportStatus: job.status,
  TableArn: arnOf(job.table.name),
  S3BucketSource: job.request['S3BucketSource'],
  InputFormat: job.request['InputFormat'],
  ...timesOf(job),
});

export const importDescription = (job: Job): Json => ({
  InputCompressionType: 'NONE',
  ...job.request,
  ...importSummary(job),
  ...courseOf(job),
  TableId: idOf(job.table),
  ProcessedSizeBytes: job.progress?.readBytes ?? 0,
  ProcessedItemCount: job.progress?.processed ?? 0,
  ImportedItemCount: job.progress?.written ?? 0,
  ErrorCount: job.progress?.failed ?? 0,
});

export const bulkSummary = (job: Job): Json => ({
  BulkOperationArn: jobArn(job),
  BulkOperationStatus: job.status,
  ...timesOf(job),
});

export function bulkDescription(job: Job): Json {
  const { TableName, ...request } = job.request;
  const BulkPutBytes = job.progress?.writtenBytes ?? 0;
  return {
    PerformanceTier: 'STANDARD',
    ...request,
    ...bulkSummary(job),
    ...courseOf(job),
    TableDetails: [{ TableName, TableId: idOf(job.table) }],
    ProcessedItemCount: job.progress?.processed ?? 0,
    FailedItemCount: job.progress?.failed ?? 0,
    ProcessedInputBytes: job.progress?.readBytes ?? 0,
    TotalInputBytes: job.progress?.totalBytes,
    BulkOperationUsage: [{ TableName, BulkPutBytes, Table: { BulkPutBytes } }],
  };
}
