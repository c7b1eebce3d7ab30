/**
 * The pool that runs the tasks of `verify`. It uses worker threads, so that several models are
 * loaded, checked and replayed in parallel. If the worker script is not built, tasks run in this
 * thread.
 *
 * Invariant: When the run is aborted, every worker is notified, stops its JVM and replies before
 * the pool closes.
 */
import { parallelMax } from '../../base/limits/limits.ts';
import type { RunContext, TaskTools } from '../../project/tasks/runContext.ts';
import { findBuiltWorker, prestartPool, WorkerPool } from '../../project/tasks/workerPool.ts';
import type { WorkerTask, TaskResult } from './task.ts';

export interface TaskPool {
  run(task: WorkerTask, tools: TaskTools): Promise<TaskResult>;
  close(): Promise<void>;
}

/** A progress message that a worker sends about its task. */
export interface TaskProgress {
  readonly kind: 'detail' | 'warn';
  readonly text: string;
}

export interface PooledTask {
  readonly task: WorkerTask;
  readonly context: RunContext;
}

/** Each has threads of its own for a replay and for mutants, and a small edit needs no more. */
const prestartedCount = 2;

export function prestartTaskWorkers(): void {
  const path = findBuiltWorker('./worker.js', import.meta.url);
  if (path !== undefined) prestartPool({ path, threads: parallelMax }, prestartedCount);
}

/** The scheduler decides how many tasks run at once. */
export async function openPool(context: RunContext): Promise<TaskPool> {
  const path = findBuiltWorker('./worker.js', import.meta.url);
  if (path === undefined) return createInlinePool(context);
  const pool = new WorkerPool<PooledTask, TaskResult, TaskProgress>({ path, threads: parallelMax });
  return {
    run: (task, tools) =>
      pool.run(
        { task, context },
        {
          // Node prints a warning if more than ten tasks listen to the same signal.
          cancel: AbortSignal.any([tools.signal]),
          onMessage: ({ kind, text }) => tools[kind](text),
        },
      ),
    close: () => pool.close(),
  };
}

async function createInlinePool(context: RunContext): Promise<TaskPool> {
  const { runTask } = await import('./runTask.ts');
  return {
    run: (task, tools) => runTask(task, context, tools),
    close: () => Promise.resolve(),
  };
}
