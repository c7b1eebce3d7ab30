// Runs TLC once on a temporary copy of the spec (the stage), under time and memory limits, and
// parses its output.
//
// Invariants: the verdict is TLC's own, and no process or folder outlives the run.

import { open, readdir, readFile, statfs, type FileHandle } from 'node:fs/promises';
import { basename, delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { writtenLocation } from './writtenLocations.ts';
import { cfgTextOf } from './cfgText.ts';
import { refreshTranslations } from './currentTranslation.ts';
import { classArchive, classPathOf, noArchive, type ClassArchive } from './classArchive.ts';
import { code } from './codes.ts';
import { EnvironmentError } from '../../base/errors/environmentError.ts';
import {
  jvmFlags,
  stopsItself,
  tlcFlags,
  type Checkpoints,
  type DepthFirstMode,
  type SimulateMode,
} from './flags.ts';
import { FrameReader } from './frames.ts';
import { jarFor, type Jar, type JarOptions } from './jar.ts';
import { getJava } from './java.ts';
import { runJvm, type JvmRun } from './jvm.ts';
import { launcherClass } from './launcher.ts';
import { stoppedAtPlaceholder } from './placeholders.ts';
import { TlcReader } from './outputParser.ts';
import {
  isStopped,
  emptyOutput,
  type TlcProgress,
  type TlcOutput,
  type TlcResult,
} from './result.ts';
import { hasIoCode, sideEffects, usedOperator } from './sideEffects.ts';
import { makeStage, type GeneratedModule, type Stage } from './stage.ts';
import { stageRoot } from './stageRoot.ts';
import { moduleTexts } from './stringOrder/specOrder.ts';
import { fetchNeededModules } from './communityNeeds.ts';

// TLC dumps the state graph into a regular file, which is read while TLC writes it. A named pipe
// would save the disk space, but Windows has no mkfifo, and on macOS Node never reports the end of
// a pipe.

const chunkBytes = 256 * 1024;
const pollMs = 20;
/** Covers the delay of TLC's timer, which starts after the spec has been parsed. */
const stopGraceMs = 5_000;
const reserveBytes = 64 * 1024 * 1024;

interface DumpOptions {
  readonly path: string;
  readonly read: (stream: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Like `signal`, this also limits reading the rest of the file after TLC exits. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

interface DumpedRun {
  readonly jvmRun: JvmRun;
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

async function* tailFile(
  file: FileHandle,
  path: string,
  getWriterStopReason: () => JvmRun['end'] | undefined,
): AsyncGenerator<Uint8Array> {
  const buffer = Buffer.allocUnsafe(chunkBytes);
  let position = 0;
  for (;;) {
    // Checked before reading: only an empty read that began after the exit marks the end.
    const end = getWriterStopReason();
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
  options: DumpOptions,
  run: (onStart: (stop: () => void) => void) => Promise<JvmRun>,
): Promise<DumpedRun> {
  const deadline = performance.now() + options.timeoutMs;
  const file = await open(options.path, 'w+', 0o600);
  let end: JvmRun['end'] | undefined;
  let failure: DumpedRun['failure'];
  let stop = (): void => undefined;
  const stream = tailFile(file, options.path, () => {
    if (end === 'exited' && options.signal?.aborted) end = 'aborted';
    if (end === 'exited' && performance.now() > deadline) end = 'timeout';
    return end;
  });
  const readerDone = options.read(stream).catch((error: unknown) => {
    failure = { error };
    stop();
  });
  try {
    const jvmRun = await run((stopJvm) => {
      stop = stopJvm;
      if (failure) stop();
    });
    end = jvmRun.end;
    await readerDone;
    return { jvmRun: { ...jvmRun, end }, failure };
  } finally {
    end ??= 'stopped';
    await file.close();
  }
}

/** Options for {@link runTlc}. */
export interface TlcOptions {
  /** Path to the root .tla. The modules in its folder are copied for the run. */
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
export function applyExitStatus(
  output: TlcOutput,
  run: JvmRun,
  options: Pick<TlcOptions, 'timeoutMs' | 'memoryMb'>,
): TlcOutput {
  const { end, stderr } = run;
  if (end === 'timeout') {
    const message = `The search was stopped at its time limit of ${options.timeoutMs / 1000} s. Starting and stopping TLC takes extra time.`;
    // A TLC that stopped itself has judged liveness and the postcondition on part of the graph.
    const { property: _, trace: _trace, lasso: _lasso, back: _back, ...counts } = output;
    const isDoubtful = output.kind === 'liveness' || output.kind === 'postcondition';
    return { ...(isDoubtful ? counts : output), verdict: 'unknown', kind: 'timeout', message };
  }
  if (end === 'aborted') {
    return {
      ...output,
      verdict: 'unknown',
      kind: 'interrupted',
      message: 'The search was interrupted.',
    };
  }
  const placeholderResult = stoppedAtPlaceholder(output);
  if (placeholderResult !== undefined) return placeholderResult;
  if (output.verdict === 'violation' || output.verdict === 'ok') return output;
  if (output.kind === 'memory' || /OutOfMemoryError|Java heap space/.test(stderr)) {
    const message = `TLC ran out of its ${options.memoryMb} MB. Give it more, or make the model smaller.`;
    return { ...output, verdict: 'unknown', kind: 'memory', message };
  }
  if (stderr.includes('No space left on device')) {
    const message = 'The disk is full.';
    return { ...output, verdict: 'unknown', kind: 'disk', message };
  }
  if (output.kind !== 'crash' || stderr.trim() === '') return output;
  return { ...output, message: `${output.message ?? ''} ${summarizeStderr(stderr)}`.trim() };
}

/**
 * Summarizes stderr without stack frames. A cfg that does not parse causes a Java stack trace, of
 * which only the message is useful.
 */
function summarizeStderr(stderr: string): string {
  const lines = stderr.split('\n').filter((line) => !/^\s*(at |$|@!@!@)/.test(line));
  return lines.slice(0, 6).join(' ').slice(0, 1_000);
}

async function traceFiles(options: TlcOptions, stage: Stage): Promise<TlcResult['traceFiles']> {
  if (
    typeof options.mode !== 'object' ||
    !('simulate' in options.mode) ||
    !options.mode.simulate.traces
  )
    return [];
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
export function checkSideEffects(
  options: TlcOptions,
  cfg: string,
  jar: Jar,
): TlcResult | undefined {
  if (options.allowOverrides || !hasIoCode(jar)) return undefined;
  const operator = usedOperator(
    sideEffects,
    options.root ?? basename(options.module, '.tla'),
    cfg,
    moduleTexts(options, jar),
  );
  if (operator === undefined) return undefined;
  const message = `${operator} can write a file or start a program, so TLC runs this spec only with --allow-overrides.`;
  return {
    ...emptyOutput('unknown'),
    kind: 'unsupported',
    message,
    version: jar.version,
    jar: jar.path,
    seconds: 0,
    exitCode: undefined,
    command: [],
    workers: 1,
    traceFiles: [],
  };
}

/** Runs TLC on a temporary copy of the spec and parses its output. */
export async function runTlc(options: TlcOptions): Promise<TlcResult> {
  const cfg = cfgTextOf(options.cfg);
  const java = await getJava({ signal: options.signal });
  const jar = await jarFor(options);
  await fetchNeededModules(options, jar);
  // An edited algorithm may have side effects that its stored translation lacks.
  await refreshTranslations(options);
  const sideEffectRefusal = checkSideEffects(options, cfg, jar);
  if (sideEffectRefusal !== undefined) return sideEffectRefusal;
  const stage = await makeStage(options, jar);
  let archive = noArchive;
  try {
    const root = await stageRoot(stage, options, cfg, jar);
    // Java's class data archive, which speeds up startup, cannot cover a class path that includes a
    // folder, and overrides require one.
    if (!options.allowOverrides)
      archive = await classArchive({ jar, java, folder: stage.folder, write: true });
    // Overrides next to the spec come first, so that they take precedence.
    const classPath = [...stage.jars, await classPathOf(jar, stage.folder)].join(delimiter);
    return await runStaged(options, { jar, java: java.path, stage, root, archive, classPath });
  } finally {
    await archive.release();
    await stage.remove();
  }
}

interface StagedRun {
  readonly jar: Jar;
  readonly java: string;
  readonly stage: Stage;
  readonly root: string;
  readonly archive: ClassArchive;
  readonly classPath: string;
}

/**
 * Whether the JVM must be left to exit by itself, instead of being killed as soon as TLC has
 * finished. It must if it writes the class archive on exit, if user code may run then, or if it is
 * a rolling (pre-release) build of TLC 1.8, which has final checks.
 */
function needsCleanExit({ allowOverrides }: TlcOptions, { archive, jar }: StagedRun): boolean {
  return archive.writes || allowOverrides === true || jar.rolling;
}

/** Whether the JVM failed by itself instead of being killed: it exits with 1 or aborts. */
function hasJvmFailed({ end, exitCode, signal }: JvmRun): boolean {
  return end === 'exited' && (exitCode === 1 || signal === 'SIGABRT');
}

async function retryWithoutArchive(options: TlcOptions, staged: StagedRun): Promise<TlcResult> {
  const result = await runStaged(options, { ...staged, archive: noArchive });
  if (result.verdict === 'ok' || result.verdict === 'violation') await staged.archive.disable();
  return result;
}

async function runStaged(options: TlcOptions, staged: StagedRun): Promise<TlcResult> {
  const { timeoutMs, signal } = options;
  const dump = options.dump && {
    path: join(staged.stage.folder, 'graph.dot'),
    read: options.dump,
    timeoutMs,
    signal,
  };
  let countedAt: number | undefined;
  const reader = new TlcReader((progress) => {
    if (progress.phase !== 'liveness') countedAt = performance.now();
    options.onProgress?.(progress);
  });
  const frames = new FrameReader((event) => {
    reader.handleEvent(event);
    if (event.type === 'frame' && event.code === code.impliedTemporal) options.onTemporal?.();
  });
  const args = [
    ...jvmFlags(options, staged.stage),
    ...staged.archive.flags,
    '-cp',
    staged.classPath,
    launcherClass,
    ...tlcFlags(options, staged.stage, staged.root, dump?.path),
  ];
  const run = (onStart?: (stop: () => void) => void): Promise<JvmRun> =>
    runJvm({
      java: staged.java,
      args,
      cwd: staged.stage.specs,
      folder: staged.stage.folder,
      timeoutMs,
      ...(stopsItself(options) && { graceMs: stopGraceMs }),
      signal,
      onStdout: (chunk) => frames.push(chunk),
      isDone: () => reader.hasFinishedWithoutError && !needsCleanExit(options, staged),
      ...(onStart ? { onStart } : {}),
    });
  const { jvmRun, failure }: DumpedRun = dump
    ? await runWithDump(dump, run)
    : { jvmRun: await run() };
  frames.end();
  if (staged.archive.flags.length > 0 && hasJvmFailed(jvmRun))
    return retryWithoutArchive(options, staged);
  // A JVM that was killed may have written only part of the archive.
  if (jvmRun.end === 'exited' && jvmRun.exitCode !== undefined) await staged.archive.saveToCache();
  const output = applyExitStatus(
    reader.finish(jvmRun.exitCode, (location) => writtenLocation(options, location)),
    jvmRun,
    options,
  );
  // If TLC reports a problem, its graph is partial and the reader may reject it.
  if (failure && (jvmRun.end === 'stopped' || output.verdict === 'ok')) throw failure.error;
  return {
    ...output,
    ...(isStopped(output) &&
      !reader.hasFinalCounts &&
      countedAt !== undefined && { countsAgeSeconds: (performance.now() - countedAt) / 1_000 }),
    version: output.version || staged.jar.version,
    jar: staged.jar.path,
    seconds: jvmRun.seconds,
    exitCode: jvmRun.exitCode,
    command: [staged.java, ...args],
    workers: options.workers ?? 1,
    traceFiles: await traceFiles(options, staged.stage),
  };
}
