/**
 * An HTTP client for the JSON pages that other processes serve on their admin ports.
 *
 * Invariant: A request fails if it times out or if the response exceeds the size limit.
 */
import { Agent, request } from 'node:http';
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import type { KeyRing } from '../../platform/keys.ts';
import { regionIdentityCheck } from '../../platform/mutualTls.ts';
import type { Address } from '../../platform/wire.ts';

const defaultTimeoutMs = 2_000;
const pageBytesMax = 64 << 20;

/** Keep-alive agents for HTTP and HTTPS, which reuse connections between requests. */
export interface Agents {
  readonly httpAgent: Agent;
  readonly httpsAgent: HttpsAgent;
  destroy(): void;
}

export function createKeepAliveAgents(): Agents {
  const [httpAgent, httpsAgent] = [
    new Agent({ keepAlive: true }),
    new HttpsAgent({ keepAlive: true }),
  ];
  const destroy = (): void => [httpAgent, httpsAgent].forEach((agent) => agent.destroy());
  return { httpAgent, httpsAgent, destroy };
}

export interface FetchOptions {
  readonly agents?: Agents;
  /** The caller's mTLS keys, if its region uses mTLS. */
  readonly keys?: KeyRing | undefined;
  /**
   * Use HTTPS with the system's trusted CAs, as a DynamoDB API endpoint requires. Ignored if `keys`
   * is set.
   */
  readonly isHttps?: boolean;
  readonly timeoutMs?: number;
  /** An ETag cache, keyed by address and path, which avoids transferring unchanged pages. */
  readonly cache?: Map<string, CachedPage>;
  /** If set, this JSON is sent in a POST request. */
  readonly body?: string;
}

interface CachedPage {
  readonly etag: string;
  readonly page: unknown;
}

/** Fetches and parses one JSON page. Rejects on a timeout, an error status or invalid JSON. */
export async function fetchPage(
  address: Address,
  path: string,
  options: FetchOptions = {},
): Promise<unknown> {
  return withTransport(options, (sendRequest) => requestJson(address, path, options, sendRequest));
}

/**
 * Reads a process's wall clock, to the second, from the Date header that every HTTP response has.
 */
export function fetchServerTime(
  { host, port }: Address,
  options: Pick<FetchOptions, 'keys'>,
): Promise<number> {
  const run = (sendRequest: SendRequest): Promise<number> =>
    new Promise((resolve, reject) => {
      const clientRequest = sendRequest(
        { host, port, path: '/health', timeout: defaultTimeoutMs },
        (response) => {
          const dateMs = Date.parse(response.headers.date ?? '');
          response.on('error', reject).resume();
          if (Number.isNaN(dateMs)) reject(new Error('the response has no Date header'));
          else resolve(dateMs);
        },
      );
      clientRequest.on('timeout', () =>
        clientRequest.destroy(new Error(`no answer in ${defaultTimeoutMs} ms`)),
      );
      clientRequest.on('error', reject).end();
    });
  return withTransport(options, run);
}

/**
 * Calls `run` with a function that sends requests with or without TLS, depending on the options. If
 * mTLS is optional and the TLS attempt fails, calls `run` again with plain HTTP.
 */
function withTransport<T>(
  fetchOptions: FetchOptions,
  run: (sendRequest: SendRequest) => Promise<T>,
): Promise<T> {
  const { keys, agents } = fetchOptions;
  const runPlain = (): Promise<T> =>
    run((requestOptions, onResponse) =>
      request({ ...requestOptions, agent: agents?.httpAgent }, onResponse),
    );
  if (keys === undefined) return fetchOptions.isHttps === true ? run(httpsRequest) : runPlain();
  const { secure: tlsOptions, isOptional: isTlsOptional } = keys;
  const tlsResult = run((requestOptions, onResponse) =>
    httpsRequest(
      {
        ...requestOptions,
        ...tlsOptions,
        agent: agents?.httpsAgent,
        checkServerIdentity: regionIdentityCheck(keys),
      },
      onResponse,
    ),
  );
  return isTlsOptional ? tlsResult.catch(runPlain) : tlsResult;
}

/** Whether a fetch failed because it used TLS with a server that answers in plain HTTP. */
export const isPlainHttpError = ({ code, message }: NodeJS.ErrnoException): boolean =>
  code === 'EPROTO' && /wrong version number|packet length too long/.test(message);

/** Posts a value as JSON. The server may receive it twice. */
export async function postPage(
  address: Address,
  path: string,
  value: object,
  options: Pick<FetchOptions, 'agents' | 'keys' | 'timeoutMs'> = {},
): Promise<void> {
  await fetchPage(address, path, { ...options, body: JSON.stringify(value) });
}

type SendRequest = (
  options: RequestOptions,
  onResponse: (response: IncomingMessage) => void,
) => ClientRequest;

function requestJson(
  { host, port }: Address,
  path: string,
  { timeoutMs: timeout = defaultTimeoutMs, cache, body }: FetchOptions,
  sendRequest: SendRequest,
): Promise<unknown> {
  const cacheKey = `${host} ${port} ${path}`;
  const cached = cache?.get(cacheKey);
  const headers = cached === undefined ? {} : { 'if-none-match': cached.etag };
  const postOptions = body !== undefined && {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
  };
  return new Promise((resolve, reject) => {
    const clientRequest = sendRequest(
      { host, port, path, timeout, headers, ...postOptions },
      (response) => {
        const chunks: Buffer[] = [];
        let size = 0;
        response.on('data', (chunk: Buffer) => {
          size += chunk.length;
          if (size > pageBytesMax) clientRequest.destroy(new Error(`${path}: too large`));
          chunks.push(chunk);
        });
        response.on('error', reject);
        response.on('end', () => {
          try {
            const { statusCode = 0, headers: responseHeaders } = response;
            if (statusCode === 304 && cached !== undefined) return resolve(cached.page);
            if (statusCode !== 200) throw new Error(`status ${statusCode}`);
            const page: unknown = JSON.parse(Buffer.concat(chunks).toString('utf8'));
            if (responseHeaders.etag !== undefined)
              cache?.set(cacheKey, { etag: responseHeaders.etag, page });
            resolve(page);
          } catch (error) {
            reject(error);
          }
        });
      },
    );
    clientRequest.on('timeout', () =>
      clientRequest.destroy(new Error(`no answer in ${timeout} ms`)),
    );
    clientRequest.on('error', reject);
    clientRequest.end(body);
  });
}
