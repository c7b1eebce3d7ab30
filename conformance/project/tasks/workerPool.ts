/**
 * A pool of worker threads, each of which runs one job at a time.
 *
 * Invariants:
 * - A job can be asked to stop, or its thread can be terminated. In both cases its promise settles.
 * - A closed pool leaves no thread running.
 */
import { createRequire } from 'node:module';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import type * as piscina from 'piscina';
import { createHeldOutput, releaseOutput } from '../../base/userCode/heldOutput.ts';
import { deserializeError, prestartedSetup, type Reply, type JobRequest } from './workerJob.ts';

export { findBuiltWorker, resolveWorkerPath } from '../../base/installation/bundle.ts';

export interface WorkerPoolOptions {
  /**
   * The path of the worker's built module, which must export a `run` created by `createJobHandler`.
   */
  readonly path: string;
  readonly threads: number;
  /** The value passed to each worker as `workerData`. */
  readonly setup?: unknown;
  readonly memoryMb?: number;
  /**
   * Called with the error, and then with the exit code, of a thread that has finished a job and
   * ends before the pool is closed. By default, the error of an idle thread is thrown in this thread.
   */
  readonly onThreadEnded?: (reason: string) => void;
}

export interface JobOptions<Message> {
  readonly onMessage?: (message: Message) => void;
  /** Aborting this signal asks the job to stop cooperatively. */
  readonly cancel?: AbortSignal;
  /** Aborting this signal terminates the job's thread. */
  readonly stop?: AbortSignal;
  /** Whether to print the last lines of the job's held output if its thread is lost. */
  readonly showsLostOutput?: boolean;
}

/**
 * Thrown if the thread exited without a result, because it crashed or was terminated through
 * `stop`.
 */
export class ThreadEnded extends Error {
  override readonly name = 'ThreadEnded';
}

function createPiscina(options: WorkerPoolOptions, minThreads: number): piscina.Piscina {
  const { path, threads, setup, memoryMb } = options;
  // Loaded lazily: that takes tens of milliseconds, and many commands start no pool.
  const { Piscina } = createRequire(import.meta.url)('piscina') as typeof piscina;
  return new Piscina({
    filename: path,
    name: 'run',
    atomics: 'disabled',
    minThreads,
    maxThreads: threads,
    idleTimeout: Infinity,
    workerData: setup,
    // Code from Node's compile cache has no counters for coverage, and another coverage tool would
    // share the counters, and attribute what mutants ran to the project's tests.
    ...((process.env['NODE_COMPILE_CACHE'] || process.env['NODE_V8_COVERAGE']) && {
      env: { ...process.env, NODE_COMPILE_CACHE: '', NODE_V8_COVERAGE: '' },
    }),
    ...(memoryMb !== undefined && { resourceLimits: { maxOldGenerationSizeMb: memoryMb } }),
  });
}

const prestarted = new Map<string, { readonly piscina: piscina.Piscina; readonly key: string }>();

/** A thread copies the environment when it starts, and the config or a binding may change that later. */
const keyOf = ({ threads, memoryMb }: WorkerPoolOptions): string =>
  JSON.stringify([threads, memoryMb, process.env]);

/** Starts threads of the next pool that has these options, so that they have loaded the toolkit by then. */
export function prestartPool(options: Omit<WorkerPoolOptions, 'setup'>, count = 1): void {
  const piscina = createPiscina({ ...options, setup: prestartedSetup }, count);
  prestarted.set(options.path, { piscina, key: keyOf(options) });
}

function takePrestarted(options: WorkerPoolOptions): piscina.Piscina | undefined {
  const early = prestarted.get(options.path);
  prestarted.delete(options.path);
  if (early?.key === keyOf(options)) return early.piscina;
  void early?.piscina.destroy();
  return undefined;
}

export class WorkerPool<Job, Result, Message = never> {
  readonly #piscina: piscina.Piscina;
  readonly #onThreadEnded: WorkerPoolOptions['onThreadEnded'];
  #closing: Promise<void> | undefined;

  constructor({ onThreadEnded, ...options }: WorkerPoolOptions) {
    this.#piscina = takePrestarted(options) ?? createPiscina(options, 0);
    this.#onThreadEnded = onThreadEnded;
    if (onThreadEnded) this.#piscina.on('error', (error) => onThreadEnded(String(error)));
  }

  async run(job: Job, options: JobOptions<Message> = {}): Promise<Result> {
    const { onMessage, cancel, stop, showsLostOutput } = options;
    const output = showsLostOutput ? createHeldOutput() : undefined;
    const { port1, port2 } = new MessageChannel();
    const deliver = (message: unknown): void => onMessage?.(message as Message);
    const requestCancel = (): void => port1.postMessage('end');
    port1.on('message', deliver);
    if (cancel?.aborted === true) requestCancel();
    cancel?.addEventListener('abort', requestCancel, { once: true });
    try {
      const reply = await this.#dispatch({ job, port: port2, output }, stop);
      if (this.#onThreadEnded) this.#watchThreads();
      // Deliver the messages that were sent before the result but are still queued.
      for (let queued = receiveMessageOnPort(port1); queued; queued = receiveMessageOnPort(port1)) {
        deliver(queued.message);
      }
      if ('result' in reply) return reply.result;
      throw deserializeError(reply.error);
    } finally {
      cancel?.removeEventListener('abort', requestCancel);
      port1.close();
    }
  }

  /** Piscina silently replaces an idle thread that exits without an error. */
  #watchThreads(): void {
    for (const thread of this.#piscina.threads)
      if (!thread.listeners('exit').includes(this.#onExit)) thread.once('exit', this.#onExit);
  }

  readonly #onExit = (code: number): void => {
    if (this.#closing === undefined) this.#onThreadEnded?.(`it exited with code ${code}`);
  };

  async #dispatch(request: JobRequest<Job>, stop: AbortSignal | undefined): Promise<Reply<Result>> {
    // Piscina's type takes the browser's form of this list, but Node gets it.
    const transferList = [request.port] as never;
    try {
      const options = { transferList, ...(stop !== undefined && { signal: stop }) };
      return (await this.#piscina.run(request, options)) as Reply<Result>;
    } catch (cause) {
      if (request.output !== undefined) releaseOutput(true, request.output);
      throw new ThreadEnded(cause instanceof Error ? cause.message : String(cause), { cause });
    }
  }

  close(): Promise<void> {
    this.#closing ??= this.#piscina.destroy();
    return this.#closing;
  }
}
