/**
 * Checks the files of one command: in this thread, or in worker threads if there are several large
 * ones. Results are in the order of the files, and an abort stops all checks.
 */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Consistency } from '../history/consistency.ts';
import { linearizeEach } from '../history/linearizeFiles.ts';
import type { FileResult, LinearizeOptions } from '../history/linearizeFiles.ts';
import type { Model } from '../history/model.ts';
import { HistoryError } from '../history/operation.ts';
import type { Band } from '../history/timeline/data.ts';
import { UsageError } from '../sources/usageError.ts';
import { isOfTransactions } from '../history/consistency.ts';
import type { SpecFlags } from './specFlags.ts';

interface FilesToCheck {
  readonly specFlags: SpecFlags;
  readonly files: readonly string[];
  readonly model?: string;
  /** The initial value, as JSON text. */
  readonly init?: string;
  readonly consistency: Consistency;
  /** The name that the user gave for the consistency model. */
  readonly named: string;
  readonly limitMs?: number;
  readonly recover: boolean;
  /** Whether results include the order that was found. */
  readonly order?: boolean;
  readonly timeline?: { readonly bands: readonly Band[] };
  readonly workers?: number;
  readonly cwd: string;
  readonly signal: AbortSignal;
  readonly repeat: (files: readonly string[]) => string;
}

/** The job of a worker, as plain data. */
export interface FileJob {
  readonly file: string;
  readonly specFlags?: SpecFlags;
  readonly model?: string;
  /** The initial value, as JSON text. */
  readonly init?: string;
  readonly consistency: string;
  readonly recover: boolean;
  /** Whether results include the order that was found. */
  readonly order?: boolean;
  readonly limitMs?: number;
  readonly timeline?: { readonly bands: readonly Band[]; readonly command: string };
  readonly cwd: string;
}

/** Whether this is the path of a model rather than its name. */
export const isModelFile = (name: string): boolean => /\.[cm]?[jt]s$/.test(name);

/**
 * A user's model or spec may take arbitrarily long in one step, so it runs in a thread that can be
 * terminated.
 */
const runsUserCode = ({ model = '', specFlags }: Pick<FileJob, 'model' | 'specFlags'>): boolean =>
  isModelFile(model) || specFlags?.spec !== undefined;

/** Below this total size, starting threads costs more than it saves. */
const threadsFromBytes = 4 * 1024 * 1024;

/**
 * On Node 20, a worker can only load built code. Without a build, files are checked in this thread.
 */
async function workerPath(): Promise<string | undefined> {
  const { builtWorker } = await import('../model/workerPool.ts');
  return builtWorker('./worker.js', import.meta.url);
}

export async function checkFiles(o: FilesToCheck): Promise<FileResult[]> {
  const jobs = o.files.map((file) => jobOf(o, file));
  const threads = jobs.length === 1 ? 1 : Math.min(o.workers ?? (await cores()), jobs.length);
  const own = runsUserCode(o);
  const several = threads > 1 && (o.workers !== undefined || large(o));
  // A worker thread has no standard input.
  const path = own || several ? await workerPath() : undefined;
  if (path !== undefined && !o.files.includes('-')) {
    // A user's model gets a thread even for one file, so that the limit can stop it within a step.
    const { inThreads } = await import('./inThreads.ts');
    const all = { count: threads, path, signal: o.signal };
    return inThreads(jobs, all).catch((cause: unknown) => {
      throw modelFault(cause, o);
    });
  }
  const results: FileResult[] = [];
  for (const job of jobs) results.push(...(await checkJob(job, o.signal)));
  return results;
}

async function cores(): Promise<number> {
  const { availableParallelism } = await import('node:os');
  return availableParallelism();
}

/** If a thread runs a user's model, its errors are attributed to that model. */
function modelFault(cause: unknown, { model, signal }: FilesToCheck): unknown {
  const told = cause instanceof UsageError || cause instanceof HistoryError;
  if (signal.aborted || told || model === undefined || !isModelFile(model)) return cause;
  const what = cause instanceof Error ? cause.message : String(cause);
  return new UsageError(
    'model-fails',
    `${model} terminated its worker thread: ${what}`,
    'Correct the model.',
    cause,
  );
}

/** Checks all histories of one file, in this thread or in a worker. */
export async function checkJob(
  job: FileJob,
  signal: AbortSignal,
  known?: (result: FileResult) => void,
): Promise<FileResult[]> {
  const { file, model, init, consistency, recover, limitMs, timeline, cwd } = job;
  const isNamed = model !== undefined && !isOfTransactions(consistency);
  const named = isNamed ? { model: await namedModel(model, cwd) } : {};
  const results = await linearizeEach(file === '-' ? file : resolve(cwd, file), {
    consistency,
    recover,
    signal,
    name: file === '-' ? 'standard input' : file,
    ...named,
    ...(await specOption(job, signal)),
    ...(init === undefined ? {} : { init: initOf(init) }),
    ...(job.order === true ? { order: true } : {}),
    ...(known === undefined || !runsUserCode(job)
      ? {}
      : { known: (sofar) => known({ ...sofar, file }) }),
    ...(limitMs === undefined ? {} : { limitMs }),
    ...(timeline === undefined ? {} : { timeline }),
  });
  return results.map((result, at) => {
    return { ...result, file: results.length === 1 ? file : `${file}#${at + 1}` };
  });
}

async function specOption(
  { specFlags = {}, cwd, limitMs }: FileJob,
  signal: AbortSignal,
): Promise<LinearizeOptions> {
  const { spec } = specFlags;
  if (spec === undefined) return {};
  const { specModel, specName } = await import('./spec/specModel.ts');
  const options = { ...specFlags, spec, cwd, limitMs, signal };
  return {
    modelFactory: { name: specName(spec), build: (columns) => specModel(options, columns) },
  };
}

async function namedModel(name: string, cwd: string): Promise<Model> {
  const { modelFor } = await import('./userModel.ts');
  return modelFor(name, cwd);
}

function initOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    const next = `A string needs JSON quotes: --init '"${text}"'.`;
    throw new UsageError('no-init', `--init ${text} is not valid JSON`, next, cause);
  }
}

function jobOf(o: FilesToCheck, file: string): FileJob {
  const { model, init, named, recover, limitMs, timeline, cwd } = o;
  return {
    file,
    specFlags: o.specFlags,
    consistency: named,
    recover,
    cwd,
    ...(model === undefined ? {} : { model }),
    ...(init === undefined ? {} : { init }),
    ...(o.order === true ? { order: true } : {}),
    ...(limitMs === undefined ? {} : { limitMs }),
    ...(timeline === undefined ? {} : { timeline: { ...timeline, command: o.repeat([file]) } }),
  };
}

function large({ files, cwd }: FilesToCheck): boolean {
  let bytes = 0;
  for (const file of files) {
    bytes += statSync(resolve(cwd, file), { throwIfNoEntry: false })?.size ?? 0;
  }
  return bytes >= threadsFromBytes;
}
