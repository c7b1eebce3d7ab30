/** What the walks of one run share, on pure and running code alike: the budget, the coverage and the model's own checks. */
import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';
import type { Failure } from '../failure.ts';
import type { Random } from '../../runtime/random.ts';
import type { SteppedModel, StepSource, Successors, Visit } from './steppedModel.ts';
import type { Strategy } from './strategy.ts';
import type { GrowingGraph } from './growingGraph.ts';
import { WalkCoverage } from './walkCoverage.ts';
import type { WalkLimits } from './walkLimits.ts';

export interface WalkSetting {
  readonly model: SteppedModel;
  readonly starts: readonly Visit[];
  readonly strategy: Strategy;
  readonly random: Random;
  readonly limits: WalkLimits;
  readonly signal: AbortSignal;
  /** Default: the model's steps. */
  readonly source?: StepSource;
  readonly onProgress?: (steps: number) => void;
}

/** Code and model differ. */
export interface Mismatch {
  readonly failure: Failure;
  /** From an initial state to the failure; absent where there is no such path. */
  readonly path?: readonly Visit[];
  /** The label that the code was asked for after the path, if any. */
  readonly probe?: number;
}

/** The model violates its own cfg. `property` is absent for a deadlock. */
export interface ModelViolation {
  readonly visit: Visit;
  readonly property: string | undefined;
}

export type Finding = Mismatch | ModelViolation;

/** Runs walks on one kind of code. */
export interface Walker {
  /** One walk: continues from `resume`, or starts in an initial state. */
  walk(resume: Visit | undefined): Promise<Finding | undefined>;
}

/** Values are interned for comparison. Beyond this many, the next walk gets an empty table. */
export const valuesMax = 1_000_000;
/** After this many walks without any step, no initial state seems to have one. */
const idleWalksMax = 1_000;
const turnMs = 50;

export function mismatchIn(graph: GrowingGraph, failure: Failure): Mismatch {
  const { failing, ...rest } = failure;
  if (failing === undefined) return { failure };
  const { start, edges, probe } = failing;
  const path = [graph.visitAt(start), ...edges.map((edge) => graph.stepOf(edge))];
  return { failure: rest, path, ...(probe !== undefined && { probe }) };
}

export class WalkRun {
  readonly coverage: WalkCoverage;
  walks = 0;
  steps = 0;
  /** A step that the code took and that visibly changed its state, for the negative controls. */
  witness: Visit | undefined;
  readonly #deadline: number;
  #turnEnd = performance.now() + turnMs;

  constructor(readonly setting: WalkSetting) {
    this.coverage = new WalkCoverage(setting.model);
    this.#deadline = performance.now() + setting.limits.budgetMs;
  }

  /** A slow start must not use up the budget: a run without a step would fail. */
  get isOver(): boolean {
    const { limits, signal } = this.setting;
    const isLate = this.steps > 0 && performance.now() >= this.#deadline;
    return this.steps >= limits.steps || isLate || signal.aborted;
  }

  /** Walks until the budget is spent or something is found. */
  async run(walker: Walker): Promise<Finding | undefined> {
    while (!this.isOver && (this.steps > 0 || this.walks < idleWalksMax)) {
      this.walks += 1;
      const finding = await walker.walk(this.setting.strategy.resume());
      if (finding !== undefined) return finding;
      await this.pause();
    }
    return undefined;
  }

  /** Returns a promise now and then, so that progress and cancellation get through. */
  pause(): Promise<void> | undefined {
    if (performance.now() < this.#turnEnd) return undefined;
    this.#turnEnd = performance.now() + turnMs;
    this.setting.onProgress?.(this.steps);
    return setImmediate();
  }

  /** Checks the cfg's invariants and properties in a state that a walk reached, and returns its steps. */
  expand(visit: Visit): Successors | ModelViolation {
    const { model, source } = this.setting;
    const property = model.violation(visit);
    if (property !== undefined) return { visit, property };
    const successors = source?.(visit) ?? model.successors(visit);
    if (successors.isDeadlock) return { visit, property: undefined };
    this.coverage.reached(visit, successors);
    return successors;
  }

  /** Lets the strategy choose among the steps that stay within the model's bounds. */
  next(at: Visit, successors: Successors, steps: readonly Visit[]): Visit | undefined {
    const { strategy, limits } = this.setting;
    const options = at.depth < limits.depth ? steps.filter(({ isInside }) => isInside) : [];
    return strategy.next(at, successors, options);
  }
}
