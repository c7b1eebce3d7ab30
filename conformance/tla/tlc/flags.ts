// Builds the command line of a TLC run: the JVM's flags and TLC's flags.
//
// Invariants: no user input can be interpreted as an option, and TLC writes files only in the run's
// own folders.

import { join, relative } from 'node:path';
import { localeFlags } from './jvm.ts';
import type { TlcOptions } from './run.ts';
import type { Stage } from './stage.ts';

/** Generates random behaviours until there are `num` of them or the time limit expires. */
export interface SimulateMode {
  readonly simulate: {
    readonly num: number;
    readonly depth: number;
    readonly seed: number;
    /** Saves each behaviour as a file in TlcResult.traceFiles. */
    readonly traces?: boolean;
    /** The spec's variables, whose values TLC must then evaluate completely in every state. */
    readonly variables?: readonly string[];
  };
}

/** Iterative-deepening depth-first search, up to this depth. */
export interface DepthFirstMode {
  readonly dfid: number;
}

export interface Checkpoints {
  /** The folder in which checkpoints are written. It outlives the run. */
  readonly folder: string;
  readonly minutes: number;
  /** The folder of the checkpoint to resume from. */
  readonly recover?: string;
}

const coverageMinutes = 1_000;

/**
 * JIT thresholds, chosen by measurement. The C1 compiler alone is fastest up to about 150,000
 * steps. Beyond that C2 pays off, but only for very hot code: with its default thresholds it
 * consumes the first ten CPU seconds. C1 also compiles much code that a small model runs only a few
 * times, so its thresholds are ten times the defaults.
 */
const c1Thresholds = [
  '-XX:Tier3InvocationThreshold=2000',
  '-XX:Tier3MinInvocationThreshold=1000',
  '-XX:Tier3CompileThreshold=20000',
];
export const shortRunJitFlags: readonly string[] = ['-XX:TieredStopAtLevel=1', ...c1Thresholds];
const longRunJitFlags = [
  ...c1Thresholds,
  '-XX:Tier3BackEdgeThreshold=600000',
  '-XX:Tier4InvocationThreshold=150000',
  '-XX:Tier4MinInvocationThreshold=20000',
  '-XX:Tier4CompileThreshold=500000',
  '-XX:Tier4BackEdgeThreshold=1200000',
];

/**
 * Whether TLC is asked to stop itself at the time limit, so that it prints its counts and coverage.
 * It then claims success, which is never believed: its timer starts later than that of `runJvm`,
 * which has already declared a timeout. It would also delete its checkpoints.
 */
export const stopsItself = ({
  coverage,
  mode,
  dump,
  checkpoints,
  timeoutMs,
}: TlcOptions): boolean =>
  coverage === true && typeof mode !== 'object' && !dump && !checkpoints && timeoutMs < Infinity;

const hasSeveralWorkers = (workers: TlcOptions['workers']): boolean =>
  workers === 'auto' || (workers ?? 1) > 1;

/**
 * One worker runs best with the serial garbage collector, and several with the parallel one, as TLC
 * recommends.
 */
export function jvmFlags(options: TlcOptions, stage: Stage): string[] {
  const isParallel = hasSeveralWorkers(options.workers);
  const jitFlags = options.tiny ? shortRunJitFlags : longRunJitFlags;
  return [
    isParallel ? '-XX:+UseParallelGC' : '-XX:+UseSerialGC',
    ...(isParallel ? [] : jitFlags),
    `-Xmx${options.memoryMb}m`,
    '-Xss8m',
    // Exit immediately: a TLC thread that runs out of memory was observed to leave the others
    // waiting forever.
    '-XX:+ExitOnOutOfMemoryError',
    // TLC emits Flight Recorder events. Initializing the unused recorder is a quarter of a short
    // run's CPU time.
    '-Djfr.unsupported.vm=true',
    // This lets the launcher skip the JVM's own management beans.
    '--add-opens=java.management/java.lang.management=ALL-UNNAMED',
    ...(stopsItself(options)
      ? [`-Dtlc2.TLC.stopAfter=${Math.ceil(options.timeoutMs / 1_000)}`]
      : []),
    `-Djava.io.tmpdir=${stage.tmp}`,
    ...localeFlags,
  ];
}

export function tlcFlags(
  options: TlcOptions,
  stage: Stage,
  root: string,
  dumpPath: string | undefined,
): string[] {
  const { checkpoints } = options;
  const metadir = checkpoints?.folder ?? stage.meta;
  return [
    '-tool',
    '-workers',
    `${options.workers ?? 1}`,
    '-metadir',
    metadir,
    '-config',
    `${root}.cfg`,
    // Zero disables checkpoints. By default TLC would pause every half hour to write one that is
    // never used.
    '-checkpoint',
    `${checkpoints?.minutes ?? 0}`,
    ...(checkpoints?.recover === undefined ? [] : ['-recover', checkpoints.recover]),
    ...(options.deadlock === false ? ['-deadlock'] : []),
    ...(options.continueAfter ? ['-continue'] : []),
    ...(options.liveness === undefined ? [] : ['-lncheck', options.liveness]),
    ...(options.coverage ? ['-coverage', `${coverageMinutes}`] : []),
    ...modeFlags(options, stage),
    ...(dumpPath === undefined ? [] : ['-dump', 'dot,actionlabels', dumpPath]),
    `${root}.tla`,
  ];
}

function modeFlags({ mode }: TlcOptions, stage: Stage): string[] {
  if (typeof mode !== 'object') return ['-fp', '0'];
  if ('dfid' in mode) return ['-fp', '0', '-dfid', `${mode.dfid}`];
  const { num, depth, seed, traces } = mode.simulate;
  // The path is relative to TLC's working directory, because a comma in the path of the temporary
  // folder would end the file name.
  const file = traces ? `file=${relative(stage.specs, join(stage.meta, 'trace'))},` : '';
  return ['-simulate', `${file}num=${num}`, '-depth', `${depth}`, '-seed', `${seed}`];
}
