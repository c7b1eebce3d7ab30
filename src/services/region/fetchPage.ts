/**
 * The pages of other processes, as their side doors show them. What must hold: a page comes in time and
 * is no larger than it may be, or it is an error.
 */
import { Agent, request } from 'node:http';
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { Agent as SecuredAgent, request as requestSecurely } from 'node:https';
import type { KeyRing } from '../../world/keys.ts';
import { ofRegion } from '../../world/secured.ts';
import type { Address } from '../../world/wire.ts';

const askMs = 2_000;
const pageBytesMax = 64 << 20;

/** Connections that are kept for the next page. */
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
  /** Without keys: it speaks HTTPS, by a certificate that the system believes, as an endpoint does. */
  readonly isHttps?: boolean;
  readonly timeoutMs?: number;
  /** By address and path: pages that need not be sent again as long as they are as they were. */
  readonly kept?: Map<string, KeptPage>;
  /** JSON that is posted. */
  readonly body?: string;
}

interface KeptPage {
  readonly tag: string;
  readonly page: unknown;
}

/** One JSON page of a process, in time; whatever else comes is an error. */
export async function fetchPage(
  address: Address,
  path: string,
  o: FetchOptions = {},
): Promise<unknown> {
  return asSpoken(o, (ask) => fetched(address, path, o, ask));
}

/** What the wall clock of a process says, in whole seconds: every answer of HTTP has it, whatever its status. */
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

/** With TLS or without, as the keys have it. */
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

/** Of what fetching a page has thrown: TLS was spoken to a process that answers without. */
export const isPlain = ({ code, message }: NodeJS.ErrnoException): boolean =>
  code === 'EPROTO' && /wrong version number|packet length too long/.test(message);

/** Gives a value to a process, which may get it twice. */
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
