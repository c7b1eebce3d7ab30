/**
 * Cases for the backup, export, import and replica operations in an account that uses none of these
 * features. Most titles are quotations from AWS's documentation.
 */
import type { Case } from './case.ts';

const TableName = 'plain';
const arnOf = (resourceType: string): string =>
  `arn:aws:dynamodb:local:000000000000:table/plain/${resourceType}/01489602797149-73d8d5bc`;
const ResourceArn = 'arn:aws:dynamodb:local:000000000000:table/plain';

const successCase = (
  operation: string,
  request: object,
  response: object,
  title: string,
): Case => ({
  title,
  docPage: `API_${operation}`,
  steps: [[operation, request]],
  response,
});
const errorCase = (operation: string, request: object, name: string, title: string): Case => ({
  title: `${operation}: ${title}`,
  docPage: `API_${operation}`,
  steps: [[operation, request]],
  expectedError: [name],
});

const lists = Object.entries({
  ListBackups: 'BackupSummaries',
  ListBulkOperations: 'BulkOperationsSummaryList',
  ListExports: 'ExportSummaries',
  ListGlobalTables: 'GlobalTables',
  ListImports: 'ImportSummaryList',
  ListStreams: 'Streams',
}).map(([operation, list]) =>
  successCase(operation, {}, { [list]: [] }, `${operation} returns an empty list`),
);

const backupNotFound = 'Backup not found for the given BackupARN.';
const globalTableNotFound = 'The specified global table does not exist.';
const recoveryEnabled = { PointInTimeRecoveryEnabled: true };
const exportRequest = { TableArn: ResourceArn, S3Bucket: 'bucket' };

export const unusedFeatures: readonly Case[] = [
  ...lists,
  ...['DescribeBackup', 'DeleteBackup'].map((operation) =>
    errorCase(operation, { BackupArn: arnOf('backup') }, 'BackupNotFoundException', backupNotFound),
  ),
  errorCase(
    'RestoreTableFromBackup',
    { TargetTableName: 'new', BackupArn: arnOf('backup') },
    'BackupNotFoundException',
    backupNotFound,
  ),
  errorCase(
    'DescribeBackup',
    { BackupArn: 'short' },
    'ValidationException',
    'an ARN must have at least 37 characters',
  ),
  errorCase(
    'DescribeStream',
    { StreamArn: arnOf('stream') },
    'ResourceNotFoundException',
    'The operation tried to access a nonexistent table or index.',
  ),
  errorCase(
    'DescribeExport',
    { ExportArn: arnOf('export') },
    'ExportNotFoundException',
    'The specified export was not found.',
  ),
  errorCase(
    'DescribeImport',
    { ImportArn: arnOf('import') },
    'ImportNotFoundException',
    'The specified import was not found.',
  ),
  ...['DescribeGlobalTable', 'DescribeGlobalTableSettings'].map((operation) =>
    errorCase(
      operation,
      { GlobalTableName: 'plain' },
      'GlobalTableNotFoundException',
      globalTableNotFound,
    ),
  ),
  successCase(
    'DescribeKinesisStreamingDestination',
    { TableName },
    { TableName, KinesisDataStreamDestinations: [] },
    'A new table has no Kinesis destinations',
  ),
  errorCase(
    'DescribeKinesisStreamingDestination',
    { TableName: 'constructor' },
    'ResourceNotFoundException',
    'fails for a nonexistent table',
  ),
  errorCase(
    'ExportTableToPointInTime',
    exportRequest,
    'PointInTimeRecoveryUnavailableException',
    'Point in time recovery has not yet been enabled for this source table.',
  ),
  errorCase(
    'RestoreTableToPointInTime',
    { SourceTableName: 'constructor', TargetTableName: 'new' },
    'TableNotFoundException',
    'A source table does not currently exist',
  ),
  errorCase(
    'RestoreTableToPointInTime',
    { SourceTableArn: ResourceArn, TargetTableName: 'new', UseLatestRestorableTime: true },
    'PointInTimeRecoveryUnavailableException',
    'Point in time recovery has not yet been enabled for this source table.',
  ),
  successCase(
    'UpdateContinuousBackups',
    { TableName, PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: false } },
    {
      ContinuousBackupsDescription: {
        ContinuousBackupsStatus: 'ENABLED',
        PointInTimeRecoveryDescription: { PointInTimeRecoveryStatus: 'DISABLED' },
      },
    },
    'UpdateContinuousBackups disables point in time recovery for the specified table.',
  ),
  errorCase(
    'UpdateContinuousBackups',
    { TableName, PointInTimeRecoverySpecification: recoveryEnabled },
    'ContinuousBackupsUnavailableException',
    'an in-memory region has no archive, so recovery cannot be enabled',
  ),
];
