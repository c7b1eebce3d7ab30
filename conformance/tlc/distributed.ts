// Runs TLC's distributed mode: one server, with worker processes on this or other machines.
//
// Invariants:
// - The verdict is the server's.
// - A worker that dies is replaced, and other workers search its states.
// - No process outlives the run.
//
// The server of TLC 1.7 checks only invariants, deadlock and Assert. The caller is responsible for
// all other checks.

import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { basename, join } from 'node:path';
import { cfgForJar } from './cfgSections.ts';
import { cfgText } from './cfgText.ts';
import { classArchive, classPathOf } from './classArchive.ts';
import { FrameReader } from './frames.ts';
import { getJar, type Jar } from './jar.ts';
import { findJava } from './java.ts';
import { runJvm, textFlags, type JvmOptions, type JvmRun } from './jvm.ts';
import { TlcReader } from './reading.ts';
import type { TlcResult } from './result.ts';
import { afterEnd, refusedForSideEffects, type TlcOptions } from './run.ts';
import { makeStage, type Stage } from './stage.ts';

export interface Distribution {
  /**
   * The number of worker processes to start locally. With 0, workers join through `bisim worker`.
   */
  readonly workers: number;
  /** The host name at which workers reach this machine. Default: the loopback address. */
  readonly host?: string;
  /** Default: a free port if workers are started locally, and otherwise `portDefault`. */
  readonly port?: number;
  /** Receives status messages: where workers can connect, and which workers have joined or left. */
  readonly onNews?: (text: string) => void;
}

export const portDefault = 10_997;
const loopback = '127.0.0.1';
const serverName = 'tlc2.tool.distributed.TLCServer';
const workerName = 'tlc2.tool.distributed.TLCWorker';
/** How long workers may take to exit on their own after the server has exited. */
const partingMs = 5_000;
/** The interval between the server's progress reports. TLC's default is a minute. */
const reportMs = 10_000;
/** How often each worker may be replaced. More crashes than this indicate a recurring cause. */
const replacementsMax = 3;
const memoryMbMin = 256;

async function freePort(): Promise<number> {
  const server = createServer().listen(0, loopback);
  await once(server, 'listening');
  const address = server.address();
  server.close();
  await once(server, 'close');
  return typeof address === 'object' && address !== null ? address.port : portDefault;
}

