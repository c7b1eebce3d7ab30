/** Tests the endpoint's limits on slow clients, connections and buffered data. */
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { TableService } from '../../src/api/tableService.ts';
import { plainTable } from './officialClient.ts';
import { ask, askSigned, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const opened: (Socket | StartedEndpoint)[] = [];
afterEach(async () => {
  for (const each of opened.splice(0)) await ('url' in each ? each.close() : each.destroy());
});

async function started(
  limits: NonNullable<NonNullable<Parameters<typeof startedEndpoint>[0]>['limits']>,
): Promise<StartedEndpoint> {
  const endpoint = await startedEndpoint({ limits });
  opened.push(endpoint);
  return endpoint;
}

function open({ url }: StartedEndpoint, text = ''): Promise<Socket> {
  return new Promise((done) => {
    const { hostname, port } = new URL(url);
    const socket = connect(Number(port), hostname, () => done(socket));
    socket.on('error', () => undefined);
    socket.write(text);
    opened.unshift(socket);
  });
}

/** Returns everything that the server sent before the connection closed. */
const endOf = (socket: Socket): Promise<string> =>
  new Promise((done) => {
    let said = '';
    socket.on('data', (bytes) => (said += String(bytes)));
    socket.once('close', () => done(said));
  });

const head = 'POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/x-amz-json-1.0\r\n';

it.each([
  ['headers', head],
  ['body', `${head}X-Amz-Target: DynamoDB_20120810.ListTables\r\nContent-Length: 9\r\n\r\n{`],
])('closes a connection that never finishes its %s, and serves other clients', async (_, text) => {
  const endpoint = await started({ headersMs: 400, requestMs: 800 });
  const ended = endOf(await open(endpoint, text));
  expect((await ask(endpoint.url, 'ListTables', '{}')).status).toBe(200);
  expect(await ended).toMatch(/^HTTP\/1.1 408 /);
  expect(endpoint.warned).toEqual([]);
});

it('refuses connections above the limit until one closes', async () => {
  const endpoint = await started({ connectionsMax: 3 });
  const [first] = await Promise.all([open(endpoint), open(endpoint), open(endpoint)]);
  expect(await endOf(await open(endpoint))).toBe('');
  const ended = endOf(first);
  first.end();
  await ended;
  expect((await ask(endpoint.url, 'ListTables', '{}')).status).toBe(200);
});

const size = 900_000;
const large = `{${' '.repeat(size - 2)}}`;
const target = 'X-Amz-Target: DynamoDB_20120810.ListTables\r\n';
/** A large request without its last byte. */
const begun = `${head}${target}Content-Length: ${size}\r\n\r\n${large.slice(0, -1)}`;

it('rejects large requests beyond its memory limit, but still serves small ones', async () => {
  const endpoint = await started({ bodiesBytesMax: 1 << 20, bodyMs: 60_000 });
  const first = await open(endpoint, begun);
  const second = (): ReturnType<typeof ask> => ask(endpoint.url, 'ListTables', large);
  await expect.poll(async () => (await second()).status, { timeout: 20_000 }).toBe(503);
  const { json, headers } = await second();
  expect(json['__type']).toBe('com.amazon.coral.service#ServiceUnavailableException');
  expect(headers.get('connection')).toBe('close');
  expect((await ask(endpoint.url, 'ListTables', '{}')).status).toBe(200);
  const answer = new Promise((done) => first.once('data', (bytes) => done(String(bytes))));
  first.write('}');
  expect(await answer).toMatch(/^HTTP\/1.1 200 /);
  expect((await second()).status).toBe(200);
});

it.each([
  ['after a timeout', { answerMs: 100 }],
  ['when they exceed the memory limit', { answersBytesMax: 1 << 20, unreadMs: 0 }],
])('closes a connection that does not read its responses, %s', async (_, limits) => {
  const endpoint = await started(limits);
  const Key = { k: { S: 'a' } };
  const Item = { ...Key, text: { S: 'a'.repeat(390_000) } };
  await ask(endpoint.url, 'CreateTable', JSON.stringify(plainTable('large')));
  await ask(endpoint.url, 'PutItem', JSON.stringify({ TableName: 'large', Item }));
  const get = JSON.stringify({ TableName: 'large', Key, ConsistentRead: true });
  const request = `${head}${target.replace('ListTables', 'GetItem')}Content-Length: ${get.length}\r\n\r\n${get}`;
  // The responses exceed what the kernel buffers for a client that does not read.
  const socket = await open(endpoint, request.repeat(30));
  // The client notices the close only by writing. Empty lines between requests are ignored.
  const isEnded = (): boolean => socket.destroyed || (socket.write('\r\n'), false);
  await expect.poll(isEnded, { timeout: 30_000 }).toBe(true);
  expect((await ask(endpoint.url, 'ListTables', '{}')).status).toBe(200);
});

it('authenticates a large body before parsing it, but parses a small body first', async () => {
  const endpoint = await startedEndpoint({ secrets: new Map([['local', 'local']]) });
  opened.push(endpoint);
  const errorOf = async (answer: ReturnType<typeof ask>) => (await answer).json['__type'];
  const { url } = endpoint;
  const brackets = '['.repeat(100_000);
  expect(await errorOf(ask(url, 'ListTables', brackets))).toMatch(/#MissingAuthenticationToken/);
  expect(await errorOf(ask(url, 'ListTables', '['))).toMatch(/#SerializationException/);
  expect(await errorOf(askSigned(url, 'ListTables', brackets))).toMatch(/#SerializationException/);
  expect((await askSigned(url, 'ListTables', large)).status).toBe(200);
});

it('finishes running requests on shutdown, and rejects new ones', async () => {
  const endpoint = await startedEndpoint({ limits: { drainMs: 60_000 } });
  let goOn: ((json: { readonly TableNames: [] }) => void) | undefined;
  const held = vi.spyOn(TableService.prototype, 'answer');
  onTestFinished(() => held.mockRestore());
  held.mockImplementationOnce(() => new Promise((done) => (goOn = done)));
  const late = await open(endpoint, `${head}${target}Content-Length: 2\r\n\r\n{`);
  const running = ask(endpoint.url, 'ListTables', '{}');
  await vi.waitUntil(() => goOn, { timeout: 60_000 });
  held.mockRestore();

  const closed = endpoint.close();
  const told = new Promise((done) => late.once('data', done).write('}'));
  expect(String(await told)).toMatch(/^HTTP\/1.1 503 /);
  goOn!({ TableNames: [] });
  expect((await running).status).toBe(200);
  await closed;
});
