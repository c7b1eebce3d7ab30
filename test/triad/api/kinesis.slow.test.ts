/**
 * Tests Kinesis streaming destinations through the official clients, with a local Kinesis server.
 */
import { once } from 'node:events';
import type { Server } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import type { DynamoDB } from '@aws-sdk/client-dynamodb';
import { Kinesis } from '@aws-sdk/client-kinesis';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { connectKinesis } from '../../../src/services/kinesis/kinesis.ts';
import { clientConfig, officialClient, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const kinesalite = createRequire(import.meta.url)('kinesalite') as (options: object) => Server;
const polling = { timeout: 60_000, interval: 100 };
const timeout = 240_000;
const [TableName, StreamName] = ['music', 'changes'];
const arnOf = (name: string): string => `arn:aws:kinesis:eu-west-1:123456789012:stream/${name}`;
const destination = { TableName, StreamArn: arnOf(StreamName) };

let server: Server;
let sender: ReturnType<typeof connectKinesis>;
let endpoint: StartedEndpoint;
let client: DynamoDB;
let consumer: Kinesis;

beforeAll(async () => {
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'local');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'local');
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  server = kinesalite({ createStreamMs: 0 });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  consumer = new Kinesis({ ...clientConfig(url), requestHandler: new NodeHttpHandler() });
  await consumer.createStream({ StreamName, ShardCount: 1 });
  sender = connectKinesis({ endpoint: url });
  endpoint = await startedEndpoint({ kinesis: sender });
  client = officialClient(endpoint.url);
  await client.createTable({
    ...plainTable(TableName),
    StreamSpecification: { StreamEnabled: true, StreamViewType: 'KEYS_ONLY' },
  });
}, timeout);

afterAll(async () => {
  await endpoint.close();
  sender.close();
  consumer.destroy();
  await new Promise((done) => server.close(done));
  vi.unstubAllEnvs();
}, timeout);

const destinations = async () =>
  (await client.describeKinesisStreamingDestination({ TableName })).KinesisDataStreamDestinations;

/** The records in the stream, in order of arrival and without duplicates. */
async function receivedRecords(): Promise<{ eventID: string; dynamodb: object }[]> {
  const iteratorRequest = {
    StreamName,
    ShardId: 'shardId-000000000000',
    ShardIteratorType: 'TRIM_HORIZON',
  } as const;
  const { ShardIterator } = await consumer.getShardIterator(iteratorRequest);
  const { Records = [] } = await consumer.getRecords({ ShardIterator });
  const all = Records.map(
    ({ Data }) =>
      JSON.parse(Buffer.from(Data!).toString()) as { eventID: string; dynamodb: object },
  );
  return all.filter(({ eventID }, i) => all.findIndex((each) => each.eventID === eventID) === i);
}

it(
  'rejects an invalid stream ARN, and reports a stream that does not exist',
  { timeout },
  async () => {
    const enable = (StreamArn: string) =>
      client.enableKinesisStreamingDestination({ TableName, StreamArn });
    await expect(enable(arnOf('a/b'))).rejects.toThrow('is not a Kinesis data stream');
    await expect(client.disableKinesisStreamingDestination(destination)).rejects.toThrow(
      'must be ACTIVE',
    );
    await enable(arnOf('none'));
    expect(await destinations()).toMatchObject([
      {
        DestinationStatus: 'ENABLE_FAILED',
        DestinationStatusDescription: expect.stringContaining('ResourceNotFound') as unknown,
      },
    ]);
  },
);

it(
  'sends the changes made while a destination is enabled, in the format that AWS uses',
  { timeout },
  async () => {
    const Key = { k: { S: 'a' } };
    await client.putItem({ TableName, Item: Key });
    await client.enableKinesisStreamingDestination(destination);
    await expect.poll(destinations, polling).toMatchObject([{}, { DestinationStatus: 'ACTIVE' }]);
    await expect(client.enableKinesisStreamingDestination(destination)).rejects.toThrow(
      'not in a valid state',
    );
    const beforeMs = Date.now();
    await client.putItem({ TableName, Item: { ...Key, b: { B: Buffer.from('x') } } });
    await expect.poll(receivedRecords, polling).toEqual([
      {
        awsRegion: 'eu-west-1',
        eventID: expect.stringMatching(/^\w{8}(-\w{4}){3}-\w{12}$/) as unknown,
        eventName: 'MODIFY',
        userIdentity: null,
        recordFormat: 'application/json',
        tableName: TableName,
        dynamodb: {
          ApproximateCreationDateTime: expect.closeTo(beforeMs, -7) as unknown,
          Keys: Key,
          NewImage: { ...Key, b: { B: btoa(btoa('x')) } },
          OldImage: Key,
          SizeBytes: 8,
        },
        eventSource: 'aws:dynamodb',
      },
    ]);

    const microsecondPrecision = { ApproximateCreationDateTimePrecision: 'MICROSECOND' } as const;
    await client.updateKinesisStreamingDestination({
      ...destination,
      UpdateKinesisStreamingConfiguration: microsecondPrecision,
    });
    await client.putItem({ TableName, Item: { ...Key, long: { S: '\u0001'.repeat(200_000) } } });
    await client.disableKinesisStreamingDestination(destination);
    await expect
      .poll(destinations, polling)
      .toMatchObject([{}, { DestinationStatus: 'DISABLED', ...microsecondPrecision }]);
    const [, largeRecord, ...laterRecords] = await receivedRecords();
    expect(laterRecords).toEqual([]);
    expect(largeRecord!.dynamodb).toMatchObject({ Keys: Key, SizeBytes: 200_012 });
    expect(largeRecord!.dynamodb).not.toHaveProperty('NewImage');

    await client.putItem({ TableName, Item: Key });
    await client.enableKinesisStreamingDestination({
      ...destination,
      EnableKinesisStreamingConfiguration: microsecondPrecision,
    });
    await client.deleteItem({ TableName, Key });
    const inMicroseconds = {
      ...microsecondPrecision,
      ApproximateCreationDateTime: expect.closeTo(beforeMs * 1_000, -10) as unknown,
    };
    await expect
      .poll(receivedRecords, polling)
      .toMatchObject([{}, {}, { eventName: 'REMOVE', dynamodb: inMicroseconds }]);
    expect(endpoint.warnings).toEqual([]);
  },
);
