// Runs TLC's distributed mode: one server, with worker processes on this or other machines.
//
// Invariants:
// - The verdict is the server's.
// - A worker that dies is replaced, and other workers search its states. If the server fails
//   afterwards, or through a race of its own, the search starts again.
// - No process outlives the run.
// - No process listens beyond loopback, unless the user names another host.
//
// The server of TLC 1.7 checks only invariants, deadlock and Assert. The caller is responsible for
// all other checks.

import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { writtenLocation } from './writtenLocations.ts';
import { cfgTextOf } from './cfgText.ts';
import { classArchive, classPathOf } from './classArchive.ts';
import { FrameReader } from './frames.ts';
import { getJar, type Jar } from './jar.ts';
import { getJava } from './java.ts';
import { timerMsMax } from '../../base/userCode/watchdog.ts';
import { runJvm, localeFlags, type JvmOptions, type JvmRun } from './jvm.ts';
import { listenerClass } from './launcher.ts';
import { allAddresses, isLoopback, loopback, serverAddress } from './listenAddress.ts';
import { TlcReader } from './outputParser.ts';
import type { TlcResult } from './result.ts';
import { applyExitStatus, checkSideEffects, type TlcOptions } from './run.ts';
import { makeStage, type Stage } from './stage.ts';
import { stageRoot } from './stageRoot.ts';

export interface DistributionOptions {
  /**
   * The number of worker processes to start locally. With 0, workers join through `bisim worker`.
   */
  readonly workers: number;
  /** The host name at which workers reach this machine. Default: the loopback address. */
  readonly host?: string;
  /** Default: a free port if workers are started locally, and otherwise `portDefault`. */
  readonly port?: number;
  /** Receives status messages: where workers can connect, and which workers have joined or left. */
  readonly onStatus?: (text: string) => void;
}

export const portDefault = 10_997;
const serverClass = 'tlc2.tool.distributed.TLCServer';
const workerClass = 'tlc2.tool.distributed.TLCWorker';
/** How long workers may take to exit on their own after the server has exited. */
const workerShutdownMs = 5_000;
/** The interval between the server's progress reports. TLC's default is a minute. */
const reportIntervalMs = 10_000;
/** How often each worker may be replaced. More crashes than this indicate a recurring cause. */
const restartsMax = 3;
const memoryMbMin = 256;

async function freePort(): Promise<number> {
  const server = createServer().listen(0, loopback);
  await once(server, 'listening');
  const address = server.address();
  server.close();
  await once(server, 'close');
  return typeof address === 'object' && address !== null ? address.port : portDefault;
}

interface JvmSettings {
  readonly java: string;
  readonly jar: Jar;
  readonly classPath: string;
  readonly stage: Stage;
  readonly host: string;
  readonly port: number;
  readonly memoryMb: number;
  /** JVM flags that speed up startup. */
  readonly startFlags: readonly string[];
}

const javaFlags = (settings: JvmSettings, tmp: string): string[] => [
  ...settings.startFlags,
  '-XX:+UseSerialGC',
  `-Xmx${settings.memoryMb}m`,
  '-Xss8m',
  '-XX:+ExitOnOutOfMemoryError',
  `-Djava.io.tmpdir=${tmp}`,
  ...localeFlags,
  `-D${serverClass}.port=${settings.port}`,
];

/** How often a search may start. */
const searchesMax = 3;
/** In a longer search, all local workers have joined well before its end. */
const shortSearchSeconds = 120;

/**
 * The server reads a worker's batch of states without a lock, and that is null once the queue is
 * empty. It therefore fails if a worker joins, or progress is reported, just as the search ends.
 */
const hasFailedAtEnd = ({ verdict, message = '' }: TlcResult): boolean =>
  verdict === 'error' && message.includes('"this.states" is null');

/** What happened to the local workers of one search. */
interface WorkerHistory {
  readonly workers: number;
  hasWorkerDied: boolean;
  /** Whether we stopped the server because no worker was left. */
  haveAllWorkersDied?: boolean;
}

/**
 * Decides whether a search must be repeated, and with how many local workers. TLC's server does not
 * always survive the loss or the late arrival of a worker. Its error then says nothing about the
 * model, whereas an error in the model recurs.
 */
export function planRepeat(
  result: TlcResult,
  { workers, hasWorkerDied, haveAllWorkersDied }: WorkerHistory,
): { readonly workers: number; readonly cause: string } | undefined {
  if (hasFailedAtEnd(result))
    return {
      // A single worker cannot arrive late, because the search waits for it.
      workers: result.seconds < shortSearchSeconds ? Math.min(workers, 1) : workers,
      cause: 'as the search ended',
    };
  const hasServerFailed =
    (result.verdict === 'error' || result.kind === 'crash') && !haveAllWorkersDied;
  return hasWorkerDied && hasServerFailed ? { workers, cause: 'after a worker died' } : undefined;
}

