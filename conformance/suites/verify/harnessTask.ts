/**
 * Runs a harness as a task of `verify`. The task itself only waits, in the main thread. Each of its
 * steps is a job of the scheduler, so that its runs share the threads with other tasks.
 */
import type { TaskTime } from '../../results/schemas/verifyReport.ts';
import type { PlannedRuns } from '../harness/behaviours.ts';
import { runHarness, type HarnessHost, type HarnessStep } from '../harness/runHarness.ts';
import type { BehaviourSource } from '../harness/runSlots.ts';
import { estimateMemoryMb } from './estimates.ts';
import { namesOf, secondsSince, type Execution, type TimedResult } from './execution.ts';
import { Scheduler, type Job, type Scheduled } from './schedule.ts';
import { directoryOf, emptyResult, errorResult } from './task.ts';
import type { BehavioursTask, HarnessTask, TaskResult } from './task.ts';

/** Carries the result of a worker that could not compute a harness's behaviours. */
class PlanningFailed extends Error {
  readonly result: TaskResult;

  constructor(result: TaskResult) {
    super(result.errors[0]?.message ?? result.stopReason);
    this.result = result;
  }
}

/**
 * With one thread, tasks may share a port or a database. A harness then keeps that thread from its
 * loading to its end, because its system may stay up between its steps.
 *
 * Otherwise the seeds start at once, and each path when its model has been checked. If the directory
 * has a running binding or an adapter, the seeds wait for its models too. The controls come last.
 */
export function runHarnessTask(
  scheduled: Scheduled<HarnessTask>,
  execution: Execution,
): Promise<TimedResult> {
  const { scheduler, signal, tasks } = execution;
  if (scheduler.capacity.threads > 1) return runInSteps(scheduled, execution);
  const { task } = scheduled;
  const after = [...task.models.map(({ name }) => name), ...specMutantIds(task, tasks)];
  return scheduler.run({ ...scheduled, after }, signal, () =>
    runInSteps(scheduled, { ...execution, scheduler: new Scheduler(scheduler.capacity) }),
  );
}

/** The tasks that put the counterexamples of the harness's spec directory into the cache. */
function specMutantIds({ harness }: HarnessTask, tasks: Execution['tasks']): string[] {
  return tasks
    .filter(
      ({ task }) => task.kind === 'spec-mutants' && directoryOf(task) === harness.specDirectory,
    )
    .map(({ id }) => id);
}

async function runInSteps(
  scheduled: Scheduled<HarnessTask>,
  execution: Execution,
): Promise<TimedResult> {
  const { task } = scheduled;
  const host = new Host(scheduled, execution);
  try {
    const outcome = await runHarness(task, execution.context, host).finally(() => host.settle());
    if (outcome === undefined) {
      const reason = `all of its runs are in the ${task.tier === 'first' ? 'fast' : 'first'} tier`;
      const skip = {
        what: task.name,
        room: task.harness.specDirectory,
        reason,
        cause: 'tier',
      } as const;
      return { result: { ...emptyResult, skipped: [skip] } };
    }
    const { report: untimed, findings, negativeControls, ...drawn } = outcome;
    const time = host.time();
    const report = { ...untimed, seconds: time.seconds };
    const drawings = { graphs: [], ...drawn };
    return {
      result: { ...emptyResult, findings, harnesses: [report], negativeControls, drawings },
      time,
    };
  } catch (error) {
    const time = host.time();
    if (host.signal.aborted) return { result: { ...emptyResult, stopReason: 'interrupted' }, time };
    const result = error instanceof PlanningFailed ? error.result : errorResult(task, error);
    return { result, time };
  }
}

class Host implements HarnessHost {
  readonly signal: AbortSignal;
  readonly stopsAtFirstFailure: boolean;
  readonly #scheduled: Scheduled<HarnessTask>;
  readonly #execution: Execution;
  readonly #times = new Map<string, Omit<TaskTime, 'steps'>>();
  readonly #counted: string[] = [];
  readonly #plannings: Promise<unknown>[] = [];
  #hasStarted = false;

  constructor(scheduled: Scheduled<HarnessTask>, execution: Execution) {
    this.signal = execution.signal;
    this.stopsAtFirstFailure = execution.bail !== undefined;
    this.#scheduled = scheduled;
    this.#execution = execution;
  }

  readonly schedule = <T>(
    { name, after, signal }: HarnessStep,
    work: () => Promise<T>,
    needs: Partial<Job> = {},
  ): Promise<T> => {
    const { id: series, task } = this.#scheduled;
    const { scheduler, progress, tasks } = this.#execution;
    const job = { ...this.#scheduled, id: `${series}: ${name}`, series, ...needs };
    return scheduler.run(job, signal, async () => {
      if (!this.#hasStarted) progress.started(task);
      this.#hasStarted = true;
      const startMs = performance.now();
      try {
        return await work();
      } finally {
        const awaited = [...after, ...namesOf(job.after, tasks)];
        this.#times.set(name, { name, seconds: secondsSince(startMs), after: awaited });
      }
    });
  };

  readonly planRuns = async (step: HarnessStep, source: BehaviourSource): Promise<PlannedRuns> => {
    const { task } = this.#scheduled;
    const { pool, progress, context, tasks } = this.#execution;
    const planning: BehavioursTask = { kind: 'behaviours', name: task.name, source };
    const tools = {
      signal: step.signal,
      detail: (text: string) => progress.detail(task, text),
      warn: (text: string) => progress.warn(task, text),
    };
    const work = this.schedule(step, () => pool.run(planning, tools), {
      after: source.kind === 'tours' ? [source.model.name] : specMutantIds(task, tasks),
      memoryMb: estimateMemoryMb(planning, context.limits),
    });
    this.#plannings.push(
      work.then(
        () => undefined,
        () => undefined,
      ),
    );
    const result = await work;
    if (result.plannedRuns === undefined) throw new PlanningFailed(result);
    return result.plannedRuns;
  };

  readonly onCounted = (name: string): void => {
    this.#counted.push(name);
  };

  readonly onProgress = (endedRuns: number, allRuns: number): void => {
    this.#execution.progress.detail(this.#scheduled.task, `${endedRuns} of ${allRuns} runs`);
  };

  /** Waits for the workers that were still computing behaviours, so that they stop their JVMs. */
  async settle(): Promise<void> {
    await Promise.all(this.#plannings);
  }

  time(): TaskTime {
    const steps = this.#counted.flatMap((name) => this.#times.get(name) ?? []);
    const milliseconds = steps.reduce((sum, step) => sum + step.seconds * 1_000, 0);
    return { name: this.#scheduled.task.name, seconds: Math.round(milliseconds) / 1_000, steps };
  }
}
