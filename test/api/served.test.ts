/**
 * Tests availability reporting over real connections. An endpoint, the official client and a canary
 * report to the control plane.
 */
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  conditionFailed,
  internal,
  missingToken,
  notThere,
  reasonOf,
  unavailable,
} from '../../src/api/errors.ts';
import { reportsPerSecondMax, Served } from '../../src/api/served.ts';
import type { AvailabilityStatus, Seen } from '../../src/services/availability/availability.ts';
import { readSentReport } from '../../src/services/availability/readReport.ts';
import { reportsPage, reportTarget, rowsMax } from '../../src/services/availability/report.ts';
import type { SentReport } from '../../src/services/availability/report.ts';
import { reportAvailability } from '../../src/services/availability/reportAvailability.ts';
import { signedHttp } from '../../src/services/availability/signedHttp.ts';
import type { RegionStatus } from '../../src/services/control/regionStatus.ts';
import { clientKeysOf } from '../../src/services/region/clientKeys.ts';
import { fetchPage } from '../../src/services/region/fetchPage.ts';
import { realClock } from '../../src/world/clock.ts';
import { clientConfig, officialClient, plainTable } from './officialClient.ts';
import { signerOf } from './signer.ts';
import { ask, startedEndpoint } from './startedEndpoint.ts';
import type { Answered, StartedEndpoint } from './startedEndpoint.ts';

const keys = [
  { profile: 'all', keyId: 'local', secret: 'local' },
  { profile: 'some', keyId: 'some', secret: 'some', rights: { read: ['own*'], write: [] } },
];
const Key = { k: { S: 'k' } };
let started: StartedEndpoint;
let through: string;
/** The faults that the load balancer injects into the next responses. */
let troubles: readonly ('cut' | 'damage' | 'hold' | 502)[] = [];

const balancer = createServer((asked, answer) => {
  const [trouble, ...later] = asked.headers['x-amz-target'] === reportTarget ? [] : troubles;
  if (trouble !== undefined) troubles = later;
  const on = request(started.url, { method: 'POST', headers: asked.headers }, (response) => {
    if (trouble === undefined)
      return response.pipe(answer.writeHead(response.statusCode!, response.headers));
    response.resume();
    if (trouble === 'cut') answer.destroy();
    if (trouble === 'damage') answer.writeHead(200).end('{"Item":');
    if (trouble === 502) answer.writeHead(502).end('<h1>Bad Gateway</h1>');
    return undefined;
  });
  asked.pipe(on.on('error', () => answer.destroy()));
});

beforeAll(async () => {
  started = await startedEndpoint({ secrets: clientKeysOf(() => keys) });
  await new Promise<void>((done) => balancer.listen(0, '127.0.0.1', done));
  through = `http://127.0.0.1:${(balancer.address() as AddressInfo).port}`;
  const client = officialClient(started.url);
  for (const name of ['orders', 'own', 'other']) await client.createTable(plainTable(name));
  await client.getItem({ TableName: 'own', Key });
});
afterAll(async () => {
  balancer.close().closeAllConnections();
  await started.close();
});

const status = async (): Promise<AvailabilityStatus> =>
  ((await fetchPage(started.region.control, '/status', { timeoutMs: 60_000 })) as RegionStatus)
    .availability!;
const seenOf = async (name: string): Promise<Seen | undefined> =>
  (await status()).tables.find(({ table }) => table === name);
const controlUrl = (path: string): string =>
  `http://127.0.0.1:${started.region.control.port}${path}`;

async function report(key: string | undefined, json: unknown): Promise<Answered> {
  const { host, hostname, protocol } = new URL(started.url);
  const body = JSON.stringify(json);
  const headers = { host, 'x-amz-target': reportTarget, 'content-type': 'application/json' };
  const unsigned = { method: 'POST', protocol, hostname, path: '/', headers, body };
  const signed = key === undefined ? unsigned : await signerOf(key, key).sign(unsigned);
  return ask(started.url, '', body, signed.headers);
}