export async function runDistributed(
  options: TlcOptions,
  distribution: DistributionOptions,
): Promise<TlcResult> {
  let { workers } = distribution;
  for (let count = 1, seconds = 0; ; count++) {
    const history: WorkerHistory = { workers, hasWorkerDied: false };
    const result = await search(
      { ...options, timeoutMs: options.timeoutMs - seconds * 1000 },
      { ...distribution, workers, history },
    );
    seconds += result.seconds;
    const repeat = planRepeat(result, history);
    const mayRepeat =
      count < searchesMax && seconds * 1000 < options.timeoutMs && !options.signal?.aborted;
    if (repeat === undefined || !mayRepeat) return { ...result, seconds };
    distribution.onStatus?.(`the server failed ${repeat.cause}; searching again`);
    workers = repeat.workers;
  }
}

interface Distribution extends DistributionOptions {
  /** The search fills this in. */
  readonly history: WorkerHistory;
}

async function search(options: TlcOptions, distribution: Distribution): Promise<TlcResult> {
  const cfg = cfgTextOf(options.cfg);
  const java = await getJava({ signal: options.signal });
  const jar = await getJar(options.jar);
  const port = distribution.port ?? (distribution.workers > 0 ? await freePort() : portDefault);
  const host = distribution.host ?? loopback;
  const address = await serverAddress(host);
  const sideEffectRefusal = checkSideEffects(options, cfg, jar);
  if (sideEffectRefusal !== undefined) return sideEffectRefusal;
  const stage = await makeStage(options, jar);
  try {
    const root = await stageRoot(stage, options, cfg, jar);
    const archive = await classArchive({ jar, java, folder: stage.folder, write: false });
    const memoryMb = Math.max(
      memoryMbMin,
      Math.floor(options.memoryMb / (distribution.workers + 1)),
    );
    const startFlags = archive.flags;
    const classPath = await classPathOf(jar, stage.folder);
    const settings = { java: java.path, jar, classPath, stage, host, port, memoryMb, startFlags };
    const args = [
      ...javaFlags(settings, stage.tmp),
      `-Djava.rmi.server.hostname=${host}`,
      `-D${serverClass}.expectedFPSetCount=0`,
      `-D${serverClass}.report=${reportIntervalMs}`,
      '-cp',
      classPath,
      listenerClass,
      address,
      serverClass,
      '-tool',
      '-metadir',
      stage.meta,
      '-checkpoint',
      '0',
      ...(options.deadlock === false ? ['-deadlock'] : []),
      '-config',
      `${root}.cfg`,
      `${root}.tla`,
    ];
    const where = address === allAddresses ? 'all addresses of this machine' : address;
    distribution.onStatus?.(`listening on port ${port} of ${where}, without a password`);
    return await runServer(options, distribution, settings, args);
  } finally {
    await stage.remove();
  }
}

async function runServer(
  options: TlcOptions,
  distribution: Distribution,
  settings: JvmSettings,
  args: readonly string[],
): Promise<TlcResult> {
  const reader = new TlcReader(options.onProgress);
  const frames = new FrameReader((event) => {
    reader.handleEvent(event);
    if (event.type === 'frame' && isWorkerMessage(event.code))
      distribution.onStatus?.(event.lines.join(' '));
  });
  const startedMs = performance.now();
  const stopWorkers = new AbortController();
  const stopServer = new AbortController();
  const signals = [stopServer.signal, ...(options.signal ? [options.signal] : [])];
  if (distribution.workers === 0)
    distribution.onStatus?.(
      `waiting for workers: bisim worker ${settings.host} --port ${settings.port}`,
    );
  const workers = Array.from({ length: distribution.workers }, (_, workerIndex) =>
    superviseWorker(settings, workerIndex, stopWorkers.signal, distribution),
  );
  const workersExited = Promise.all(workers).then((outcomes) => {
    // A clean exit of a worker means that the server is about to finish. If all workers died, the
    // search cannot make progress.
    if (outcomes.length > 0 && outcomes.every((outcome) => outcome === 'died')) stopServer.abort();
  });
  const serverRun = await runJvm({
    ...jvmBase(settings, args, settings.stage.specs),
    timeoutMs: options.timeoutMs,
    signal: AbortSignal.any(signals),
    onStdout: (chunk) => frames.push(chunk),
  });
  const graceMs = options.signal?.aborted ? 0 : workerShutdownMs;
  const timer = setTimeout(() => stopWorkers.abort(), graceMs);
  await workersExited;
  clearTimeout(timer);
  frames.end();
  const output = applyExitStatus(
    reader.finish(serverRun.exitCode, (location) => writtenLocation(options, location)),
    serverRun,
    options,
  );
  const allWorkersDied = serverRun.end === 'aborted' && !options.signal?.aborted;
  distribution.history.haveAllWorkersDied = allWorkersDied;
  return {
    ...output,
    ...(allWorkersDied ? allWorkersDiedResult : {}),
    version: output.version || settings.jar.version,
    jar: settings.jar.path,
    seconds: (performance.now() - startedMs) / 1000,
    exitCode: serverRun.exitCode,
    command: [settings.java, ...args],
    traceFiles: [],
  };
}

