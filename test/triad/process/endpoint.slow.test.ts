/**
 * Tests `triad dev --port` as a DynamoDB application would use it: the official client, configured
 * from the printed environment variables, talks to a region of real processes.
 */
import {
  BatchWriteItemCommand,
  ConditionalCheckFailedException,
  CreateTableCommand,
  DeleteTableCommand,
  DescribeTableCommand,
  DynamoDBClient,
  GetItemCommand,
  paginateQuery,
  PutItemCommand,
  ResourceNotFoundException,
  UpdateItemCommand,
  waitUntilTableExists,
  waitUntilTableNotExists,
} from '@aws-sdk/client-dynamodb';
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { roleVariable } from '../../../src/services/local/roleVariable.ts';
import { clientConfig, officialClient, plainTable } from '../api/officialClient.ts';

const main = join(import.meta.dirname, '../../../dist/src/main.js');
let regionProcess: ChildProcess;
let client: DynamoDBClient;
let port: number;
let exited: Promise<unknown>;
let regionLog = '';

/** Returns a process's output once it contains `wanted` or the process has exited. */
async function readOutputUntil(child: ChildProcess, wanted: string): Promise<string> {
  let text = '';
  for await (const chunk of child.stdout!) {
    text += String(chunk);
    if (text.includes(wanted)) break;
  }
  return text;
}