interface Setting {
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

const javaFlags = (s: Setting, tmp: string): string[] => [
  ...s.startFlags,
  '-XX:+UseSerialGC',
  `-Xmx${s.memoryMb}m`,
  '-Xss8m',
  '-XX:+ExitOnOutOfMemoryError',
  `-Djava.io.tmpdir=${tmp}`,
  ...textFlags,
  `-D${serverName}.port=${s.port}`,
];

export async function runDistributed(o: TlcOptions, d: Distribution): Promise<TlcResult> {
  const cfg = cfgText(o.cfg);
  const [jar, java] = await Promise.all([getJar(o.jar), findJava()]);
  const port = d.port ?? (d.workers > 0 ? await freePort() : portDefault);
  const host = d.host ?? loopback;
  const refusal = refusedForSideEffects(o, cfg, jar);
  if (refusal !== undefined) return refusal;
  const stage = await makeStage(o, jar);
  try {
    const root = o.root ?? basename(o.module, '.tla');
    await writeFile(join(stage.specs, `${root}.cfg`), cfgForJar(cfg, jar));
    const archive = await classArchive({ jar, java, folder: stage.folder, write: false });
    const memoryMb = Math.max(memoryMbMin, Math.floor(o.memoryMb / (d.workers + 1)));
    const startFlags = archive.flags;
    const classPath = await classPathOf(jar, stage.folder);
    const setting = { java: java.path, jar, classPath, stage, host, port, memoryMb, startFlags };
    const args = [
      ...javaFlags(setting, stage.tmp),
      `-Djava.rmi.server.hostname=${host}`,
      `-D${serverName}.expectedFPSetCount=0`,
      `-D${serverName}.report=${reportMs}`,
      '-cp',
      classPath,
      serverName,
      '-tool',
      '-metadir',
      stage.meta,
      '-checkpoint',
      '0',
      ...(o.deadlock === false ? ['-deadlock'] : []),
      '-config',
      `${root}.cfg`,
      `${root}.tla`,
    ];
    return await served(o, d, setting, args);
  } finally {
    await stage.remove();
  }
}

async function served(
  o: TlcOptions,
  d: Distribution,
  s: Setting,
  args: readonly string[],
): Promise<TlcResult> {
  const reader = new TlcReader(o.onProgress);
  const frames = new FrameReader((event) => {
    reader.take(event);
    if (event.type === 'frame' && isAboutWorkers(event.code)) d.onNews?.(event.lines.join(' '));
  });
  const started = performance.now();
  const parting = new AbortController();
  const giveUp = new AbortController();
  const signals = [giveUp.signal, ...(o.signal ? [o.signal] : [])];
  // Java's RMI registry cannot be bound to a specific address.
  d.onNews?.(`listening on port ${s.port} of all addresses of this machine, without a password`);
  if (d.workers === 0) d.onNews?.(`waiting for workers: bisim worker ${s.host} --port ${s.port}`);
  const workers = Array.from({ length: d.workers }, (_, number) =>
    keepWorker(s, number, parting.signal, d),
  );
  const allGone = Promise.all(workers).then((ends) => {
    // A clean exit of a worker means that the server is about to finish. If all workers died, the
    // search cannot make progress.
    if (ends.length > 0 && ends.every((end) => end === 'died')) giveUp.abort();
  });
  const ended = await runJvm({
    ...jvmBase(s, args, s.stage.specs),
    timeoutMs: o.timeoutMs,
    signal: AbortSignal.any(signals),
    onStdout: (chunk) => frames.push(chunk),
  });
  const left = o.signal?.aborted ? 0 : partingMs;
  const timer = setTimeout(() => parting.abort(), left);
  await allGone;
  clearTimeout(timer);
  frames.end();
  const reading = afterEnd(reader.finish(ended.exitCode), ended, o);
  const lost = ended.end === 'aborted' && !o.signal?.aborted;
  return {
    ...reading,
    ...(lost ? workersLost : {}),
    version: reading.version || s.jar.version,
    jar: s.jar.path,
    seconds: (performance.now() - started) / 1000,
    exitCode: ended.exitCode,
    command: [s.java, ...args],
    traceFiles: [],
  };
}

const workersLost = {
  verdict: 'error',
  kind: 'crash',
  message: 'All workers ended before the search did.',
} as const;

const isAboutWorkers = (code: number): boolean => code >= 7_000 && code <= 7_002;

function jvmBase(s: Setting, args: readonly string[], cwd: string): JvmBase {
  return { java: s.java, args, cwd, folder: s.stage.folder };
}

type JvmBase = Pick<JvmOptions, 'java' | 'args' | 'cwd' | 'folder'>;

/** Runs a worker until it exits cleanly, and restarts it if it dies. */
async function keepWorker(
  s: Setting,
  number: number,
  signal: AbortSignal,
  d: Distribution,
): Promise<'ended' | 'died'> {
  for (let life = 0; life <= replacementsMax && !signal.aborted; life += 1) {
    const folder = join(s.stage.folder, `worker-${number}-${life}`);
    await mkdir(folder);
    const run = await workerRun(s, { folder, threads: 1, signal });
    if (run.end !== 'exited' || run.exitCode === 0) return 'ended';
    d.onNews?.(`worker ${number + 1} died (${run.exitCode ?? 'killed'}); another takes its place`);
  }
  return signal.aborted ? 'ended' : 'died';
}

async function workerRun(
  s: Setting,
  o: { folder: string; threads: number; signal: AbortSignal; onStdout?: (text: string) => void },
): Promise<JvmRun> {
  const args = [
    ...javaFlags(s, o.folder),
    ...(s.host === loopback ? [`-Djava.rmi.server.hostname=${loopback}`] : []),
    `-D${workerName}.threadCount=${o.threads}`,
    '-cp',
    s.classPath,
    workerName,
    s.host,
  ];
  return runJvm({
    ...jvmBase(s, args, o.folder),
    timeoutMs: workerMsMax,
    signal: o.signal,
    onStdout: (chunk) => o.onStdout?.(Buffer.from(chunk).toString()),
  });
}

/** The longest delay of a Node timer. A worker has no time limit other than its server's. */
const workerMsMax = 2 ** 31 - 1;

/**
 * Runs a worker with this many threads for the server at `host`, until the server reports that it
 * is done.
 */
export async function joinServer(o: {
  host: string;
  port: number;
  threads: number;
  memoryMb: number;
  timeoutMs: number;
  jar: Jar;
  signal: AbortSignal;
  onNews: (text: string) => void;
}): Promise<JvmRun> {
  const java = await findJava();
  // A worker stages no spec, because the server sends it.
  const stage = await makeStage({});
  try {
    const { host, port, memoryMb, jar } = o;
    const { flags: startFlags } = await classArchive({ jar, java, folder: '', write: false });
    const classPath = await classPathOf(jar, stage.folder);
    const setting = { java: java.path, jar, classPath, stage, host, port, memoryMb, startFlags };
    const folder = join(stage.folder, 'worker');
    await mkdir(folder);
    const late = AbortSignal.timeout(o.timeoutMs);
    const signal = AbortSignal.any([o.signal, late]);
    return await workerRun(setting, { ...o, folder, signal, onStdout: o.onNews });
  } finally {
    await stage.remove();
  }
}
