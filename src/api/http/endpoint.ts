/**
 * The HTTP server of the DynamoDB API.
 *
 * Invariant: a request that is too large, too slow, not signed or from another website never
 * reaches an operation.
 */
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { SecureContextOptions } from 'node:tls';
import { keysHealth } from '../../services/region/certificateHealth.ts';
import type { KeyRing } from '../../platform/keys.ts';
import { nothingElse, refusalOf } from '../../services/region/foreignRequests.ts';
import type { Allowed } from '../../services/region/foreignRequests.ts';
import { program } from '../../services/region/formats.ts';
import { reportTarget } from '../../services/availability/report.ts';
import type { Client } from '../../services/requests/client.ts';
import { regionsPath } from '../../services/global/regionWire.ts';
import type { HttpRegions } from '../../services/global/httpRegions.ts';
import { realClock, sleep } from '../../platform/clock.ts';
import { parseOperationName } from '../dispatch.ts';
import { apiErrorOf } from '../apiErrorOf.ts';
import { parseBody } from '../input/body.ts';
import { isCostlyToParse, screenBody } from '../input/screenBody.ts';
import { BodyReader, smallBytesMax } from './bodyReader.ts';
import { EndpointMetrics } from './endpointMetrics.ts';
import {
  ApiError,
  foreignRequest,
  unavailable,
  unknownClient,
  unknownOperation,
} from '../errors.ts';
import type { Json } from '../errors.ts';
import { handleRegionCall } from '../global/callHandlers.ts';
import {
  setCorsHeaders,
  sendCorsPreflight,
  sendHealthy,
  sendJson,
  sendMetrics,
  sendUnknownOperation,
} from './response.ts';
import { parseTarget } from './requestTarget.ts';
import { regionSignedFor, SignatureVerifier } from './signature.ts';
import type { Secrets, SignedRequest, Signer } from './signature.ts';
import { TableService } from '../tableService.ts';
import { PendingResponses } from './pendingResponses.ts';
import type { TableServiceOptions } from '../tableService.ts';

/** The role name of an endpoint among a region's processes. */
export const endpointRole = 'endpoint';

/** Limits on the resources that one client can take from the others. */
const defaultLimits = {
  connectionsMax: 4_096,
  /** The total size of large request bodies. */
  bodiesBytesMax: 256 << 20,
  /** The total size of large responses that have not been sent yet. */
  responsesBytesMax: 256 << 20,
  /** A large body that takes longer than this to arrive may be dropped when memory is short. */
  bodyGracePeriodMs: 1_000,
  /**
   * The same grace period for a response. A client with many concurrent requests needs seconds to
   * read them all.
   */
  responseGracePeriodMs: 15_000,
  headersMs: 10_000,
  requestMs: 60_000,
  /** A connection that makes no progress in sending a response for this long is closed. */
  stallTimeoutMs: 60_000,
  /** Longer than clients keep idle connections open. */
  idleMs: 75_000,
  /** How long requests in progress may continue during shutdown. */
  drainMs: 2_000,
};

export interface EndpointOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** Default: only the pages and names of this machine. */
  readonly allowed?: Allowed;
  /** The client of the region's storage nodes. The caller must close it. */
  readonly client: Client;
  /** The number of shared replication groups in the region's config. */
  readonly groups: number;
  /**
   * If set, each new table gets dedicated replication groups. This and the following options are
   * passed on: see `TableServiceOptions`.
   */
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
  readonly onAuthFailure?: ((error: unknown) => void) | undefined;
  /**
   * The keys with which `client` authenticates to storage nodes. /health reports when they need
   * attention.
   */
  readonly regionKeys?: KeyRing | undefined;
  /** If set, the endpoint serves HTTPS. It is reread for each connection. */
  readonly certificate?: { readonly current: SecureContextOptions };
  readonly warn: TableServiceOptions['warn'];
  readonly limits?: Partial<typeof defaultLimits>;
}

export interface Endpoint {
  close(): Promise<void>;
}

/** How often shutdown checks whether the requests in progress have finished. */
const drainPollMs = 10;

/** DynamoDB serves the first two paths. The third is the one that other triad processes serve. */
const probePaths = ['/', '/ping', '/ready'];

const apiContentTypes = ['application/x-amz-json-1.0', 'application/json'];

