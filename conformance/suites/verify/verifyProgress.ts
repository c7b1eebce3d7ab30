/** What `verify` prints while its tasks run. */
import { conclude } from '../../base/verdict/conclude.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import type { Project } from '../../project/config/project.ts';
import { checksOf, plainVerdict, verdictWord } from '../../report/outcomes/protocolChecks.ts';
import { formatSeconds } from '../../report/text/columns.ts';
import { makeProgress, type ProgressOptions } from '../../report/text/progress.ts';
import type { Plan } from './plan.ts';
import { taskFindings } from './runFindings.ts';
import { directoryOf, type Task, type TaskResult } from './task.ts';

export interface VerifyProgressInput {
  readonly project: Project;
  /** Keyed by spec directory. */
  readonly titles: ReadonlyMap<string, string>;
  readonly planned: Plan;
  readonly options: {
    readonly progress: ProgressOptions['sink'];
    readonly environment: ProgressOptions['environment'];
    readonly gaps?: GapPolicy | undefined;
  };
}

/** Each `task` must be the very object that the plan lists. */
export interface VerifyProgress {
  started(task: Task): void;
  detail(task: Task, text: string): void;
  warn(task: Task, text: string): void;
  finished(task: Task, result: TaskResult, seconds: number): void;
  end(): void;
}

export function makeVerifyProgress(input: VerifyProgressInput): VerifyProgress {
  const { project, titles, planned, options } = input;
  const { progress: sink, environment } = options;
  const total = planned.tasks.length;
  const progress = makeProgress({ sink, environment, total, hasHeartbeat: true });
  return {
    started: (task) => progress.started(task.name),
    detail: (task, text) => progress.detail(task.name, text),
    warn: (task, text) => progress.note(`warning: ${text}`, headingOf(task, titles)),
    finished(task, result, seconds) {
      const line = progressLine(result, options.gaps ?? project.gaps);
      const text = `${line} (${formatSeconds(seconds)} s)`;
      progress.finished(task.name, text, headingOf(task, titles));
    },
    end: () => progress.end(),
  };
}

/** A check that found no failure is still inconclusive if the policy rejects one of its gaps. */
function progressLine(result: TaskResult, policy: GapPolicy | undefined): string {
  const [own = ''] = checksOf(result).map(verdictWord);
  const verdict = own === 'ok' ? conclude(taskFindings(result), policy).verdict : own;
  return [plainVerdict(verdict), result.line].filter((part) => part !== '').join(', ');
}

/** If any directory has a title, every task needs a heading, or it would seem to belong to that one. */
function headingOf(task: Task, titles: ReadonlyMap<string, string>): string | undefined {
  if (titles.size === 0) return undefined;
  const directory = directoryOf(task);
  if (directory === undefined)
    return task.kind === 'cluster' ? 'Checking clusters' : 'Checking that Bisim detects errors';
  const title = titles.get(directory);
  return `Checking ${directory || '.'}${title === undefined ? '' : `: ${title}`}`;
}
