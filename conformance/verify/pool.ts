/**
 * Where tasks run: in worker threads, so that two models are read, replayed and checked side
 * by side, or in this thread. What must hold: when the run is ended, every worker is told, ends
 * its JVM and answers before the pool closes.
 */
import type { RunContext } from '../model/runContext.ts';
import { builtWorker, WorkerPool } from '../model/workerPool.ts';
import type { Task, TaskResult } from './task.ts';

export interface Listener {
  readonly detail: (text: string) => void;
  readonly warn: (text: string) => void;
}

export interface TaskPool {
  run(task: Task, listener: Listener): Promise<TaskResult>;
  close(): Promise<void>;
}

/** What a worker tells of its task. */
export interface TaskProgress {
  readonly kind: keyof Listener;
  readonly text: string;
}

export async function openPool(
  context: RunContext,
  threads: number,
  signal: AbortSignal,
): Promise<TaskPool> {
  const path = builtWorker('./worker.js', import.meta.url);
  if (path === undefined) return inThisThread(context, signal);
  const pool = new WorkerPool<Task, TaskResult, TaskProgress>({ path, threads, setup: context });
  return {
    run: (task, listener) =>
      pool.run(task, { ending: signal, onTold: ({ kind, text }) => listener[kind](text) }),
    close: () => pool.close(),
  };
}

async function inThisThread(context: RunContext, signal: AbortSignal): Promise<TaskPool> {
  const { runTask } = await import('./runTask.ts');
  return {
    run: (task, listener) => runTask(task, context, { signal, ...listener }),
    close: () => Promise.resolve(),
  };
}
