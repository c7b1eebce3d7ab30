// Runs TLC once in its own staging directory, under time and memory limits, and parses its output.
//
// Invariants: the verdict is TLC's own, and no process or folder outlives the run.

import { open, readdir, readFile, statfs, writeFile, type FileHandle } from 'node:fs/promises';
import { basename, delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { cfgForJar } from './cfgSections.ts';
import { cfgText } from './cfgText.ts';
import { classArchive, classPathOf, noArchive, type ClassArchive } from './classArchive.ts';
import { code } from './codes.ts';
import { EnvironmentError } from './environmentError.ts';
import {
  jvmFlags,
  tlcFlags,
  type Checkpoints,
  type DepthFirstMode,
  type SimulateMode,
} from './flags.ts';
import { FrameReader } from './frames.ts';
import { jarFor, type Jar, type JarOptions } from './jar.ts';
import { findJava } from './java.ts';
import { runJvm, type JvmRun } from './jvm.ts';
import { launcherClass } from './launcher.ts';
import { stoppedAtPlaceholder } from './placeholders.ts';
import { TlcReader } from './reading.ts';
import { resultWithoutTlc, type TlcProgress, type TlcReading, type TlcResult } from './result.ts';
import { hasIoCode, sideEffects, usedOperator } from './sideEffects.ts';
import { makeStage, type GeneratedModule, type Stage } from './stage.ts';
import { withStringOrder } from './stringOrder/internOrder.ts';
import { moduleTexts, specOrder } from './stringOrder/specOrder.ts';

// The state graph is read from a regular file while TLC writes it. A named pipe would save the disk
// space, but Windows has no mkfifo, and on macOS Node never reports the end of a pipe.

const chunkBytes = 256 * 1024;
const pollMs = 20;
const reserveBytes = 64 * 1024 * 1024;

interface DumpOptions {
  readonly path: string;
  readonly read: (stream: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Like `signal`, this also limits reading the rest of the file after TLC exits. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

interface DumpedRun {
  readonly ended: JvmRun;
  /** Set if the reader threw an error. */
  readonly failure?: { readonly error: unknown } | undefined;
}

/** TLC ignores write errors in its dump, so the run must stop before the disk is full. */
async function requireSpace(path: string, readBytes: number): Promise<void> {
  const disk = await statfs(path).catch(() => undefined);
  // Some file systems report no size.
  if (disk === undefined || disk.blocks === 0) return;
  if (disk.bavail * disk.bsize > Math.min(readBytes, reserveBytes)) return;
  throw new EnvironmentError(
    'disk',
    'The temporary folder has too little free space for the state graph.',
    'Free some space, set TMPDIR to a folder on a larger disk, or make the model smaller.',
  );
}

async function* follow(
  file: FileHandle,
  path: string,
  writerEnd: () => JvmRun['end'] | undefined,
): AsyncGenerator<Uint8Array> {
  const buffer = Buffer.allocUnsafe(chunkBytes);
  let position = 0;
  for (;;) {
    // Checked before reading: only an empty read that began after the exit marks the end.
    const end = writerEnd();
    if (end !== undefined && end !== 'exited') return;
    const { bytesRead } = await file.read(buffer, 0, chunkBytes, position);
    position += bytesRead;
    if (bytesRead > 0) {
      await requireSpace(path, position);
      yield Buffer.from(buffer.subarray(0, bytesRead));
    } else if (end === 'exited') return;
    else await sleep(pollMs);
  }
}

/** Runs TLC and the reader concurrently. If the reader fails, TLC is stopped. */
export async function runWithDump(
  o: DumpOptions,
  run: (onStart: (stop: () => void) => void) => Promise<JvmRun>,
): Promise<DumpedRun> {
  const deadline = performance.now() + o.timeoutMs;
  const file = await open(o.path, 'w+', 0o600);
  let end: JvmRun['end'] | undefined;
  let failure: DumpedRun['failure'];
  let stop = (): void => undefined;
  const stream = follow(file, o.path, () => {
    if (end === 'exited' && o.signal?.aborted) end = 'aborted';
    if (end === 'exited' && performance.now() > deadline) end = 'timeout';
    return end;
  });
  const reading = o.read(stream).catch((error: unknown) => {
    failure = { error };
    stop();
  });
  try {
    const ended = await run((stopJvm) => {
      stop = stopJvm;
      if (failure) stop();
    });
    end = ended.end;
    await reading;
    return { ended: { ...ended, end }, failure };
  } finally {
    end ??= 'stopped';
    await file.close();
  }
}

/** Options for {@link runTlc}. */
export interface TlcOptions {
  /** Path to the root .tla; its folder is staged. */
  readonly module: string;
  /** Path to a .cfg, or its text. */
  readonly cfg: string;
  readonly modules?: readonly GeneratedModule[];
  /** The name of an entry in `modules` to check instead of `module`. */
  readonly root?: string;
  readonly libraryPaths?: readonly string[];
  /** Files for the spec to read: maps a path within TLC's working directory to the file to copy there. */
  readonly dataFiles?: ReadonlyMap<string, string>;
  readonly mode?: 'check' | SimulateMode | DepthFirstMode;
  /** Consumes TLC's state graph as a stream. Called again, from the start, if the JVM restarts. */
  readonly dump?: (stream: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Number of TLC threads. Default: 1, which gives the shortest counterexamples. */
  readonly workers?: number | 'auto';
  readonly timeoutMs: number;
  readonly memoryMb: number;
  /** Whether a state without successors is an error. Default: the cfg's setting. */
  readonly deadlock?: boolean;
  /** Counts evaluations of each action and expression, which takes up to a third more time. */
  readonly coverage?: boolean;
  /** Continues after an invariant violation; later violations are in the result's `further`. */
  readonly continueAfter?: boolean;
  /** Checks liveness periodically (`default`) or once all states are found (`final`). */
  readonly liveness?: 'default' | 'final';
  readonly checkpoints?: Checkpoints;
  /** Allows TLC to run Java overrides (.class and .jar files) next to the spec. */
  readonly allowOverrides?: boolean;
  /** Tunes the JVM for runs below about 150,000 steps, which halves their CPU time. */
  readonly tiny?: boolean;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: TlcProgress) => void;
  /** Called before the search if a property requires liveness checking. */
  readonly onTemporal?: () => void;
  readonly jar?: JarOptions;
}

/** Adjusts TLC's parsed output according to how the process exited. */
export function afterEnd(
  reading: TlcReading,
  run: JvmRun,
  o: Pick<TlcOptions, 'timeoutMs' | 'memoryMb'>,
): TlcReading {
  const { end, stderr } = run;
  if (end === 'timeout') {
    const message = `TLC ran longer than ${o.timeoutMs / 1000} s and was stopped.`;
    return { ...reading, verdict: 'unknown', kind: 'timeout', message };
  }
  if (end === 'aborted') {
    return { ...reading, verdict: 'unknown', kind: 'interrupted', message: 'TLC was interrupted.' };
  }
  const placeholder = stoppedAtPlaceholder(reading);
  if (placeholder !== undefined) return placeholder;
  if (reading.verdict === 'violation' || reading.verdict === 'ok') return reading;
  if (reading.kind === 'memory' || /OutOfMemoryError|Java heap space/.test(stderr)) {
    const message = `TLC ran out of its ${o.memoryMb} MB. Give it more, or make the model smaller.`;
    return { ...reading, verdict: 'unknown', kind: 'memory', message };
  }
  if (stderr.includes('No space left on device')) {
    const message = 'The disk is full.';
    return { ...reading, verdict: 'unknown', kind: 'disk', message };
  }
  if (reading.kind !== 'crash' || stderr.trim() === '') return reading;
  return { ...reading, message: `${reading.message ?? ''} ${firstWords(stderr)}`.trim() };
}

/**
 * Summarizes stderr without stack frames. A cfg that does not parse causes a Java stack trace, of
 * which only the message is useful.
 */
function firstWords(stderr: string): string {
  const lines = stderr.split('\n').filter((line) => !/^\s*(at |$|@!@!@)/.test(line));
  return lines.slice(0, 6).join(' ').slice(0, 1_000);
}

async function traceFiles(o: TlcOptions, stage: Stage): Promise<TlcResult['traceFiles']> {
  if (typeof o.mode !== 'object' || !('simulate' in o.mode) || !o.mode.simulate.traces) return [];
  const order = new Intl.Collator('en', { numeric: true });
  const names = (await readdir(stage.meta)).filter((name) => name.startsWith('trace_'));
  const files: { name: string; bytes: Uint8Array }[] = [];
  for (const name of names.sort(order.compare)) {
    files.push({ name, bytes: await readFile(join(stage.meta, name)) });
  }
  return files;
}

/**
 * Returns an inconclusive result if TLC could write a file or start a program without permission,
 * in which case it must not run.
 */
export function refusedForSideEffects(o: TlcOptions, cfg: string, jar: Jar): TlcResult | undefined {
  if (o.allowOverrides || !hasIoCode(jar)) return undefined;
  const operator = usedOperator(
    sideEffects,
    o.root ?? basename(o.module, '.tla'),
    cfg,
    moduleTexts(o, jar),
  );
  if (operator === undefined) return undefined;
  const message = `${operator} can write a file or start a program, so TLC runs this spec only with --allow-overrides.`;
  return resultWithoutTlc(jar, { verdict: 'unknown', kind: 'unsupported', message });
}

/** Runs TLC on a temporary copy of the spec and parses its output. */
export async function runTlc(o: TlcOptions): Promise<TlcResult> {
  const cfg = cfgText(o.cfg);
  const [jar, java] = await Promise.all([jarFor(o), findJava()]);
  const refusal = refusedForSideEffects(o, cfg, jar);
  if (refusal !== undefined) return refusal;
  const stage = await makeStage(o, jar);
  try {
    const root = o.root ?? basename(o.module, '.tla');
    // The identifiers of a generated root module would change TLC's order of strings, and therefore
    // the results of CHOOSE.
    const ordered = o.root === undefined ? cfg : withStringOrder(cfg, specOrder(o, cfg, jar));
    await writeFile(join(stage.specs, `${root}.cfg`), cfgForJar(ordered, jar));
    // Java cannot archive a class path that includes a folder, which overrides require.
    const archive = o.allowOverrides
      ? noArchive
      : await classArchive({ jar, java, folder: stage.folder, write: true });
    // Overrides next to the spec come first, so that they take precedence.
    const classPath = [...stage.jars, await classPathOf(jar, stage.folder)].join(delimiter);
    return await runStaged(o, { jar, java: java.path, stage, root, archive, classPath });
  } finally {
    await stage.remove();
  }
}

interface Staged {
  readonly jar: Jar;
  readonly java: string;
  readonly stage: Stage;
  readonly root: string;
  readonly archive: ClassArchive;
  readonly classPath: string;
}

/**
 * The JVM is usually killed as soon as TLC has concluded. It must exit by itself if it writes the
 * archive on exit, if user code may run then, or if it is TLC 1.8, which has final checks.
 */
function needsItsEnd({ allowOverrides }: TlcOptions, { archive, jar }: Staged): boolean {
  return archive.writes || allowOverrides === true || jar.rolling;
}

/** Whether the JVM failed by itself instead of being killed: it exits with 1 or aborts. */
function hasJvmFailed({ end, exitCode, signal }: JvmRun): boolean {
  return end === 'exited' && (exitCode === 1 || signal === 'SIGABRT');
}

async function retryWithoutArchive(o: TlcOptions, s: Staged): Promise<TlcResult> {
  const result = await runStaged(o, { ...s, archive: noArchive });
  if (result.verdict === 'ok' || result.verdict === 'violation') await s.archive.disable();
  return result;
}

async function runStaged(o: TlcOptions, s: Staged): Promise<TlcResult> {
  const { timeoutMs, signal } = o;
  const dump = o.dump && {
    path: join(s.stage.folder, 'graph.dot'),
    read: o.dump,
    timeoutMs,
    signal,
  };
  const reader = new TlcReader(o.onProgress);
  const frames = new FrameReader((event) => {
    reader.take(event);
    if (event.type === 'frame' && event.code === code.impliedTemporal) o.onTemporal?.();
  });
  const args = [
    ...jvmFlags(o, s.stage),
    ...s.archive.flags,
    '-cp',
    s.classPath,
    launcherClass,
    ...tlcFlags(o, s.stage, s.root, dump?.path),
  ];
  const run = (onStart?: (stop: () => void) => void): Promise<JvmRun> =>
    runJvm({
      java: s.java,
      args,
      cwd: s.stage.specs,
      folder: s.stage.folder,
      timeoutMs,
      signal,
      onStdout: (chunk) => frames.push(chunk),
      isDone: () => reader.concluded && !needsItsEnd(o, s),
      ...(onStart ? { onStart } : {}),
    });
  const { ended, failure }: DumpedRun = dump
    ? await runWithDump(dump, run)
    : { ended: await run() };
  frames.end();
  if (s.archive.flags.length > 0 && hasJvmFailed(ended)) return retryWithoutArchive(o, s);
  // A JVM that was killed may have written only part of the archive.
  if (ended.end === 'exited' && ended.exitCode !== undefined) await s.archive.keep();
  const reading = afterEnd(reader.finish(ended.exitCode), ended, o);
  // If TLC reports a problem, its graph is partial and the reader may reject it.
  if (failure && (ended.end === 'stopped' || reading.verdict === 'ok')) throw failure.error;
  return {
    ...reading,
    version: reading.version || s.jar.version,
    jar: s.jar.path,
    seconds: ended.seconds,
    exitCode: ended.exitCode,
    command: [s.java, ...args],
    workers: o.workers ?? 1,
    traceFiles: await traceFiles(o, s.stage),
  };
}