const allWorkersDiedResult = {
  verdict: 'error',
  kind: 'crash',
  message: 'All workers ended before the search did.',
} as const;

const isWorkerMessage = (code: number): boolean => code >= 7_000 && code <= 7_002;

function jvmBase(settings: JvmSettings, args: readonly string[], cwd: string): JvmBase {
  return { java: settings.java, args, cwd, folder: settings.stage.folder };
}

type JvmBase = Pick<JvmOptions, 'java' | 'args' | 'cwd' | 'folder'>;

/** Runs a worker until it exits cleanly, and restarts it if it dies. */
async function superviseWorker(
  settings: JvmSettings,
  workerIndex: number,
  signal: AbortSignal,
  distribution: Distribution,
): Promise<'ended' | 'died'> {
  for (let attempt = 0; attempt <= restartsMax && !signal.aborted; attempt += 1) {
    const folder = join(settings.stage.folder, `worker-${workerIndex}-${attempt}`);
    await mkdir(folder);
    const run = await runWorkerJvm(settings, { folder, threads: 1, isLocal: true, signal });
    if (run.end !== 'exited' || run.exitCode === 0) return 'ended';
    distribution.history.hasWorkerDied = true;
    distribution.onStatus?.(
      `worker ${workerIndex + 1} died (${run.exitCode ?? 'killed'}); another takes its place`,
    );
  }
  return signal.aborted ? 'ended' : 'died';
}

async function runWorkerJvm(
  settings: JvmSettings,
  options: {
    folder: string;
    threads: number;
    /** Whether the server, which calls the worker, runs on this machine. */
    isLocal: boolean;
    signal: AbortSignal;
    onStdout?: (text: string) => void;
  },
): Promise<JvmRun> {
  const args = [
    ...javaFlags(settings, options.folder),
    ...(options.isLocal ? [`-Djava.rmi.server.hostname=${loopback}`] : []),
    `-D${workerClass}.threadCount=${options.threads}`,
    '-cp',
    settings.classPath,
    listenerClass,
    options.isLocal ? loopback : allAddresses,
    workerClass,
    settings.host,
  ];
  return runJvm({
    ...jvmBase(settings, args, options.folder),
    // A worker has no time limit other than its server's.
    timeoutMs: timerMsMax,
    signal: options.signal,
    onStdout: (chunk) => options.onStdout?.(Buffer.from(chunk).toString()),
  });
}

/**
 * Runs a worker with this many threads for the server at `host`, until the server reports that it
 * is done.
 */
export async function joinServer(options: {
  host: string;
  port: number;
  threads: number;
  memoryMb: number;
  timeoutMs: number;
  jar: Jar;
  signal: AbortSignal;
  onStatus: (text: string) => void;
}): Promise<JvmRun> {
  const java = await getJava({ signal: options.signal });
  // The temporary working directory needs no copy of the spec, because the server sends it.
  const stage = await makeStage({});
  try {
    const { host, port, memoryMb, jar } = options;
    const { flags: startFlags } = await classArchive({ jar, java, folder: '', write: false });
    const classPath = await classPathOf(jar, stage.folder);
    const settings = { java: java.path, jar, classPath, stage, host, port, memoryMb, startFlags };
    const folder = join(stage.folder, 'worker');
    await mkdir(folder);
    const deadline = AbortSignal.timeout(options.timeoutMs);
    const signal = AbortSignal.any([options.signal, deadline]);
    return await runWorkerJvm(settings, {
      folder,
      threads: options.threads,
      isLocal: isLoopback(host),
      signal,
      onStdout: options.onStatus,
    });
  } finally {
    await stage.remove();
  }
}
