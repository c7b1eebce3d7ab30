/**
 * Exports, imports and bulk puts, while endpoints are killed, groups split and tables are deleted.
 */
import { gunzipSync } from 'node:zlib';
import { expect, it, vi } from 'vitest';
import { removeAged } from '../../../src/api/maintenance/ageing.ts';
import { arnOf } from '../../../src/api/table/tableArn.ts';
import { BucketRefused } from '../../../src/services/backup/buckets.ts';
import { plainTable } from '../../api/officialClient.ts';
import { bankTable as TableName, booking, itemAt } from '../bankCalls.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import { recoverableBank } from '../recoverableBank.ts';

type Told = Record<string, unknown>;
const S3Bucket = 'files';
const exportOf = { TableArn: arnOf(TableName), S3Bucket };
const importOf = (name: string, S3KeyPrefix = '') => ({
  S3BucketSource: { S3Bucket, S3KeyPrefix },
  InputFormat: 'DYNAMODB_JSON',
  TableCreationParameters: plainTable(name),
});
const bulkOf = {
  TableName,
  InputS3Configuration: { S3Bucket, InputFormat: 'DYNAMODB_JSON' },
  OutputS3Configuration: { S3Bucket: 'reports', OutputType: ['ERROR'] },
  MaxWriteRequestUnits: 1_024,
};
/**
 * Extracts the job description from a response. It contains the job's ARN, so it also serves as a
 * `Describe…` request.
 */
const toldIn = (answer: Told): Told => Object.values(answer)[0] as Told;

function putItems({ region }: Calm, file: string, count: number, text = ''): void {
  const lines = Array.from({ length: count }, (_, i) =>
    JSON.stringify({ Item: { k: { S: `${file}${i}` }, text: { S: text } } }),
  );
  region.objects.all.set(`buckets/${S3Bucket}/${file}`, Buffer.from(lines.join('\n')));
}

const linesIn = ({ region }: Calm, folder: string): Told[] =>
  [...region.objects.all]
    .filter(([name]) => name.startsWith(`buckets/${S3Bucket}/${folder}`) && name.endsWith('.gz'))
    .flatMap(([, bytes]) => gunzipSync(bytes).toString().trimEnd().split('\n'))
    .map((line) => JSON.parse(line) as Told);

function killAll({ endpoints }: Calm): void {
  for (const endpoint of endpoints.all) {
    endpoint.kill();
    endpoint.start();
  }
}

it('completes an export while its table is deleted and the endpoints are killed', () =>
  inCalmRegion(async (calm) => {
    const { ask, until, scan } = await recoverableBank(calm);
    const items = await scan(TableName);
    await calm.region.controls[0]!.split(TableName, 'A');
    const job = toldIn(await ask('ExportTableToPointInTime', exportOf));
    await ask('DeleteTable', { TableName });
    await calm.seconds(1.5);
    expect(toldIn(await ask('DescribeExport', job))['ExportStatus']).toBe('IN_PROGRESS');
    killAll(calm);
    await until('DescribeExport', job, 'COMPLETED');
    await until('DescribeTable', { TableName }, 'ResourceNotFound');
    expect(
      linesIn(calm, '')
        .map(({ Item }) => JSON.stringify(Item))
        .sort(),
    ).toEqual(items);
    for (const endpoint of calm.endpoints.all) endpoint.aheadMs = 91 * 86_400_000;
    expect(await ask('ListExports', {})).toEqual({ ExportSummaries: [] });
    await removeAged(calm.first.context);
    for (const endpoint of calm.endpoints.all) endpoint.aheadMs = 0;
    expect((await calm.first.ask('DescribeExport', job)).error).toBe('ExportNotFound');
  }));

