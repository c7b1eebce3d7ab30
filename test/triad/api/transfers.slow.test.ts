/** Tests exports, imports and bulk puts through the AWS SDK, with an archive on a real disk. */
import { hash } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import type {
  AttributeValue,
  DynamoDB,
  ExportTableToPointInTimeInput,
  ImportTableInput,
} from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { arnOf } from '../../../src/api/table/tableArn.ts';
import { officialClient, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const pollOptions = { timeout: 100_000, interval: 200 };
const timeout = 240_000;
const exportSource = { TableArn: arnOf('music'), S3Bucket: 'files' };
const allTypesItem = {
  k: { S: 'every\n"type" 🎵' },
  n: { N: '-1.0000000000000000000000000000000000001' },
  b: { B: Uint8Array.of(0, 255) },
  sets: { L: [{ SS: ['', 'a'] }, { NS: ['1'] }, { BS: [Uint8Array.of(1)] }] },
  m: { M: { no: { NULL: true }, yes: { BOOL: true } } },
};

let endpoint: StartedEndpoint;
let client: DynamoDB;

beforeAll(async () => {
  endpoint = await startedEndpoint({ hasArchive: true });
  client = officialClient(endpoint.url);
  await client.createTable(plainTable('music'));
  await client.updateContinuousBackups({
    TableName: 'music',
    PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
  });
  const items = Array.from({ length: 20 }, (_, i) => ({ k: { S: `k${i}` }, n: { N: `${i}` } }));
  await Promise.all(
    [allTypesItem, ...items].map((Item) => client.putItem({ TableName: 'music', Item })),
  );
}, timeout);

afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
}, timeout);

const pathOf = (key: string): string => join(endpoint.folder, 'archive', 'buckets', 'files', key);
const parseJsonLines = (bytes: Buffer) =>
  bytes
    .toString()
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Record<string, string>);
const scan = async (TableName: string) =>
  (await client.scan({ TableName, ConsistentRead: true })).Items;

async function putFile(key: string, content: string | Buffer): Promise<void> {
  await mkdir(dirname(pathOf(key)), { recursive: true });
  await writeFile(pathOf(key), content);
}

async function runExport(request: Partial<ExportTableToPointInTimeInput>) {
  const { ExportArn } = (await client.exportTableToPointInTime({ ...exportSource, ...request }))
    .ExportDescription!;
  const fetchDescription = async () =>
    (await client.describeExport({ ExportArn })).ExportDescription!;
  await vi.waitUntil(async () => (await fetchDescription()).EndTime, pollOptions);
  return fetchDescription();
}

const importRequest = (name: string, S3KeyPrefix: string): ImportTableInput => ({
  S3BucketSource: { S3Bucket: 'files', S3KeyPrefix },
  InputFormat: 'DYNAMODB_JSON',
  TableCreationParameters: plainTable(name) as ImportTableInput['TableCreationParameters'],
});

async function runImport(request: ImportTableInput) {
  const { ImportArn } = (await client.importTable(request)).ImportTableDescription!;
  const fetchDescription = async () =>
    (await client.describeImport({ ImportArn })).ImportTableDescription!;
  await vi.waitUntil(async () => (await fetchDescription()).EndTime, pollOptions);
  return fetchDescription();
}

it.concurrent(
  'exports a table in the AWS layout, and imports it again unchanged',
  { timeout },
  async () => {
    const { ExportManifest = '', ...description } = await runExport({ S3Prefix: 'out' });
    expect(description).toMatchObject({
      ExportStatus: 'COMPLETED',
      ItemCount: 21,
      ExportType: 'FULL_EXPORT',
    });
    expect(ExportManifest).toMatch(/^out\/AWSDynamoDB\/\d{14}-\w{8}\/manifest-summary.json$/);
    const summary = await readFile(pathOf(ExportManifest));
    expect(await readFile(pathOf(ExportManifest.replace('.json', '.checksum')), 'utf8')).toBe(
      hash('md5', summary),
    );
    expect(await readFile(pathOf(ExportManifest.replace('.json', '.md5')), 'utf8')).toBe(
      hash('md5', summary, 'base64'),
    );
    const [file] = parseJsonLines(
      await readFile(pathOf(parseJsonLines(summary)[0]!['manifestFilesS3Key']!)),
    );
    const data = await readFile(pathOf(file!['dataFileS3Key']!));
    expect(file).toMatchObject({ itemCount: 21, md5Checksum: hash('md5', data, 'base64') });
    expect(parseJsonLines(gunzipSync(data))).toContainEqual({
      Item: { k: { S: 'k7' }, n: { N: '7' } },
    });

    const request = importRequest('again', `${dirname(ExportManifest)}/data/`);
    expect(await runImport({ ...request, InputCompressionType: 'GZIP' })).toMatchObject({
      ImportStatus: 'COMPLETED',
      ImportedItemCount: 21,
      ProcessedSizeBytes: data.length,
    });
    expect(await scan('again')).toEqual(await scan('music'));
    await client.putItem({ TableName: 'again', Item: { k: { S: 'later' } } });
  },
);

