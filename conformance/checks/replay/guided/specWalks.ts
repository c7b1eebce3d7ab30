/**
 * Guided walks of a spec alone. They check the cfg's properties on sampled paths through a model
 * that is too large to search and that no code implements, such as a refinement mapping with its
 * auxiliary variables.
 */
import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';
import { Random } from '../../../base/runtime/random.ts';
import type { GuidedCoverage } from '../../../report/schemas/guidedCoverage.ts';
import type { GoalResult } from '../../../tla/transitions/goalSchema.ts';
import { Goals, type GoalSpec } from '../../../tla/transitions/goals.ts';
import type { Failure } from '../failure.ts';
import { emptyFailure } from '../failureText.ts';
import type { GuidedModel } from './guidedModel.ts';
import { initialStatesOf, shrinkViolation, toUsageError } from './guidedWalks.ts';
import { NoveltyStrategy } from './novelty.ts';
import { loadSteppedModel, type SteppedModel, type Visit } from './steppedModel.ts';
import { WalkCoverage } from './walkCoverage.ts';
import { idleWalksMax, yieldIntervalMs, type ModelViolation } from './walker.ts';
import type { WalkLimits } from './walkLimits.ts';

export interface SpecWalkOptions {
  readonly limits: WalkLimits;
  readonly seed: number;
  readonly goals: GoalSpec | undefined;
  readonly signal: AbortSignal;
  readonly onProgress: (steps: number) => void;
}

export interface SpecWalks {
  readonly coverage: GuidedCoverage & { readonly steps: number };
  readonly goals: readonly GoalResult[];
  /** The shrunk violation at which the walks stopped. */
  readonly failure: Failure | undefined;
}

class SpecWalker {
  readonly coverage: WalkCoverage;
  steps = 0;
  readonly #deadline: number;
  #nextYieldAt = 0;

  constructor(
    private readonly model: SteppedModel,
    private readonly goals: Goals | undefined,
    private readonly options: SpecWalkOptions,
  ) {
    this.coverage = new WalkCoverage(model);
    this.#deadline = performance.now() + options.limits.budgetMs;
  }

  /** Walks until the budget is spent, or until a violation is found. */
  async run(): Promise<ModelViolation | undefined> {
    const { model, options } = this;
    const starts = initialStatesOf(model);
    if (starts.length === 0) return undefined;
    const random = new Random(options.seed, 0);
    const strategy = new NoveltyStrategy(model, random, { starts, isRunning: false });
    for (let walks = 0; !this.#isFinished && (this.steps > 0 || walks < idleWalksMax); walks++) {
      let visit: Visit | undefined = strategy.resume() ?? random.pick(starts);
      while (visit?.isWithinConstraints === true && !this.#isFinished) {
        this.#record(visit);
        const property = model.violation(visit);
        if (property !== undefined) return { visit, property };
        const successors = model.successors(visit);
        if (successors.isDeadlock) return { visit, property: undefined };
        this.coverage.recordState(visit, successors);
        const steps: readonly Visit[] = visit.depth < options.limits.depth ? successors.steps : [];
        const available = steps.filter(({ isWithinConstraints }) => isWithinConstraints);
        visit = strategy.next(visit, successors, available);
        await this.#yieldIfDue();
      }
    }
    return undefined;
  }

  /** The time budget applies only after the first step, because a run without steps would fail. */
  get #isFinished(): boolean {
    const { limits, signal } = this.options;
    const isOutOfTime = this.steps > 0 && performance.now() >= this.#deadline;
    return this.steps >= limits.steps || isOutOfTime || signal.aborted;
  }

  #record(visit: Visit): void {
    this.goals?.visit(visit.parent?.state, visit.state);
    if (visit.parent === undefined) return;
    this.steps += 1;
    this.coverage.recordStep(visit);
  }

  async #yieldIfDue(): Promise<void> {
    if (performance.now() < this.#nextYieldAt) return;
    this.options.onProgress(this.steps);
    await setImmediate();
    this.#nextYieldAt = performance.now() + yieldIntervalMs;
  }
}

export async function walkSpec(guided: GuidedModel, options: SpecWalkOptions): Promise<SpecWalks> {
  const { limits, signal } = options;
  try {
    const model = await loadSteppedModel(guided);
    const goals = options.goals && (await Goals.load(options.goals));
    const walker = new SpecWalker(model, goals, options);
    const violation = await walker.run();
    const { steps } = walker;
    const setting = { model, options: { signal, parameterNames: guided.facts.parameterNames } };
    let failure = violation && (await shrinkViolation(setting, violation)).failure;
    if (steps === 0 && !signal.aborted) failure ??= emptyFailure('no walk took a step');
    const spent = steps >= limits.steps ? 'steps' : 'time';
    const endedBy = failure ? 'failure' : signal.aborted ? 'interruption' : spent;
    const coverage = { ...walker.coverage.report(), endedBy, steps } as const;
    return { coverage, goals: goals?.results ?? [], failure };
  } catch (error) {
    throw toUsageError(error);
  }
}