it('exports the changes of a period that includes a split', () =>
  inCalmRegion(async (calm) => {
    const { ask, until } = await recoverableBank(calm);
    const now = (): number => calm.first.context.nowMs() / 1_000;
    await calm.seconds(2);
    const ExportFromTime = now();
    await calm.seconds(10);
    await ask('DeleteItem', itemAt('a1'));
    for (const account of ['a2', 'fleeting']) await ask('UpdateItem', booking(account, 1, 1));
    await calm.region.controls[0]!.split(TableName, 'A');
    await calm.seconds(10);
    const added = ['b1', 'b2', 'b3', 'b4', 'b5', 'b6'];
    for (const account of ['a2', ...added]) await ask('UpdateItem', booking(account, 2, 1));
    const writtenAt = now();
    await ask('DeleteItem', itemAt('fleeting'));
    const request = {
      ...exportOf,
      ExportType: 'INCREMENTAL_EXPORT',
      IncrementalExportSpecification: { ExportFromTime },
    };
    expect((await calm.first.ask('ExportTableToPointInTime', request)).error).toBe(
      'InvalidExportTime',
    );
    await calm.seconds(2);
    for (const endpoint of calm.endpoints.all) endpoint.aheadMs = 900_000;
    await until(
      'DescribeExport',
      toldIn(await ask('ExportTableToPointInTime', request)),
      'COMPLETED',
    );

    const lines = linesIn(calm, 'AWSDynamoDB/data/') as {
      Keys: { k: { S: string } };
      Metadata: { WriteTimestampMicros: { N: string } };
    }[];
    const images = lines.map((line) => [line.Keys.k.S, ...Object.keys(line).slice(2)].join(' '));
    expect(images.sort()).toEqual([
      'a1 OldImage',
      'a2 OldImage NewImage',
      ...added.map((k) => `${k} NewImage`),
    ]);
    for (const { Keys, Metadata } of lines) {
      const wanted = Keys.k.S === 'a1' ? ExportFromTime + 10 : writtenAt;
      expect(Math.abs(Number(Metadata.WriteTimestampMicros.N) / 1e6 - wanted)).toBeLessThan(1.5);
    }
  }));

it('resumes an import after the endpoints are killed, and counts each item once', () =>
  inCalmRegion(async (calm) => {
    const { ask, until, scan } = await recoverableBank(calm);
    putItems(calm, 'a', 300);
    putItems(calm, 'b', 300);
    const request = { ...importOf('new'), ClientToken: 'once' };
    const job = toldIn(await ask('ImportTable', request));
    let count: unknown = 0;
    while (count === 0) count = toldIn(await ask('DescribeImport', job))['ImportedItemCount'];
    killAll(calm);
    expect(count).toBeLessThan(600);
    expect((await calm.first.ask('Scan', { TableName: 'new' })).error).toBe('ResourceNotFound');
    expect(toldIn(await ask('ImportTable', request))['ImportArn']).toBe(job['ImportArn']);
    await until('DescribeImport', job, '"ProcessedItemCount":600');
    expect(await scan('new')).toHaveLength(600);
    expect(toldIn(await ask('DescribeImport', job))).toMatchObject({
      ImportStatus: 'COMPLETED',
      ImportedItemCount: 600,
    });
  }));

it('stops an import and a bulk put whose tables are deleted', () =>
  inCalmRegion(async (calm) => {
    const { ask, until } = await recoverableBank(calm);
    putItems(calm, 'a', 10);
    const { objects } = calm.region;
    objects.times = { ...objects.calm, answerUs: 5_000_000 };
    const [imported, bulk] = [
      await ask('ImportTable', importOf('new')),
      await ask('StartBulkPutItems', bulkOf),
    ];
    await calm.seconds(2);
    for (const name of ['new', TableName]) await ask('DeleteTable', { TableName: name });
    objects.times = objects.calm;
    await until('DescribeImport', toldIn(imported), 'CANCELLED');
    await until('DescribeBulkOperation', toldIn(bulk), 'TableDeleted');
    await until('ListTables', {}, '[]');
  }));

it('runs a fifth job on another endpoint while one endpoint runs four', () =>
  inCalmRegion(async (calm) => {
    const { ask } = await recoverableBank(calm);
    // Each job takes six seconds.
    for (const file of 'abcdefghijkl') putItems(calm, file, 16, 'x'.repeat(31 << 10));
    const jobs: Told[] = [];
    while (jobs.length < 5) jobs.push(toldIn(await ask('StartBulkPutItems', bulkOf)));
    await calm.seconds(3);
    for (const job of jobs) {
      const told = toldIn(await ask('DescribeBulkOperation', job));
      expect(told['BulkOperationStatus']).toBe('IN_PROGRESS');
      expect(told['ProcessedItemCount']).toBeGreaterThan(0);
    }
  }));

