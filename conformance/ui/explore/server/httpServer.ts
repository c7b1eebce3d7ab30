// Serves the explorer's page and API on the loopback interface. The API runs the user's code and
// writes files, so access is restricted. A secret token in the URL keeps out other local users.
// Checks of the Host header (against DNS rebinding) and the Origin header keep out other websites.

import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { z } from 'zod';
import { UsageError } from '../../../base/errors/usageError.ts';
import { browserScript } from '../../../report/viewer/browserScript.ts';
import type { ExplorerApi } from '../api.ts';
import { explorerHtml } from '../page/explorerHtml.ts';
import { errorText } from '../../../report/text/errorText.ts';

type Method = keyof ExplorerApi;

const count = z.number().int().nonnegative();
const name = z.string().max(4096);
const expression = z.string().max(100_000);

/** The requests that the server accepts. Each is a method of ExplorerApi. */
const requestSchemas = {
  overview: z.object({
    wait: z.object({ revision: count, error: z.string().optional() }).optional(),
  }),
  scenario: z.object({ index: count }),
  rerun: z.object({ index: count }),
  follow: z.object({
    from: count,
    keys: z.array(name).max(200_000),
    limit: count.max(100).optional(),
  }),
  view: z.object({ node: count, limit: count.max(100).optional() }),
  successors: z.object({ node: count, action: name, offset: count, limit: count.max(10_000) }),
  evaluate: z.object({ expression, nodes: z.array(count).max(200_000) }),
  search: z.object({ from: count, goal: expression.optional() }),
  save: z.object({ node: count, format: z.enum(['itf', 'vitest']), file: name }),
} satisfies Record<Method, z.ZodType>;

function isMethod(text: string): text is Method {
  return Object.hasOwn(requestSchemas, text);
}

export interface ExplorerServer {
  /** The address of the page, including the secret token. */
  readonly url: string;
  close(): Promise<void>;
}

const requestBytesMax = 4 << 20;
/**
 * Matches the allowed Host headers. Any port is allowed, because `ssh -L` may forward the server to
 * a different port.
 */
const loopbackHost = /^(127\.0\.0\.1|localhost)(:\d{1,5})?$/;

const securityHeaders = {
  'cache-control': 'no-store',
  // The page declares the rest of its content security policy itself, but this directive works only
  // as a header.
  'content-security-policy': "frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
};

class HttpError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

/** Starts the server, for an API or for a finished HTML page. Port 0 selects a free port. */
export async function serveExplorer(
  api: ExplorerApi | string,
  { port }: { readonly port: number },
): Promise<ExplorerServer> {
  const token = randomBytes(16).toString('hex');
  const server = createServer((request, response) => void respond(api, token, request, response));
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening');
  } catch (error) {
    const isPortInUse = (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
    const message = `cannot listen on port ${port}: ${isPortInUse ? 'it is in use' : errorText(error)}`;
    throw new UsageError('port', message, 'Choose another --port, or omit it to get a free one.');
  }
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/${token}/`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function respond(
  api: ExplorerApi | string,
  token: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const send = (status: number, type: string, body: string): void => {
    response.writeHead(status, { ...securityHeaders, 'content-type': `${type}; charset=utf-8` });
    response.end(body);
  };
  try {
    const route = authorizedRoute(request, token);
    if (route === '' && request.method === 'GET') send(200, 'text/html', await renderPage(api));
    else send(200, 'application/json', JSON.stringify(await callApi(api, route, request)));
  } catch (error) {
    send(error instanceof HttpError ? error.status : 422, 'text/plain', errorText(error));
  }
}

/** Checks the host, origin and token, and returns the part of the path after the token. */
function authorizedRoute({ headers, url = '' }: IncomingMessage, token: string): string {
  const { host = '', origin } = headers;
  if (!loopbackHost.test(host) || (origin !== undefined && origin !== `http://${host}`))
    throw new HttpError(403, 'The explorer answers only its own page.');
  const [, requestToken, route = ''] = /^\/([\da-f]{32})\/([^?]*)/.exec(url) ?? [];
  if (requestToken === undefined || !timingSafeEqual(Buffer.from(requestToken), Buffer.from(token)))
    throw new HttpError(403, 'Open the full address that bisim explore printed.');
  return route;
}

async function renderPage(api: ExplorerApi | string): Promise<string> {
  if (typeof api === 'string') return api;
  const { title } = await api.overview({});
  return explorerHtml({
    title,
    scripts: [browserScript('client')],
    policy: ["connect-src 'self'"],
  });
}

async function callApi(
  api: ExplorerApi | string,
  route: string,
  request: IncomingMessage,
): Promise<unknown> {
  if (typeof api === 'string' || !isMethod(route)) throw new HttpError(404, 'Not found.');
  if (request.method !== 'POST') throw new HttpError(405, 'Use POST.');
  if (request.headers['content-type']?.split(';')[0] !== 'application/json')
    throw new HttpError(415, 'Send application/json.');
  const parsed = requestSchemas[route].safeParse(await readJson(request));
  if (parsed.success) return api[route](parsed.data as never);
  const issues = parsed.error.issues.slice(0, 3);
  throw new HttpError(400, `Invalid request:\n${z.prettifyError({ issues })}`);
}

async function readJson(request: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  let byteCount = 0;
  // Bytes beyond the limit are read and dropped. Otherwise the client would see a connection reset
  // instead of the error message.
  for await (const chunk of request as AsyncIterable<Buffer>) {
    byteCount += chunk.length;
    if (byteCount <= requestBytesMax) chunks.push(chunk);
  }
  if (byteCount > requestBytesMax)
    throw new HttpError(413, `The request exceeds ${requestBytesMax >> 20} MB.`);
  try {
    return JSON.parse(Buffer.concat(chunks).toString());
  } catch {
    throw new HttpError(400, 'The request is not valid JSON.');
  }
}
