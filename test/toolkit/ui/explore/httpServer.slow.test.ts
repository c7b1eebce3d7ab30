// Tests the explorer's HTTP server on top of a stub API. The server's URL contains a secret token,
// and the server must reject a malformed or cross-site request before it calls the API.

import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterAll, beforeEach, expect, it, vi } from 'vitest';
import type { ExplorerApi } from '../../../../conformance/ui/explore/api.ts';
import { httpClient } from '../../../../conformance/ui/explore/server/httpClient.ts';
import { serveExplorer } from '../../../../conformance/ui/explore/server/httpServer.ts';

/** A stub that echoes its argument. */
const view = vi.fn((argument: unknown) => Promise.resolve({ given: argument }));
const api = {
  view,
  overview: () => Promise.resolve({ title: '</title><b>' }),
  search: () => Promise.reject(new Error('no such state')),
} as unknown as ExplorerApi;
const server = await serveExplorer(api, { port: 0 });
const { origin, port } = new URL(server.url);

afterAll(() => server.close());
beforeEach(() => void view.mockClear());

interface RequestOverrides {
  readonly path?: string;
  readonly method?: string;
  readonly headers?: Record<string, string>;
  readonly body?: string;
}

/**
 * Sends a request to the test's server and returns its status. Fields that are not overridden are
 * valid.
 */
function statusOf({
  path = 'view',
  method = 'POST',
  headers,
  body = '{"node":1}',
}: RequestOverrides): Promise<number | undefined> {
  const options = { method, headers: { origin, 'content-type': 'application/json', ...headers } };
  return new Promise((resolve, reject) => {
    request(new URL(path, server.url), options)
      .on('response', (response) => resolve(text(response).then(() => response.statusCode)))
      .on('error', reject)
      .end(body);
  });
}

it('forwards requests, responses and errors', async () => {
  const client = httpClient(`${server.url}#path=a.b`);
  expect(await statusOf({})).toBe(200);
  expect(await client.view({ node: 7 })).toEqual({ given: { node: 7 } });
  await expect(client.search({ from: 0 })).rejects.toThrow('no such state');
});

it.each<[string, RequestOverrides, number]>([
  ['no token', { path: '/view' }, 403],
  ['a wrong token', { path: `/${'0'.repeat(32)}/view` }, 403],
  ['the page without a token', { path: '/', method: 'GET', body: '' }, 403],
  ['another Host', { headers: { host: 'localhost.test', origin: 'http://localhost.test' } }, 403],
  ['another Origin', { headers: { origin: 'http://127.0.0.1' } }, 403],
  ['an opaque Origin', { headers: { origin: 'null' } }, 403],
  ['an unknown method', { path: 'constructor' }, 404],
  ['GET', { method: 'GET', body: '' }, 405],
  ['a form', { headers: { 'content-type': 'text/plain' } }, 415],
  ['invalid JSON', { body: '{' }, 400],
  ['an invalid field', { body: '{"node":-1}' }, 400],
  ['a huge body', { body: `{"node":1}${' '.repeat(5 << 20)}` }, 413],
])('rejects %s', async (_, overrides, status) => {
  expect(await statusOf(overrides)).toBe(status);
  expect(view).not.toHaveBeenCalled();
});

it('serves a page that cannot be framed and connects only to its server', async () => {
  const response = await fetch(server.url);
  const html = await response.text();
  expect(response.headers.get('content-security-policy')).toBe("frame-ancestors 'none'");
  expect(html).toMatch(/default-src 'none';[^"]*connect-src 'self'/);
  expect(html).not.toContain('</title><b>');
});

it('gives each server its own port and token', async () => {
  await expect(serveExplorer(api, { port: Number(port) })).rejects.toThrow('it is in use');
  const other = await serveExplorer(api, { port: 0 });
  await other.close();
  expect(await statusOf({ path: `${new URL(other.url).pathname}view` })).toBe(403);
});
