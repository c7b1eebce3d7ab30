/** What `verify` prints while its tasks run. */
import type { TierSelection } from '../../base/limits/tiers.ts';
import { conclude } from '../../base/verdict/conclude.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import type { Shard } from '../../checks/replay/shards/shard.ts';
import type { Project } from '../../project/config/project.ts';
import { checksOf, plainVerdict, verdictWord } from '../../report/outcomes/protocolChecks.ts';
import type { OmittedTier } from '../../results/schemas/verifyReport.ts';
import { formatSeconds } from '../../base/text/quantities.ts';
import {
  makeProgress,
  type ProgressOptions,
  type WeightedTask,
} from '../../report/text/progress.ts';
import { EarlyVerdicts, type EarlyVerdict } from './earlyVerdicts.ts';
import type { Plan } from './plan.ts';
import { taskFindings } from './runFindings.ts';
import type { Task, TaskResult } from './task.ts';

export interface VerifyProgressInput {
  readonly project: Project;
  /** Keyed by spec directory. */
  readonly titles: ReadonlyMap<string, string>;
  readonly planned: Plan & { readonly omitted: OmittedTier[] };
  readonly options: {
    readonly progress: ProgressOptions['sink'];
    readonly environment: ProgressOptions['environment'];
    readonly signal: AbortSignal;
    readonly tier: TierSelection;
    readonly only?: string;
    readonly shard?: Shard | undefined;
    readonly gaps?: GapPolicy | undefined;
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

export function makeVerifyProgress(input: VerifyProgressInput): VerifyProgress {
  const { project, titles, planned, options } = input;
  const { progress: sink, environment, signal, tier, shard } = options;
  const { tasks, skipped, omitted } = planned;
  const policy = options.gaps ?? project.gaps;
  const complete = options.only === undefined;
  const verdicts = new EarlyVerdicts(
    { project, titles, skipped, omitted, tier, shard, policy, complete },
    tasks.map(({ task }) => task),
  );
  const shown = new Map<Task, WeightedTask>();
  let totalWeight = 0;
  for (const { task, seconds: weight } of tasks) {
    shown.set(task, { name: task.name, group: verdicts.protocolOf(task), weight });
    totalWeight += weight;
  }
  const total = tasks.length;
  const progress = makeProgress({ sink, environment, total, totalWeight, hasHeartbeat: true });
  const printVerdicts = (task: Task, result: TaskResult): void => {
    if (signal.aborted) return;
    for (const verdict of verdicts.add(task, result))
      progress.note(verdictLine(verdict), { isBold: true });
  };
  return {
    started: (task) => progress.started(shown.get(task)!),
    detail: (task, text) => progress.detail(shown.get(task)!, text),
    warn(task, text) {
      const protocol = verdicts.protocolOf(task);
      progress.note(`warning: ${protocol === undefined ? '' : `${protocol}: `}${text}`);
    },
    finished(task, result, seconds) {
      const text = `${progressLine(result, policy)} (${formatSeconds(seconds)} s)`;
      progress.finished(shown.get(task)!, text);
      printVerdicts(task, result);
    },
    dropped(task, result) {
      progress.dropped(shown.get(task)!);
      printVerdicts(task, result);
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

function verdictLine({ title, row, previous }: EarlyVerdict): string {
  const change = previous === undefined ? '' : ` (was ${plainVerdict(previous)})`;
  return `Verdict so far for ${title}: ${plainVerdict(row.verdict)}${change}`;
}
