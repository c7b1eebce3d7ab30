/**
 * The HTTP server of the DynamoDB API.
 *
 * Invariant: a request that is too large, too slow or not signed never reaches an operation.
 */
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { SecureContextOptions } from 'node:tls';
import { keysHealth } from '../../services/region/certificates.ts';
import type { KeyRing } from '../../world/keys.ts';
import { program } from '../../services/region/formats.ts';
import { reportTarget } from '../../services/availability/report.ts';
import type { Client } from '../../services/requests/client.ts';
import { regionsPath } from '../../services/global/regionWire.ts';
import type { HttpRegions } from '../../services/global/httpRegions.ts';
import { realClock, sleep } from '../../world/clock.ts';
import { operationIn } from '../answer.ts';
import { apiErrorOf } from '../apiErrorOf.ts';
import { parseBody } from '../input/body.ts';
import { isCostlyToParse, screenBody } from '../input/screenBody.ts';
import { Bodies, smallBytesMax } from './bodies.ts';
import { EndpointMetrics } from './endpointMetrics.ts';
import { ApiError, unavailable, unknownClient, unknownOperation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { replyTo } from '../global/answers.ts';
import {
  exposeTo,
  sendAllowed,
  sendHealthy,
  sendJson,
  sendMetrics,
  sendUnknown,
} from './response.ts';
import { parseTarget } from './requestTarget.ts';
import { regionSignedFor, Signatures } from './signature.ts';
import type { Secrets, SignedRequest, Signer } from './signature.ts';
import { TableService } from '../tableService.ts';
import { UnreadAnswers } from './unreadAnswers.ts';
import type { TableServiceOptions } from '../tableService.ts';

/** The role name of an endpoint among a region's processes. */
export const endpointRole = 'endpoint';

/** Limits on the resources that one client can take from the others. */
const usual = {
  connectionsMax: 4_096,
  /** The total size of large request bodies. */
  bodiesBytesMax: 256 << 20,
  /** The total size of large responses that have not been sent yet. */
  answersBytesMax: 256 << 20,
  /** A large body that takes longer than this to arrive may be dropped when memory is short. */
  bodyMs: 1_000,
  /**
   * The same grace period for a response. A client with many concurrent requests needs seconds to
   * read them all.
   */
  unreadMs: 15_000,
  headersMs: 10_000,
  requestMs: 60_000,
  /** A connection that makes no progress in sending a response for this long is closed. */
  answerMs: 60_000,
  /** Longer than clients keep idle connections open. */
  idleMs: 75_000,
  /** How long requests in progress may continue during shutdown. */
  drainMs: 2_000,
};

export interface EndpointOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** The client of the region's storage nodes. The caller must close it. */
  readonly client: Client;
  readonly groups: number;
  /** See `TableServiceOptions` for the options that are passed on to it. */
  readonly ownGroups?: TableServiceOptions['ownGroups'];
  readonly archive?: TableServiceOptions['archive'];
  readonly kinesis?: TableServiceOptions['kinesis'];
  readonly router?: TableServiceOptions['router'];
  readonly admission?: TableServiceOptions['admission'];
  readonly report?: TableServiceOptions['report'];
  /** The transport to other regions, for global tables. The caller must close it. */
  readonly regions?: HttpRegions | undefined;
  readonly acceptsSse?: TableServiceOptions['acceptsSse'];
  readonly testMode?: TableServiceOptions['testMode'];
  /** Reads the wall clock. */
  readonly nowMs: () => number;
  readonly regionMs?: TableServiceOptions['regionMs'];
  /** Secret keys by access key id. If undefined, requests are not authenticated. */
  readonly secrets?: Secrets;
  /** Called with the error of each request that fails authentication. */
  readonly authFailed?: ((error: unknown) => void) | undefined;
  /** The keys that `client` uses. /health reports when they need attention. */
  readonly regionKeys?: KeyRing | undefined;
  /** If set, the endpoint serves HTTPS. It is reread for each connection. */
  readonly certificate?: { readonly current: SecureContextOptions };
  readonly warn: TableServiceOptions['warn'];
  readonly limits?: Partial<typeof usual>;
}

export interface Endpoint {
  close(): Promise<void>;
}

/** How often shutdown checks whether the requests in progress have finished. */
const drainedMs = 10;

/** DynamoDB serves the first two paths. The third is the one that other triad processes serve. */
const probePaths = ['/', '/ping', '/ready'];

const types = ['application/x-amz-json-1.0', 'application/json'];

const isApiContentType = (type: string | undefined): boolean =>
  types.includes(type?.split(';')[0]!.trim() ?? '');

const isGzipped = ({ 'content-encoding': encoding }: SignedRequest['headers']): boolean =>
  encoding !== undefined && /^(?:x-)?gzip$/i.test(String(encoding));

