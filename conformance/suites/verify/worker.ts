/**
 * The entry point of a `verify` worker thread, which runs the tasks that it receives until the pool
 * closes.
 */
import { workerData } from 'node:worker_threads';
import type { RunContext } from '../../project/tasks/runContext.ts';
import { createJobHandler } from '../../project/tasks/workerJob.ts';
import type { TaskProgress } from './pool.ts';
import { runTask } from './runTask.ts';
import type { WorkerTask, TaskResult } from './task.ts';

export const run = createJobHandler<WorkerTask, TaskResult, TaskProgress>(
  'verify',
  (task, { signal, report: reportProgress }) => {
    const detail = (text: string): void => reportProgress({ kind: 'detail', text });
    const warn = (text: string): void => reportProgress({ kind: 'warn', text });
    return runTask(task, workerData as RunContext, { signal, detail, warn });
  },
);
