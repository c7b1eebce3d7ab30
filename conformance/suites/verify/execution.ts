/** What the main thread's side of every task shares while a plan is executed. */
import type { RunContext } from '../../project/tasks/runContext.ts';
import type { TaskTime } from '../../results/schemas/verifyReport.ts';
import type { Bail } from './bail.ts';
import type { TaskPool } from './pool.ts';
import type { Scheduled, Scheduler } from './schedule.ts';
import type { Task, TaskResult } from './task.ts';
import type { VerifyProgress } from './verifyProgress.ts';

export interface Execution {
  readonly tasks: readonly Scheduled<Task>[];
  readonly context: RunContext;
  readonly scheduler: Scheduler;
  readonly pool: TaskPool;
  readonly progress: VerifyProgress;
  /** Aborted by an interrupt, and by `bail`. */
  readonly signal: AbortSignal;
  readonly bail?: Bail | undefined;
}

export interface TimedResult {
  readonly result: TaskResult;
  /** Absent if the task turned out to have nothing to do in this tier. */
  readonly time?: TaskTime;
}

export const secondsSince = (startMs: number): number =>
  Math.round(performance.now() - startMs) / 1_000;

/** The names of those planned tasks that have one of these IDs. */
export function namesOf(ids: readonly string[] | undefined, tasks: Execution['tasks']): string[] {
  return tasks.filter(({ id }) => ids?.includes(id)).map(({ task }) => task.name);
}
