/**
 * Exports, imports and bulk puts, while endpoints are killed, groups split and tables are deleted.
 *
 * `recoverableBank` creates the table `bank` with 20 accounts and point-in-time recovery. Its
 * `until` repeats a request until the response contains the given text. `first` and `second` are
 * the region's two endpoints. `aheadMs` offsets an endpoint's wall clock.
 */
import { gunzipSync } from 'node:zlib';
import { expect, it, vi } from 'vitest';
import { runRetentionPass } from '../../../src/api/maintenance/retention.ts';
import { arnOf } from '../../../src/api/table/tableArn.ts';
import { PermanentBucketError } from '../../../src/services/backup/buckets.ts';
import { plainTable } from '../api/officialClient.ts';
import { bankTable as TableName, booking, itemAt } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { recoverableBank } from '../../simulation/recoverableBank.ts';

type JsonObject = Record<string, unknown>;
const S3Bucket = 'files';
const exportRequest = { TableArn: arnOf(TableName), S3Bucket };
const importRequest = (name: string, S3KeyPrefix = '') => ({
  S3BucketSource: { S3Bucket, S3KeyPrefix },
  InputFormat: 'DYNAMODB_JSON',
  TableCreationParameters: plainTable(name),
});
const bulkPutRequest = {
  TableName,
  InputS3Configuration: { S3Bucket, InputFormat: 'DYNAMODB_JSON' },
  OutputS3Configuration: { S3Bucket: 'reports', OutputType: ['ERROR'] },
  MaxWriteRequestUnits: 1_024,
};
/**
 * Extracts the job description from a response. It contains the job's ARN, so it also serves as a
 * `Describe…` request.
 */
const descriptionIn = (response: JsonObject): JsonObject =>
  Object.values(response)[0] as JsonObject;

/** Writes an import file with `count` items, each with `text` as its payload. */
function putInputFile({ region }: RegionFixture, file: string, count: number, text = ''): void {
  const lines = Array.from({ length: count }, (_, i) =>
    JSON.stringify({ Item: { k: { S: `${file}${i}` }, text: { S: text } } }),
  );
  region.objects.all.set(`buckets/${S3Bucket}/${file}`, Buffer.from(lines.join('\n')));
}

const exportedLines = ({ region }: RegionFixture, folder: string): JsonObject[] =>
  [...region.objects.all]
    .filter(([name]) => name.startsWith(`buckets/${S3Bucket}/${folder}`) && name.endsWith('.gz'))
    .flatMap(([, bytes]) => gunzipSync(bytes).toString().trimEnd().split('\n'))
    .map((line) => JSON.parse(line) as JsonObject);

function restartEndpoints({ endpoints }: RegionFixture): void {
  for (const endpoint of endpoints.all) {
    endpoint.kill();
    endpoint.start();
  }
}

it(
  'completes an export while its table is deleted and the endpoints are killed',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { ask, until, scan } = await recoverableBank(fixture);
      const items = await scan(TableName);
      await fixture.region.controls[0]!.split(TableName, 'A');
      const job = descriptionIn(await ask('ExportTableToPointInTime', exportRequest));
      await ask('DeleteTable', { TableName });
      await fixture.seconds(1.5);
      expect(descriptionIn(await ask('DescribeExport', job))['ExportStatus']).toBe('IN_PROGRESS');
      restartEndpoints(fixture);
      await until('DescribeExport', job, 'COMPLETED');
      await until('DescribeTable', { TableName }, 'ResourceNotFound');
      expect(
        exportedLines(fixture, '')
          .map(({ Item }) => JSON.stringify(Item))
          .sort(),
      ).toEqual(items);
      for (const endpoint of fixture.endpoints.all) endpoint.aheadMs = 91 * 86_400_000;
      expect(await ask('ListExports', {})).toEqual({ ExportSummaries: [] });
      await runRetentionPass(fixture.first.context);
      for (const endpoint of fixture.endpoints.all) endpoint.aheadMs = 0;
      expect((await fixture.first.ask('DescribeExport', job)).error).toBe('ExportNotFound');
    }),
);

