/**
 * Tests availability reporting over real connections. An endpoint, the official client and a canary
 * (a probe that sends synthetic requests) each send the control plane reports that count requests
 * and failures, with one row per table. Clients reach the endpoint through a fake load balancer
 * that injects faults.
 */
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  conditionFailed,
  internalError,
  missingToken,
  resourceNotFound,
  reasonOf,
  unavailable,
} from '../../../src/api/errors.ts';
import {
  reportsPerSecondMax,
  AvailabilityReporter,
} from '../../../src/api/availabilityReporter.ts';
import type {
  AvailabilityStatus,
  AvailabilityViews,
} from '../../../src/services/availability/availability.ts';
import { readSentReport } from '../../../src/services/availability/readReport.ts';
import { reportsPage, reportTarget, rowsMax } from '../../../src/services/availability/report.ts';
import type { SentReport } from '../../../src/services/availability/report.ts';
import { reportAvailability } from '../../../src/services/availability/reportAvailability.ts';
import { signedHttp } from '../../../src/services/availability/signedHttp.ts';
import type { RegionStatus } from '../../../src/services/control/status/regionStatus.ts';
import { createKeyLookup } from '../../../src/services/region/clientKeys.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { realClock } from '../../../src/platform/clock.ts';
import { clientConfig, officialClient, plainTable } from './officialClient.ts';
import { signerOf } from './signer.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { ApiResponse, StartedEndpoint } from './startedEndpoint.ts';

const keys = [
  { profile: 'all', keyId: 'local', secret: 'local' },
  { profile: 'some', keyId: 'some', secret: 'some', rights: { read: ['own*'], write: [] } },
];
const Key = { k: { S: 'k' } };
let endpoint: StartedEndpoint;
let balancerUrl: string;
/**
 * The faults that the load balancer injects into the next responses: `cut` drops the connection,
 * `damage` truncates the body, `hold` never responds, and 502 is sent as the status.
 */
let faults: readonly ('cut' | 'damage' | 'hold' | 502)[] = [];

const balancer = createServer((incoming, outgoing) => {
  const [fault, ...laterFaults] = incoming.headers['x-amz-target'] === reportTarget ? [] : faults;
  if (fault !== undefined) faults = laterFaults;
  const upstream = request(
    endpoint.url,
    { method: 'POST', headers: incoming.headers },
    (response) => {
      if (fault === undefined)
        return response.pipe(outgoing.writeHead(response.statusCode!, response.headers));
      response.resume();
      if (fault === 'cut') outgoing.destroy();
      if (fault === 'damage') outgoing.writeHead(200).end('{"Item":');
      if (fault === 502) outgoing.writeHead(502).end('<h1>Bad Gateway</h1>');
      return undefined;
    },
  );
  incoming.pipe(upstream.on('error', () => outgoing.destroy()));
});

beforeAll(async () => {
  endpoint = await startedEndpoint({ secrets: createKeyLookup(() => keys) });
  await new Promise<void>((done) => balancer.listen(0, '127.0.0.1', done));
  balancerUrl = `http://127.0.0.1:${(balancer.address() as AddressInfo).port}`;
  const client = officialClient(endpoint.url);
  for (const name of ['orders', 'own', 'other']) await client.createTable(plainTable(name));
  await client.getItem({ TableName: 'own', Key });
});
afterAll(async () => {
  balancer.close().closeAllConnections();
  await endpoint.close();
});

const fetchAvailability = async (): Promise<AvailabilityStatus> =>
  ((await fetchPage(endpoint.region.control, '/status', { timeoutMs: 60_000 })) as RegionStatus)
    .availability!;
const availabilityOf = async (name: string): Promise<AvailabilityViews | undefined> =>
  (await fetchAvailability()).tables.find(({ table }) => table === name);
const controlUrl = (path: string): string =>
  `http://127.0.0.1:${endpoint.region.control.port}${path}`;

async function sendReport(key: string | undefined, json: unknown): Promise<ApiResponse> {
  const { host, hostname, protocol } = new URL(endpoint.url);
  const body = JSON.stringify(json);
  const headers = { host, 'x-amz-target': reportTarget, 'content-type': 'application/json' };
  const unsigned = { method: 'POST', protocol, hostname, path: '/', headers, body };
  const signed = key === undefined ? unsigned : await signerOf(key, key).sign(unsigned);
  return sendRequest(endpoint.url, '', body, signed.headers);
}

