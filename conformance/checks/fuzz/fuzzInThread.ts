/**
 * Fuzzes a TypeScript cluster in a worker thread, so that a node can be stopped in an endless loop.
 * The thread is lost with it, and so is the schedule. But the search is deterministic: a new thread
 * repeats it, and fails the fatal request instead of making it. That yields an ordinary finding.
 *
 * Invariant: a lost thread is a failure or a fatal gap, unless a waiver covers it.
 *
 * If the nodes hang while a failure is being shrunk, or the search is stopped, the report shows the
 * failure as it was found.
 */
import { clearInterval, setInterval } from 'node:timers';
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import { resolveWorkerPath, ThreadEnded, WorkerPool } from '../../project/tasks/workerPool.ts';
import type { FuzzReport } from '../../results/schemas/fuzzReport.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { FuzzRequest } from './fuzzNodes.ts';

export interface FatalRequest {
  /** A hash of the run's seed and of its requests up to this one. */
  readonly key: number;
  readonly kind: 'crash' | 'hang';
  readonly problem: string;
}

/** The worker publishes its current request in these cells. `stepMs` is 0 between requests. */
export const cell = { serial: 0, key: 1, stepMs: 2 } as const;

export interface FuzzJob {
  readonly path: string;
  readonly search: Omit<FuzzRequest, 'signal' | 'onProgress' | 'onFailure'>;
  readonly fatal: readonly FatalRequest[];
  readonly cells: Float64Array;
}

const lostThreadsMax = 5;
const tickMs = 100;
/** How long a worker may take to return its partial report after an interrupt. */
const cancelMs = 2_000;

/** The caller must conclude the report again, because this may add a gap. */
export async function fuzzInThread(path: string, search: FuzzRequest): Promise<FuzzReport> {
  const fatal: FatalRequest[] = [];
  while (fatal.length < lostThreadsMax) {
    const result = await attempt(path, search, fatal);
    if ('problem' in result) {
      fatal.push(result);
      continue;
    }
    const lost = fatal.find(({ kind }) => search.waivers?.[kind] === undefined);
    if (lost === undefined || result.failure !== undefined) return result;
    const text = `a node ${lost.problem}, but not when the search was repeated`;
    const details = {
      subject: result.cluster,
      next: "Remove real time and global state from the nodes. If they are only slow, raise the cluster's `stepMs`.",
    };
    const gaps = [gap('nondeterministic-nodes', text, details), ...(result.gaps ?? [])];
    return { ...result, gaps };
  }
  throw new ModelUndecided(
    `gave up after losing ${lostThreadsMax} threads; the last time, a node ${fatal.at(-1)!.problem}`,
    'Correct that node. A waiver cannot look past so many failures of this kind.',
  );
}

async function attempt(
  path: string,
  { signal, onProgress, onFailure, ...search }: FuzzRequest,
  fatal: readonly FatalRequest[],
): Promise<FuzzReport | FatalRequest> {
  const cells = new Float64Array(new SharedArrayBuffer(3 * Float64Array.BYTES_PER_ELEMENT));
  const worker = { path: resolveWorkerPath('./worker.js', import.meta.url), threads: 1 };
  const pool = new WorkerPool<FuzzJob, FuzzReport, [string, boolean] | FuzzReport>(worker);
  const stop = new AbortController();
  // Ticks are counted, rather than time, so that a suspended process is not taken for a hang.
  let [serial, stalledMs, cancelledMs] = [0, 0, 0];
  const timer = setInterval(() => {
    const stepMs = cells[cell.stepMs]!;
    stalledMs = stepMs > 0 && cells[cell.serial] === serial ? stalledMs + tickMs : 0;
    serial = cells[cell.serial]!;
    if (signal.aborted) cancelledMs += tickMs;
    if (stalledMs > stepMs || cancelledMs > cancelMs) stop.abort();
  }, tickMs);
  try {
    const onMessage = (message: [string, boolean] | FuzzReport): void =>
      Array.isArray(message) ? onProgress?.(...message) : onFailure?.(message);
    const options = { cancel: signal, stop: stop.signal, onMessage, showsLostOutput: true };
    return await pool.run({ path, search, fatal, cells }, options);
  } catch (error) {
    if (signal.aborted) throw new ModelUndecided('interrupted');
    const [key, stepMs] = [cells[cell.key]!, cells[cell.stepMs]!];
    if (!(error instanceof ThreadEnded) || (stepMs === 0 && !stop.signal.aborted)) throw error;
    return stop.signal.aborted
      ? { key, kind: 'hang', problem: `did not return within ${stalledMs - tickMs} ms` }
      : { key, kind: 'crash', problem: `ended its thread (${error.message})` };
  } finally {
    clearInterval(timer);
    await pool.close();
  }
}