const isApiContentType = (type: string | undefined): boolean =>
  apiContentTypes.includes(type?.split(';')[0]!.trim() ?? '');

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
  readonly #options: EndpointOptions;
  readonly #signatures: SignatureVerifier | undefined;
  readonly #bodyReader: BodyReader;
  readonly #metrics: EndpointMetrics;
  readonly pendingResponses: PendingResponses;
  readonly service: TableService;
  #activeRequests = 0;
  #isDraining = false;

  constructor(options: EndpointOptions) {
    this.#options = options;
    this.#signatures = options.secrets && new SignatureVerifier(options.secrets);
    const { bodiesBytesMax: bytesMax, bodyGracePeriodMs: gracePeriodMs } = {
      ...defaultLimits,
      ...options.limits,
    };
    this.#bodyReader = new BodyReader({ bytesMax, gracePeriodMs, nowMs: () => realClock.nowMs() });
    const { responsesBytesMax, stallTimeoutMs, responseGracePeriodMs } = {
      ...defaultLimits,
      ...options.limits,
    };
    this.pendingResponses = new PendingResponses({
      clock: realClock,
      bytesMax: responsesBytesMax,
      stallTimeoutMs,
      gracePeriodMs: responseGracePeriodMs,
    });
    this.service = new TableService({
      ...options,
      clock: realClock,
      host: `${options.host}:${options.port}`,
    });
    this.#metrics = new EndpointMetrics(this.service.context, options.regionKeys);
  }

  #authenticate({ headers, body, path }: Omit<SignedRequest, 'nowMs'>): Signer | undefined {
    try {
      return this.#signatures?.check({ path, headers, body, nowMs: this.#options.nowMs() });
    } catch (thrown) {
      this.#options.onAuthFailure?.(thrown);
      return this.#reject(headers, thrown);
    }
  }

  #reject(headers: SignedRequest['headers'], thrown: unknown): never {
    this.#recordRejection(headers, thrown);
    throw thrown;
  }

  #recordRejection(headers: SignedRequest['headers'], thrown: unknown): void {
    this.service.availability?.recordRejection(
      parseOperationName(headers['x-amz-target']) ?? '',
      thrown,
    );
  }

  #handleBody(request: Omit<SignedRequest, 'nowMs'>): Promise<Json> {
    const { headers, body } = request;
    const isCompressed = isGzipped(headers);
    // AWS reports malformed JSON before a bad signature, so small bodies are parsed first. Large
    // and compressed bodies are costly to parse, so they are authenticated first.
    const verifiedSigner =
      isCompressed || body.length > smallBytesMax ? this.#authenticate(request) : undefined;
    if (!isCompressed) return this.#dispatch(request, body, verifiedSigner);
    return this.#bodyReader.withGzippedBody(body, (content) =>
      this.#dispatch(request, content, verifiedSigner),
    );
  }

  /** `verifiedSigner` is the signer, if the signature has already been checked. */
  async #dispatch(
    request: Omit<SignedRequest, 'nowMs'>,
    content: Buffer,
    verifiedSigner: Signer | undefined,
  ): Promise<Json> {
    const target = request.headers['x-amz-target'];
    const operation = parseOperationName(target);
    if (isCostlyToParse(content)) {
      if (operation === undefined && target !== reportTarget) throw unknownOperation();
      screenBody(operation ?? reportTarget, content);
    }
    const json = parseBody(content.toString());
    const { availability } = this.service;
    if (target === reportTarget && availability)
      return availability.forwardClientReport(
        json,
        (verifiedSigner ?? this.#authenticate(request))?.rights,
      );
    if (operation === undefined) throw unknownOperation();
    const isSecure = this.#options.certificate !== undefined;
    const region = regionSignedFor(request);
    const signer = verifiedSigner ?? this.#authenticate(request);
    if (this.#isDraining) this.#reject(request.headers, unavailable());
    this.#activeRequests += 1;
    try {
      const caller = { keyId: signer?.keyId, rights: signer?.rights, region, isSecure };
      return await this.service.handleRequest(operation, json, caller);
    } finally {
      this.#activeRequests -= 1;
    }
  }

  /**
   * Stops accepting requests and waits for those in progress, because an interrupted transaction
   * keeps its items locked for seconds.
   */
  async drain(timeoutMs: number): Promise<void> {
    this.#isDraining = true;
    const deadlineMs = realClock.nowMs() + timeoutMs;
    while (
      (this.#activeRequests > 0 || this.pendingResponses.hasLarge) &&
      realClock.nowMs() < deadlineMs
    )
      await sleep(realClock, drainPollMs);
  }

  #handleApiRequest(request: IncomingMessage): Promise<Json> {
    const [headers, path] = [headersOf(request), request.url ?? '/'];
    let isBodyReceived = false;
    const result = this.#bodyReader.withBody(request, (body) => {
      isBodyReceived = true;
      return this.#handleBody({ headers, path, body });
    });
    result.catch((thrown: unknown) => {
      // Any other error means that the client disconnected.
      if (!isBodyReceived && thrown instanceof ApiError) this.#recordRejection(headers, thrown);
    });
    return result;
  }

  #handleRegionRequest(request: IncomingMessage): Promise<Json> {
    return this.#bodyReader.withBody(request, async (body) => {
      if (this.#options.regions?.isSigned(request.headers, body) !== true) throw unknownClient();
      return handleRegionCall(this.service.context, body.toString());
    });
  }

  #sendHealth(response: ServerResponse): void {
    const { feed, nowMs, regions, transactions } = this.service.context;
    const { coordinator, sweep: sweeper } = transactions;
    const health = {
      node: endpointRole,
      ...keysHealth(this.#options.regionKeys),
      indexLagMs: feed.lagMs(nowMs()),
      replicas: [...regions.links.values()].map((link) => link.healthStatus(nowMs())),
      transactions: { ...coordinator.counts, recovered: sweeper.recovered },
      program,
    };
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(`${JSON.stringify(health)}\n`);
  }

  #send(response: ServerResponse, status: number, json: Json): void {
    // A pipelined response has no socket until the earlier ones finish, so use the request's.
    const onSent = this.pendingResponses.track(
      response.req.socket,
      sendJson(response, status, json),
    );
    if (onSent !== undefined) response.once('finish', onSent);
  }

  #handleGet(request: IncomingMessage, response: ServerResponse): void {
    const { path } = parseTarget(request.url ?? '/');
    if (path === '/health') return this.#sendHealth(response);
    if (path === '/metrics')
      return void this.#metrics.text().then(
        (text) => sendMetrics(response, text),
        (thrown: unknown) => this.#sendError(response, apiErrorOf(thrown, this.#options.warn)),
      );
    setCorsHeaders(request, response);
    if (probePaths.includes(path)) sendHealthy(response, this.service.context.host);
    else sendUnknownOperation(response);
  }

  #sendError(response: ServerResponse, { status, body, closesConnection }: ApiError): void {
    if (closesConnection || !response.req.complete) response.shouldKeepAlive = false;
    this.#send(response, status, body);
  }

  handleRequest(request: IncomingMessage, response: ServerResponse): void {
    const { host, allowed = nothingElse } = this.#options;
    const refusal = refusalOf(request, host, allowed);
    if (refusal !== undefined) return this.#sendError(response, foreignRequest(refusal));
    if (request.method === 'GET') return this.#handleGet(request, response);
    setCorsHeaders(request, response);
    if (request.method === 'OPTIONS') return sendCorsPreflight(request, response);
    const isPost = request.method === 'POST';
    const isRegionCall =
      request.url === regionsPath && request.headers['content-type'] === undefined;
    if (!isPost || !(isRegionCall || isApiContentType(request.headers['content-type'])))
      return sendUnknownOperation(response);
    const startedMs = realClock.nowMs();
    const recordMetrics = (result: string): void => {
      if (isRegionCall) return;
      const operation = parseOperationName(request.headers['x-amz-target']) ?? 'other';
      this.#metrics.count(operation, result, realClock.nowMs() - startedMs);
    };
    (isRegionCall ? this.#handleRegionRequest(request) : this.#handleApiRequest(request)).then(
      (json) => {
        this.#send(response, 200, json);
        recordMetrics('ok');
      },
      (thrown: unknown) => {
        // A client that has disconnected gets no response.
        if (request.destroyed && !request.complete && response.destroyed) return;
        const error = apiErrorOf(thrown, this.#options.warn);
        this.#sendError(response, error);
        recordMetrics(error.code);
      },
    );
  }
}