it.concurrent(
  'restores the latest state of a table from the same archive',
  { timeout },
  async () => {
    const TableName = 'music-restored';
    await client.restoreTableToPointInTime({
      SourceTableName: 'music',
      TargetTableName: TableName,
      UseLatestRestorableTime: true,
    });
    const status = async () => (await client.describeTable({ TableName })).Table?.TableStatus;
    await expect.poll(status, pollOptions).toBe('ACTIVE');
    expect(new Set(await scan(TableName))).toEqual(new Set(await scan('music')));
  },
);

it.concurrent(
  'exports the items that a filter selects, once per client token',
  { timeout },
  async () => {
    const FilterSpecification = {
      FilterExpression: 'n > :n',
      ProjectionExpression: 'k',
      ExpressionAttributeValues: { ':n': { N: '17' } },
    };
    const request = { ...exportSource, ClientToken: 'once', FilterSpecification };
    const [first, second] = await Promise.all([runExport(request), runExport(request)]);
    expect(first).toEqual(second);
    expect(first).toMatchObject({ ItemCount: 2, BilledSizeBytes: 8, FilterSpecification });
    await expect(runExport({ ...request, S3Prefix: 'other' })).rejects.toHaveProperty(
      'name',
      'ExportConflictException',
    );
  },
);

it.concurrent(
  'imports the valid rows of CSV files, and reports the first invalid one',
  { timeout },
  async () => {
    await putFile('csv/1', 'a;5;x\nb;five;x\n');
    await putFile('csv/2', 'c;;y\n;6;z');
    const request = importRequest('rows', 'csv/');
    const description = await runImport({
      ...request,
      InputFormat: 'CSV',
      InputFormatOptions: { Csv: { Delimiter: ';', HeaderList: ['k', 'n', 'text'] } },
      TableCreationParameters: {
        ...request.TableCreationParameters!,
        AttributeDefinitions: [
          { AttributeName: 'k', AttributeType: 'S' },
          { AttributeName: 'n', AttributeType: 'N' },
        ],
        GlobalSecondaryIndexes: [
          {
            IndexName: 'byN',
            KeySchema: [{ AttributeName: 'n', KeyType: 'HASH' }],
            Projection: { ProjectionType: 'ALL' },
          },
        ],
      },
    });
    expect(description).toMatchObject({
      ImportStatus: 'FAILED',
      FailureCode: 'ItemValidationError',
      ErrorCount: 2,
    });
    expect(description.FailureMessage).toContain('csv/1, line 2');
    expect(await scan('rows')).toHaveLength(2);
    expect((await client.scan({ TableName: 'rows', IndexName: 'byN' })).Items).toEqual([
      { k: { S: 'a' }, n: { N: '5' }, text: { S: 'x' } },
    ]);
  },
);

it.concurrent('leaves no table behind if there is nothing to import', { timeout }, async () => {
  expect(await runImport(importRequest('void', 'none/'))).toMatchObject({
    FailureCode: 'S3NoSuchKey',
  });
  await vi.waitUntil(
    async () => !(await client.listTables({})).TableNames!.includes('void'),
    pollOptions,
  );
});

it.concurrent(
  'puts items into a table in bulk, and reports those that it did not put',
  { timeout },
  async () => {
    await client.createTable(plainTable('bulk'));
    const existingItem = { k: { S: 'there' }, n: { N: '1' } };
    await client.putItem({ TableName: 'bulk', Item: existingItem });
    const ConditionExpression = 'attribute_not_exists(k)';
    const lines = [
      { Item: { k: { S: 'new' } }, ConditionExpression },
      { Item: { k: existingItem.k }, ConditionExpression },
      { Item: { k: { N: '1' } } },
      { Item: { k: existingItem.k }, Condition: ConditionExpression },
    ];
    await putFile('bulk/in', gzipSync(lines.map((line) => JSON.stringify(line)).join('\n')));
    const { BulkOperationDescription } = await client.startBulkPutItems({
      TableName: 'bulk',
      InputS3Configuration: {
        S3Bucket: 'files',
        S3KeyPrefix: 'bulk/',
        InputFormat: 'DYNAMODB_JSON',
        InputCompressionType: 'GZIP',
      },
      OutputS3Configuration: {
        S3Bucket: 'files',
        OutputType: ['ERROR', 'CONDITION_CHECK_FAILURE'],
      },
    });
    const { BulkOperationArn = '' } = BulkOperationDescription!;
    const fetchDescription = async () =>
      (await client.describeBulkOperation({ BulkOperationArn })).BulkOperationDescription!;
    await vi.waitUntil(async () => (await fetchDescription()).EndTime, pollOptions);
    expect(await fetchDescription()).toMatchObject({
      BulkOperationStatus: 'COMPLETED_WITH_ERRORS',
      ProcessedItemCount: 4,
      FailedItemCount: 2,
    });
    expect(await scan('bulk')).toEqual(expect.arrayContaining([existingItem, { k: { S: 'new' } }]));
    const report = `AWSDynamoDB/${BulkOperationArn.split('/').at(-1)}/report/000000000000.json`;
    expect(parseJsonLines(await readFile(pathOf(report)))).toMatchObject([
      { Type: 'CONDITION_CHECK_FAILURE', S3Key: 'bulk/in', Line: 2, ExistingItem: existingItem },
      { Type: 'ERROR', Line: 3, Message: expect.stringContaining('Type mismatch') as unknown },
      { Type: 'ERROR', Line: 4, Message: expect.stringContaining('"Condition"') as unknown },
    ]);
    expect((await client.listBulkOperations({})).BulkOperationsSummaryList).toMatchObject([
      { BulkOperationArn },
    ]);
    await expect(client.cancelBulkOperation({ BulkOperationArn })).rejects.toThrow(
      'cannot be cancelled',
    );
  },
);