/** Node joins repeated headers with ", " or drops them, but a signature covers each value. */
function headersOf(request: IncomingMessage): SignedRequest['headers'] {
  const hasRepeats = request.rawHeaders.length > 2 * Object.keys(request.headers).length;
  if (!hasRepeats) return request.headers;
  const entries = Object.entries(request.headersDistinct);
  return Object.fromEntries(entries.map(([name, values]) => [name, values?.join(',')]));
}

class RequestHandler {
  readonly #o: EndpointOptions;
  readonly #signatures: Signatures | undefined;
  readonly #bodies: Bodies;
  readonly #metrics: EndpointMetrics;
  readonly unread: UnreadAnswers;
  readonly service: TableService;
  #answering = 0;
  #isEnding = false;

  constructor(o: EndpointOptions) {
    this.#o = o;
    this.#signatures = o.secrets && new Signatures(o.secrets);
    const { bodiesBytesMax: bytesMax, bodyMs: patienceMs } = { ...usual, ...o.limits };
    this.#bodies = new Bodies({ bytesMax, patienceMs, nowMs: () => realClock.nowMs() });
    const { answersBytesMax, answerMs, unreadMs } = { ...usual, ...o.limits };
    this.unread = new UnreadAnswers({
      clock: realClock,
      bytesMax: answersBytesMax,
      answerMs,
      patienceMs: unreadMs,
    });
    this.service = new TableService({ ...o, clock: realClock, host: `${o.host}:${o.port}` });
    this.#metrics = new EndpointMetrics(this.service.context, o.regionKeys);
  }

  #signerOf({ headers, body, path }: Omit<SignedRequest, 'nowMs'>): Signer | undefined {
    try {
      return this.#signatures?.check({ path, headers, body, nowMs: this.#o.nowMs() });
    } catch (thrown) {
      this.#o.authFailed?.(thrown);
      return this.#refuse(headers, thrown);
    }
  }

  #refuse(headers: SignedRequest['headers'], thrown: unknown): never {
    this.#turnedAway(headers, thrown);
    throw thrown;
  }

  #turnedAway(headers: SignedRequest['headers'], thrown: unknown): void {
    this.service.served?.turnedAway(operationIn(headers['x-amz-target']) ?? '', thrown);
  }

  #answer(request: Omit<SignedRequest, 'nowMs'>): Promise<Json> {
    const { headers, body } = request;
    const isCompressed = isGzipped(headers);
    // AWS reports malformed JSON first, but an unauthenticated body is not worth much work.
    const early = isCompressed || body.length > smallBytesMax ? this.#signerOf(request) : undefined;
    if (!isCompressed) return this.#dispatch(request, body, early);
    return this.#bodies.takeGzipped(body, (content) => this.#dispatch(request, content, early));
  }

  /** `early` is the signer, if the signature has already been checked. */
  async #dispatch(
    request: Omit<SignedRequest, 'nowMs'>,
    content: Buffer,
    early: Signer | undefined,
  ): Promise<Json> {
    const target = request.headers['x-amz-target'];
    const operation = operationIn(target);
    if (isCostlyToParse(content)) {
      if (operation === undefined && target !== reportTarget) throw unknownOperation();
      screenBody(operation ?? reportTarget, content);
    }
    const json = parseBody(content.toString());
    const { served } = this.service;
    if (target === reportTarget && served)
      return served.pass(json, (early ?? this.#signerOf(request))?.rights);
    if (operation === undefined) throw unknownOperation();
    const isSecure = this.#o.certificate !== undefined;
    const region = regionSignedFor(request);
    const signer = early ?? this.#signerOf(request);
    if (this.#isEnding) this.#refuse(request.headers, unavailable());
    this.#answering += 1;
    try {
      const caller = { keyId: signer?.keyId, rights: signer?.rights, region, isSecure };
      return await this.service.answer(operation, json, caller);
    } finally {
      this.#answering -= 1;
    }
  }

  /**
   * Stops accepting requests and waits for those in progress, because an interrupted transaction
   * keeps its items locked for seconds.
   */
  async drain(withinMs: number): Promise<void> {
    this.#isEnding = true;
    const untilMs = realClock.nowMs() + withinMs;
    while ((this.#answering > 0 || this.unread.hasLarge) && realClock.nowMs() < untilMs)
      await sleep(realClock, drainedMs);
  }

  #answerTo(request: IncomingMessage): Promise<Json> {
    const [headers, path] = [headersOf(request), request.url ?? '/'];
    let isRead = false;
    const answered = this.#bodies.take(request, (body) => {
      isRead = true;
      return this.#answer({ headers, path, body });
    });
    answered.catch((thrown: unknown) => {
      // Any other error means that the client disconnected.
      if (!isRead && thrown instanceof ApiError) this.#turnedAway(headers, thrown);
    });
    return answered;
  }

  #answerToRegion(request: IncomingMessage): Promise<Json> {
    return this.#bodies.take(request, async (body) => {
      if (this.#o.regions?.isSigned(request.headers, body) !== true) throw unknownClient();
      return replyTo(this.service.context, body.toString());
    });
  }

  #health(response: ServerResponse): void {
    const { feed, nowMs, regions, transactions } = this.service.context;
    const { coordinator, sweep } = transactions;
    const page = {
      node: endpointRole,
      ...keysHealth(this.#o.regionKeys),
      indexLagMs: feed.lagMs(nowMs()),
      replicas: [...regions.links.values()].map((link) => link.page(nowMs())),
      transactions: { ...coordinator.counts, recovered: sweep.recovered },
      program,
    };
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(`${JSON.stringify(page)}\n`);
  }

  #send(response: ServerResponse, status: number, json: Json): void {
    // A pipelined response has no socket until the earlier ones finish, so use the request's.
    const left = this.unread.hold(response.req.socket, sendJson(response, status, json));
    if (left !== undefined) response.once('finish', left);
  }

  #get(request: IncomingMessage, response: ServerResponse): void {
    const { path } = parseTarget(request.url ?? '/');
    if (path === '/health') return this.#health(response);
    if (path === '/metrics')
      return void this.#metrics.text().then(
        (text) => sendMetrics(response, text),
        (thrown: unknown) => this.#sendError(response, apiErrorOf(thrown, this.#o.warn)),
      );
    exposeTo(request, response);
    if (probePaths.includes(path)) sendHealthy(response, this.service.context.host);
    else sendUnknown(response);
  }

  #sendError(response: ServerResponse, { status, body, isLast }: ApiError): void {
    if (isLast || !response.req.complete) response.shouldKeepAlive = false;
    this.#send(response, status, body);
  }

  take(request: IncomingMessage, response: ServerResponse): void {
    if (request.method === 'GET') return this.#get(request, response);
    exposeTo(request, response);
    if (request.method === 'OPTIONS') return sendAllowed(request, response);
    const isPost = request.method === 'POST';
    const isOfRegion = request.url === regionsPath && request.headers['content-type'] === undefined;
    if (!isPost || !(isOfRegion || isApiContentType(request.headers['content-type'])))
      return sendUnknown(response);
    const beganMs = realClock.nowMs();
    const count = (result: string): void => {
      if (isOfRegion) return;
      const operation = operationIn(request.headers['x-amz-target']) ?? 'other';
      this.#metrics.count(operation, result, realClock.nowMs() - beganMs);
    };
    (isOfRegion ? this.#answerToRegion(request) : this.#answerTo(request)).then(
      (json) => {
        this.#send(response, 200, json);
        count('ok');
      },
      (thrown: unknown) => {
        // A client that has disconnected gets no response.
        if (request.destroyed && !request.complete && response.destroyed) return;
        const error = apiErrorOf(thrown, this.#o.warn);
        this.#sendError(response, error);
        count(error.code);
      },
    );
  }
}

