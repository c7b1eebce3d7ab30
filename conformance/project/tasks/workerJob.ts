/**
 * The worker's side of a `WorkerPool`: it runs jobs and sends back their results.
 *
 * Invariant: an error thrown by a job is sent as data that identifies its kind, because structured
 * cloning does not preserve its class.
 */
import { isMainThread, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { UsageError } from '../../base/errors/usageError.ts';
import { ViolationError } from '../../base/errors/violationError.ts';
import { EnvironmentError, type EnvironmentErrorCode } from '../../base/errors/environmentError.ts';
import { thread } from '../../base/runtime/storeHost.ts';
import { holdOutputIn, type HeldOutput } from '../../base/userCode/heldOutput.ts';
import type { TaskError } from './runContext.ts';
import { taskError } from './taskError.ts';

/** The `workerData` of a thread that starts before there is a job, and so has time to prepare. */
export const prestartedSetup = 'prestarted';

/** A job, and the port on which its worker sends messages and receives a request to cancel. */
export interface JobRequest<Job> {
  readonly job: Job;
  readonly port: MessagePort;
  readonly output?: HeldOutput | undefined;
}

export type Reply<Result> = { readonly result: Result } | { readonly error: SerializedError };

export interface SerializedError extends TaskError {
  /** The code of a `UsageError` or an `EnvironmentError`. */
  readonly code?: string;
}

export interface JobTools<Message> {
  /** Aborted when the caller asks the job to stop. */
  readonly signal: AbortSignal;
  readonly report: (message: Message) => void;
}

/**
 * Creates the function that a worker's module exports as `run`. `jobName` names the work in errors.
 */
export function createJobHandler<Job, Result, Message = never>(
  jobName: string,
  work: (job: Job, tools: JobTools<Message>) => Promise<Result>,
): (request: JobRequest<Job>) => Promise<Reply<Result>> {
  return async ({ job, port, output }) => {
    if (output !== undefined) holdOutputIn(output);
    if (!isMainThread) thread.job = {};
    const cancellation = new AbortController();
    const cancel = (): void => cancellation.abort();
    if (receiveMessageOnPort(port) !== undefined) cancel();
    port.on('message', cancel);
    const report = (message: Message): void => port.postMessage(message);
    try {
      return { result: await work(job, { signal: cancellation.signal, report }) };
    } catch (error) {
      const hasCode = error instanceof UsageError || error instanceof EnvironmentError;
      return { error: { ...taskError(jobName, error), ...(hasCode && { code: error.code }) } };
    } finally {
      port.close();
    }
  };
}

/**
 * Recreates a worker's error as an instance of the class that it would have had in this thread.
 * `exit` is the error's category, `what` names the job, and `next` is the hint for the user.
 */
export function deserializeError(serialized: SerializedError): Error {
  const { stack, diagnostic } = serialized;
  const error = errorOfCategory(serialized);
  if (stack !== undefined) error.stack = stack;
  return diagnostic ? Object.assign(error, { diagnostic }) : error;
}

function errorOfCategory({ exit, what, message, next = '', code }: SerializedError): Error {
  if (exit === 'usage') return new UsageError(code ?? what, message, next);
  if (exit === 'violation') return new ViolationError(code ?? what, message, next);
  if (exit === 'inconclusive') return new Error(message);
  return new EnvironmentError((code ?? 'disk') as EnvironmentErrorCode, message, next);
}
