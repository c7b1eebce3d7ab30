/**
 * Cases for the backup, export, import and replica operations in an account that uses none of these
 * features.
 */
import type { Case } from './case.ts';

const TableName = 'plain';
const arnOf = (what: string): string =>
  `arn:aws:dynamodb:local:000000000000:table/plain/${what}/01489602797149-73d8d5bc`;
const ResourceArn = 'arn:aws:dynamodb:local:000000000000:table/plain';

const answered = (operation: string, request: object, answer: object, says: string): Case => ({
  ...{ says, page: `API_${operation}`, steps: [[operation, request]], answer },
});
const refused = (operation: string, request: object, name: string, says: string): Case => ({
  ...{ says: `${operation}: ${says}`, page: `API_${operation}` },
  ...{ steps: [[operation, request]], refused: [name] },
});

const lists = Object.entries({
  ListBackups: 'BackupSummaries',
  ListBulkOperations: 'BulkOperationsSummaryList',
  ListExports: 'ExportSummaries',
  ListGlobalTables: 'GlobalTables',
  ListImports: 'ImportSummaryList',
  ListStreams: 'Streams',
}).map(([operation, list]) =>
  answered(operation, {}, { [list]: [] }, `${operation} returns an empty list`),
);

const noBackup = 'Backup not found for the given BackupARN.';
const noReplicas = 'The specified global table does not exist.';
const Enabled = { PointInTimeRecoveryEnabled: true };
const exported = { TableArn: ResourceArn, S3Bucket: 'bucket' };

export const unusedFeatures: readonly Case[] = [
  ...lists,
  ...['DescribeBackup', 'DeleteBackup'].map((operation) =>
    refused(operation, { BackupArn: arnOf('backup') }, 'BackupNotFoundException', noBackup),
  ),
  refused(
    'RestoreTableFromBackup',
    { TargetTableName: 'new', BackupArn: arnOf('backup') },
    'BackupNotFoundException',
    noBackup,
  ),
  refused('DescribeBackup', { BackupArn: 'short' }, 'ValidationException', 'Minimum length of 37.'),
  refused(
    'DescribeStream',
    { StreamArn: arnOf('stream') },
    'ResourceNotFoundException',
    'The operation tried to access a nonexistent table or index.',
  ),
  refused(
    'DescribeExport',
    { ExportArn: arnOf('export') },
    'ExportNotFoundException',
    'The specified export was not found.',
  ),
  refused(
    'DescribeImport',
    { ImportArn: arnOf('import') },
    'ImportNotFoundException',
    'The specified import was not found.',
  ),
  ...['DescribeGlobalTable', 'DescribeGlobalTableSettings'].map((operation) =>
    refused(operation, { GlobalTableName: 'plain' }, 'GlobalTableNotFoundException', noReplicas),
  ),
  answered(
    'DescribeKinesisStreamingDestination',
    { TableName },
    { TableName, KinesisDataStreamDestinations: [] },
    'The list of replica structures for the table being described.',
  ),
  refused(
    'DescribeKinesisStreamingDestination',
    { TableName: 'constructor' },
    'ResourceNotFoundException',
    'fails for a nonexistent table',
  ),
  refused(
    'ExportTableToPointInTime',
    exported,
    'PointInTimeRecoveryUnavailableException',
    'Point in time recovery has not yet been enabled for this source table.',
  ),
  refused(
    'RestoreTableToPointInTime',
    { SourceTableName: 'constructor', TargetTableName: 'new' },
    'TableNotFoundException',
    'A source table does not currently exist',
  ),
  refused(
    'RestoreTableToPointInTime',
    { SourceTableArn: ResourceArn, TargetTableName: 'new', UseLatestRestorableTime: true },
    'PointInTimeRecoveryUnavailableException',
    'Point in time recovery has not yet been enabled for this source table.',
  ),
  answered(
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
  refused(
    'UpdateContinuousBackups',
    { TableName, PointInTimeRecoverySpecification: Enabled },
    'ContinuousBackupsUnavailableException',
    'an in-memory region has no archive, so recovery cannot be enabled',
  ),
];
