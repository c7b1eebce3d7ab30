/** Requests as bytes on one connection, however they come: each gets the answer of Node's own server. */
import { createServer } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { takeWholeRequests, wholeRequest } from '../../src/api/http/wholeRequests.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

let endpoint: StartedEndpoint;
beforeAll(async () => {
  endpoint = await startedEndpoint();
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warned).toEqual([]);
});

const head = (...more: string[]): string =>
  [
    'POST / HTTP/1.1',
    'Host: here',
    'Content-Type: application/x-amz-json-1.0',
    'X-Amz-Target: DynamoDB_20120810.ListTables',
    ...more,
    '\r\n',
  ].join('\r\n');
const whole = `${head('Content-Length: 2')}{}`;
const chunked = `${head('Transfer-Encoding: chunked')}2\r\n{}\r\n0\r\n\r\n`;
const health = 'GET /health HTTP/1.1\r\nHost: here\r\n\r\n';
const tables = '{"TableNames":[]}';
const healthy = '{"node":"endpoint","healthy":true,"reasons":[],"indexLagMs":0,';

/** Sends each part once the answers to those before are there, and gives the bodies of all. */
function bodiesOf(parts: readonly (readonly [bytes: string, answers: number])[]): Promise<string> {
  const { hostname, port } = new URL(endpoint.url);
  const socket = connect(Number(port), hostname);
  let text = '';
  let wanted = 0;
  return new Promise((done, failed) => {
    const left = [...parts];
    const next = (): void => {
      const [bytes, answers] = left.shift() ?? [];
      if (bytes === undefined) {
        socket.destroy();
        done(text.replace(/HTTP\/1\.1 (\d+)[^]*?\r\n\r\n/g, '$1 '));
        return;
      }
      wanted += answers!;
      socket.write(bytes);
      if (answers === 0) setImmediate(next);
    };
    socket.on('data', (chunk) => {
      text += chunk.toString();
      const isThere = text.endsWith('}') || text.endsWith('}\n') || text.endsWith('0\r\n\r\n');
      if (isThere && text.split('HTTP/1.1 ').length - 1 === wanted) next();
    });
    socket.on('error', failed).on('close', () => failed(new Error(`closed after ${text}`)));
    next();
  });
}

it.each([
  [
    'one after the other',
    [
      [whole, 1],
      [whole, 1],
    ],
    [tables, tables],
  ],
  ['both at once', [[whole + whole, 2]], [tables, tables]],
  [
    'the second before the first is answered',
    [
      [whole, 0],
      [whole, 2],
    ],
    [tables, tables],
  ],
  [
    'in two parts',
    [
      [whole, 1],
      [whole.slice(0, 50), 0],
      [whole.slice(50), 1],
    ],
    [tables, tables],
  ],
  [
    'a body by itself',
    [
      [whole.slice(0, -2), 0],
      ['{}', 1],
      [whole, 1],
    ],
    [tables, tables],
  ],
  [
    'in chunks after one that was whole',
    [
      [whole, 1],
      [chunked, 1],
      [whole, 1],
    ],
    [tables, tables, tables],
  ],
] as const)('answers requests that come %s', async (_, parts, bodies) => {
  expect(await bodiesOf(parts)).toBe(bodies.map((body) => `200 ${body}`).join(''));
});

it('answers what is no request of a client on the same connection', async () => {
  const told = await bodiesOf([
    [whole, 1],
    [health, 1],
    [whole, 1],
  ]);
  expect(told.replace(/\r\n|^[0-9a-f]+$/gm, '')).toContain(healthy);
});

it('tells in both ways the same of an answer', async () => {
  const namesOf = async (bytes: string): Promise<string[]> => {
    const { hostname, port } = new URL(endpoint.url);
    const socket = connect(Number(port), hostname);
    socket.write(bytes);
    const text = await new Promise<string>((done) => {
      socket.once('data', (chunk) => done(chunk.toString()));
    });
    socket.destroy();
    const [status = '', ...lines] = text.slice(0, text.indexOf('\r\n\r\n')).split('\r\n');
    const varies = /^(x-amzn-requestid|date): .*/i;
    return [status, ...lines.map((line) => line.replace(varies, '$1')).sort()];
  };
  expect(await namesOf(whole)).toEqual(await namesOf(chunked));
  const wrong = whole.replace('ListTables', 'constructor');
  expect(await namesOf(wrong)).toEqual(await namesOf(chunked.replace('ListTables', 'constructor')));
});

it('ends a connection that is idle, and none that waits for its answer', async () => {
  const server = createServer();
  server.headersTimeout = 2_000;
  const answer = Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n');
  let end = (): void => undefined;
  const idle = new Promise<void>((done) => {
    end = takeWholeRequests(server, { take: () => idle.then(() => answer) });
    server.on('connection', (socket: Socket) => socket.once('timeout', done));
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  server.keepAliveTimeout = 20;
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write(whole);
  const told = await new Promise((done) => {
    let text = '';
    socket.on('data', (chunk) => (text += chunk.toString()));
    socket.once('close', () => done(text));
  });
  expect(told).toBe(answer.toString());
  end();
  await new Promise((done) => server.close(done));
});

it('has an answer held until it has left', async () => {
  const server = createServer();
  const answer = Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n');
  let end = (): void => undefined;
  const left = new Promise<number>((done) => {
    const hold = (_: Socket, bytes: number) => () => done(bytes);
    end = takeWholeRequests(server, { take: () => Promise.resolve(answer), hold });
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write(whole);
  expect(await left).toBe(answer.length);
  socket.destroy();
  end();
  await new Promise((done) => server.close(done));
});

it.each([
  ['another path', whole.replace('POST /', 'POST /x')],
  ['another version', whole.replace('HTTP/1.1', 'HTTP/1.0')],
  ['a header twice', head('Content-Length: 2', 'Content-Length: 2') + '{}'],
  ['two lengths', head('Content-Length: 2', 'Transfer-Encoding: chunked') + '{}'],
  ['a length that is none', head('Content-Length: +2') + '{}'],
  ['a folded header', head('X-A: b', ' c', 'Content-Length: 2') + '{}'],
  ['a space before the colon', head('Content-Length : 2') + '{}'],
  ['a line feed alone', head('X-A: b\nX-C: d', 'Content-Length: 2') + '{}'],
  ['no host', whole.replace('Host: here\r\n', '')],
  ['more than its body', `${whole} `],
  ['less than its body', whole.slice(0, -1)],
  ['the wish to close', head('Connection: close', 'Content-Length: 2') + '{}'],
])('leaves a request with %s to the server', (_, text) => {
  expect(wholeRequest(Buffer.from(whole))?.body.toString()).toBe('{}');
  expect(wholeRequest(Buffer.from(text))).toBeUndefined();
});
