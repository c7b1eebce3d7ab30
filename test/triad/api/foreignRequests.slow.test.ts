/** Tests which web pages and host names triad's HTTP servers answer. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startTestServer } from '../../../src/main/testServer.ts';
import type { TestServer } from '../../../src/main/testServer.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { nothingElse, refusalOf } from '../../../src/services/region/foreignRequests.ts';
import { jsonPage, startHttpServer } from '../../../src/services/region/httpServer.ts';

const host = '127.0.0.1';
const listTables = {
  'content-type': 'application/x-amz-json-1.0',
  'x-amz-target': 'DynamoDB_20120810.ListTables',
};

/** `line` is a method and a path. */
async function send(port: number, line: string, headers: Record<string, string>) {
  const [method, path] = line.split(' ');
  const sent = request({ host, port, method, path, headers: { ...listTables, ...headers } });
  sent.end(method === 'POST' ? '{}' : undefined);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return {
    status: response.statusCode,
    allowedOrigin: response.headers['access-control-allow-origin'],
    body: await text(response),
  };
}

describe('an endpoint', () => {
  let server: TestServer;
  beforeAll(async () => {
    server = await startTestServer({
      allowOrigins: ['https://App.example:443/'],
      allowHosts: ['db.example'],
    });
  });
  afterAll(() => server.close());

  it.each([
    'http://localhost:3000',
    'http://127.0.0.1:5173',
    'http://[::1]:3000',
    'https://shop.localhost',
    'https://app.example',
  ])('answers a page from %s', async (origin) => {
    for (const line of ['OPTIONS /', 'POST /']) {
      const answer = await send(server.port, line, { origin });
      expect(answer).toMatchObject({ status: 200, allowedOrigin: origin });
    }
  });

  it.each([
    'https://other.example',
    'http://app.example',
    'http://localhost.other.example',
    'http://127.0.0.1.other.example',
    'null',
  ])('refuses a page from %s', async (origin) => {
    for (const line of ['OPTIONS /', 'POST /', 'GET /metrics'])
      expect(await send(server.port, line, { origin })).toEqual({
        status: 403,
        allowedOrigin: undefined,
        body: expect.stringContaining('--allow-origin'),
      });
  });

  it.each([
    ['localhost:9', 200],
    ['[::1]:9', 200],
    ['host.docker.internal:9', 200],
    ['DB.example', 200],
    ['other.example:9', 403],
    ['localhost.other.example', 403],
  ])('answers to the name %s with %i', async (name, status) => {
    for (const line of ['POST /', 'GET /metrics', 'GET /health'])
      expect(await send(server.port, line, { host: name })).toMatchObject({ status });
  });

  it.each([{ allowOrigins: ['*'] }, { allowHosts: ['http://db.example'] }])(
    'rejects the options %o',
    (options) => expect(startTestServer(options)).rejects.toThrow('is not one'),
  );
});

it.each([
  [{}, 200],
  [{ host: 'other.example' }, 403],
  [{ origin: 'https://other.example' }, 403],
])('an admin server answers the headers %o with %i', async (headers, status) => {
  const [port = 0] = await freePorts(1, host);
  const server = await startHttpServer({ host, port }, { '/status': () => jsonPage({}) });
  onTestFinished(() => server.close());
  expect(await send(port, 'GET /status', headers)).toMatchObject({ status });
});

it.each([
  ['GET /', { host: 'dynamodb:8000' }, ''],
  ['GET /', { host: 'triad.test.svc.cluster.local' }, ''],
  ['POST /', { host: 'db.corp.example' }, ''],
  ['OPTIONS /', { host: 'db.corp.example', origin: 'http://localhost:3000' }, ''],
  ['GET /', { host: 'other.example' }, 'Host'],
  ['POST /', { host: 'other.example', origin: 'http://other.example' }, 'Origin'],
])(
  'the rules for all addresses refuse %s with %o for the header "%s"',
  async (line, headers, body) => {
    const server = createServer((received, response) =>
      response.end(refusalOf(received, '0.0.0.0', nothingElse)?.header),
    );
    await once(server.listen(0, host), 'listening');
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    expect(await send(port, line, headers)).toMatchObject({ body });
  },
);
