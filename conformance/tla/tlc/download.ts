// Downloads a file with a known hash into memory, so that even a killed process leaves nothing.
//
// Invariants:
// - Only a complete and verified file is returned.
// - A login in the URL is sent to that origin only, and appears in no error or its causes.
//
// Downloads of TLC 1.7.4 and the CommunityModules are tested only against a local server.

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { unescape } from 'node:querystring';
import { pipeline } from 'node:stream/promises';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { withoutLogin } from './withoutLogin.ts';

/** The largest download is a JRE, of about 60 MB. */
export const downloadBytesMax = 64 * 1024 * 1024;
const redirectsMax = 5;
const connectTimeoutMs = 10_000;
const defaultIdleTimeoutMs = 30_000;

const downloadHint =
  'Check the network and the proxy settings, or get the jar elsewhere and pass it with --jar.';

/** Describes a failed connection. undici puts the reason in `cause` and in error codes. */
function reasonOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join('; ');
  const { message, code, cause } = error as NodeJS.ErrnoException;
  if (cause && !message) return reasonOf(cause);
  return code && !message.includes(code) ? `${message} (${code})` : message || String(code);
}

function downloadError(url: string, reason: string, cause?: unknown): EnvironmentError {
  return new EnvironmentError('download', `${withoutLogin(url)}: ${reason}`, downloadHint, cause);
}

/** Moves the URL's login into a header, which undici drops at a redirect to another origin. */
function requestFor(text: string): { url: URL; headers: Record<string, string> } {
  // The error of `new URL` would hold the password.
  if (!/^\s*https?:\/\//i.test(text) || !URL.canParse(text))
    throw downloadError(text, 'not an HTTP URL; in a login, percent-encode any / ? or #');
  const url = new URL(text);
  const login = unescape(`${url.username}:${url.password}`);
  url.username = '';
  url.password = '';
  // A mirror's URL may end with a slash, and undici would take the path `//file` for a host.
  url.pathname = url.pathname.replaceAll(/\/{2,}/g, '/');
  if (login === ':') return { url, headers: {} };
  return { url, headers: { authorization: `Basic ${Buffer.from(login).toString('base64')}` } };
}

/** undici would report only "Invalid URL". The value is not quoted, as it may hold a password. */
function checkProxyVariables(): void {
  for (const lowerCase of ['http_proxy', 'https_proxy']) {
    const name = lowerCase in process.env ? lowerCase : lowerCase.toUpperCase();
    const value = process.env[name];
    if (!value || (URL.canParse(value) && value.includes('://'))) continue;
    const next = `Write it with a scheme, as in ${name}=http://proxy.example.com:8080.`;
    throw new EnvironmentError('download', `the environment variable ${name} is not a URL`, next);
  }
}

export async function download(options: {
  url: string;
  sha256: string;
  signal?: AbortSignal | undefined;
  /** How long the server or a proxy may stay silent. */
  idleTimeoutMs?: number;
  onProgress?: (bytes: number) => void;
}): Promise<Buffer> {
  const { idleTimeoutMs = defaultIdleTimeoutMs } = options;
  const { url, headers } = requestFor(options.url);
  checkProxyVariables();
  // Loading undici takes a tenth of a second, which commands that download nothing should not pay.
  const { EnvHttpProxyAgent, interceptors, request } = await import('undici');
  const agent = new EnvHttpProxyAgent({ connect: { timeout: connectTimeoutMs } });
  // undici's own time limits and signal do not apply while a request waits for a proxy's tunnel.
  let stopReason: string | undefined;
  const stop = (reason: string): void => {
    stopReason ??= reason;
    void agent.destroy();
  };
  const onAbort = (): void => stop('interrupted');
  const idleTimer = setTimeout(stop, idleTimeoutMs, `no answer for ${idleTimeoutMs / 1_000} s`);
  options.signal?.addEventListener('abort', onAbort);
  try {
    options.signal?.throwIfAborted();
    const dispatcher = agent.compose(interceptors.redirect({ maxRedirections: redirectsMax }));
    // undici throws an uncaught error if a connection ends while the response is paused. With room
    // for the whole file, it never is.
    const highWaterMark = 2 * downloadBytesMax;
    const response = await request(url, { dispatcher, headers, highWaterMark });
    if (response.statusCode !== 200) {
      await response.body.dump();
      throw downloadError(options.url, `the server answered ${response.statusCode}`);
    }
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of response.body as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > downloadBytesMax)
        throw downloadError(
          options.url,
          `more than ${downloadBytesMax} bytes; that is not the expected file`,
        );
      chunks.push(chunk);
      idleTimer.refresh();
      options.onProgress?.(bytes);
    }
    const expectedBytes = Number(response.headers['content-length'] ?? bytes);
    if (bytes < expectedBytes)
      throw downloadError(options.url, `cut short at ${bytes} of ${expectedBytes} bytes`);
    const file = Buffer.concat(chunks);
    const actual = createHash('sha256').update(file).digest('hex');
    if (actual !== options.sha256)
      throw checksumError(withoutLogin(options.url), options.sha256, actual);
    return file;
  } catch (error) {
    if (error instanceof EnvironmentError) throw error;
    throw downloadError(options.url, stopReason ?? reasonOf(error), error);
  } finally {
    clearTimeout(idleTimer);
    options.signal?.removeEventListener('abort', onAbort);
    await agent.destroy();
  }
}

/** The hashes that this process has computed, by path. `version` changes whenever the file does. */
const knownHashes = new Map<string, { readonly version: string; readonly sha256: string }>();
/** A file that changed more recently could change again without getting a new timestamp. */
const settledAfterMs = 2_000;
const hashChunkBytes = 1 << 20;

/** The SHA-256 of a file, in hexadecimal. Each phase of a check asks for that of the same jar. */
export async function sha256OfFile(path: string): Promise<string> {
  const { dev, ino, size, mtimeMs, ctimeMs } = await stat(path);
  const version = [dev, ino, size, mtimeMs, ctimeMs].join();
  const known = knownHashes.get(path);
  if (known?.version === version) return known.sha256;
  const isSettled = Date.now() - Math.max(mtimeMs, ctimeMs) > settledAfterMs;
  const hash = createHash('sha256');
  await pipeline(createReadStream(path, { highWaterMark: hashChunkBytes }), hash);
  const sha256 = hash.digest('hex');
  if (isSettled) knownHashes.set(path, { version, sha256 });
  return sha256;
}

export function checksumError(subject: string, expected: string, actual: string): EnvironmentError {
  return new EnvironmentError(
    'wrong-hash',
    `${subject} has the wrong checksum.\n  expected SHA-256 ${expected}\n  found    SHA-256 ${actual}`,
    'Nothing was run from it. Delete the file and fetch it again, or pass a TLC you trust with --jar.',
  );
}
