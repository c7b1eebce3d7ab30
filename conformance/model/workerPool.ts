/**
 * Worker threads that take jobs, one at a time each. What must hold: a job is told to end, or its thread
 * is ended with it, and either way whoever waits for it hears so; a closed pool leaves no thread.
 */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { Piscina } from 'piscina';
import { preferBundle } from '../sources/bundle.ts';
import { thrownAgain, type Reply, type SentJob } from './workerJob.ts';

export interface WorkerPoolOptions {
  /** The built module of a worker; it exports `run`, made by `answering`. */
  readonly path: string;
  readonly threads: number;
  /** What each worker finds in `workerData`. */
  readonly setup?: unknown;
  readonly memoryMb?: number;
}

export interface JobOptions<Told> {
  readonly onTold?: (told: Told) => void;
  /** The job is told to end by itself. */
  readonly ending?: AbortSignal;
  /** The thread is ended with the job. */
  readonly stop?: AbortSignal;
}

/** The thread is gone, by what ran in it or by `stop`, and there is no answer. */
export class ThreadEnded extends Error {
  override readonly name = 'ThreadEnded';
}

/** The module of a worker beside `of`; undefined where it is not built: Node 20 loads no other. */
export function builtWorker(name: string, of: string): string | undefined {
  const path = fileURLToPath(preferBundle(new URL(name, of)));
  return existsSync(path) ? path : undefined;
}

/** The same, where nothing but a thread will do: the toolkit's sources take what was built of them. */
export function workerOf(name: string, of: string): string {
  const room = of.lastIndexOf('/conformance/');
  const built = `${of.slice(0, room)}/dist${of.slice(room)}`;
  return builtWorker(name, of) ?? fileURLToPath(new URL(name, built));
}

export class WorkerPool<Job, Answer, Told = never> {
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

  async run(job: Job, { onTold, ending, stop }: JobOptions<Told> = {}): Promise<Answer> {
    const { port1, port2 } = new MessageChannel();
    const tell = (told: unknown): void => onTold?.(told as Told);
    const end = (): void => port1.postMessage('end');
    port1.on('message', tell);
    if (ending?.aborted === true) end();
    ending?.addEventListener('abort', end, { once: true });
    try {
      const reply = await this.#reply({ job, port: port2 }, stop);
      // What was told before the answer may still be on its way.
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