it('limits a bulk put to its rate, and stops it when it is cancelled', () =>
  inCalmRegion(async (calm) => {
    const { ask, until } = await recoverableBank(calm);
    for (const file of 'abcdefgh') putItems(calm, file, 16, 'x'.repeat(31 << 10));
    const ResourceArn = arnOf(TableName);
    const denied = {
      Effect: 'Deny',
      Principal: '*',
      Action: 'dynamodb:PutItem',
      Resource: ResourceArn,
    };
    // A bulk put is a separate action, so a policy that denies PutItem does not stop it.
    await ask('PutResourcePolicy', {
      ResourceArn,
      Policy: JSON.stringify({ Statement: [denied] }),
    });
    const job = toldIn(await ask('StartBulkPutItems', bulkOf));
    await calm.seconds(2);
    expect(await ask('CancelBulkOperation', job)).toHaveProperty(
      'BulkOperationStatus',
      'CANCELLING',
    );
    await until('DescribeBulkOperation', job, '"CANCELLED"');
    const count = toldIn(await ask('DescribeBulkOperation', job))['ProcessedItemCount'];
    expect(count).toBeGreaterThan(0);
    expect(count).toBeLessThanOrEqual(80);
  }));

it('stops a cancelled bulk put within seconds while it waits for capacity', () =>
  inCalmRegion(async (calm) => {
    for (const endpoint of calm.endpoints.all)
      endpoint.more = () => ({ admission: { isHeld: true } });
    killAll(calm);
    const ask = calm.endpoints.insist.bind(calm.endpoints);
    const ProvisionedThroughput = { ReadCapacityUnits: 1, WriteCapacityUnits: 1 };
    await ask('CreateTable', {
      ...plainTable(TableName),
      BillingMode: 'PROVISIONED',
      ProvisionedThroughput,
    });
    putItems(calm, 'a', 256, 'x'.repeat(3 << 10));
    const job = toldIn(await ask('StartBulkPutItems', bulkOf));
    await calm.seconds(5);
    await ask('CancelBulkOperation', job);
    await calm.seconds(3);
    expect(toldIn(await ask('DescribeBulkOperation', job))['BulkOperationStatus']).toBe(
      'CANCELLED',
    );
  }));

it('writes nothing to a new table of the same name when a paused endpoint resumes a finished job', () =>
  inCalmRegion(async (calm) => {
    const { endpoints, first, second, seconds } = calm;
    const ask = (operation: string, request: object, at = second): Promise<Told> =>
      endpoints.insist(operation, request, { at, already: 'ResourceNotFound' });
    const until = async (operation: string, request: object, text: string): Promise<void> => {
      while (!JSON.stringify(await ask(operation, request)).includes(text)) await seconds(0.5);
    };
    const count = async (at = second): Promise<unknown> =>
      (await ask('Scan', { TableName, ConsistentRead: true }, at))['Count'];
    await ask('CreateTable', plainTable(TableName));
    await count();
    putItems(calm, 'a', 100);
    const secondGoesOn = second.stop();
    const job = toldIn(await ask('StartBulkPutItems', bulkOf, first));
    while ((await count(first)) !== 32) await seconds(0.002);
    await seconds(0.005);
    const firstGoesOn = first.stop();
    secondGoesOn();
    await until('DescribeBulkOperation', job, 'COMPLETED');
    await ask('DeleteTable', { TableName });
    await until('DescribeTable', { TableName }, 'not found');
    await ask('CreateTable', plainTable(TableName));
    await count();
    firstGoesOn();
    await seconds(3);
    expect(await count()).toBe(0);
  }));

it('does not complete a failed import whose endpoint dies before it records the failure', () =>
  inCalmRegion(async (calm) => {
    const { first, second, seconds } = calm;
    for (const file of 'ab') putItems(calm, file, 20);
    second.kill();
    const { items, archive } = first.context;
    const [read, change] = [archive!.buckets.read.bind(archive!.buckets), items.change.bind(items)];
    vi.spyOn(archive!.buckets, 'read').mockImplementation((bucket, file) => {
      if (file.key === 'b') throw new BucketRefused('S3AccessDenied', 'once');
      return read(bucket, file);
    });
    let isKilled = false;
    vi.spyOn(items, 'change').mockImplementation((key, text, ...rest) => {
      if (!text.includes('endMs')) return change(key, text, ...rest);
      first.kill();
      isKilled = true;
      return new Promise(() => undefined);
    });
    const job = toldIn(
      await calm.endpoints.insist('ImportTable', importOf('imported'), { at: first }),
    );
    while (!isKilled) await seconds(0.5);
    second.start();
    await seconds(20);
    expect(toldIn((await second.ask('DescribeImport', job)).json)).toMatchObject({
      ImportStatus: 'FAILED',
      FailureCode: 'S3AccessDenied',
    });
  }));
