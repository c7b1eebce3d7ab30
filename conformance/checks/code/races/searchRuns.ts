/** Runs the schedules of one search, and knows what has ended it: a failure, a stop or its time. */
import type { Cost, Scheduler } from '../../../base/runtime/scheduler.ts';
import type { Gap } from '../../../base/verdict/findings.ts';
import { ScheduleTriage } from './scheduleTriage.ts';
import { RunEnded } from '../../../base/userCode/callTimeLimit.ts';
import type { ReplayContext } from '../strategies/strategy.ts';
import { sharedNowMs, timeBudgetMs, timeGuardMs } from '../settings/timeBudget.ts';
import type { Waiver } from '../triage/waivers/readWaivers.ts';
import { undeclaredOverlapGap } from './doubts.ts';
import type { RunOptions } from './scheduledRun.ts';
import {
  isFault,
  SequentialFailure,
  type RunResult,
  type ScheduleRunner,
} from './scheduleRunner.ts';

const callsMax = 5;
const preemptionsMax = 3;
/** In real time each blocked call costs a grace period, so after this many the search ends. */
const blockedRunsMax = 8;

export class SearchRuns<S> {
  /** All bounds, roughly in order of their number of schedules. */
  readonly bounds: readonly Cost[];
  readonly triage: ScheduleTriage<S> | undefined;
  readonly timeBudgetMs: number;
  readonly timeGuardMs: number;
  found: RunResult<S> | undefined;
  survivesFaults = true;
  /** The first failure of an overlap that the binding may not intend. */
  undeclaredOverlap: Gap | undefined;
  /** Whether the calls are used up. A task that makes several runs ends early then. */
  isSpent: () => boolean = () => false;
  readonly #startedAtMs = sharedNowMs();

  constructor(
    readonly runner: ScheduleRunner<S>,
    readonly context: ReplayContext,
  ) {
    const { settings, options } = context;
    this.bounds = boundsUpTo(runner.context.policy.faultsMax);
    this.triage = options.distinct && new ScheduleTriage(runner, options.distinct, settings);
    this.timeBudgetMs = timeBudgetMs(context);
    this.timeGuardMs = timeGuardMs(context);
  }

  get elapsedMs(): number {
    return sharedNowMs() - this.#startedAtMs;
  }

  /** The limit in milliseconds that has been reached. The steps that a user asks for are all made. */
  get reachedTimeLimit(): number | undefined {
    const { settings, shard } = this.context;
    const { elapsedMs, timeBudgetMs: budgetMs, timeGuardMs: guardMs } = this;
    if (elapsedMs - (this.triage?.spentMs ?? 0) >= budgetMs) return budgetMs;
    const owesSteps = budgetMs === Infinity && this.runner.calls < settings.steps / shard.count;
    return elapsedMs >= guardMs && !owesSteps ? guardMs : undefined;
  }

  get keepsBlocking(): boolean {
    const { driver, unchecked } = this.runner;
    const blockedRuns = unchecked.get('blocked') ?? 0;
    return !driver.binding.deterministic && blockedRuns >= blockedRunsMax;
  }

  get isOver(): boolean {
    const isOutOfTime = this.reachedTimeLimit !== undefined || this.keepsBlocking;
    const hasEnded = this.found !== undefined || this.mustAvoidDoubts;
    return hasEnded || this.runner.driver.isStopped || isOutOfTime;
  }

  /** The steps on offer must not change during a search, so it then has to begin again. */
  get mustAvoidDoubts(): boolean {
    return this.undeclaredOverlap !== undefined && !this.runner.context.policy.avoidsDoubts;
  }

  isWhole({ failure }: RunResult<S>): boolean {
    return failure === undefined && !this.runner.driver.isStopped;
  }

  async tryRun(scheduler: Scheduler, options: RunOptions): Promise<RunResult<S> | undefined> {
    return this.isOver || this.isSpent() ? undefined : this.run(scheduler, options);
  }

  async run(
    scheduler: Scheduler,
    { seed = this.context.settings.seed, ...options }: RunOptions & { seed?: number },
    waiver?: Waiver,
  ): Promise<RunResult<S>> {
    const { triage } = this;
    let result = await this.#runExcusing(scheduler, seed, { ...triage?.runOptions, ...options });
    // A saved schedule declares its own overlaps.
    if (waiver === undefined && this.context.settings.schedules === undefined)
      result = await this.#withoutDoubtfulFailure(result);
    if (triage) result = await triage.absorb(result, options, waiver);
    if (result.failure !== undefined) this.found = result;
    return result;
  }

  async #withoutDoubtfulFailure(result: RunResult<S>): Promise<RunResult<S>> {
    const { run, failure } = result;
    if (failure === undefined || run?.doubt === undefined) return result;
    if ((await this.triage?.hasOtherCause(result)) === true) return result;
    this.undeclaredOverlap ??= undeclaredOverlapGap(run.doubt, failure.summary);
    return { ...result, failure: undefined };
  }

  /**
   * A failure after an undeclared fault is a gap, unless it has another cause. A saved schedule
   * declares its own faults.
   */
  async #runExcusing(
    scheduler: Scheduler,
    seed: number,
    options: RunOptions,
  ): Promise<RunResult<S>> {
    const { calls: callsBefore, context } = this.runner;
    const result = await this.runner.run(scheduler, seed, options);
    const { run, failure } = result;
    if (failure === undefined || run?.undeclaredFault === undefined) return result;
    if (this.context.settings.schedules?.some(({ decisions }) => decisions.some(isFault)))
      return result;
    if ((await this.triage?.hasOtherCause(result)) === true) return result;
    const action = context.policy.actionOf(run.undeclaredFault.label);
    context.excuses.addUndeclaredFault(failure.summary, { name: action });
    this.survivesFaults = false;
    // The runs that diagnosed the failure must not shorten the search for a violation.
    this.runner.calls = callsBefore + run.callCount;
    return { ...result, failure: undefined };
  }

  /** Does work that consults the code's sequential runs. Returns false if one of them ended early. */
  async consultingSequentialRuns(work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (error instanceof SequentialFailure) this.found = (error as SequentialFailure<S>).result;
      else if (!(error instanceof RunEnded)) throw error;
      return false;
    }
  }
}

function boundsUpTo(faultsMax: number): Cost[] {
  const bounds: Cost[] = [];
  for (let calls = 1; calls <= callsMax; calls += 1) {
    const most = Math.min(calls, preemptionsMax);
    for (let preemptions = calls > 1 ? 1 : 0; preemptions <= most; preemptions += 1)
      for (let faults = 0; faults <= faultsMax; faults += 1)
        bounds.push({ calls, preemptions, faults });
  }
  const size = ({ calls, preemptions, faults }: Cost): number =>
    calls + 0.9 * preemptions + 0.95 * faults;
  return bounds.sort((a, b) => size(a) - size(b));
}
