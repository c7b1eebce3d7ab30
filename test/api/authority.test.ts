/**
 * Tests client keys served by the control plane, and endpoints that cache them during an outage.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startControl } from '../../src/services/control/control.ts';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { AskedKeys, trustedMs } from '../../src/services/region/askedKeys.ts';
import { makeKeys } from '../../src/services/region/authority.ts';
import { accessPage } from '../../src/services/region/clientKeys.ts';
import type { ClientKey } from '../../src/services/region/clientKeys.ts';
import { fetchPage } from '../../src/services/region/fetchPage.ts';
import type { RegionConfig } from '../../src/services/region/regionConfig.ts';
import { realDisk } from '../../src/world/disk.ts';
import { readKeys } from '../../src/world/keys.ts';
import { threeNodes } from '../services/region/threeNodes.ts';
import { signerOf } from './signer.ts';
import { ask, startedEndpoint } from './startedEndpoint.ts';
import type { Answered, StartedEndpoint } from './startedEndpoint.ts';

const folder = mkdtempSync(join(tmpdir(), 'triad-authority-'));
const credentials = join(folder, 'keys.ini');
const logger = pino({ level: 'silent' });
const keysOf = (name: string) => readKeys(readFileSync(join(folder, 'keys', name), 'utf8'));

let region: RegionConfig;
let control: Awaited<ReturnType<typeof startControl>> | undefined;
let endpoint: StartedEndpoint;
let nowMs = 0;
const failures: unknown[] = [];
const clock = {
  ...{ nowMs: () => nowMs, every: () => ({ cancel: () => undefined }) },
  ...{ after: () => ({ cancel: () => undefined }), soon: (run: () => void) => run() },
};
const asked = new AskedKeys({
  ask: async () =>
    (await fetchPage(region.control, accessPage, { keys: keysOf('client.pem') })) as ClientKey[],
  ...{ clock, nowMs: () => 0, failed: (error) => void failures.push(error) },
});

beforeAll(async () => {
  const ports = await freePorts(7, '127.0.0.1');
  const next = () => ({ host: '127.0.0.1', port: ports.pop()! });
  const three = threeNodes({ leaseMs: 1_000, driftMs: 50 });
  const nodes = three.nodes.map((node) => ({ ...node, address: next(), http: next() }));
  region = { ...three, nodes, control: next() };
  const disk = await realDisk(join(folder, 'keys'));
  await makeKeys({ region, disk, changeAuthority: false, nowMs: Date.now() });
  const profiles = [
    '[all]\naws_access_key_id = A\naws_secret_access_key = a\n',
    '[shop]\naws_access_key_id = S\naws_secret_access_key = s\ntriad_read = prices\ntriad_write = shop.*, carts\n',
  ];
  writeFileSync(credentials, profiles.join('\n'));
  control = await startControl(region, logger, keysOf('control.pem'), credentials);
  endpoint = await startedEndpoint({ secrets: asked });
});
afterAll(async () => {
  await control?.close();
  await endpoint.close();
  rmSync(folder, { recursive: true });
});

async function answer(key: string, operation: string, request: object): Promise<Answered['json']> {
  const { host, hostname, protocol } = new URL(endpoint.url);
  const body = JSON.stringify(request);
  const headers = {
    ...{ host, 'x-amz-target': `DynamoDB_20120810.${operation}` },
    'content-type': 'application/x-amz-json-1.0',
  };
  const asks = { method: 'POST', protocol, hostname, path: '/', headers, body };
  const signed = await signerOf(key, key.toLowerCase()).sign(asks);
  return (await ask(endpoint.url, operation, body, signed.headers)).json;
}

/** Returns the name of the error or, on success, of the response's first field. */
async function told(key: string, operation: string, request: object): Promise<string> {
  const json = await answer(key, operation, request);
  return String(json['__type'] ?? Object.keys(json)[0]).replace(/.*#/, '');
}

const denied = 'AccessDeniedException';
/** The tables do not exist, so an authorized request fails with this error. */
const passed = 'ResourceNotFoundException';
const Key = { id: { S: 'a' } };

it('serves no requests until it has fetched the keys, and then accepts only known keys', async () => {
  expect(await told('A', 'ListTables', {})).toBe('ServiceUnavailableException');
  await asked.ask();
  expect(await told('A', 'ListTables', {})).toBe('TableNames');
  expect(await told('X', 'ListTables', {})).toBe('UnrecognizedClientException');
});

it('restricts a key to the tables that it may read and write', async () => {
  const statement = (text: string) => ({ Statement: text });
  const of = (TableName: string): object => ({ TableName, Key });
  const cases: [string, object, string][] = [
    ['GetItem', of('prices'), passed],
    ['GetItem', of('shop.orders'), passed],
    ['GetItem', of('people'), denied],
    ['GetItem', of('shopping'), denied],
    ['DeleteItem', of('carts'), passed],
    ['DeleteItem', of('prices'), denied],
    ['DeleteItem', of('arn:aws:dynamodb:local:000000000000:table/people'), denied],
    ['BatchGetItem', { RequestItems: { carts: { Keys: [Key] }, people: { Keys: [Key] } } }, denied],
    ['ExecuteStatement', statement('SELECT * FROM prices'), passed],
    ['ExecuteStatement', statement(`DELETE FROM prices WHERE id = 'a'`), denied],
    ['ListTables', {}, denied],
    ['DescribeLimits', {}, 'AccountMaxReadCapacityUnits'],
  ];
  for (const [operation, request, wanted] of cases)
    expect([request, await told('S', operation, request)]).toEqual([request, wanted]);
});

it('serves requests for 12 hours without the control plane, and then stops', async () => {
  const TableName = 'shop.stock';
  await answer('A', 'CreateTable', {
    ...{ TableName, BillingMode: 'PAY_PER_REQUEST' },
    AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
  });
  await control?.close();
  control = undefined;
  nowMs += trustedMs - 1;
  await asked.ask();
  await asked.ask();
  expect(failures).toHaveLength(1);
  expect(await told('A', 'ListTables', {})).toBe('TableNames');
  expect(await told('X', 'ListTables', {})).toBe('UnrecognizedClientException');
  const Item = { ...Key, left: { N: '7' } };
  const read = { TableName, Key, ConsistentRead: true };
  expect(await answer('S', 'PutItem', { TableName, Item })).toEqual({});
  expect(await answer('S', 'GetItem', read)).toEqual({ Item });
  expect(await told('S', 'PutItem', { TableName: 'prices', Item })).toBe(denied);
  nowMs += 2;
  expect(await told('S', 'GetItem', read)).toBe('ServiceUnavailableException');
  expect(await told('A', 'ListTables', {})).toBe('ServiceUnavailableException');
  control = await startControl(region, logger, keysOf('control.pem'), credentials);
  await asked.ask();
  expect(await told('A', 'ListTables', {})).toBe('TableNames');
});

it('counts the time that the machine was suspended towards the expiry of cached keys', async () => {
  let wallMs = 0;
  const keys = new AskedKeys({
    ask: async () => [],
    clock,
    nowMs: () => wallMs,
    failed: () => undefined,
  });
  await keys.ask();
  expect(keys.isBlind).toBe(false);
  wallMs += trustedMs + 1;
  expect(keys.isBlind).toBe(true);
});

it('does not serve secrets without mutual TLS', async () => {
  await expect(fetchPage(region.control, accessPage)).rejects.toThrow();
  const bare = {
    ...region,
    control: { host: '127.0.0.1', port: (await freePorts(1, '127.0.0.1'))[0]! },
  };
  await expect(startControl(bare, logger, undefined, credentials)).rejects.toThrow(/triad keys/);
});
