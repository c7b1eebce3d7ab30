/**
 * The admin HTTP server of a process, which serves health, metrics and status to operators.
 *
 * Invariants: The server accepts only small JSON bodies, and only at paths that have a POST
 * handler. It listens only on the configured address, and answers no other website.
 */
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { json } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import type { KeyRing } from '../../platform/keys.ts';
import { peerIdentity, closeWhenUntrusted } from '../../platform/mutualTls.ts';
import type { Address } from '../../platform/wire.ts';
import { nothingElse, refusalOf } from './foreignRequests.ts';

export interface Page {
  readonly type: 'application/json' | 'text/plain; version=0.0.4' | 'text/html; charset=utf-8';
  readonly body: string;
  /** Default: 200. */
  readonly status?: 400 | 413 | 415 | 503;
  readonly contentSecurityPolicy?: string;
  /** The ETag header. It must change whenever the body does. */
  readonly tag?: string;
}

/** A 304 response: the client already has the page with this ETag. */
export interface NotModified {
  readonly matchedEtag: string;
}

/** Handles a GET request. Receives the request's If-None-Match header, or '' if there is none. */
export type GetHandler = (etag: string) => Page | NotModified | Promise<Page>;

/** Handles a POST request with a JSON body. Throws if the body is invalid. */
export interface PostHandler {
  handle(json: unknown): void;
}

export interface HttpServer {
  close(): Promise<void>;
}

export const jsonPage = (value: unknown): Page => ({
  type: 'application/json',
  body: `${JSON.stringify(value)}\n`,
});

const requestTimeoutMs = 5_000;
const postedBytesMax = 1 << 20;

/** These paths need no client certificate, because health probes do not have one. */
const publicPaths = new Set(['/health', '/ready']);

const forbiddenBody = {
  error: 'client certificate required: present one that `triad keys` issued for this region',
};

/** While mTLS is optional (`"keys": "offered"` in the config), pages are served over plain HTTP. */
const requiresTls = (keys: KeyRing | undefined): keys is KeyRing => keys?.isOptional === false;

function createAdminServer(keys: KeyRing | undefined, listener: RequestListener): Server {
  if (!requiresTls(keys)) return createServer(listener);
  let { secure: tlsOptions } = keys;
  const options = { ...tlsOptions, requestCert: true, rejectUnauthorized: false };
  const server = createHttpsServer(options, listener);
  server.on('secureConnection', (socket) => closeWhenUntrusted(socket, keys));
  return server.prependListener('connection', () => {
    // The TLS options are a new object whenever the key file has been reloaded.
    if (keys.secure !== tlsOptions) server.setSecureContext((tlsOptions = keys.secure));
  });
}

function isUnauthorized(keys: KeyRing | undefined, { socket }: IncomingMessage): boolean {
  if (!requiresTls(keys)) return false;
  const tlsSocket = socket as TLSSocket;
  return !tlsSocket.authorized || peerIdentity(tlsSocket)?.region !== keys.identity.region;
}

const errorPage = (status: 400 | 413 | 415, error: string): Page => ({
  ...jsonPage({ error }),
  status,
});

async function handlePost(request: IncomingMessage, handler: PostHandler): Promise<Page> {
  // Prevents cross-site request forgery: a page from another origin cannot make a browser send this
  // content type.
  if (request.headers['content-type'] !== 'application/json') return errorPage(415, 'JSON only');
  if (!(Number(request.headers['content-length']) <= postedBytesMax))
    return errorPage(413, `Content-Length must be given and at most ${postedBytesMax} bytes`);
  try {
    handler.handle(await json(request));
    return jsonPage({});
  } catch (error) {
    return errorPage(400, (error as Error).message);
  }
}

export function startHttpServer(
  { host, port }: Address,
  pages: Readonly<Record<string, GetHandler | PostHandler>>,
  keys?: KeyRing,
): Promise<HttpServer> {
  const server = createAdminServer(keys, (request, response) => {
    const path = (request.url ?? '/').split('?')[0] ?? '/';
    const handler = Object.hasOwn(pages, path) ? pages[path] : undefined;
    const respond = (
      status: number,
      { type, body, tag: etag, contentSecurityPolicy }: Page,
    ): void => {
      const etagHeader = etag === undefined ? {} : { etag };
      const policyHeader =
        contentSecurityPolicy === undefined
          ? {}
          : { 'content-security-policy': contentSecurityPolicy };
      const headers = {
        'content-type': type,
        'cache-control': 'no-store',
        ...etagHeader,
        ...policyHeader,
      };
      response.writeHead(status, headers).end(body);
    };
    const refusal = refusalOf(request, host, nothingElse);
    if (refusal !== undefined)
      return respond(403, jsonPage({ error: `${refusal.message}. Use ${host}:${port} directly.` }));
    const method = typeof handler === 'object' ? 'POST' : 'GET';
    if (request.method !== method) return respond(405, jsonPage({ error: `${method} only` }));
    if (handler === undefined) return respond(404, jsonPage({ error: 'no such page' }));
    if (!publicPaths.has(path) && isUnauthorized(keys, request))
      return respond(403, jsonPage(forbiddenBody));
    Promise.resolve()
      .then(() =>
        typeof handler === 'object'
          ? handlePost(request, handler)
          : handler(request.headers['if-none-match'] ?? ''),
      )
      .then(
        (result) => {
          if ('matchedEtag' in result) response.writeHead(304, { etag: result.matchedEtag }).end();
          else respond(result.status ?? 200, result);
        },
        (error: unknown) => respond(503, jsonPage({ error: String(error) })),
      );
  });
  server.requestTimeout = requestTimeoutMs;
  server.headersTimeout = requestTimeoutMs;
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, host, () => {
      const close = (): Promise<void> =>
        new Promise((onClosed) => {
          server.close(() => onClosed());
          server.closeAllConnections();
        });
      resolve({ close });
    });
  });
}