const row = (table: string, failed = 1) => ({
  table,
  read: { requests: 1, failed },
  write: { requests: 0, failed: 0 },
});
const reportOf = (rows: readonly object[]) => ({
  reporter: 'r',
  batches: [{ number: 1, ageMs: 0, rows }],
});

describe("a client's report", () => {
  it('reflects what the caller saw, and raises an alarm although the endpoint saw no failure', async () => {
    const client = officialClient(through);
    const patient = new DynamoDB({ ...clientConfig(through), maxAttempts: 2 });
    const reporting = [client, patient].map(reportAvailability);
    const get = { TableName: 'orders', Key };
    const refused = (call: Promise<unknown>): Promise<void> => expect(call).rejects.toThrow();
    await client.putItem({ TableName: 'orders', Item: Key });
    await refused(client.deleteItem({ ...get, ConditionExpression: 'attribute_not_exists(k)' }));
    await refused(client.getItem({ TableName: 'missing', Key }));
    await refused(client.getItem(get, { abortSignal: AbortSignal.abort() }));
    troubles = ['cut'];
    await patient.getItem(get);
    troubles = ['cut', 'cut', 'damage', 502, 'hold'];
    while (troubles.length > 1) await refused(client.getItem(get));
    await refused(client.getItem(get, { abortSignal: AbortSignal.timeout(500) }));
    troubles = [];
    for (const each of reporting) await each.close();

    const write = { requests: 2, failed: 0 };
    await expect
      .poll(() => seenOf('orders'), { timeout: 60_000 })
      .toMatchObject({
        clients: { lately: { read: { requests: 6, failed: 5 }, write } },
        served: { lately: { read: { failed: 0 }, write } },
      });
    expect(await seenOf('missing')).toBeUndefined();
    const metrics = await (await fetch(controlUrl('/metrics'))).text();
    expect(metrics.match(/^triad_alarm\{.*/gm)).toEqual([
      'triad_alarm{rule="clients",subject="orders",op="read"} 1',
    ]);
    expect(metrics).toContain(
      'triad_table_availability{table="orders",by="endpoints",op="read"} 1',
    );
    const page = await (await fetch(controlUrl('/'))).text();
    expect(page).toContain('<title>1 alarm · local · triad</title>');
  });

  it('counts only once, and only for existing tables that its key may read', async () => {
    const rows = ['own', 'own-missing', 'other'].map((table) => row(table));
    for (let i = 0; i < 2; i += 1) expect((await report('some', reportOf(rows))).status).toBe(200);
    const names = (await status()).tables.map(({ table }) => table);
    expect(names.filter((name) => name !== 'orders')).toEqual(['own']);
    expect((await seenOf('own'))?.clients?.lately.read).toEqual({ requests: 1, failed: 1 });
  });

  it.each([
    ['is not signed', undefined, reportOf([row('other')]), 'MissingAuthenticationToken'],
    ['has an unknown key', 'nobody', reportOf([row('other')]), 'UnrecognizedClient'],
    [
      'has more failures than requests',
      'local',
      reportOf([row('other', 2)]),
      'more failures than requests',
    ],
    ['has an invalid table name', 'local', reportOf([row('<b>')]), 'invalid table name'],
    [
      'is too long',
      'local',
      reportOf(Array<object>(2_001).fill(row('other'))),
      'more than 2000 rows',
    ],
    ['is empty', 'local', {}, 'ValidationException'],
  ])('is rejected if it %s', async (_, key, json, why) => {
    const { status, bytes } = await report(key, json);
    expect([status, bytes.toString()]).toEqual([400, expect.stringContaining(why)]);
    expect(await seenOf('other')).toBeUndefined();
  });
});

describe('an endpoint', () => {
  function servedAlone(all: () => Promise<[]> = async () => []) {
    const sent: SentReport[] = [];
    const served = new Served({
      tables: { isKnown: (name) => name === 'orders', all },
      clock: { ...realClock, nowMs: () => 0 },
      send: async (each) => void sent.push(each),
    });
    return { served, sent };
  }

  it('counts server errors as failures, and ignores unauthenticated requests and unknown table names', async () => {
    const { served, sent } = servedAlone();
    for (const error of [internal(), new TypeError('a bug'), conditionFailed()])
      served.watch('PutItem', { TableName: 'orders' }, Promise.reject(error));
    served.watch('GetItem', { TableName: 'missing' }, Promise.reject(notThere()));
    served.watch('CreateTable', { TableName: 'orders' }, Promise.resolve({}));
    served.turnedAway('GetItem', missingToken());
    served.turnedAway('GetItem', unavailable());
    await served.close();
    const write = { requests: 3, failed: 2 };
    expect(sent.flatMap(({ batches }) => batches.flatMap(({ rows }) => rows))).toEqual([
      { table: '', read: { requests: 2, failed: 1 }, write },
      { table: 'orders', read: { requests: 0, failed: 0 }, write },
    ]);
  });

  it('counts a batch of statements as failed if one statement has a server error', async () => {
    const { served, sent } = servedAlone();
    const request = { Statements: [{ Statement: 'SELECT * FROM orders' }] };
    for (const error of [unavailable(), conditionFailed()]) {
      const Responses = [{}, { Error: reasonOf(error) }];
      served.watch('BatchExecuteStatement', request, Promise.resolve({ Responses }));
    }
    await served.close();
    expect(sent).toHaveProperty('0.batches.0.rows.1.read', { requests: 2, failed: 1 });
  });

  it('asks the client to retry a report whose tables it cannot look up', async () => {
    const { served } = servedAlone(() => Promise.reject(unavailable()));
    const passing = served.pass(reportOf([row('unknown')]), undefined);
    await expect(passing).rejects.toMatchObject({ status: 503 });
  });

  it('forwards the largest allowed report in a form that the control plane accepts', async () => {
    const { served, sent } = servedAlone();
    const rows = Array.from({ length: 10 }, () => row('orders'));
    const batches = Array.from({ length: rowsMax / 10 }, (_, number) => ({
      number,
      ageMs: 0,
      rows,
    }));
    await served.pass({ reporter: 'r', batches }, undefined);
    expect(readSentReport(sent[0]).batches).toHaveLength(batches.length);
  });

  it('limits the rate of forwarded reports, and asks clients to retry the rest', async () => {
    const { served } = servedAlone();
    const pass = (): Promise<unknown> => served.pass(reportOf([row('orders')]), undefined);
    for (let i = 0; i < reportsPerSecondMax; i += 1) await pass();
    await expect(pass()).rejects.toMatchObject({ status: 503 });
  });
});

it('the control plane accepts only small, valid JSON reports', async () => {
  const post = async (path: string, body: string, type = 'application/json'): Promise<number> =>
    (await fetch(controlUrl(path), { method: 'POST', body, headers: { 'content-type': type } }))
      .status;
  const good = { by: 'endpoint', reporter: 'e', batches: [] };
  const canary = { ...good, by: 'canary', zone: 'z9', why: '', isLast: false };
  expect([
    await post(reportsPage, JSON.stringify(good)),
    await post(reportsPage, JSON.stringify(good), 'text/plain'),
    await post(reportsPage, JSON.stringify(canary)),
    await post(reportsPage, '{'),
    await post('/status', '{}'),
    await post(reportsPage, ' '.repeat((1 << 20) + 1)),
  ]).toEqual([200, 415, 400, 400, 405, 413]);
});

it('a canary signs its requests, and reports why it got no valid response', async () => {
  const askBy = (secret: string) =>
    signedHttp(new URL(through), () => ({ keyId: 'local', secret }))('DescribeLimits', {});
  expect(await askBy('local')).toMatchObject({
    json: { TableMaxReadCapacityUnits: expect.any(Number) },
  });
  expect((await askBy('wrong')).error).toBe('InvalidSignature');
  troubles = ['cut', 'damage', 502];
  for (const error of ['socket hang up', 'checksum mismatch', 'status 502'])
    await expect(askBy('local')).rejects.toThrow(error);
});