function serverFor({ certificate, limits }: EndpointOptions, take: RequestListener): Server {
  const { headersMs } = { ...usual, ...limits };
  // How often Node checks connections for timeouts.
  const looking = { connectionsCheckingInterval: Math.ceil(headersMs / 2) };
  if (certificate === undefined) return createServer(looking, take);
  let secure = certificate.current;
  const server = createSecureServer({ ...secure, ...looking, handshakeTimeout: headersMs }, take);
  // Runs before the server's own listener, which starts the TLS handshake.
  server.prependListener('connection', () => {
    const { current } = certificate;
    if (current !== secure) server.setSecureContext((secure = current));
  });
  return server;
}

/** Rejects if the port is in use. */
export async function startEndpoint(
  o: EndpointOptions,
): Promise<Endpoint & { readonly port: number }> {
  const server = serverFor(o, (request, response) => handler.take(request, response));
  const limits = { ...usual, ...o.limits };
  server.maxConnections = limits.connectionsMax;
  server.headersTimeout = limits.headersMs;
  server.requestTimeout = limits.requestMs;
  server.keepAliveTimeout = limits.idleMs;
  await new Promise<void>((done, failed) =>
    server.once('error', failed).listen(o.port, o.host, done),
  );
  const { port } = server.address() as AddressInfo;
  const handler = new RequestHandler({ ...o, port });
  const isPlain = o.certificate === undefined;
  server.on(isPlain ? 'connection' : 'secureConnection', (socket: Socket) =>
    handler.unread.watch(socket),
  );
  const close = async (): Promise<void> => {
    const closed = new Promise((done) => server.close(done));
    await handler.drain(limits.drainMs);
    server.closeAllConnections();
    handler.unread.close();
    await closed;
    await handler.service.close();
  };
  handler.unread.begin();
  handler.service.begin();
  return { port, close };
}