it('exports the changes of a period that includes a split', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until } = await recoverableBank(fixture);
    const now = (): number => fixture.first.context.nowMs() / 1_000;
    await fixture.seconds(2);
    const ExportFromTime = now();
    await fixture.seconds(10);
    await ask('DeleteItem', itemAt('a1'));
    for (const account of ['a2', 'fleeting']) await ask('UpdateItem', booking(account, 1, 1));
    await fixture.region.controls[0]!.split(TableName, 'A');
    await fixture.seconds(10);
    const newAccounts = ['b1', 'b2', 'b3', 'b4', 'b5', 'b6'];
    for (const account of ['a2', ...newAccounts]) await ask('UpdateItem', booking(account, 2, 1));
    const writtenAt = now();
    await ask('DeleteItem', itemAt('fleeting'));
    const request = {
      ...exportRequest,
      ExportType: 'INCREMENTAL_EXPORT',
      IncrementalExportSpecification: { ExportFromTime },
    };
    expect((await fixture.first.ask('ExportTableToPointInTime', request)).error).toBe(
      'InvalidExportTime',
    );
    await fixture.seconds(2);
    for (const endpoint of fixture.endpoints.all) endpoint.aheadMs = 900_000;
    await until(
      'DescribeExport',
      descriptionIn(await ask('ExportTableToPointInTime', request)),
      'COMPLETED',
    );

    const lines = exportedLines(fixture, 'AWSDynamoDB/data/') as {
      Keys: { k: { S: string } };
      Metadata: { WriteTimestampMicros: { N: string } };
    }[];
    const images = lines.map((line) => [line.Keys.k.S, ...Object.keys(line).slice(2)].join(' '));
    expect(images.sort()).toEqual([
      'a1 OldImage',
      'a2 OldImage NewImage',
      ...newAccounts.map((k) => `${k} NewImage`),
    ]);
    for (const { Keys, Metadata } of lines) {
      const expectedSeconds = Keys.k.S === 'a1' ? ExportFromTime + 10 : writtenAt;
      expect(
        Math.abs(Number(Metadata.WriteTimestampMicros.N) / 1e6 - expectedSeconds),
      ).toBeLessThan(1.5);
    }
  }));

it('resumes an import after the endpoints are killed, and counts each item once', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until, scan } = await recoverableBank(fixture);
    putInputFile(fixture, 'a', 300);
    putInputFile(fixture, 'b', 300);
    const request = { ...importRequest('new'), ClientToken: 'once' };
    const job = descriptionIn(await ask('ImportTable', request));
    let count: unknown = 0;
    while (count === 0)
      count = descriptionIn(await ask('DescribeImport', job))['ImportedItemCount'];
    restartEndpoints(fixture);
    expect(count).toBeLessThan(600);
    expect((await fixture.first.ask('Scan', { TableName: 'new' })).error).toBe('ResourceNotFound');
    expect(descriptionIn(await ask('ImportTable', request))['ImportArn']).toBe(job['ImportArn']);
    await until('DescribeImport', job, '"ProcessedItemCount":600');
    expect(await scan('new')).toHaveLength(600);
    expect(descriptionIn(await ask('DescribeImport', job))).toMatchObject({
      ImportStatus: 'COMPLETED',
      ImportedItemCount: 600,
    });
  }));

it('fails an import that resumes in a file which it can no longer read', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until } = await recoverableBank(fixture);
    putInputFile(fixture, 'a', 1_000);
    const job = descriptionIn(await ask('ImportTable', importRequest('new')));
    let count: unknown = 0;
    while (count === 0)
      count = descriptionIn(await ask('DescribeImport', job))['ImportedItemCount'];
    const { all } = fixture.region.objects;
    const key = `buckets/${S3Bucket}/a`;
    all.set(key, Buffer.from(`\ufeff${Buffer.from(all.get(key)!).toString()}`, 'utf16le'));
    restartEndpoints(fixture);
    await until('DescribeImport', job, 'a can no longer be read');
    expect(descriptionIn(await ask('DescribeImport', job))['ImportStatus']).toBe('FAILED');
  }));

it('stops an import and a bulk put whose tables are deleted', { tags: 'full' }, () =>
  withRegionFixture(async (fixture) => {
    const { ask, until } = await recoverableBank(fixture);
    putInputFile(fixture, 'a', 10);
    const { objects } = fixture.region;
    objects.times = { ...objects.baseTimes, responseDelayUs: 5_000_000 };
    const [importResponse, bulkPutResponse] = [
      await ask('ImportTable', importRequest('new')),
      await ask('StartBulkPutItems', bulkPutRequest),
    ];
    await fixture.seconds(2);
    for (const name of ['new', TableName]) await ask('DeleteTable', { TableName: name });
    objects.times = objects.baseTimes;
    await until('DescribeImport', descriptionIn(importResponse), 'CANCELLED');
    await until('DescribeBulkOperation', descriptionIn(bulkPutResponse), 'TableDeleted');
    await until('ListTables', {}, '[]');
  }),
);

it('runs a fifth job on another endpoint while one endpoint runs four', { tags: 'full' }, () =>
  withRegionFixture(async (fixture) => {
    const { ask } = await recoverableBank(fixture);
    // Each job takes six seconds.
    for (const file of 'abcdefghijkl') putInputFile(fixture, file, 16, 'x'.repeat(31 << 10));
    const jobs: JsonObject[] = [];
    while (jobs.length < 5)
      jobs.push(descriptionIn(await ask('StartBulkPutItems', bulkPutRequest)));
    await fixture.seconds(3);
    for (const job of jobs) {
      const description = descriptionIn(await ask('DescribeBulkOperation', job));
      expect(description['BulkOperationStatus']).toBe('IN_PROGRESS');
      expect(description['ProcessedItemCount']).toBeGreaterThan(0);
    }
  }),
);