const reportRow = (table: string, failed = 1) => ({
  table,
  read: { requests: 1, failed },
  write: { requests: 0, failed: 0 },
});
const reportOf = (rows: readonly object[]) => ({
  reporter: 'r',
  batches: [{ number: 1, ageMs: 0, rows }],
});

describe("a client's report", () => {
  it('reflects the failures that the application saw, and raises an alarm although the endpoint saw none', async () => {
    const client = officialClient(balancerUrl);
    const retryingClient = new DynamoDB({ ...clientConfig(balancerUrl), maxAttempts: 2 });
    const reporters = [client, retryingClient].map(reportAvailability);
    const getRequest = { TableName: 'orders', Key };
    const expectRejection = (call: Promise<unknown>): Promise<void> =>
      expect(call).rejects.toThrow();
    await client.putItem({ TableName: 'orders', Item: Key });
    await expectRejection(
      client.deleteItem({ ...getRequest, ConditionExpression: 'attribute_not_exists(k)' }),
    );
    await expectRejection(client.getItem({ TableName: 'missing', Key }));
    await expectRejection(client.getItem(getRequest, { abortSignal: AbortSignal.abort() }));
    faults = ['cut'];
    await retryingClient.getItem(getRequest);
    faults = ['cut', 'cut', 'damage', 502, 'hold'];
    while (faults.length > 1) await expectRejection(client.getItem(getRequest));
    await expectRejection(client.getItem(getRequest, { abortSignal: AbortSignal.timeout(500) }));
    faults = [];
    for (const each of reporters) await each.close();

    const write = { requests: 2, failed: 0 };
    await expect
      .poll(() => availabilityOf('orders'), { timeout: 60_000 })
      .toMatchObject({
        // `lately` counts the last five minutes, as seen by clients and as `served` by endpoints.
        clients: { lately: { read: { requests: 6, failed: 5 }, write } },
        served: { lately: { read: { failed: 0 }, write } },
      });
    expect(await availabilityOf('missing')).toBeUndefined();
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

  it('is counted only once, and only for existing tables that its access key may read', async () => {
    const rows = ['own', 'own-missing', 'other'].map((table) => reportRow(table));
    for (let i = 0; i < 2; i += 1)
      expect((await sendReport('some', reportOf(rows))).status).toBe(200);
    const names = (await fetchAvailability()).tables.map(({ table }) => table);
    expect(names.filter((name) => name !== 'orders')).toEqual(['own']);
    expect((await availabilityOf('own'))?.clients?.lately.read).toEqual({ requests: 1, failed: 1 });
  });

  it.each([
    ['is not signed', undefined, reportOf([reportRow('other')]), 'MissingAuthenticationToken'],
    ['has an unknown key', 'nobody', reportOf([reportRow('other')]), 'UnrecognizedClient'],
    [
      'has more failures than requests',
      'local',
      reportOf([reportRow('other', 2)]),
      'more failures than requests',
    ],
    ['has an invalid table name', 'local', reportOf([reportRow('<b>')]), 'invalid table name'],
    [
      'is too long',
      'local',
      reportOf(Array<object>(2_001).fill(reportRow('other'))),
      'more than 2000 rows',
    ],
    ['is empty', 'local', {}, 'ValidationException'],
  ])('is rejected if it %s', async (_, key, json, message) => {
    const { status, bytes } = await sendReport(key, json);
    expect([status, bytes.toString()]).toEqual([400, expect.stringContaining(message)]);
    expect(await availabilityOf('other')).toBeUndefined();
  });
});

describe('an endpoint', () => {
  function createReporter(all: () => Promise<[]> = async () => []) {
    const sent: SentReport[] = [];
    const reporter = new AvailabilityReporter({
      tables: { isKnown: (name) => name === 'orders', all },
      clock: { ...realClock, nowMs: () => 0 },
      send: async (each) => void sent.push(each),
    });
    return { reporter, sent };
  }

  it('counts server errors as failures, and ignores unauthenticated requests and unknown table names', async () => {
    const { reporter, sent } = createReporter();
    for (const error of [internalError(), new TypeError('a bug'), conditionFailed()])
      reporter.trackRequest('PutItem', { TableName: 'orders' }, Promise.reject(error));
    reporter.trackRequest('GetItem', { TableName: 'missing' }, Promise.reject(resourceNotFound()));
    reporter.trackRequest('CreateTable', { TableName: 'orders' }, Promise.resolve({}));
    reporter.recordRejection('GetItem', missingToken());
    reporter.recordRejection('GetItem', unavailable());
    await reporter.close();
    const write = { requests: 3, failed: 2 };
    expect(sent.flatMap(({ batches }) => batches.flatMap(({ rows }) => rows))).toEqual([
      { table: '', read: { requests: 2, failed: 1 }, write },
      { table: 'orders', read: { requests: 0, failed: 0 }, write },
    ]);
  });

  it('counts a batch of statements as failed if one statement has a server error', async () => {
    const { reporter, sent } = createReporter();
    const request = { Statements: [{ Statement: 'SELECT * FROM orders' }] };
    for (const error of [unavailable(), conditionFailed()]) {
      const Responses = [{}, { Error: reasonOf(error) }];
      reporter.trackRequest('BatchExecuteStatement', request, Promise.resolve({ Responses }));
    }
    await reporter.close();
    expect(sent).toHaveProperty('0.batches.0.rows.1.read', { requests: 2, failed: 1 });
  });

  it('asks the client to retry a report whose tables it cannot look up', async () => {
    const { reporter } = createReporter(() => Promise.reject(unavailable()));
    const forwarding = reporter.forwardClientReport(reportOf([reportRow('unknown')]), undefined);
    await expect(forwarding).rejects.toMatchObject({ status: 503 });
  });

  it('forwards the largest allowed report in a form that the control plane accepts', async () => {
    const { reporter, sent } = createReporter();
    const rows = Array.from({ length: 10 }, () => reportRow('orders'));
    const batches = Array.from({ length: rowsMax / 10 }, (_, number) => ({
      number,
      ageMs: 0,
      rows,
    }));
    await reporter.forwardClientReport({ reporter: 'r', batches }, undefined);
    expect(readSentReport(sent[0]).batches).toHaveLength(batches.length);
  });

  it('limits the rate of forwarded reports, and asks clients to retry the rest', async () => {
    const { reporter } = createReporter();
    const forward = (): Promise<unknown> =>
      reporter.forwardClientReport(reportOf([reportRow('orders')]), undefined);
    for (let i = 0; i < reportsPerSecondMax; i += 1) await forward();
    await expect(forward()).rejects.toMatchObject({ status: 503 });
  });
});

it('the control plane accepts only small, valid JSON reports', async () => {
  const post = async (path: string, body: string, type = 'application/json'): Promise<number> =>
    (await fetch(controlUrl(path), { method: 'POST', body, headers: { 'content-type': type } }))
      .status;
  const validReport = { by: 'endpoint', reporter: 'e', batches: [] };
  const canary = { ...validReport, by: 'canary', zone: 'z9', why: '', isLast: false };
  expect([
    await post(reportsPage, JSON.stringify(validReport)),
    await post(reportsPage, JSON.stringify(validReport), 'text/plain'),
    await post(reportsPage, JSON.stringify(canary)),
    await post(reportsPage, '{'),
    await post('/status', '{}'),
    await post(reportsPage, ' '.repeat((1 << 20) + 1)),
  ]).toEqual([200, 415, 400, 400, 405, 413]);
});

it('a canary signs its requests, and reports why it got no valid response', async () => {
  const describeLimitsWith = (secret: string) =>
    signedHttp(new URL(balancerUrl), () => ({ keyId: 'local', secret }))('DescribeLimits', {});
  expect(await describeLimitsWith('local')).toMatchObject({
    json: { TableMaxReadCapacityUnits: expect.any(Number) },
  });
  expect((await describeLimitsWith('wrong')).error).toBe('InvalidSignature');
  faults = ['cut', 'damage', 502];
  for (const error of ['socket hang up', 'checksum mismatch', 'status 502'])
    await expect(describeLimitsWith('local')).rejects.toThrow(error);
});
