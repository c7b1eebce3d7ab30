// Downloads a file with a known hash.
//
// Invariants: the target appears atomically, and only when it is complete and verified. An
// interrupted or rejected download leaves neither the target nor a temporary file.
//
// Downloads of TLC 1.7.4 and the CommunityModules are tested only against a local server.

import { createHash, randomUUID } from 'node:crypto';
import { createWriteStream, createReadStream } from 'node:fs';
import { rename, rm, stat } from 'node:fs/promises';
import { Transform } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { EnvironmentError } from '../../base/errors/environmentError.ts';

/** The largest download is a JRE, of about 50 MB. */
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
  return new EnvironmentError('download', `${url}: ${reason}`, downloadHint, cause);
}

/** A pass-through stream that counts and hashes its bytes, and fails if they exceed the limit. */
function createHashingStream(
  url: string,
  onProgress: (bytes: number) => void,
): {
  stream: Transform;
  sha256: () => string;
  bytes: () => number;
} {
  const hash = createHash('sha256');
  let bytes = 0;
  const stream = new Transform({
    transform(chunk: Buffer, _encoding, done): void {
      bytes += chunk.length;
      if (bytes > downloadBytesMax) {
        done(
          downloadError(url, `more than ${downloadBytesMax} bytes; that is not the expected file`),
        );
        return;
      }
      hash.update(chunk);
      onProgress(bytes);
      done(null, chunk);
    },
  });
  return { stream, sha256: () => hash.digest('hex'), bytes: () => bytes };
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
  target: string;
  sha256: string;
  signal?: AbortSignal | undefined;
  /** How long the server or a proxy may stay silent. */
  idleTimeoutMs?: number;
  onProgress?: (bytes: number) => void;
}): Promise<void> {
  const { idleTimeoutMs = defaultIdleTimeoutMs } = options;
  checkProxyVariables();
  // Loading undici takes a tenth of a second, which commands that download nothing should not pay.
  const { EnvHttpProxyAgent, interceptors, request } = await import('undici');
  const temporary = `${options.target}.${randomUUID()}.part`;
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
    const response = await request(options.url, { dispatcher, highWaterMark });
    if (response.statusCode !== 200) {
      await response.body.dump();
      throw downloadError(options.url, `the server answered ${response.statusCode}`);
    }
    const { stream, sha256, bytes } = createHashingStream(options.url, (received) => {
      idleTimer.refresh();
      options.onProgress?.(received);
    });
    await pipeline(response.body, stream, createWriteStream(temporary, { flags: 'wx' }));
    const actual = sha256();
    const expectedBytes = Number(response.headers['content-length'] ?? bytes());
    if (bytes() < expectedBytes)
      throw downloadError(options.url, `cut short at ${bytes()} of ${expectedBytes} bytes`);
    if (actual !== options.sha256) throw checksumError(options.url, options.sha256, actual);
    await rename(temporary, options.target);
  } catch (error) {
    if (error instanceof EnvironmentError) throw error;
    throw downloadError(options.url, stopReason ?? reasonOf(error), error);
  } finally {
    clearTimeout(idleTimer);
    options.signal?.removeEventListener('abort', onAbort);
    await rm(temporary, { force: true });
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