it('limits a bulk put to its rate, and stops it when it is cancelled', { tags: 'full' }, () =>
  withRegionFixture(async (fixture) => {
    const { ask, until } = await recoverableBank(fixture);
    for (const file of 'abcdefgh') putInputFile(fixture, file, 16, 'x'.repeat(31 << 10));
    const ResourceArn = arnOf(TableName);
    const denyPutItem = {
      Effect: 'Deny',
      Principal: '*',
      Action: 'dynamodb:PutItem',
      Resource: ResourceArn,
    };
    // A bulk put is a separate action, so a policy that denies PutItem does not stop it.
    await ask('PutResourcePolicy', {
      ResourceArn,
      Policy: JSON.stringify({ Statement: [denyPutItem] }),
    });
    const job = descriptionIn(await ask('StartBulkPutItems', bulkPutRequest));
    await fixture.seconds(2);
    expect(await ask('CancelBulkOperation', job)).toHaveProperty(
      'BulkOperationStatus',
      'CANCELLING',
    );
    await until('DescribeBulkOperation', job, '"CANCELLED"');
    const count = descriptionIn(await ask('DescribeBulkOperation', job))['ProcessedItemCount'];
    expect(count).toBeGreaterThan(0);
    expect(count).toBeLessThanOrEqual(80);
  }),
);

it('stops a cancelled bulk put within seconds while it waits for capacity', () =>
  withRegionFixture(async (fixture) => {
    for (const endpoint of fixture.endpoints.all)
      endpoint.extraOptions = () => ({ admission: { isEnforced: true } });
    restartEndpoints(fixture);
    const ask = fixture.endpoints.askUntilDone.bind(fixture.endpoints);
    const ProvisionedThroughput = { ReadCapacityUnits: 1, WriteCapacityUnits: 1 };
    await ask('CreateTable', {
      ...plainTable(TableName),
      BillingMode: 'PROVISIONED',
      ProvisionedThroughput,
    });
    putInputFile(fixture, 'a', 256, 'x'.repeat(3 << 10));
    const job = descriptionIn(await ask('StartBulkPutItems', bulkPutRequest));
    await fixture.seconds(5);
    await ask('CancelBulkOperation', job);
    await fixture.seconds(3);
    expect(descriptionIn(await ask('DescribeBulkOperation', job))['BulkOperationStatus']).toBe(
      'CANCELLED',
    );
  }));

it('writes nothing to a new table of the same name when a paused endpoint resumes a finished job', () =>
  withRegionFixture(async (fixture) => {
    const { endpoints, first, second, seconds } = fixture;
    const ask = (operation: string, request: object, endpoint = second): Promise<JsonObject> =>
      endpoints.askUntilDone(operation, request, {
        at: endpoint,
        alreadyDoneError: 'ResourceNotFound',
      });
    const until = async (operation: string, request: object, text: string): Promise<void> => {
      while (!JSON.stringify(await ask(operation, request)).includes(text)) await seconds(0.5);
    };
    const count = async (endpoint = second): Promise<unknown> =>
      (await ask('Scan', { TableName, ConsistentRead: true }, endpoint))['Count'];
    await ask('CreateTable', plainTable(TableName));
    await count();
    putInputFile(fixture, 'a', 100);
    const resumeSecond = second.pause();
    const job = descriptionIn(await ask('StartBulkPutItems', bulkPutRequest, first));
    while ((await count(first)) !== 32) await seconds(0.002);
    await seconds(0.005);
    const resumeFirst = first.pause();
    resumeSecond();
    await until('DescribeBulkOperation', job, 'COMPLETED');
    await ask('DeleteTable', { TableName });
    await until('DescribeTable', { TableName }, 'not found');
    await ask('CreateTable', plainTable(TableName));
    await count();
    resumeFirst();
    await seconds(3);
    expect(await count()).toBe(0);
  }));

it('does not complete a failed import whose endpoint dies before it records the failure', () =>
  withRegionFixture(async (fixture) => {
    const { first, second, seconds } = fixture;
    for (const file of 'ab') putInputFile(fixture, file, 20);
    second.kill();
    const { items, archive } = first.context;
    const [read, change] = [archive!.buckets.read.bind(archive!.buckets), items.change.bind(items)];
    vi.spyOn(archive!.buckets, 'read').mockImplementation((bucket, file) => {
      if (file.key === 'b') throw new PermanentBucketError('S3AccessDenied', 'once');
      return read(bucket, file);
    });
    let isKilled = false;
    vi.spyOn(items, 'change').mockImplementation((key, text, ...rest) => {
      if (!text.includes('endMs')) return change(key, text, ...rest);
      first.kill();
      isKilled = true;
      return new Promise(() => undefined);
    });
    const job = descriptionIn(
      await fixture.endpoints.askUntilDone('ImportTable', importRequest('imported'), { at: first }),
    );
    while (!isKilled) await seconds(0.5);
    second.start();
    await seconds(20);
    expect(descriptionIn((await second.ask('DescribeImport', job)).json)).toMatchObject({
      ImportStatus: 'FAILED',
      FailureCode: 'S3AccessDenied',
    });
  }));
