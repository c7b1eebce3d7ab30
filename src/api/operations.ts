/** The table of all API operations, by name. */
import type { Operation } from './context.ts';
import { globalOperations } from './global/operations.ts';
import { batchExecuteStatement } from './operation/batchExecuteStatement.ts';
import { batchGetItem } from './operation/batchGetItem.ts';
import { batchWriteItem } from './operation/batchWriteItem.ts';
import { cancelBulkOperation } from './operation/cancelBulkOperation.ts';
import { createBackup } from './operation/createBackup.ts';
import { createTable } from './operation/createTable.ts';
import { deleteBackup } from './operation/deleteBackup.ts';
import { deleteItem } from './operation/deleteItem.ts';
import { deleteResourcePolicy } from './operation/deleteResourcePolicy.ts';
import { deleteTable } from './operation/deleteTable.ts';
import { describeBackup } from './operation/describeBackup.ts';
import { describeBulkOperation } from './operation/describeBulkOperation.ts';
import { describeContinuousBackups } from './operation/describeContinuousBackups.ts';
import { describeContributorInsights } from './operation/describeContributorInsights.ts';
import { describeEndpoints } from './operation/describeEndpoints.ts';
import { describeExport } from './operation/describeExport.ts';
import { describeImport } from './operation/describeImport.ts';
import { describeKinesisStreamingDestination } from './operation/describeKinesisStreamingDestination.ts';
import { describeLimits } from './operation/describeLimits.ts';
import { describeStream } from './operation/describeStream.ts';
import { describeTable } from './operation/describeTable.ts';
import { describeTimeToLive } from './operation/describeTimeToLive.ts';
import { disableKinesisStreamingDestination } from './operation/disableKinesisStreamingDestination.ts';
import { enableKinesisStreamingDestination } from './operation/enableKinesisStreamingDestination.ts';
import { executeStatement } from './operation/executeStatement.ts';
import { executeTransaction } from './operation/executeTransaction.ts';
import { exportTableToPointInTime } from './operation/exportTableToPointInTime.ts';
import { getItem } from './operation/getItem.ts';
import { getRecords } from './operation/getRecords.ts';
import { getResourcePolicy } from './operation/getResourcePolicy.ts';
import { getShardIterator } from './operation/getShardIterator.ts';
import { importTable } from './operation/importTable.ts';
import { listBackups } from './operation/listBackups.ts';
import { listBulkOperations } from './operation/listBulkOperations.ts';
import { listExports } from './operation/listExports.ts';
import { listImports } from './operation/listImports.ts';
import { listContributorInsights } from './operation/listContributorInsights.ts';
import { listStreams } from './operation/listStreams.ts';
import { listTables } from './operation/listTables.ts';
import { listTagsOfResource } from './operation/listTagsOfResource.ts';
import { putItem } from './operation/putItem.ts';
import { putResourcePolicy } from './operation/putResourcePolicy.ts';
import { query } from './operation/query.ts';
import { restoreTableFromBackup } from './operation/restoreTableFromBackup.ts';
import { restoreTableToPointInTime } from './operation/restoreTableToPointInTime.ts';
import { scan } from './operation/scan.ts';
import { searchVectors } from './operation/searchVectors.ts';
import { startBulkPutItems } from './operation/startBulkPutItems.ts';
import { tagResource } from './operation/tagResource.ts';
import { transactGetItems } from './operation/transactGetItems.ts';
import { transactWriteItems } from './operation/transactWriteItems.ts';
import { untagResource } from './operation/untagResource.ts';
import { updateContinuousBackups } from './operation/updateContinuousBackups.ts';
import { updateContributorInsights } from './operation/updateContributorInsights.ts';
import { updateItem } from './operation/updateItem.ts';
import { updateKinesisStreamingDestination } from './operation/updateKinesisStreamingDestination.ts';
import { updateTable } from './operation/updateTable.ts';
import { updateTimeToLive } from './operation/updateTimeToLive.ts';

export const operations: ReadonlyMap<string, Operation> = new Map([
  ...Object.entries(globalOperations),
  ['BatchExecuteStatement', batchExecuteStatement],
  ['BatchGetItem', batchGetItem],
  ['BatchWriteItem', batchWriteItem],
  ['CancelBulkOperation', cancelBulkOperation],
  ['CreateBackup', createBackup],
  ['CreateTable', createTable],
  ['DeleteBackup', deleteBackup],
  ['DeleteItem', deleteItem],
  ['DeleteResourcePolicy', deleteResourcePolicy],
  ['DeleteTable', deleteTable],
  ['DescribeBackup', describeBackup],
  ['DescribeBulkOperation', describeBulkOperation],
  ['DescribeContinuousBackups', describeContinuousBackups],
  ['DescribeContributorInsights', describeContributorInsights],
  ['DescribeEndpoints', describeEndpoints],
  ['DescribeExport', describeExport],
  ['DescribeImport', describeImport],
  ['DescribeKinesisStreamingDestination', describeKinesisStreamingDestination],
  ['DescribeLimits', describeLimits],
  ['DescribeStream', describeStream],
  ['DescribeTable', describeTable],
  ['DescribeTimeToLive', describeTimeToLive],
  ['DisableKinesisStreamingDestination', disableKinesisStreamingDestination],
  ['EnableKinesisStreamingDestination', enableKinesisStreamingDestination],
  ['ExecuteStatement', executeStatement],
  ['ExecuteTransaction', executeTransaction],
  ['ExportTableToPointInTime', exportTableToPointInTime],
  ['GetItem', getItem],
  ['GetRecords', getRecords],
  ['GetResourcePolicy', getResourcePolicy],
  ['GetShardIterator', getShardIterator],
  ['ImportTable', importTable],
  ['ListBackups', listBackups],
  ['ListBulkOperations', listBulkOperations],
  ['ListExports', listExports],
  ['ListImports', listImports],
  ['ListContributorInsights', listContributorInsights],
  ['ListStreams', listStreams],
  ['ListTables', listTables],
  ['ListTagsOfResource', listTagsOfResource],
  ['PutItem', putItem],
  ['PutResourcePolicy', putResourcePolicy],
  ['Query', query],
  ['RestoreTableFromBackup', restoreTableFromBackup],
  ['RestoreTableToPointInTime', restoreTableToPointInTime],
  ['Scan', scan],
  ['SearchVectors', searchVectors],
  ['StartBulkPutItems', startBulkPutItems],
  ['TagResource', tagResource],
  ['TransactGetItems', transactGetItems],
  ['TransactWriteItems', transactWriteItems],
  ['UntagResource', untagResource],
  ['UpdateContinuousBackups', updateContinuousBackups],
  ['UpdateContributorInsights', updateContributorInsights],
  ['UpdateItem', updateItem],
  ['UpdateKinesisStreamingDestination', updateKinesisStreamingDestination],
  ['UpdateTable', updateTable],
  ['UpdateTimeToLive', updateTimeToLive],
]);

/** The operations of DynamoDB Streams, which AWS treats as a separate service. */
export const streamOperations = ['DescribeStream', 'GetRecords', 'GetShardIterator', 'ListStreams'];
