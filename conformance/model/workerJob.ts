/**
 * The worker's side of a `WorkerPool`: it runs jobs and sends back their results.
 *
 * Invariant: an error thrown by a job is sent as data that identifies its kind, because structured
 * cloning does not preserve its class.
 */
import { receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { UsageError } from '../sources/usageError.ts';
import { EnvironmentError, type EnvironmentErrorCode } from '../tlc/environmentError.ts';
import type { TaskError } from './runContext.ts';
import { taskError } from './taskError.ts';

/** A job, and the port on which its worker sends messages and receives a request to cancel. */
export interface SentJob<Job> {
  readonly job: Job;
  readonly port: MessagePort;
}

export type Reply<Answer> = { readonly answer: Answer } | { readonly error: SentError };

export interface SentError extends TaskError {
  /** The code of a `UsageError` or an `EnvironmentError`. */
  readonly code?: string;
}

export interface JobTools<Told> {
  /** Aborted when the caller asks the job to stop. */
  readonly signal: AbortSignal;
  readonly tell: (told: Told) => void;
}

/**
 * Creates the function that a worker's module exports as `run`. `what` names the work in errors.
 */
export function answering<Job, Answer, Told = never>(
  what: string,
  work: (job: Job, tools: JobTools<Told>) => Promise<Answer>,
): (sent: SentJob<Job>) => Promise<Reply<Answer>> {
  return async ({ job, port }) => {
    const ending = new AbortController();
    const end = (): void => ending.abort();
    if (receiveMessageOnPort(port) !== undefined) end();
    port.on('message', end);
    const tell = (told: Told): void => port.postMessage(told);
    try {
      return { answer: await work(job, { signal: ending.signal, tell }) };
    } catch (error) {
      const hasCode = error instanceof UsageError || error instanceof EnvironmentError;
      return { error: { ...taskError(what, error), ...(hasCode && { code: error.code }) } };
    } finally {
      port.close();
    }
  };
}

/** Recreates a worker's error as an instance of the class that it would have had in this thread. */
export function thrownAgain({ exit, what, message, next = '', code, stack }: SentError): Error {
  const error =
    exit === 'usage'
      ? new UsageError(code ?? what, message, next)
      : exit === 'environment'
        ? new EnvironmentError((code ?? 'disk') as EnvironmentErrorCode, message, next)
        : new Error(message);
  if (stack !== undefined) error.stack = stack;
  return error;
}
