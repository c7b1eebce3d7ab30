/**
 * An HTTP client for the JSON pages that other processes serve on their admin ports.
 *
 * Invariant: A request fails if it times out or if the response exceeds the size limit.
 */
import { Agent, request } from 'node:http';
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { Agent as SecuredAgent, request as requestSecurely } from 'node:https';
import type { KeyRing } from '../../world/keys.ts';
import { ofRegion } from '../../world/secured.ts';
import type { Address } from '../../world/wire.ts';

const askMs = 2_000;
const pageBytesMax = 64 << 20;

/** Keep-alive agents, which reuse connections between requests. */
export interface Agents {
  readonly plain: Agent;
  readonly secured: SecuredAgent;
  destroy(): void;
}

export function keptAgents(): Agents {
  const [plain, secured] = [new Agent({ keepAlive: true }), new SecuredAgent({ keepAlive: true })];
  const destroy = (): void => [plain, secured].forEach((agent) => agent.destroy());
  return { plain, secured, destroy };
}

export interface FetchOptions {
  readonly agents?: Agents;
  readonly keys?: KeyRing | undefined;
  /** If there are no `keys`, use HTTPS with the system's trusted CAs, as an endpoint requires. */
  readonly isHttps?: boolean;
  readonly timeoutMs?: number;
  /** An ETag cache, keyed by address and path, which avoids transferring unchanged pages. */
  readonly kept?: Map<string, KeptPage>;
  /** If set, this JSON is sent in a POST request. */
  readonly body?: string;
}

interface KeptPage {
  readonly tag: string;
  readonly page: unknown;
}

/** Fetches and parses one JSON page. Rejects on a timeout, an error status or invalid JSON. */
export async function fetchPage(
  address: Address,
  path: string,
  o: FetchOptions = {},
): Promise<unknown> {
  return asSpoken(o, (ask) => fetched(address, path, o, ask));
}

/**
 * Reads a process's wall clock, to the second, from the Date header that every HTTP response has.
 */
export function dateAt({ host, port }: Address, o: Pick<FetchOptions, 'keys'>): Promise<number> {
  const asking = (ask: Ask): Promise<number> =>
    new Promise((done, failed) => {
      const asked = ask({ host, port, path: '/health', timeout: askMs }, (response) => {
        const dateMs = Date.parse(response.headers.date ?? '');
        response.on('error', failed).resume();
        if (Number.isNaN(dateMs)) failed(new Error('the response has no Date header'));
        else done(dateMs);
      });
      asked.on('timeout', () => asked.destroy(new Error(`no answer in ${askMs} ms`)));
      asked.on('error', failed).end();
    });
  return asSpoken(o, asking);
}

/**
 * Sends a request with or without TLS, depending on the keys. If mTLS is optional, falls back to
 * plain HTTP.
 */
function asSpoken<T>(o: FetchOptions, asking: (ask: Ask) => Promise<T>): Promise<T> {
  const { keys, agents } = o;
  const plainly = (): Promise<T> =>
    asking((options, taken) => request({ ...options, agent: agents?.plain }, taken));
  if (keys === undefined) return o.isHttps === true ? asking(requestSecurely) : plainly();
  const { secure, isOffered } = keys;
  const securely = asking((options, taken) =>
    requestSecurely(
      { ...options, ...secure, agent: agents?.secured, checkServerIdentity: ofRegion(keys) },
      taken,
    ),
  );
  return isOffered ? securely.catch(plainly) : securely;
}

/** Whether a fetch failed because it used TLS with a server that answers in plain HTTP. */
export const isPlain = ({ code, message }: NodeJS.ErrnoException): boolean =>
  code === 'EPROTO' && /wrong version number|packet length too long/.test(message);

/** Posts a value as JSON. The server may receive it twice. */
export async function postPage(
  address: Address,
  path: string,
  value: object,
  o: Pick<FetchOptions, 'agents' | 'keys' | 'timeoutMs'> = {},
): Promise<void> {
  await fetchPage(address, path, { ...o, body: JSON.stringify(value) });
}

type Ask = (options: RequestOptions, taken: (response: IncomingMessage) => void) => ClientRequest;

function fetched(
  { host, port }: Address,
  path: string,
  { timeoutMs: timeout = askMs, kept, body }: FetchOptions,
  ask: Ask,
): Promise<unknown> {
  const about = `${host} ${port} ${path}`;
  const known = kept?.get(about);
  const headers = known === undefined ? {} : { 'if-none-match': known.tag };
  const posted = body !== undefined && {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
  };
  return new Promise((done, failed) => {
    const asked = ask({ host, port, path, timeout, headers, ...posted }, (response) => {
      const chunks: Buffer[] = [];
      let size = 0;
      response.on('data', (chunk: Buffer) => {
        size += chunk.length;
        if (size > pageBytesMax) asked.destroy(new Error(`${path}: too large`));
        chunks.push(chunk);
      });
      response.on('error', failed);
      response.on('end', () => {
        try {
          const { statusCode = 0, headers: told } = response;
          if (statusCode === 304 && known !== undefined) return done(known.page);
          if (statusCode !== 200) throw new Error(`status ${statusCode}`);
          const page: unknown = JSON.parse(Buffer.concat(chunks).toString('utf8'));
          if (told.etag !== undefined) kept?.set(about, { tag: told.etag, page });
          done(page);
        } catch (error) {
          failed(error);
        }
      });
    });
    asked.on('timeout', () => asked.destroy(new Error(`no answer in ${timeout} ms`)));
    asked.on('error', failed);
    asked.end(body);
  });
}
