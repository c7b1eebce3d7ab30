/** Tests the endpoint's limits on slow clients, connections and buffered data. */
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { TableService } from '../../../src/api/tableService.ts';
import { plainTable } from './officialClient.ts';
import { sendRequest, sendSigned, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const resourcesToClose: (Socket | StartedEndpoint)[] = [];
afterEach(async () => {
  for (const each of resourcesToClose.splice(0))
    await ('url' in each ? each.close() : each.destroy());
});

async function startWithLimits(
  limits: NonNullable<NonNullable<Parameters<typeof startedEndpoint>[0]>['limits']>,
): Promise<StartedEndpoint> {
  const endpoint = await startedEndpoint({ limits });
  resourcesToClose.push(endpoint);
  return endpoint;
}

function openSocket({ url }: StartedEndpoint, text = ''): Promise<Socket> {
  return new Promise((done) => {
    const { hostname, port } = new URL(url);
    const socket = connect(Number(port), hostname, () => done(socket));
    socket.on('error', () => undefined);
    socket.write(text);
    resourcesToClose.unshift(socket);
  });
}

/** Returns everything that the server sent before the connection closed. */
const readUntilClosed = (socket: Socket): Promise<string> =>
  new Promise((done) => {
    let received = '';
    socket.on('data', (bytes) => (received += String(bytes)));
    socket.once('close', () => done(received));
  });

const requestHead =
  'POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-amz-json-1.0\r\n';

it.each([
  ['headers', requestHead],
  [
    'body',
    `${requestHead}X-Amz-Target: DynamoDB_20120810.ListTables\r\nContent-Length: 9\r\n\r\n{`,
  ],
])(
  'closes a connection that never finishes its %s, and serves other clients',
  { tags: 'full' },
  async (_, text) => {
    const endpoint = await startWithLimits({ headersMs: 400, requestMs: 800 });
    const closing = readUntilClosed(await openSocket(endpoint, text));
    expect((await sendRequest(endpoint.url, 'ListTables', '{}')).status).toBe(200);
    expect(await closing).toMatch(/^HTTP\/1.1 408 /);
    expect(endpoint.warnings).toEqual([]);
  },
);

it('refuses connections above the limit until one closes', async () => {
  const endpoint = await startWithLimits({ connectionsMax: 3 });
  const [first] = await Promise.all([
    openSocket(endpoint),
    openSocket(endpoint),
    openSocket(endpoint),
  ]);
  expect(await readUntilClosed(await openSocket(endpoint))).toBe('');
  const closing = readUntilClosed(first);
  first.end();
  await closing;
  expect((await sendRequest(endpoint.url, 'ListTables', '{}')).status).toBe(200);
});

const largeBodyBytes = 900_000;
const largeBody = `{${' '.repeat(largeBodyBytes - 2)}}`;
const targetHeader = 'X-Amz-Target: DynamoDB_20120810.ListTables\r\n';
/** A large request without its last byte. */
const incompleteRequest = `${requestHead}${targetHeader}Content-Length: ${largeBodyBytes}\r\n\r\n${largeBody.slice(0, -1)}`;

it('rejects large requests beyond its memory limit, but still serves small ones', async () => {
  const endpoint = await startWithLimits({ bodiesBytesMax: 1 << 20, bodyGracePeriodMs: 60_000 });
  const first = await openSocket(endpoint, incompleteRequest);
  const sendLargeRequest = (): ReturnType<typeof sendRequest> =>
    sendRequest(endpoint.url, 'ListTables', largeBody);
  await expect.poll(async () => (await sendLargeRequest()).status, { timeout: 20_000 }).toBe(503);
  const { json, headers } = await sendLargeRequest();
  expect(json['__type']).toBe('com.amazon.coral.service#ServiceUnavailableException');
  expect(headers.get('connection')).toBe('close');
  expect((await sendRequest(endpoint.url, 'ListTables', '{}')).status).toBe(200);
  const response = new Promise((done) => first.once('data', (bytes) => done(String(bytes))));
  first.write('}');
  expect(await response).toMatch(/^HTTP\/1.1 200 /);
  expect((await sendLargeRequest()).status).toBe(200);
});

it.each([
  ['after a timeout', { stallTimeoutMs: 100 }],
  ['when they exceed the memory limit', { responsesBytesMax: 1 << 20, responseGracePeriodMs: 0 }],
])(
  'closes a connection that does not read its responses, %s',
  { tags: 'full' },
  async (_, limits) => {
    const endpoint = await startWithLimits(limits);
    const Key = { k: { S: 'a' } };
    const Item = { ...Key, text: { S: 'a'.repeat(390_000) } };
    await sendRequest(endpoint.url, 'CreateTable', JSON.stringify(plainTable('large')));
    await sendRequest(endpoint.url, 'PutItem', JSON.stringify({ TableName: 'large', Item }));
    const get = JSON.stringify({ TableName: 'large', Key, ConsistentRead: true });
    const request = `${requestHead}${targetHeader.replace('ListTables', 'GetItem')}Content-Length: ${get.length}\r\n\r\n${get}`;
    // The responses exceed what the kernel buffers for a client that does not read.
    const socket = await openSocket(endpoint, request.repeat(30));
    // The client notices the close only by writing. Empty lines between requests are ignored.
    const isClosed = (): boolean => socket.destroyed || (socket.write('\r\n'), false);
    await expect.poll(isClosed, { timeout: 30_000 }).toBe(true);
    expect((await sendRequest(endpoint.url, 'ListTables', '{}')).status).toBe(200);
  },
);

it('authenticates a large body before parsing it, but parses a small body first', async () => {
  const endpoint = await startedEndpoint({ secrets: new Map([['local', 'local']]) });
  resourcesToClose.push(endpoint);
  const errorOf = async (response: ReturnType<typeof sendRequest>) =>
    (await response).json['__type'];
  const { url } = endpoint;
  const brackets = '['.repeat(100_000);
  expect(await errorOf(sendRequest(url, 'ListTables', brackets))).toMatch(
    /#MissingAuthenticationToken/,
  );
  expect(await errorOf(sendRequest(url, 'ListTables', '['))).toMatch(/#SerializationException/);
  expect(await errorOf(sendSigned(url, 'ListTables', brackets))).toMatch(/#SerializationException/);
  expect((await sendSigned(url, 'ListTables', largeBody)).status).toBe(200);
});

it('finishes running requests on shutdown, and rejects new ones', async () => {
  const endpoint = await startedEndpoint({ limits: { drainMs: 60_000 } });
  let finishRequest: ((json: { readonly TableNames: [] }) => void) | undefined;
  const answerSpy = vi.spyOn(TableService.prototype, 'handleRequest');
  onTestFinished(() => answerSpy.mockRestore());
  answerSpy.mockImplementationOnce(() => new Promise((done) => (finishRequest = done)));
  const lateSocket = await openSocket(
    endpoint,
    `${requestHead}${targetHeader}Content-Length: 2\r\n\r\n{`,
  );
  const running = sendRequest(endpoint.url, 'ListTables', '{}');
  await vi.waitUntil(() => finishRequest, { timeout: 60_000 });
  answerSpy.mockRestore();

  const closed = endpoint.close();
  const lateResponse = new Promise((done) => lateSocket.once('data', done).write('}'));
  expect(String(await lateResponse)).toMatch(/^HTTP\/1.1 503 /);
  finishRequest!({ TableNames: [] });
  expect((await running).status).toBe(200);
  await closed;
});
