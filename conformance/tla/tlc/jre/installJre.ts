// Downloads the pinned JRE into the cache.
//
// Invariants:
// - Nothing is extracted or run before the archive's hash has matched.
// - An installation that fails or is interrupted leaves nothing. What a killed one leaves is never
//   used, and the next one removes it.

import { execFile } from 'node:child_process';
import { mkdir, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { isTrustedFile } from '../../../base/cache/cache.ts';
import { extractArchive } from '../../../base/io/extractArchive.ts';
import { makeFolder } from '../../../base/io/makeFolder.ts';
import { registerForCleanup } from '../children.ts';
import { download } from '../download.ts';
import { withDownloadLock } from '../downloadLock.ts';
import { cleanEnvironment } from '../jvm.ts';
import { withoutLogin } from '../withoutLogin.ts';
import { findCachedJre, writeJreManifest } from './cachedJre.ts';
import { jreVersion, type JrePin } from './jrePin.ts';

interface InstallOptions {
  readonly signal: AbortSignal;
  readonly onNotice: (text: string) => void;
}

const idleTimeoutMs = 10_000;
/** Long enough for a busy machine, since the process that takes the lock removes the holder's folder. */
const lockStaleMs = 30_000;
const startTimeoutMs = 60_000;
const progressIntervalMs = 5_000;
/** One command asks for Java many times, and should wait for a dead server only once. */
const retryAfterMs = 60_000;

let lastFailure:
  | { readonly key: string; readonly atMs: number; readonly error: unknown }
  | undefined;

export async function installJre(pin: JrePin, options: InstallOptions): Promise<void> {
  const { folder } = pin;
  const { signal, onNotice } = options;
  const key = JSON.stringify(pin);
  const onWait = (): void => onNotice('Waiting for another download of Java.');
  makeFolder(dirname(folder));
  await withDownloadLock(folder, { signal, staleMs: lockStaleMs, onWait }, async () => {
    if ((await findCachedJre(folder)) !== undefined) return;
    if (lastFailure?.key === key && performance.now() - lastFailure.atMs < retryAfterMs)
      throw lastFailure.error;
    const unregister = registerForCleanup({ pid: undefined, folder });
    try {
      await removeFolder(folder);
      await downloadAndExtract(pin, options);
    } catch (error) {
      if (!signal.aborted) lastFailure = { key, atMs: performance.now(), error };
      await removeFolder(folder);
      throw error;
    } finally {
      unregister();
    }
  });
}

function removeFolder(folder: string): Promise<void> {
  return rm(folder, { recursive: true, force: true, maxRetries: 3 });
}

async function downloadAndExtract(
  { url, sha256, folder }: JrePin,
  { signal, onNotice }: InstallOptions,
): Promise<void> {
  await mkdir(folder, { mode: 0o755 });
  if (!isTrustedFile(await stat(folder)))
    throw new Error(`other users could change ${folder}; point BISIM_CACHE elsewhere`);
  onNotice(
    `No usable Java was found. Downloading the Temurin JRE ${jreVersion} (about 60 MB) to ${folder}. Set BISIM_JRE=off to decline.`,
  );
  const onProgress = progressReporter(onNotice);
  const archive = await download({ url, sha256, signal, idleTimeoutMs, onProgress });
  const sizes = await extractArchive(archive, folder, signal);
  // The depth varies: on macOS, the JRE lies in Contents/Home.
  const executable = [...sizes.keys()].find((name) => /(^|\/)bin\/java(\.exe)?$/.test(name));
  if (executable === undefined) throw new Error(`${withoutLogin(url)} contains no bin/java`);
  await requireStarts(join(folder, executable), signal);
  await writeJreManifest(folder, { executable, files: [...sizes] });
}

function progressReporter(onNotice: (text: string) => void): (bytes: number) => void {
  let reportedAtMs = performance.now();
  return (bytes) => {
    if (performance.now() - reportedAtMs < progressIntervalMs) return;
    reportedAtMs = performance.now();
    onNotice(`Downloading Java: ${(bytes / 1e6).toFixed(1)} MB so far`);
  };
}

/** The right build may still not start, as on NixOS or on a disk that is mounted with noexec. */
async function requireStarts(java: string, signal: AbortSignal): Promise<void> {
  const options = { env: cleanEnvironment(), timeout: startTimeoutMs, windowsHide: true, signal };
  try {
    await promisify(execFile)(java, ['-version'], options);
  } catch (cause) {
    const reason = (cause as Error).message.trim();
    throw new Error(`it does not start on this machine (${reason})`, { cause });
  }
}
