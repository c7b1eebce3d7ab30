/**
 * A pool of worker threads, each of which runs one job at a time.
 *
 * Invariants:
 * - A job can be asked to stop, or its thread can be terminated. In both cases its promise settles.
 * - A closed pool leaves no thread running.
 */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { Piscina } from 'piscina';
import { preferBundle } from '../sources/bundle.ts';
import { thrownAgain, type Reply, type SentJob } from './workerJob.ts';

export interface WorkerPoolOptions {
  /** The path of the worker's built module, which must export a `run` created by `answering`. */
  readonly path: string;
  readonly threads: number;
  /** The value passed to each worker as `workerData`. */
  readonly setup?: unknown;
  readonly memoryMb?: number;
}

export interface JobOptions<Message> {
  readonly onTold?: (told: Message) => void;
  /** Asks the job to stop cooperatively. */
  readonly ending?: AbortSignal;
  /** Terminates the job's thread. */
  readonly stop?: AbortSignal;
}

/** The thread exited without a result, because it crashed or was terminated through `stop`. */
export class ThreadEnded extends Error {
  override readonly name = 'ThreadEnded';
}

/**
 * Resolves a worker's module relative to the URL `of`. Returns undefined if it is not built,
 * because Node 20 can only load built code in a worker.
 */
export function builtWorker(name: string, of: string): string | undefined {
  const path = fileURLToPath(preferBundle(new URL(name, of)));
  return existsSync(path) ? path : undefined;
}

/**
 * Like `builtWorker`, for callers that cannot work without a thread. When the toolkit runs from its
 * sources, this falls back to the module in `dist`.
 */
export function workerOf(name: string, of: string): string {
  const room = of.lastIndexOf('/conformance/');
  const built = `${of.slice(0, room)}/dist${of.slice(room)}`;
  return builtWorker(name, of) ?? fileURLToPath(new URL(name, built));
}

export class WorkerPool<Job, Answer, Message = never> {
  readonly #piscina: Piscina;

  constructor({ path, threads, setup, memoryMb }: WorkerPoolOptions) {
    this.#piscina = new Piscina({
      filename: path,
      name: 'run',
      atomics: 'disabled',
      minThreads: 0,
      maxThreads: threads,
      idleTimeout: Infinity,
      workerData: setup,
      ...(memoryMb !== undefined && { resourceLimits: { maxOldGenerationSizeMb: memoryMb } }),
    });
  }

  async run(job: Job, { onTold, ending, stop }: JobOptions<Message> = {}): Promise<Answer> {
    const { port1, port2 } = new MessageChannel();
    const tell = (told: unknown): void => onTold?.(told as Message);
    const end = (): void => port1.postMessage('end');
    port1.on('message', tell);
    if (ending?.aborted === true) end();
    ending?.addEventListener('abort', end, { once: true });
    try {
      const reply = await this.#reply({ job, port: port2 }, stop);
      // Deliver the messages that were sent before the result but are still queued.
      for (let left = receiveMessageOnPort(port1); left; left = receiveMessageOnPort(port1)) {
        tell(left.message);
      }
      if ('answer' in reply) return reply.answer;
      throw thrownAgain(reply.error);
    } finally {
      ending?.removeEventListener('abort', end);
      port1.close();
    }
  }

  async #reply(sent: SentJob<Job>, stop: AbortSignal | undefined): Promise<Reply<Answer>> {
    const transferList = [sent.port];
    try {
      const options = { transferList, ...(stop !== undefined && { signal: stop }) };
      return (await this.#piscina.run(sent, options)) as Reply<Answer>;
    } catch (cause) {
      throw new ThreadEnded(cause instanceof Error ? cause.message : String(cause), { cause });
    }
  }

  async close(): Promise<void> {
    await this.#piscina.destroy();
  }
}