it(
  'rejects invalid and unsupported requests, and lists exports and imports page by page',
  { timeout },
  async () => {
    const invalidRequests: [Partial<ExportTableToPointInTimeInput>, string][] = [
      [{ S3Bucket: '..' }, 'S3Bucket'],
      [{ S3Prefix: 'a/../../..' }, 'S3Prefix'],
      [{ ExportFormat: 'ION' }, 'ExportFormat ION is not supported'],
      [{ S3SseAlgorithm: 'KMS' }, 'S3SseAlgorithm is not supported'],
      [{ ExportTime: new Date(0) }, 'ExportTime must be between'],
      [{ ExportType: 'INCREMENTAL_EXPORT' }, 'must be specified together'],
      [{ TableArn: arnOf('rows') }, 'Point in time recovery is not enabled'],
      [
        { FilterSpecification: { KeyConditionExpression: 'attribute_exists(n)' } },
        'KeyConditionExpression',
      ],
    ];
    for (const [request, message] of invalidRequests)
      await expect(runExport(request)).rejects.toThrow(message);
    await expect(runImport(importRequest('music', ''))).rejects.toThrow('Table already exists');
    await expect(runImport(importRequest('up-', '../'))).rejects.toThrow('S3KeyPrefix');
    await expect(
      runImport({ ...importRequest('zstd', ''), InputCompressionType: 'ZSTD' }),
    ).rejects.toThrow('ZSTD is not');
    await expect(client.listExports({ NextToken: 'made up' })).rejects.toThrow('Invalid NextToken');

    expect(
      (await client.listExports({ TableArn: exportSource.TableArn })).ExportSummaries,
    ).toHaveLength(2);
    expect((await client.listExports({ TableArn: arnOf('mus') })).ExportSummaries).toEqual([]);
    const first = await client.listImports({ PageSize: 2 });
    const second = await client.listImports({ NextToken: first.NextToken });
    expect(first.NextToken).toMatch(/^([0-9a-f]{16}){7,}$/);
    expect(
      [first, second].flatMap((page) => page.ImportSummaryList!.map(({ TableArn }) => TableArn)),
    ).toEqual(['void', 'rows', 'again'].map(arnOf));
  },
);

it(
  'imports, updates and restores an item with 32 nested maps, which earlier releases accepted',
  { timeout },
  async () => {
    const nestedMaps = (n: number): AttributeValue =>
      n === 0 ? { N: '0' } : { M: { a: nestedMaps(n - 1) } };
    const [TableName, Key] = ['deep', { k: { S: 'old' } }];
    const items = [
      { ...Key, doc: nestedMaps(32) },
      { k: { S: 'deeper' }, doc: nestedMaps(33) },
    ];
    await putFile('deep/in', items.map((Item) => JSON.stringify({ Item })).join('\n'));
    expect(await runImport(importRequest(TableName, 'deep/'))).toMatchObject({
      ImportedItemCount: 1,
      ErrorCount: 1,
    });
    await client.updateItem({ TableName, Key, UpdateExpression: 'SET b = k' });
    await client.transactWriteItems({
      TransactItems: [{ Update: { TableName, Key, UpdateExpression: 'SET c = k' } }],
    });
    const Statement = "SELECT doc.a FROM deep WHERE k = 'old'";
    expect((await client.executeStatement({ Statement, ConsistentRead: true })).Items).toEqual([
      { a: nestedMaps(31) },
    ]);

    const { BackupArn } = (await client.createBackup({ TableName, BackupName: 'deep' }))
      .BackupDetails!;
    const TargetTableName = 'deep-restored';
    await vi.waitFor(
      () => client.restoreTableFromBackup({ BackupArn, TargetTableName }),
      pollOptions,
    );
    await expect
      .poll(() => scan(TargetTableName), pollOptions)
      .toEqual([{ ...items[0], b: Key.k, c: Key.k }]);
  },
);
