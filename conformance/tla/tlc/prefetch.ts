/**
 * Downloads TLC while the caller loads users' code. That needs a process of its own: loading blocks this
 * thread, guards its connections, and lets Ctrl-C end this process without any clean-up.
 */
import { fork } from 'node:child_process';
import { isDeepStrictEqual } from 'node:util';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import { findBuiltWorker } from '../../base/installation/bundle.ts';
import { getJar, needsDownload, type Jar, type JarOptions } from './jar.ts';
import { isJavaPresent } from './java.ts';
import type { FetchFailure } from './prefetchProcess.ts';

type Options = Pick<JarOptions, 'jar' | 'signal'>;

/** Calls `work` with a replacement for `getJar`. A download that it has not awaited is cancelled. */
export async function withPrefetchedJar<T>(
  options: Options,
  work: (awaitJar: () => Promise<Jar>) => Promise<T>,
): Promise<T> {
  const path = findBuiltWorker('./prefetchProcess.js', import.meta.url);
  // A run without Java may need no TLC.
  if (path === undefined || !needsDownload(options) || !(await isJavaPresent()))
    return work(() => getJar(options));

  const env = { ...process.env };
  const child = fork(path, {
    env,
    // Node's flags might start a loader or a debugger.
    execArgv: [],
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  let failure: FetchFailure | undefined;
  child.on('message', (message: FetchFailure) => (failure = message));
  const ended = new Promise((resolve) => child.on('close', resolve).on('error', resolve));
  const cancel = (): void => void child.kill();
  options.signal?.addEventListener('abort', cancel);
  const awaitJar = async (): Promise<Jar> => {
    // The loaded code may have named a jar in the environment.
    if (!needsDownload(options) || options.signal?.aborted) return getJar(options);
    await ended;
    // A flag, or a variable that the loaded code has set, may give this process a proxy or certificates.
    const hasSameSettings =
      process.execArgv.length === 0 && isDeepStrictEqual({ ...process.env }, env);
    if (failure !== undefined && hasSameSettings)
      throw new EnvironmentError('no-jar', failure.message, failure.next);
    return getJar(options);
  };
  try {
    return await work(awaitJar);
  } finally {
    options.signal?.removeEventListener('abort', cancel);
    cancel();
    await ended;
  }
}