beforeAll(async () => {
  const [control = 0, endpointPort = 0] = await freePorts(2, '127.0.0.1');
  port = endpointPort;
  const args = ['dev', '--groups', '3', '--control', `${control}`, '--port', `${port}`];
  regionProcess = spawn(process.execPath, [main, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  regionProcess
    .stderr!.on('data', (chunk: Buffer) => (regionLog += chunk.toString()))
    .pipe(process.stderr);
  exited = once(regionProcess, 'exit');
  const text = await readOutputUntil(regionProcess, 'AWS_SECRET_ACCESS_KEY=local\n');
  const variables = new Map(
    [...text.matchAll(/(AWS_\w+)=(\S+)/g)].map(([, name, value]) => [name, value!]),
  );
  client = new DynamoDBClient({
    endpoint: variables.get('AWS_ENDPOINT_URL_DYNAMODB')!,
    region: variables.get('AWS_REGION')!,
    credentials: {
      accessKeyId: variables.get('AWS_ACCESS_KEY_ID')!,
      secretAccessKey: variables.get('AWS_SECRET_ACCESS_KEY')!,
    },
  });
});

afterAll(async () => {
  client.destroy();
  regionProcess.kill('SIGINT');
  expect(await exited).toEqual([0, null]);
});

it('logs the first rejected access key once, with a hint about --no-auth', async () => {
  const credentials = { accessKeyId: 'dummy', secretAccessKey: 'dummy' };
  const unknownClient = new DynamoDBClient({
    ...clientConfig(`http://127.0.0.1:${port}`),
    credentials,
  });
  for (let i = 0; i < 3; i += 1)
    await expect(
      unknownClient.send(new DescribeTableCommand({ TableName: 'music' })),
    ).rejects.toThrow('security token');
  await expect.poll(() => regionLog, { timeout: 20_000 }).toContain('--no-auth');
  expect(regionLog.match(/--no-auth/g)).toHaveLength(1);
});

it('creates a table, writes and queries its items, and deletes it', { tags: 'full' }, async () => {
  const TableName = 'music';
  await client.send(
    new CreateTableCommand({
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: [
        { AttributeName: 'artist', AttributeType: 'S' },
        { AttributeName: 'year', AttributeType: 'N' },
      ],
      KeySchema: [
        { AttributeName: 'artist', KeyType: 'HASH' },
        { AttributeName: 'year', KeyType: 'RANGE' },
      ],
    }),
  );
  await waitUntilTableExists({ client, maxWaitTime: 60, minDelay: 1 }, { TableName });
  const itemOf = (year: number) => ({ artist: { S: 'Nina Simone' }, year: { N: String(year) } });
  const years = Array.from({ length: 25 }, (_, i) => 1958 + i);
  const writes = years.map((year) => ({ PutRequest: { Item: itemOf(year) } }));
  await client.send(new BatchWriteItemCommand({ RequestItems: { [TableName]: writes } }));
  const Key = itemOf(1964);
  const cover = new Uint8Array([0, 127, 255]);
  const update = new UpdateItemCommand({
    TableName,
    Key,
    UpdateExpression: 'SET cover = :c ADD plays :one',
    ExpressionAttributeValues: { ':c': { B: cover }, ':one': { N: '1' } },
  });
  await Promise.all(Array.from({ length: 10 }, () => client.send(update)));
  const { Item } = await client.send(new GetItemCommand({ TableName, Key, ConsistentRead: true }));
  expect(Item).toEqual({ ...Key, cover: { B: cover }, plays: { N: '10' } });
  const conditionalPut = new PutItemCommand({
    TableName,
    Item: Key,
    ConditionExpression: 'attribute_not_exists(artist)',
  });
  await expect(client.send(conditionalPut)).rejects.toThrow(ConditionalCheckFailedException);
  const foundYears: string[] = [];
  const pages = paginateQuery(
    { client, pageSize: 4 },
    {
      TableName,
      ConsistentRead: true,
      ScanIndexForward: false,
      KeyConditionExpression: 'artist = :a AND #y > :y',
      ExpressionAttributeNames: { '#y': 'year' },
      ExpressionAttributeValues: { ':a': { S: 'Nina Simone' }, ':y': { N: '1970' } },
    },
  );
  for await (const { Items = [] } of pages) foundYears.push(...Items.map(({ year }) => year!.N!));
  expect(foundYears).toEqual(
    years
      .filter((year) => year > 1970)
      .map(String)
      .reverse(),
  );
  await client.send(new DeleteTableCommand({ TableName }));
  await waitUntilTableNotExists({ client, maxWaitTime: 60, minDelay: 1 }, { TableName });
  await expect(client.send(new DescribeTableCommand({ TableName }))).rejects.toThrow(
    ResourceNotFoundException,
  );
});

it('restores a table from a backup, with a different capacity', { tags: 'full' }, async () => {
  const db = officialClient(`http://127.0.0.1:${port}`);
  const pollOptions = { timeout: 60_000, interval: 200 };
  const Item = { k: { S: 'a' }, cover: { B: new Uint8Array([0, 127, 255]) } };
  await db.createTable(plainTable('source'));
  await db.putItem({ TableName: 'source', Item });
  const { BackupArn } = (await db.createBackup({ TableName: 'source', BackupName: 'first' }))
    .BackupDetails!;
  await db.deleteItem({ TableName: 'source', Key: { k: Item.k } });
  const listBackups = async (TableName: string) =>
    (await db.listBackups({ TableName })).BackupSummaries;
  await expect
    .poll(() => listBackups('source'), pollOptions)
    .toMatchObject([{ BackupArn, BackupStatus: 'AVAILABLE', BackupSizeBytes: 10 }]);
  expect(await listBackups('other')).toEqual([]);
  const units = { ReadCapacityUnits: 5, WriteCapacityUnits: 7 };
  await db.restoreTableFromBackup({
    BackupArn,
    TargetTableName: 'target',
    BillingModeOverride: 'PROVISIONED',
    ProvisionedThroughputOverride: units,
  });
  await expect
    .poll(async () => (await db.describeTable({ TableName: 'target' })).Table, pollOptions)
    .toMatchObject({
      TableStatus: 'ACTIVE',
      ProvisionedThroughput: units,
      RestoreSummary: { SourceBackupArn: BackupArn },
    });
  expect((await db.scan({ TableName: 'target', ConsistentRead: true })).Items).toEqual([Item]);
  await db.deleteBackup({ BackupArn });
  await expect(db.describeBackup({ BackupArn })).rejects.toHaveProperty(
    'name',
    'BackupNotFoundException',
  );
  db.destroy();
});

it("deletes an expired item, using the region's real clocks", async () => {
  const db = officialClient(`http://127.0.0.1:${port}`);
  const [TableName, Key] = ['sessions', { k: { S: 'over' } }];
  await db.createTable(plainTable(TableName));
  const until = { N: String(Math.floor(Date.now() / 1_000) - 60) };
  await db.putItem({ TableName, Item: { ...Key, until } });
  const TimeToLiveSpecification = { Enabled: true, AttributeName: 'until' };
  await db.updateTimeToLive({ TableName, TimeToLiveSpecification });
  const item = async () => (await db.getItem({ TableName, Key })).Item;
  await expect.poll(item, { timeout: 100_000, interval: 250 }).toBeUndefined();
  db.destroy();
}, 120_000);

it('refuses a port that is in use, and starts nothing', async () => {
  const [control = 0] = await freePorts(1, '127.0.0.1');
  const args = ['dev', '--in-memory', '--control', `${control}`, '--port', `${port}`];
  const secondProcess = spawn(process.execPath, [main, ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let stderr = '';
  secondProcess.stderr.on('data', (chunk) => (stderr += String(chunk)));
  expect(await once(secondProcess, 'exit')).toEqual([1, null]);
  expect(stderr).toContain(`127.0.0.1:${port}, needed by the endpoint, is in use.`);
  expect(stderr).toContain('choose another with --port');
});

const readProcFile = (pid: number, file: string): string =>
  readFileSync(`/proc/${pid}/${file}`, 'utf8');

// The child processes are called roles. devRegion.isolated.slow.test.ts checks the order in which they stop.
it(
  'stops its child processes on Ctrl-C, although they ignore the signal that they also receive',
  { tags: 'full' },
  async () => {
    const pid = regionProcess.pid!;
    const roles = readProcFile(pid, `task/${pid}/children`).trim().split(' ').map(Number);
    for (const role of roles) expect(readProcFile(role, 'environ')).toContain(`${roleVariable}=`);
    for (const each of [...roles, pid]) process.kill(each, 'SIGINT');
    expect(await exited).toEqual([0, null]);
    expect(roles.filter((role) => existsSync(`/proc/${role}`))).toEqual([]);
  },
);
