/** Tells a listener how the tasks of `verify` proceed, and which verdicts they have reached so far. */
import { conclude } from '../../base/verdict/conclude.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import type { Project } from '../../project/config/project.ts';
import { checksOf, verdictWord } from '../../results/verify/protocolChecks.ts';
import type { OmittedTier } from '../../results/schemas/verifyReport.ts';
import type { Bail } from './bail.ts';
import { EarlyVerdicts, type EarlyVerdict } from './earlyVerdicts.ts';
import { judgesMutants } from './mutantsLast.ts';
import type { Plan } from './plan.ts';
import { taskFindings } from './runFindings.ts';
import { isComplete, type SelectionOptions } from './selection.ts';
import type { Task, TaskResult } from './task.ts';
import type { VerifyRun } from '../../results/verify/verifyRun.ts';

export interface VerifyProgressInput {
  readonly project: Project;
  /** Keyed by spec directory. */
  readonly titles: ReadonlyMap<string, string>;
  readonly planned: Plan & { readonly omitted: OmittedTier[] };
  readonly bail?: Bail | undefined;
  readonly options: SelectionOptions & {
    readonly signal: AbortSignal;
    readonly gaps?: GapPolicy | undefined;
    readonly isWatched?: boolean | undefined;
  };
}

/** Each `task` must be the very object that the plan lists. */
export interface VerifyProgress {
  started(task: Task): void;
  detail(task: Task, text: string): void;
  warn(task: Task, text: string): void;
  finished(task: Task, result: TaskResult, seconds: number): void;
  /** Replaces `finished` for a task that turned out to have nothing to do. */
  dropped(task: Task, result: TaskResult): void;
  end(): void;
}

export interface VerifyListener {
  /** Announces slow work before the tasks, such as a download. */
  readonly notice: (text: string) => void;
  readonly planned: (tasks: readonly PlannedTask[]) => TaskListener;
  readonly concluded: (report: VerifyRun) => void;
}

export interface PlannedTask {
  readonly task: Task;
  /** The title of its protocol, in a run of several. */
  readonly protocol: string | undefined;
  /** A rough estimate. */
  readonly seconds: number;
}

export interface TaskEnding {
  readonly task: Task;
  readonly result: TaskResult;
  /** Only a task that is a check, such as a model or a proof, has one. */
  readonly verdict: string | undefined;
  readonly seconds: number;
}

export interface TaskListener extends Omit<VerifyProgress, 'finished'> {
  finished(ending: TaskEnding): void;
  judged(verdict: EarlyVerdict): void;
  /** Under `--watch`: only mutants are left. It receives the checks that have not passed. */
  checked(unpassed: readonly TaskEnding[]): void;
}

export function makeVerifyProgress(
  input: VerifyProgressInput,
  runListener: VerifyListener,
): VerifyProgress {
  const { project, titles, planned, options, bail } = input;
  const { signal, tier, shard } = options;
  const { tasks, skipped, omitted } = planned;
  const policy = options.gaps ?? project.gaps;
  const complete = isComplete(options);
  const verdicts = new EarlyVerdicts(
    { project, titles, skipped, omitted, tier, shard, policy, complete },
    tasks.map(({ task }) => task),
  );
  const listener = runListener.planned(
    tasks.map(({ task, seconds }) => ({ task, seconds, protocol: verdicts.protocolOf(task) })),
  );
  const judge = (task: Task, result: TaskResult): void => {
    if (signal.aborted) return;
    const changes = verdicts.add(task, result);
    for (const verdict of changes) listener.judged(verdict);
    const failsProtocol = changes.some(({ row }) => row.kind === 'violation');
    bail?.add(task, result, failsProtocol);
  };
  const openChecks = new Set(tasks.map(({ task }) => task).filter((task) => !judgesMutants(task)));
  const announcesMutants = options.isWatched === true && openChecks.size < tasks.length;
  const unpassed: TaskEnding[] = [];
  const endCheck = (task: Task): void => {
    const wasLast = openChecks.delete(task) && openChecks.size === 0;
    if (wasLast && announcesMutants && !signal.aborted) listener.checked(unpassed);
  };
  return {
    ...listener,
    finished(task, result, seconds) {
      // An edit has cancelled this task, which is no news.
      if (options.isWatched && signal.aborted) return;
      const ending = { task, result, verdict: taskVerdict(result, policy), seconds };
      listener.finished(ending);
      if (!hasPassed(ending)) unpassed.push(ending);
      judge(task, result);
      endCheck(task);
    },
    dropped(task, result) {
      listener.dropped(task, result);
      judge(task, result);
      endCheck(task);
    },
  };
}

function hasPassed({ verdict = 'ok', result }: TaskEnding): boolean {
  const hasPassedSelfTest = result.negativeControls.every(({ rejected }) => rejected);
  return verdict === 'ok' && result.errors.length === 0 && hasPassedSelfTest;
}

/** A check that found no failure is still inconclusive if the policy rejects one of its gaps. */
function taskVerdict(result: TaskResult, policy: GapPolicy | undefined): string | undefined {
  const [own] = checksOf(result).map(verdictWord);
  return own === 'ok' ? conclude(taskFindings(result), policy).verdict : own;
}
