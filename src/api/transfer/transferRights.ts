/**
 * The rights required by operations that move items into or out of a table. These functions see
 * requests before validation, so they must tolerate malformed input.
 *
 * Invariant: a bucket or a data stream requires its own right, because it can hold the items of
 * other tables.
 */
import { isObject } from '../../item/jsonTypes.ts';
import type { Json } from '../errors.ts';
import { dataStreamIn } from '../kinesis/destinations.ts';
import { nameOfTable, partInArn } from '../table/tableArn.ts';

interface Needed {
  /**
   * A table name, `*` for all tables, a bucket as `s3://NAME`, or a data stream as
   * `kinesis://NAME`.
   */
  readonly table: string;
  readonly writes: boolean;
  /** The action name in policies, in addition to the name of the operation. */
  readonly action?: string;
}

const textIn = (json: unknown, name: string): string | undefined =>
  isObject(json) && typeof json[name] === 'string' ? json[name] : undefined;

const tableIn = (json: unknown, name: string): string => nameOfTable(textIn(json, name) ?? '*');
const bucketIn = (json: unknown): string => `s3://${textIn(json, 'S3Bucket') ?? ''}`;
const ownerIn = (json: Json, name: string, kind: string): string =>
  partInArn(textIn(json, name) ?? '', kind)?.table ?? '*';

const read = (table: string): Needed => ({ table, writes: false });
const write = (table: string): Needed => ({ table, writes: true });

export const transferRights: ReadonlyMap<string, (json: Json) => readonly Needed[]> = new Map([
  ['CancelBulkOperation', (json: Json) => [write(ownerIn(json, 'BulkOperationArn', 'bulk'))]],
  ['DescribeBulkOperation', (json) => [read(ownerIn(json, 'BulkOperationArn', 'bulk'))]],
  ['DescribeExport', (json) => [read(ownerIn(json, 'ExportArn', 'export'))]],
  ['DescribeImport', (json) => [read(ownerIn(json, 'ImportArn', 'import'))]],
  ['DescribeKinesisStreamingDestination', (json) => [read(tableIn(json, 'TableName'))]],
  [
    'EnableKinesisStreamingDestination',
    (json) => [
      write(tableIn(json, 'TableName')),
      write(`kinesis://${dataStreamIn(textIn(json, 'StreamArn') ?? '') ?? ''}`),
    ],
  ],
  ['ExportTableToPointInTime', (json) => [read(tableIn(json, 'TableArn')), write(bucketIn(json))]],
  [
    'ImportTable',
    (json) => [
      write(tableIn(json['TableCreationParameters'], 'TableName')),
      read(bucketIn(json['S3BucketSource'])),
    ],
  ],
  ['ListBulkOperations', () => [read('*')]],
  ['ListExports', (json) => [read(tableIn(json, 'TableArn'))]],
  ['ListImports', (json) => [read(tableIn(json, 'TableArn'))]],
  [
    'StartBulkPutItems',
    (json) => [
      { ...write(tableIn(json, 'TableName')), action: 'PutItem' },
      read(bucketIn(json['InputS3Configuration'])),
      write(bucketIn(json['OutputS3Configuration'])),
    ],
  ],
]);
