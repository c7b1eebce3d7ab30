/**
 * Guided walks test code on paths through a model without a stored state graph. A walk evaluates
 * the model in each state that it reaches, adds the steps to a growing graph, and lets a `Driver`
 * run and compare the code on that graph.
 *
 * A walk may resume where an earlier one left off; the steps that lead there are its "script".
 * Hidden variables are those that the code does not expose, so the code may be in any of several
 * model states.
 */
import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';
import type { Random } from '../../../../base/runtime/random.ts';
import type { Goals } from '../../../../tla/transitions/goals.ts';
import { edgesOf } from '../../../../tla/graph/edgesOf.ts';
import { ignoredLabels } from '../../../../tla/graph/coverage.ts';
import type { ChoiceOrder, Driver, Execution } from '../../drivers/driver.ts';
import type { CodeBinding } from '../../../../project/binding/capabilities.ts';
import { driverFor } from '../../drivers/driverFor.ts';
import { adapterOf } from '../../../adapter/adapterOf.ts';
import type { ReplayFailure } from '../../../../results/replay/failure.ts';
import { choiceText } from '../../drivers/running/instance.ts';
import { type Expansion, GrowingGraph } from '../../../targets/growingGraph.ts';
import {
  isSameCall,
  isSameState,
  hasSameView,
  pathOf,
  type ListedChoice,
  type ModelCall,
  type SteppedModel,
  type Successors,
  type Visit,
} from '../../../targets/steppedModel.ts';
import type { Strategy } from './guidance.ts';
import { WalkCoverage } from './walkCoverage.ts';
import type { RunnerOptions } from '../runner.ts';
import type { ReplaySettings } from '../../settings/settings.ts';

export interface WalkSetting {
  readonly model: SteppedModel;
  readonly starts: readonly Visit[];
  readonly binding: CodeBinding;
  readonly options: RunnerOptions;
  readonly strategy: Strategy;
  readonly random: Random;
  readonly limits: Pick<ReplaySettings, 'steps' | 'budgetMs' | 'depth'>;
  /** Lets a negative control replace or remove a step of the model. */
  readonly corrupt?: (step: Visit) => readonly Visit[];
  readonly goals?: Goals | undefined;
  readonly onProgress?: ((steps: number) => void) | undefined;
}

/** A request to running code to take a step. The code may have refused it, or taken another one. */
export interface Request {
  readonly step: Visit;
  /** The last choice that the code was given. */
  chosen?: ListedChoice | undefined;
  /** Whether the disabled actions were called just before. */
  readonly followsRefusals?: boolean;
}

/** A difference between the code and the model. */
export interface Mismatch {
  readonly failure: ReplayFailure;
  /** The path from an initial state to the failure, if there is one. */
  readonly path?: readonly Visit[];
  /** The call that was made after the path, if any. */
  readonly probe?: ModelCall;
  /** The walk's initial state and requests, with which `Walker.repeat` repeats it. */
  readonly start: Visit;
  readonly requests: readonly Request[];
}

/** A violation of the model's own cfg. `property` is undefined for a deadlock. */
export interface ModelViolation {
  readonly visit: Visit;
  readonly property: string | undefined;
}

export type Finding = Mismatch | ModelViolation;

/** Values are interned for comparison. Beyond this many, the next walk gets an empty table. */
const internedValuesMax = 1_000_000;
/** After this many walks without a single step, the run assumes that no initial state has one. */
const idleWalksMax = 1_000;
/** A walk ends when hidden variables leave more than this many states possible. */
const possibleStatesMax = 1_000;
const yieldIntervalMs = 50;
/** Labels with picked arguments accumulate in a graph. Beyond this many, the next walk gets a new one. */
const pickedLabelsMax = 20_000;

/** Creates a graph. An adapter's replies are decoded by the kinds of value that its states have. */
export function graphFor({ model, binding }: WalkSetting, starts: readonly Visit[]): GrowingGraph {
  const decoder = adapterOf(binding)?.replyDecoder;
  return new GrowingGraph(
    model,
    starts,
    decoder && ((name, value) => decoder.addModelValue(name, value)),
  );
}

/** The walks of one run, which share a budget, their coverage and a driver. */
export class Walker {
  readonly coverage: WalkCoverage;
  walks = 0;
  steps = 0;
  /**
   * A step that the code took and that visibly changed its state. The negative controls corrupt
   * this step, and expect the comparison to fail.
   */
  stateChangingStep: Visit | undefined;
  readonly #startNumbers: ReadonlyMap<Visit, number>;
  #deadline: number;
  #driver: Driver | undefined;
  #nextYieldAt = performance.now() + yieldIntervalMs;

