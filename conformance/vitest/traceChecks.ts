/** Trace files on the code: failures that replay has kept, counterexamples, traces of other tools. */
import { readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { SpecFiles } from '../model/specFiles.ts';
import type { AnyBinding, AnyRunningBinding } from '../binding/loadBinding.ts';
import { fileTraces, type TraceSource } from '../replay/modelTraces.ts';
import { UsageError } from '../sources/usageError.ts';
import { cacheFolder } from '../sources/cacheFolder.ts';
import type { ReplayRun } from '../replay/replay.ts';
import { replaySettings } from '../replay/shards/shard.ts';
import { assertPassed, replayHere } from './replayTests.ts';

export interface TraceCheck {
  readonly binding: AnyBinding | AnyRunningBinding;
  readonly files: SpecFiles;
  /** The test file. */
  readonly from: string;
  /** Seeds the runtime of a deterministic binding. Default: 1. */
  readonly seed?: number;
  readonly timeoutMs: number;
}

const memoryMb = 1024;

/** The files named, and those in the folders named; a folder without a trace is refused. */
export function traceFilesOf(given: readonly string[], from: string): string[] {
  return given.flatMap((name) => {
    const path = resolve(dirname(from), name);
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [name];
    const found = readdirSync(path).filter((file) => /\.(itf\.json|ndjson)$/.test(file));
    if (found.length > 0) return found.sort().map((file) => join(name, file));
    const next = 'Pass trace files, or a directory written by bisim replay --save.';
    throw new UsageError('no-traces', `${name} contains no trace`, next);
  });
}

export async function checkTraceFile(path: TraceSource, o: TraceCheck): Promise<ReplayRun> {
  const { files, from, seed = 1, timeoutMs } = o;
  const { signal } = new AbortController();
  const cache = cacheFolder('results');
  const given = { from: dirname(from), timeoutMs, memoryMb, seed, cache, signal };
  const traces = await fileTraces(files, [path], given);
  const settings = replaySettings({ mode: 'trace', seed });
  const run = await replayHere({ facts: traces.facts, traces }, o, { settings, keepsOpen: true });
  assertPassed(run);
  return run;
}
