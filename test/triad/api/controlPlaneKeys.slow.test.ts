/**
 * Tests the clients' access keys that the control plane serves, and endpoints that cache them
 * during an outage. The key A may access every table, S only some, and X is unknown.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startControl } from '../../../src/services/control/control.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import {
  ControlPlaneKeyCache,
  maxKeyAgeMs,
} from '../../../src/services/region/controlPlaneKeyCache.ts';
import { makeKeys } from '../../../src/services/region/certificateAuthority.ts';
import { accessKeysPath } from '../../../src/services/region/clientKeys.ts';
import type { ClientKey } from '../../../src/services/region/clientKeys.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { realDisk } from '../../../src/platform/disk.ts';
import { readKeys } from '../../../src/platform/keys.ts';
import { threeNodes } from '../services/region/threeNodes.ts';
import { signerOf } from './signer.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { ApiResponse, StartedEndpoint } from './startedEndpoint.ts';

const folder = mkdtempSync(join(tmpdir(), 'triad-authority-'));
const credentials = join(folder, 'keys.ini');
const logger = pino({ level: 'silent' });
const readTlsKeys = (name: string) => readKeys(readFileSync(join(folder, 'keys', name), 'utf8'));

let region: RegionConfig;
let control: Awaited<ReturnType<typeof startControl>> | undefined;
let endpoint: StartedEndpoint;
let nowMs = 0;
const failures: unknown[] = [];
const clock = {
  nowMs: () => nowMs,
  every: () => ({ cancel: () => undefined }),
  after: () => ({ cancel: () => undefined }),
  soon: (run: () => void) => run(),
};
const keyCache = new ControlPlaneKeyCache({
  fetchKeys: async () =>
    (await fetchPage(region.control, accessKeysPath, {
      keys: readTlsKeys('client.pem'),
    })) as ClientKey[],
  clock,
  nowMs: () => 0,
  onError: (error) => void failures.push(error),
});

beforeAll(async () => {
  const ports = await freePorts(7, '127.0.0.1');
  const nextAddress = () => ({ host: '127.0.0.1', port: ports.pop()! });
  const threeNodeRegion = threeNodes({ leaseMs: 1_000, driftMs: 50 });
  const nodes = threeNodeRegion.nodes.map((node) => ({
    ...node,
    address: nextAddress(),
    http: nextAddress(),
  }));
  region = { ...threeNodeRegion, nodes, control: nextAddress() };
  const disk = await realDisk(join(folder, 'keys'));
  await makeKeys({ region, disk, changeAuthority: false, nowMs: Date.now() });
  const profiles = [
    '[all]\naws_access_key_id = A\naws_secret_access_key = a\n',
    '[shop]\naws_access_key_id = S\naws_secret_access_key = s\ntriad_read = prices\ntriad_write = shop.*, carts\n',
  ];
  writeFileSync(credentials, profiles.join('\n'));
  control = await startControl(region, logger, readTlsKeys('control.pem'), credentials);
  endpoint = await startedEndpoint({ secrets: keyCache });
});
afterAll(async () => {
  await control?.close();
  await endpoint.close();
  rmSync(folder, { recursive: true });
});

async function sendAs(
  keyId: string,
  operation: string,
  request: object,
): Promise<ApiResponse['json']> {
  const { host, hostname, protocol } = new URL(endpoint.url);
  const body = JSON.stringify(request);
  const headers = {
    host,
    'x-amz-target': `DynamoDB_20120810.${operation}`,
    'content-type': 'application/x-amz-json-1.0',
  };
  const unsigned = { method: 'POST', protocol, hostname, path: '/', headers, body };
  const signed = await signerOf(keyId, keyId.toLowerCase()).sign(unsigned);
  return (await sendRequest(endpoint.url, operation, body, signed.headers)).json;
}

/** Returns the name of the error or, on success, of the response's first field. */
async function outcomeOf(keyId: string, operation: string, request: object): Promise<string> {
  const json = await sendAs(keyId, operation, request);
  return String(json['__type'] ?? Object.keys(json)[0]).replace(/.*#/, '');
}

const errorIfDenied = 'AccessDeniedException';
/** The tables do not exist, so an authorized request fails with this error. */
const errorIfAuthorized = 'ResourceNotFoundException';
const Key = { id: { S: 'a' } };

it('an endpoint serves no requests until it has fetched the keys, and then accepts only known keys', async () => {
  expect(await outcomeOf('A', 'ListTables', {})).toBe('ServiceUnavailableException');
  await keyCache.refresh();
  expect(await outcomeOf('A', 'ListTables', {})).toBe('TableNames');
  expect(await outcomeOf('X', 'ListTables', {})).toBe('UnrecognizedClientException');
});

it('restricts a key to the tables that it may read and write', { tags: 'full' }, async () => {
  const statement = (text: string) => ({ Statement: text });
  const keyRequest = (TableName: string): object => ({ TableName, Key });
  const cases: [string, object, string][] = [
    ['GetItem', keyRequest('prices'), errorIfAuthorized],
    ['GetItem', keyRequest('shop.orders'), errorIfAuthorized],
    ['GetItem', keyRequest('people'), errorIfDenied],
    ['GetItem', keyRequest('shopping'), errorIfDenied],
    ['DeleteItem', keyRequest('carts'), errorIfAuthorized],
    ['DeleteItem', keyRequest('prices'), errorIfDenied],
    ['DeleteItem', keyRequest('arn:aws:dynamodb:local:000000000000:table/people'), errorIfDenied],
    [
      'BatchGetItem',
      { RequestItems: { carts: { Keys: [Key] }, people: { Keys: [Key] } } },
      errorIfDenied,
    ],
    ['ExecuteStatement', statement('SELECT * FROM prices'), errorIfAuthorized],
    ['ExecuteStatement', statement(`DELETE FROM prices WHERE id = 'a'`), errorIfDenied],
    ['ListTables', {}, errorIfDenied],
    ['DescribeLimits', {}, 'AccountMaxReadCapacityUnits'],
  ];
  for (const [operation, request, expected] of cases)
    expect([request, await outcomeOf('S', operation, request)]).toEqual([request, expected]);
});

it('an endpoint serves requests for 12 hours without the control plane, and then stops', async () => {
  const TableName = 'shop.stock';
  await sendAs('A', 'CreateTable', {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
  });
  await control?.close();
  control = undefined;
  nowMs += maxKeyAgeMs - 1;
  await keyCache.refresh();
  await keyCache.refresh();
  expect(failures).toHaveLength(1);
  expect(await outcomeOf('A', 'ListTables', {})).toBe('TableNames');
  expect(await outcomeOf('X', 'ListTables', {})).toBe('UnrecognizedClientException');
  const Item = { ...Key, left: { N: '7' } };
  const readRequest = { TableName, Key, ConsistentRead: true };
  expect(await sendAs('S', 'PutItem', { TableName, Item })).toEqual({});
  expect(await sendAs('S', 'GetItem', readRequest)).toEqual({ Item });
  expect(await outcomeOf('S', 'PutItem', { TableName: 'prices', Item })).toBe(errorIfDenied);
  nowMs += 2;
  expect(await outcomeOf('S', 'GetItem', readRequest)).toBe('ServiceUnavailableException');
  expect(await outcomeOf('A', 'ListTables', {})).toBe('ServiceUnavailableException');
  control = await startControl(region, logger, readTlsKeys('control.pem'), credentials);
  await keyCache.refresh();
  expect(await outcomeOf('A', 'ListTables', {})).toBe('TableNames');
});

it('counts the time that the machine was suspended towards the expiry of cached keys', async () => {
  let wallMs = 0;
  const keys = new ControlPlaneKeyCache({
    fetchKeys: async () => [],
    clock,
    nowMs: () => wallMs,
    onError: () => undefined,
  });
  await keys.refresh();
  expect(keys.isUnavailable).toBe(false);
  wallMs += maxKeyAgeMs + 1;
  expect(keys.isUnavailable).toBe(true);
});

it('the control plane does not serve secrets without mutual TLS', async () => {
  await expect(fetchPage(region.control, accessKeysPath)).rejects.toThrow();
  const withoutTls = {
    ...region,
    control: { host: '127.0.0.1', port: (await freePorts(1, '127.0.0.1'))[0]! },
  };
  await expect(startControl(withoutTls, logger, undefined, credentials)).rejects.toThrow(
    /triad keys/,
  );
});
