/**
 * The pool that runs the tasks of `verify`. It uses worker threads, so that several models are
 * loaded, checked and replayed in parallel. If the worker script is not built, tasks run in this
 * thread.
 *
 * Invariant: When the run is aborted, every worker is notified, stops its JVM and replies before
 * the pool closes.
 */
import type { RunContext } from '../../project/tasks/runContext.ts';
import { findBuiltWorker, WorkerPool } from '../../project/tasks/workerPool.ts';
import type { Task, TaskResult } from './task.ts';

export interface Listener {
  readonly detail: (text: string) => void;
  readonly warn: (text: string) => void;
}

export interface TaskPool {
  run(task: Task, listener: Listener): Promise<TaskResult>;
  close(): Promise<void>;
}

/** A progress message that a worker sends about its task. */
export interface TaskProgress {
  readonly kind: keyof Listener;
  readonly text: string;
}

export async function openPool(
  context: RunContext,
  threads: number,
  signal: AbortSignal,
): Promise<TaskPool> {
  const path = findBuiltWorker('./worker.js', import.meta.url);
  if (path === undefined) return createInlinePool(context, signal);
  const pool = new WorkerPool<Task, TaskResult, TaskProgress>({ path, threads, setup: context });
  return {
    run: (task, listener) =>
      pool.run(task, { cancel: signal, onMessage: ({ kind, text }) => listener[kind](text) }),
    close: () => pool.close(),
  };
}

async function createInlinePool(context: RunContext, signal: AbortSignal): Promise<TaskPool> {
  const { runTask } = await import('./runTask.ts');
  return {
    run: (task, listener) => runTask(task, context, { signal, ...listener }),
    close: () => Promise.resolve(),
  };
}