  constructor(readonly setting: WalkSetting) {
    this.coverage = new WalkCoverage(setting.model);
    this.#startNumbers = new Map(setting.starts.map((start, i) => [start, i]));
    this.#deadline = performance.now() + setting.limits.budgetMs;
  }

  /** The time budget applies only after the first step, because a run without steps would fail. */
  get isFinished(): boolean {
    const { limits, options } = this.setting;
    const isOutOfTime = this.steps > 0 && performance.now() >= this.#deadline;
    return this.steps >= limits.steps || isOutOfTime || options.signal?.aborted === true;
  }

  /** Runs work whose time is not taken from the walks. */
  async outsideBudget(work: () => Promise<void>): Promise<void> {
    const startedAt = performance.now();
    await work();
    this.#deadline += performance.now() - startedAt;
  }

  /** Walks until the budget is spent, or until a mismatch or violation is found. */
  async run(): Promise<Finding | undefined> {
    while (!this.isFinished && (this.steps > 0 || this.walks < idleWalksMax)) {
      this.walks += 1;
      const finding = await this.walk(this.setting.strategy.resume());
      if (finding !== undefined) return finding;
      await this.yieldIfDue();
    }
    return undefined;
  }

  /** One walk: continues from `resume`, or starts in an initial state. */
  walk(resume: Visit | undefined): Promise<Finding | undefined> {
    const { starts, random } = this.setting;
    const [first = random.pick(starts), ...steps] = resume === undefined ? [] : pathOf(resume);
    this.setting.options.detours?.beginWalk();
    const script = steps.map((step) => ({ step, chosen: step.taken?.chosen }));
    return this.#walk(first, script, false);
  }

  /**
   * Makes these requests again, as far as the model enables them, and then calls the disabled
   * actions. Only for running code.
   */
  repeat(start: Visit, requests: readonly Request[]): Promise<Finding | undefined> {
    return this.#walk(start, [...requests], true);
  }

  async #walk(
    first: Visit,
    script: Request[],
    isRepetition: boolean,
  ): Promise<Finding | undefined> {
    const driver = this.#currentDriver();
    const graph = driver.graph as GrowingGraph;
    const start = this.#startNumbers.get(first)!;
    let walk: Walk | undefined;
    let violation: ModelViolation | undefined;
    graph.reset();
    const { failure } = await driver.execute(start, async (execution) => {
      walk = new Walk(this, driver, execution, script, isRepetition);
      violation = await walk.run(start);
    });
    if (failure === undefined) return violation;
    const { failing, ...rest } = failure;
    const mismatch = { failure: rest, start: first, requests: walk?.requests ?? [] };
    if (failing === undefined) return mismatch;
    const path = [graph.visitAt(failing.start), ...failing.edges.map((edge) => graph.stepOf(edge))];
    return {
      ...mismatch,
      path,
      ...(failing.probe !== undefined && { probe: graph.callOf(failing.probe) }),
    };
  }

  #currentDriver(): Driver {
    const { model, starts, binding, options } = this.setting;
    adapterOf(binding)?.replyDecoder.trim();
    const graph = this.#driver?.graph;
    const isReusable =
      graph !== undefined &&
      graph.values.size <= internedValuesMax &&
      graph.labels.length <= model.labels.length + pickedLabelsMax;
    if (!isReusable) this.#driver = driverFor(graphFor(this.setting, starts), binding, options);
    return this.#driver!;
  }

  /** Yields to the event loop periodically, so that progress and cancellation are delivered. */
  yieldIfDue(): Promise<void> | undefined {
    if (performance.now() < this.#nextYieldAt) return undefined;
    this.#nextYieldAt = performance.now() + yieldIntervalMs;
    this.setting.onProgress?.(this.steps);
    return setImmediate();
  }

  /** Checks the cfg's invariants and properties in a state that a walk reached, and returns its steps. */
  expand(visit: Visit): Successors | ModelViolation {
    const { model, corrupt } = this.setting;
    const property = model.violation(visit);
    if (property !== undefined) return { visit, property };
    const successors = model.successors(visit);
    if (successors.isDeadlock) return { visit, property: undefined };
    this.coverage.recordState(visit, successors);
    return corrupt ? { ...successors, steps: successors.steps.flatMap(corrupt) } : successors;
  }

  /** Records that the code took this step, and that the result matched the model's. */
  recordStep(step: Visit): void {
    const { model, binding, goals, corrupt } = this.setting;
    this.coverage.recordStep(step);
    if (goals !== undefined && corrupt === undefined) {
      if (step.depth === 1) goals.visit(undefined, step.parent!.state);
      goals.visit(step.parent!.state, step.state);
    }
    if (this.stateChangingStep === undefined && !hasSameView(model, binding, step, step.parent!))
      this.stateChangingStep = step;
  }
}

