/**
 * The rights required by operations that move items into or out of a table. These functions see
 * requests before validation, so they must tolerate malformed input.
 *
 * Invariant: a bucket or a data stream requires its own right, because it can hold the items of
 * other tables.
 */
import { isObject } from '../../item/jsonTypes.ts';
import type { Json } from '../errors.ts';
import { parseDataStreamName } from '../kinesis/destinations.ts';
import { nameOfTable, parseSubresourceArn } from '../table/tableArn.ts';

interface RequiredRight {
  /**
   * A table name, `*` for all tables, a bucket as `s3://NAME`, or a data stream as
   * `kinesis://NAME`.
   */
  readonly table: string;
  readonly writes: boolean;
  /** The action name in policies, in addition to the name of the operation. */
  readonly action?: string;
}

const stringField = (json: unknown, name: string): string | undefined =>
  isObject(json) && typeof json[name] === 'string' ? json[name] : undefined;

const tableField = (json: unknown, name: string): string =>
  nameOfTable(stringField(json, name) ?? '*');
const bucketResource = (json: unknown): string => `s3://${stringField(json, 'S3Bucket') ?? ''}`;
const owningTable = (json: Json, name: string, kind: string): string =>
  parseSubresourceArn(stringField(json, name) ?? '', kind)?.table ?? '*';

const read = (table: string): RequiredRight => ({ table, writes: false });
const write = (table: string): RequiredRight => ({ table, writes: true });

export const transferRights: ReadonlyMap<string, (json: Json) => readonly RequiredRight[]> =
  new Map([
    ['CancelBulkOperation', (json: Json) => [write(owningTable(json, 'BulkOperationArn', 'bulk'))]],
    ['DescribeBulkOperation', (json) => [read(owningTable(json, 'BulkOperationArn', 'bulk'))]],
    ['DescribeExport', (json) => [read(owningTable(json, 'ExportArn', 'export'))]],
    ['DescribeImport', (json) => [read(owningTable(json, 'ImportArn', 'import'))]],
    ['DescribeKinesisStreamingDestination', (json) => [read(tableField(json, 'TableName'))]],
    [
      'EnableKinesisStreamingDestination',
      (json) => [
        write(tableField(json, 'TableName')),
        write(`kinesis://${parseDataStreamName(stringField(json, 'StreamArn') ?? '') ?? ''}`),
      ],
    ],
    [
      'ExportTableToPointInTime',
      (json) => [read(tableField(json, 'TableArn')), write(bucketResource(json))],
    ],
    [
      'ImportTable',
      (json) => [
        write(tableField(json['TableCreationParameters'], 'TableName')),
        read(bucketResource(json['S3BucketSource'])),
      ],
    ],
    ['ListBulkOperations', () => [read('*')]],
    ['ListExports', (json) => [read(tableField(json, 'TableArn'))]],
    ['ListImports', (json) => [read(tableField(json, 'TableArn'))]],
    [
      'StartBulkPutItems',
      (json) => [
        { ...write(tableField(json, 'TableName')), action: 'PutItem' },
        read(bucketResource(json['InputS3Configuration'])),
        write(bucketResource(json['OutputS3Configuration'])),
      ],
    ],
  ]);
