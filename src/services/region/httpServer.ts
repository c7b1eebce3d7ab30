/**
 * The admin HTTP server of a process, which serves health, metrics and status to operators.
 *
 * Invariants: The server accepts only small JSON bodies, and only at paths that have a POST
 * handler. It listens only on the configured address.
 */
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server } from 'node:http';
import { createServer as createSecuredServer } from 'node:https';
import { json } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import type { KeyRing } from '../../world/keys.ts';
import { peerIdentity, whileBelieved } from '../../world/secured.ts';
import type { Address } from '../../world/wire.ts';

export interface Page {
  readonly type: 'application/json' | 'text/plain; version=0.0.4' | 'text/html; charset=utf-8';
  readonly body: string;
  /** Default: 200. */
  readonly status?: 400 | 413 | 415 | 503;
  /** The Content-Security-Policy header. */
  readonly policy?: string;
  /** The ETag header. It must change whenever the body does. */
  readonly tag?: string;
}

/** A 304 response: the client already has the page with this ETag. */
export interface KnownPage {
  readonly known: string;
}

/** Handles a GET request. Receives the request's If-None-Match header, or '' if there is none. */
export type PageMaker = (known: string) => Page | KnownPage | Promise<Page>;

/** Handles a POST request with a JSON body. Throws if the body is invalid. */
export interface Taker {
  take(json: unknown): void;
}

export interface HttpServer {
  close(): Promise<void>;
}

export const jsonPage = (value: unknown): Page => ({
  type: 'application/json',
  body: `${JSON.stringify(value)}\n`,
});

const requestMs = 5_000;
const postedBytesMax = 1 << 20;

/** These paths need no client certificate, because health probes do not have one. */
const openPages = new Set(['/health', '/ready']);

const strangerPage = {
  error: 'client certificate required: present one that `triad keys` issued for this region',
};

/** While mTLS is optional (`offered`), pages are served over plain HTTP. */
const secures = (keys: KeyRing | undefined): keys is KeyRing => keys?.isOffered === false;

function serverOf(keys: KeyRing | undefined, answer: RequestListener): Server {
  if (!secures(keys)) return createServer(answer);
  let { secure } = keys;
  const options = { ...secure, requestCert: true, rejectUnauthorized: false };
  const server = createSecuredServer(options, answer);
  server.on('secureConnection', (socket) => whileBelieved(socket, keys));
  return server.prependListener('connection', () => {
    if (keys.secure !== secure) server.setSecureContext((secure = keys.secure));
  });
}

function isStranger(keys: KeyRing | undefined, { socket }: IncomingMessage): boolean {
  if (!secures(keys)) return false;
  const secured = socket as TLSSocket;
  return !secured.authorized || peerIdentity(secured)?.region !== keys.identity.region;
}

const refusal = (status: 400 | 413 | 415, error: string): Page => ({
  ...jsonPage({ error }),
  status,
});

async function taken(request: IncomingMessage, taker: Taker): Promise<Page> {
  // Prevents cross-site request forgery: a page from another origin cannot make a browser send this
  // content type.
  if (request.headers['content-type'] !== 'application/json') return refusal(415, 'JSON only');
  if (!(Number(request.headers['content-length']) <= postedBytesMax))
    return refusal(413, `Content-Length must be given and at most ${postedBytesMax} bytes`);
  try {
    taker.take(await json(request));
    return jsonPage({});
  } catch (error) {
    return refusal(400, (error as Error).message);
  }
}

export function startHttpServer(
  { host, port }: Address,
  pages: Readonly<Record<string, PageMaker | Taker>>,
  keys?: KeyRing,
): Promise<HttpServer> {
  const server = serverOf(keys, (request, response) => {
    const path = (request.url ?? '/').split('?')[0] ?? '/';
    const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
    const end = (status: number, { type, body, tag, policy }: Page): void => {
      const tagged = tag === undefined ? {} : { etag: tag };
      const held = policy === undefined ? {} : { 'content-security-policy': policy };
      const head = { 'content-type': type, 'cache-control': 'no-store', ...tagged, ...held };
      response.writeHead(status, head).end(body);
    };
    const method = typeof page === 'object' ? 'POST' : 'GET';
    if (request.method !== method) return end(405, jsonPage({ error: `${method} only` }));
    if (page === undefined) return end(404, jsonPage({ error: 'no such page' }));
    if (!openPages.has(path) && isStranger(keys, request)) return end(403, jsonPage(strangerPage));
    Promise.resolve()
      .then(() =>
        typeof page === 'object'
          ? taken(request, page)
          : page(request.headers['if-none-match'] ?? ''),
      )
      .then(
        (made) => {
          if ('known' in made) response.writeHead(304, { etag: made.known }).end();
          else end(made.status ?? 200, made);
        },
        (error: unknown) => end(503, jsonPage({ error: String(error) })),
      );
  });
  server.requestTimeout = requestMs;
  server.headersTimeout = requestMs;
  return new Promise((done, failed) => {
    server.once('error', failed);
    server.listen(port, host, () => {
      const close = (): Promise<void> =>
        new Promise((closed) => {
          server.close(() => closed());
          server.closeAllConnections();
        });
      done({ close });
    });
  });
}