/** A state, and the function that adds it to the graph with its steps and returns its node. */
type Arrival = readonly [Visit, (expansion: Expansion) => number];

class Walk {
  readonly requests: Request[] = [];
  readonly #graph: GrowingGraph;
  readonly #ignored: Uint8Array;
  /** The states that the code may be in, by node. There is only one unless variables are hidden. */
  #possibleStates = new Map<number, Successors>();
  readonly #walker: Walker;
  readonly #driver: Driver;
  readonly #execution: Execution;
  #script: Request[];
  readonly #isRepetition: boolean;

  /**
   * `script` comes from the earlier walk that this one resumes or repeats. A repetition ends with
   * its script.
   */
  constructor(
    walker: Walker,
    driver: Driver,
    execution: Execution,
    script: Request[],
    isRepetition: boolean,
  ) {
    this.#walker = walker;
    this.#driver = driver;
    this.#execution = execution;
    this.#script = script;
    this.#isRepetition = isRepetition;
    this.#graph = driver.graph as GrowingGraph;
    this.#ignored = ignoredLabels(driver.graph, driver.binding.ignored);
  }

  async run(start: number): Promise<ModelViolation | undefined> {
    const walker = this.#walker;
    const execution = this.#execution;
    // Pure code can continue from a saved state. Stateful code cannot be copied, so it must repeat
    // the script.
    const skipsScript = execution.continueWith !== undefined && this.#script.length > 0;
    let violation = skipsScript ? this.#skipScript(start) : await this.#enterInitialStates();
    while (violation === undefined && this.#isWithinBounds()) {
      // `offers`: also call the disabled actions, to check that the code refuses them.
      const offers =
        this.#driver.offers &&
        (this.#script.length === 0 || this.#script[0]!.followsRefusals === true);
      if (offers) {
        // An adapter receives all of these calls in one batch.
        execution.announce?.(execution.nodes, { offers, edge: -1 });
        await execution.checkDisabled();
      }
      this.#recordBranches();
      const edges = walker.isFinished ? undefined : await this.#step(offers);
      if (edges === undefined) break;
      violation = this.#enterTargetsOf(edges);
      await walker.yieldIfDue();
    }
    return violation;
  }

  async #enterInitialStates(): Promise<ModelViolation | undefined> {
    const graph = this.#graph;
    const execution = this.#execution;
    await execution.checkInitial();
    execution.checkRequestedStart?.();
    return this.#enter(
      execution.nodes.map((start) => [
        graph.starts[start]!,
        (expansion) => graph.enterInitial(start, expansion),
      ]),
    );
  }

  /** Jumps to the end of the script. Its path is added to the graph only for failure reports. */
  #skipScript(start: number): ModelViolation | undefined {
    const edges = this.#graph.addPath(
      start,
      this.#script.splice(0).map(({ step }) => step),
    );
    for (const edge of edges) this.#continueWith(edge);
    return this.#enterTargetsOf(edges.slice(-1));
  }

  #continueWith(edge: number): void {
    this.#execution.continueWith!({ ...this.#graph.stepOf(edge).taken!.branch!, edge });
  }

  /**
   * Saves the result of every step of pure code from this state, so that any walk can resume after
   * one of them.
   */
  #recordBranches(): void {
    const walker = this.#walker;
    for (const { edge, ...branch } of this.#execution.branches?.() ?? []) {
      const step = this.#graph.stepOf(edge);
      if (step.taken === undefined) walker.recordStep(step);
      // Several code states may match the same model state, so choose at random which of them to
      // save.
      if (step.taken === undefined || walker.setting.random.below(2) === 1) step.taken = { branch };
    }
  }

  #enterTargetsOf(edges: readonly number[]): ModelViolation | undefined {
    const graph = this.#graph;
    const groups: number[][] = [];
    for (const edge of edges) {
      const edgesToSameState = groups.find(([other]) =>
        isSameState(graph.stepOf(other!), graph.stepOf(edge)),
      );
      if (edgesToSameState === undefined) groups.push([edge]);
      else edgesToSameState.push(edge);
    }
    this.#walker.steps += 1;
    return this.#enter(
      groups.map((edgesToSameState) => [
        graph.stepOf(edgesToSameState[0]!),
        (expansion) => graph.enter(edgesToSameState, expansion),
      ]),
    );
  }

  #enter(states: readonly Arrival[]): ModelViolation | undefined {
    this.#possibleStates = new Map();
    if (
      states.length > possibleStatesMax ||
      states.some(([{ isWithinConstraints }]) => !isWithinConstraints)
    )
      return undefined;
    for (const [visit, enter] of states) {
      const successors = this.#walker.expand(visit);
      if ('property' in successors) return successors;
      this.#possibleStates.set(enter(successors), successors);
    }
    this.#execution.nodes = [...this.#possibleStates.keys()];
    return undefined;
  }

  #isWithinBounds(): boolean {
    return (
      this.#possibleStates.size > 0 &&
      [...this.#possibleStates.values()].every(({ isAtModelBound }) => !isAtModelBound)
    );
  }

  /** Takes one step. Returns the edges that match it, or undefined if the walk ends here. */
  async #step(followsRefusals: boolean): Promise<readonly number[] | undefined> {
    const { edgeLabel } = this.#graph;
    const { detours } = this.#walker.setting.options;
    const refusedLabels = new Set<number>();
    for (;;) {
      const edges = edgesOf(this.#driver, this.#execution.nodes).filter(
        (edge) =>
          this.#ignored[edgeLabel[edge]!] !== 1 &&
          !refusedLabels.has(edgeLabel[edge]!) &&
          !detours?.avoids(this.#graph, this.#execution.nodes, edgeLabel[edge]!, true),
      );
      const scripted = this.#nextScripted(edges);
      const edge = scripted?.edge ?? (this.#isRepetition ? undefined : this.#chooseEdge(edges));
      if (edge === undefined) return undefined;
      const step = this.#graph.stepOf(edge);
      const request = { step, followsRefusals: followsRefusals && refusedLabels.size === 0 };
      const matchingEdges = await this.#take(edge, request, scripted?.chosen);
      if (matchingEdges !== undefined) return matchingEdges;
      refusedLabels.add(edgeLabel[edge]!);
    }
  }

  /**
   * Finds the edge that is most like the script's next request. If its action is disabled, a
   * repetition skips the request, and any other walk abandons the script.
   */
  #nextScripted(
    edges: readonly number[],
  ): { edge: number; chosen: ListedChoice | undefined } | undefined {
    const graph = this.#graph;
    for (let request; (request = this.#script.shift()) !== undefined;) {
      const { step, chosen } = request;
      const sameLabel = edges.filter((edge) => graph.stepOf(edge).label === step.label);
      const sameCall = sameLabel.filter((edge) => isSameCall(graph.stepOf(edge), step));
      const edge =
        sameCall.find((each) => isSameState(graph.stepOf(each), step)) ??
        sameCall[0] ??
        sameLabel[0];
      if (edge !== undefined) return { edge, chosen };
      if (!this.#isRepetition) this.#script = [];
    }
    return undefined;
  }

  /** Lets the strategy choose among the steps that stay within the model's bounds. */
  #chooseEdge(edges: readonly number[]): number | undefined {
    const { strategy, limits } = this.#walker.setting;
    const node = this.#execution.nodes[0]!;
    const current = this.#graph.visitAt(node);
    const steps = edges.map((edge) => this.#graph.stepOf(edge));
    const availableSteps =
      current.depth < limits.depth
        ? steps.filter(({ isWithinConstraints }) => isWithinConstraints)
        : [];
    const chosen = strategy.next(current, this.#possibleStates.get(node)!, availableSteps);
    return chosen && edges[steps.indexOf(chosen)];
  }

  /** Calls the action of `edge`. Returns undefined if the code legitimately refuses it. */
  async #take(
    edge: number,
    request: Request,
    preferred?: ListedChoice,
  ): Promise<readonly number[] | undefined> {
    const execution = this.#execution;
    if (execution.continueWith !== undefined) {
      this.#continueWith(edge);
      return [edge];
    }
    this.requests.push(request);
    const step = await execution.take(edge, (choices) =>
      this.#orderChoices(choices, request, preferred),
    );
    if (typeof step === 'string') return undefined;
    const { edges } = step;
    const { chosen } = request;
    if (chosen !== undefined) for (const each of edges) this.#graph.stepOf(each).taken = { chosen };
    this.#walker.recordStep(this.#graph.stepOf(edges[0]!));
    return edges;
  }

  /**
   * Yields the choice with the preferred value, then the one at its position, then the others at
   * random. Each is noted in the request before it is tried, because the call may fail.
   */
  *#orderChoices(
    choices: readonly unknown[],
    request: Request,
    preferred?: ListedChoice,
  ): ReturnType<ChoiceOrder> {
    const textAt = (index: number): string => choiceText(this.#graph.values, choices[index], index);
    const sameValue = preferred && choices.findIndex((_, i) => textAt(i) === preferred.text);
    const rank = (index: number): number =>
      2 * Number(index === sameValue) + Number(index === preferred?.index);
    const order = this.#walker.setting.random.permutation(choices.length);
    for (const index of order.sort((a, b) => rank(b) - rank(a))) {
      request.chosen = { index, text: textAt(index) };
      yield index;
    }
  }
}
