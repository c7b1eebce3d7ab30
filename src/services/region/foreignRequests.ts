/**
 * Keeps other websites from using the browser of someone who can reach a triad process.
 *
 * A script at https://other.example can send requests to 127.0.0.1, and they carry its `Origin`. It
 * can also point its own name at that address (DNS rebinding). Its GET requests then have no
 * `Origin`, but their `Host` is that name.
 *
 * Invariant: Every HTTP server of triad asks `refusalOf` before it handles a request.
 */
import type { IncomingMessage } from 'node:http';
import { hostname } from 'node:os';
import { inspect } from 'node:util';
import { BadConfig } from './regionConfig.ts';
import { isLoopback } from './regionKeys.ts';

/** What the user has allowed besides this machine's own pages and names. */
export interface Allowed {
  readonly origins: readonly string[];
  readonly hosts: readonly string[];
}

export const nothingElse: Allowed = { origins: [], hosts: [] };

export interface Refusal {
  readonly header: 'Origin' | 'Host';
  readonly message: string;
}

const ipAddress = /^[\d.]+$|^[\da-f]*:[\da-f:.]+$/;
/** No website can register these names. One of them is `host.docker.internal`. */
const reservedName = /\.(localhost|internal)$/;
/** The names of containers and services, such as `dynamodb` or `triad.test.svc.cluster.local`. */
const serviceName = /^[^.]+$|\.(local|svc)$/;
const machineName = hostname().toLowerCase();

/** Turns `[::1]:8000` into `::1`, and `Localhost.:8000` into `localhost`. */
const nameOf = (authority: string): string =>
  authority.toLowerCase().replace(/^\[|\]?\.?(:\d+)?$/g, '');

function isLoopbackOrigin(origin: string): boolean {
  const name = nameOf(/^https?:\/\/([^/]+)$/.exec(origin)?.[1] ?? '');
  return isLoopback(name) || name.endsWith('.localhost');
}

function isExpectedHost(request: IncomingMessage, listenHost: string, allowed: Allowed): boolean {
  const { headers, method, socket } = request;
  // A browser always sends `Host`, and refuses a certificate that is for another name.
  if (headers.host === undefined || 'encrypted' in socket) return true;
  const name = nameOf(headers.host);
  if (ipAddress.test(name) || reservedName.test(name)) return true;
  if (['localhost', machineName, listenHost.toLowerCase(), ...allowed.hosts].includes(name))
    return true;
  // Other machines may know this one by any name. A browser's POST always has an `Origin`.
  return !isLoopback(listenHost) && (method === 'POST' || serviceName.test(name));
}

/** Returns undefined if the server that listens on `listenHost` may answer the request. */
export function refusalOf(
  request: IncomingMessage,
  listenHost: string,
  allowed: Allowed,
): Refusal | undefined {
  const { origin, host } = request.headers;
  if (origin !== undefined && !isLoopbackOrigin(origin) && !allowed.origins.includes(origin))
    return { header: 'Origin', message: `triad does not answer pages from ${origin}` };
  // An allowed page cannot be a rebinding one, and its preflight must succeed where its POST does.
  if (origin !== undefined && !isLoopback(listenHost)) return undefined;
  if (isExpectedHost(request, listenHost, allowed)) return undefined;
  return { header: 'Host', message: `triad does not answer to the name ${host}` };
}

function parseOrigin(input: string): string {
  const origin = input.toLowerCase().replace(/\/$/, '');
  if (!/^[a-z][a-z\d+.-]*:\/\/[^/*?#@]+$/.test(origin) || !URL.canParse(origin))
    throw new BadConfig(`${inspect(input)} is not one origin, such as https://app.example.com.`);
  // A browser omits the default port.
  return /^https?:/.test(origin) ? new URL(origin).origin : origin;
}

function parseHostName(input: string): string {
  if (/^[\w.-]+$/.test(input)) return nameOf(input);
  throw new BadConfig(`${inspect(input)} is not one host name, such as db.example.com.`);
}

/** Throws `BadConfig` for a value that no request could match, such as a wildcard. */
export const parseAllowed = (
  origins: readonly string[] = [],
  hosts: readonly string[] = [],
): Allowed => ({ origins: origins.map(parseOrigin), hosts: hosts.map(parseHostName) });
