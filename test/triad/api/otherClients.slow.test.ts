/** Tests AWS's other clients, unmodified, against an endpoint that checks signatures. */
import { devNull } from 'node:os';
import { DynamoDBDocument, NumberValue } from '@aws-sdk/lib-dynamodb';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { officialClient, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const TableName = 'music';
let endpoint: StartedEndpoint;
let documents: DynamoDBDocument;
beforeAll(async () => {
  endpoint = await startedEndpoint({ secrets: new Map([['local', 'local']]) });
  const client = officialClient(endpoint.url);
  await client.createTable(plainTable(TableName));
  documents = DynamoDBDocument.from(client);
});
afterAll(async () => {
  documents.destroy();
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

/** Runs a program without this machine's AWS profiles, proxies or roles. */
const run = (program: string, args: readonly string[]) =>
  execa(program, args, {
    reject: false,
    extendEnv: false,
    env: {
      PATH: process.env['PATH'] ?? '',
      AWS_ACCESS_KEY_ID: 'local',
      AWS_SECRET_ACCESS_KEY: 'local',
      AWS_DEFAULT_REGION: 'local',
      AWS_CONFIG_FILE: devNull,
      AWS_SHARED_CREDENTIALS_FILE: devNull,
      AWS_EC2_METADATA_DISABLED: 'true',
    },
  });

it('serves the DocumentClient, with native JavaScript values', async () => {
  const Key = { k: 'documents' };
  const rest = {
    cover: Uint8Array.of(0, 255),
    songs: [{ live: true, by: null }],
    large: 10n ** 30n,
  };
  await documents.put({ TableName, Item: { ...Key, ...rest, plays: 0.1, tags: new Set(['a']) } });
  await documents.update({
    TableName,
    Key,
    UpdateExpression: 'ADD plays :more, tags :tags',
    ExpressionAttributeValues: { ':more': NumberValue.from('0.2'), ':tags': new Set(['b']) },
  });
  const { Item } = await documents.get({ TableName, Key, ConsistentRead: true });
  expect(Item).toEqual({ ...Key, ...rest, plays: 0.3, tags: new Set(['a', 'b']) });
});

it(
  'serves the AWS CLI, with pagination (skipped if it is not installed)',
  { tags: 'full', timeout: 120_000 },
  async ({ skip }) => {
    const keys = ['cli 1', 'cli 2', 'cli 3'];
    for (const k of keys) await documents.put({ TableName, Item: { k, cli: true } });
    const { code, stdout, stderr, exitCode } = await run('aws', [
      'dynamodb',
      'scan',
      '--endpoint-url',
      endpoint.url,
      '--table-name',
      TableName,
      '--consistent-read',
      '--page-size',
      '1',
      '--filter-expression',
      'attribute_exists(cli)',
      '--query',
      'sort(Items[].k.S)',
      '--output',
      'json',
    ]);
    skip(code === 'ENOENT', 'aws is not installed');
    expect(exitCode, stderr).toBe(0);
    expect(JSON.parse(stdout)).toEqual(keys);
  },
);

const notInstalledCode = 77;
const script = `
import sys
try:
    import boto3
except ImportError:
    sys.exit(${notInstalledCode})
from decimal import Decimal
from boto3.dynamodb.conditions import Attr

table = boto3.resource('dynamodb', endpoint_url=sys.argv[1]).Table('${TableName}')
item = {'k': 'boto3', 'price': Decimal('1.5'), 'tags': {'\\u00e4'}, 'cover': b'\\x00\\xff'}
table.put_item(Item=item)
print(table.get_item(Key={'k': 'boto3'}, ConsistentRead=True)['Item'] == item)
try:
    table.put_item(Item=item, ConditionExpression=Attr('k').not_exists())
except table.meta.client.exceptions.ConditionalCheckFailedException:
    print('refused')
`;

it(
  'serves boto3, which recognizes its errors (skipped if it is not installed)',
  { tags: 'full', timeout: 120_000 },
  async ({ skip }) => {
    const { code, stdout, stderr, exitCode } = await run('python3', ['-c', script, endpoint.url]);
    skip(code === 'ENOENT' || exitCode === notInstalledCode, 'python3 with boto3 is not installed');
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toBe('True\nrefused');
  },
);
