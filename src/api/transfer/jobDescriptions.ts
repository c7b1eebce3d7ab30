/** Formats exports, imports and bulk operations for API responses. */
import type { Json } from '../errors.ts';
import { Parameters } from '../input/parameters.ts';
import { arnOf } from '../table/tableArn.ts';
import { tableUuid } from '../tableDescription.ts';
import { isJobFinished, jobArn } from './job.ts';
import type { Job } from './job.ts';

/** The folder in a bucket under which all job output is written. */
export const outputFolder = (prefix = ''): string =>
  `${prefix}${prefix === '' || prefix.endsWith('/') ? '' : '/'}AWSDynamoDB/`;

export const exportFolder = ({ request, id }: Job): string =>
  `${outputFolder(request['S3Prefix'] as string | undefined)}${id}/`;

export const exportType = ({ source }: Job): string =>
  source?.fromMs === undefined ? 'FULL_EXPORT' : 'INCREMENTAL_EXPORT';

export const exportView = ({ request }: Job): string =>
  new Parameters(request).nested('IncrementalExportSpecification')?.text('ExportViewType') ??
  'NEW_AND_OLD_IMAGES';

const timeFields = (job: Job): Json => ({
  StartTime: job.startMs / 1_000,
  ...(isJobFinished(job) && { EndTime: job.endMs! / 1_000 }),
});

const outcomeFields = (job: Job): Json => ({
  ...timeFields(job),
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
  ...outcomeFields(job),
  ...exportTimes(job),
  TableArn: arnOf(job.table.name),
  TableId: tableUuid(job.table),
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
  ...timeFields(job),
});

export const importDescription = (job: Job): Json => ({
  InputCompressionType: 'NONE',
  ...job.request,
  ...importSummary(job),
  ...outcomeFields(job),
  TableId: tableUuid(job.table),
  ProcessedSizeBytes: job.progress?.readBytes ?? 0,
  ProcessedItemCount: job.progress?.processed ?? 0,
  ImportedItemCount: job.progress?.written ?? 0,
  ErrorCount: job.progress?.failed ?? 0,
});

export const bulkSummary = (job: Job): Json => ({
  BulkOperationArn: jobArn(job),
  BulkOperationStatus: job.status,
  ...timeFields(job),
});

export function bulkDescription(job: Job): Json {
  const { TableName, ...request } = job.request;
  const BulkPutBytes = job.progress?.writtenBytes ?? 0;
  return {
    PerformanceTier: 'STANDARD',
    ...request,
    ...bulkSummary(job),
    ...outcomeFields(job),
    TableDetails: [{ TableName, TableId: tableUuid(job.table) }],
    ProcessedItemCount: job.progress?.processed ?? 0,
    FailedItemCount: job.progress?.failed ?? 0,
    ProcessedInputBytes: job.progress?.readBytes ?? 0,
    TotalInputBytes: job.progress?.totalBytes,
    BulkOperationUsage: [{ TableName, BulkPutBytes, Table: { BulkPutBytes } }],
  };
}