function createHttpServer(
  { certificate, limits }: EndpointOptions,
  listener: RequestListener,
): Server {
  const { headersMs } = { ...defaultLimits, ...limits };
  // How often Node checks connections for timeouts.
  const serverOptions = { connectionsCheckingInterval: Math.ceil(headersMs / 2) };
  if (certificate === undefined) return createServer(serverOptions, listener);
  let tlsOptions = certificate.current;
  const server = createSecureServer(
    { ...tlsOptions, ...serverOptions, handshakeTimeout: headersMs },
    listener,
  );
  // Runs before the server's own listener, which starts the TLS handshake.
  server.prependListener('connection', () => {
    const { current } = certificate;
    if (current !== tlsOptions) server.setSecureContext((tlsOptions = current));
  });
  return server;
}

/** Rejects if the port is in use. */
export async function startEndpoint(
  options: EndpointOptions,
): Promise<Endpoint & { readonly port: number }> {
  const server = createHttpServer(options, (request, response) =>
    handler.handleRequest(request, response),
  );
  const limits = { ...defaultLimits, ...options.limits };
  server.maxConnections = limits.connectionsMax;
  server.headersTimeout = limits.headersMs;
  server.requestTimeout = limits.requestMs;
  server.keepAliveTimeout = limits.idleMs;
  await new Promise<void>((resolve, reject) =>
    server.once('error', reject).listen(options.port, options.host, resolve),
  );
  const { port } = server.address() as AddressInfo;
  const handler = new RequestHandler({ ...options, port });
  const isPlainHttp = options.certificate === undefined;
  server.on(isPlainHttp ? 'connection' : 'secureConnection', (socket: Socket) =>
    handler.pendingResponses.watch(socket),
  );
  const close = async (): Promise<void> => {
    const closed = new Promise((resolve) => server.close(resolve));
    await handler.drain(limits.drainMs);
    server.closeAllConnections();
    handler.pendingResponses.close();
    await closed;
    await handler.service.close();
  };
  handler.pendingResponses.start();
  handler.service.start();
  return { port, close };
}
