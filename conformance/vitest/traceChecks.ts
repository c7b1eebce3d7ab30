/** Trace files on the code: failures that replay has kept, counterexamples, traces of other tools. */
import { readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { SpecFiles } from '../model/specFiles.ts';
import type { AnyBinding, AnyRunningBinding } from '../binding/loadBinding.ts';
import { fileTraces } from '../replay/modelTraces.ts';
import { remoteOf } from '../replay/running/remote.ts';
import type { TraceSource } from '../replay/traceFiles.ts';
import { runShard } from '../replay/shards/runShard.ts';
import type { ShardResult, ReplaySettings } from '../replay/shards/shard.ts';
import { UsageError } from '../sources/usageError.ts';
import { cacheFolder } from '../sources/cacheFolder.ts';
import { ConformanceError } from './conformanceError.ts';

export interface TraceCheck {
  readonly binding: AnyBinding | AnyRunningBinding;
  readonly files: SpecFiles;
  /** The test file. */
  readonly from: string;
  /** Seeds the runtime of a deterministic binding. Default: 1. */
  readonly seed?: number;
  readonly timeoutMs: number;
}

const settings: ReplaySettings = {
  mode: 'trace',
  coverage: 'edge',
  inRow: 2,
  seed: 1,
  steps: 0,
  depth: 0,
  offers: true,
  maxFailures: 1,
};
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

export async function checkTraceFile(path: TraceSource, o: TraceCheck): Promise<ShardResult> {
  const { binding, files, from, seed = settings.seed, timeoutMs } = o;
  const { signal } = new AbortController();
  const cache = cacheFolder('results');
  const given = { from: dirname(from), timeoutMs, memoryMb, seed, cache, signal };
  const read = await fileTraces(files, [path], given);
  const prepared = await remoteOf(binding)?.prepare({ ...read, traces: read }, signal);
  const { traces, facts, probes } = prepared?.traces ?? read;
  const job = {
    path: from,
    transpiled: '',
    settings: { ...settings, seed },
    shard: { index: 0, count: 1 },
    facts,
    traces,
  };
  const tools = { signal, onProgress: () => undefined };
  const answer = await runShard({ ...job, ...(probes && { probes }) }, tools, binding);
  const [failed] = answer.failures;
  if (failed !== undefined) throw new ConformanceError(failed.failure.text);
  if (answer.verdict !== 'ok') throw new ConformanceError(answer.reason ?? 'undecided');
  return answer;
}
