// The replay driver for stateful or asynchronous code. It runs the code along paths of the model's
// graph and compares the two. The code's state cannot be set, so each path gets a new instance,
// which is observed after every step. If an action has nondeterministic choices, the driver finds
// the one that follows the path by trial: it stops an instance that took another legal step, and
// brings a new one to the same state.
//
// Terms:
// - `offers` means that the actions that the model disables in a state are called too, to check
//   that the code refuses them.
// - A probe is one extra call after the last step of a path.
// - A remote instance runs in another process. Its calls are announced in advance, so that they can
//   be sent in batches.

import { BindingError } from '../../../../project/binding/binding.ts';
import { checkBinding } from '../../../../project/binding/contract.ts';
import { checkSubjects, checkKeyAndSettle } from '../../../../project/binding/fields.ts';
import type { RunningBinding } from '../../../../project/binding/runningBinding.ts';
import { isOnBound } from '../../../../tla/graph/boundedLeaves.ts';
import type { EdgeLabel, StateGraph } from '../../../../tla/graph/graph.ts';
import type { Path } from '../../../../tla/graph/tour.ts';
import type { Trace } from '../../../../tla/graph/traces/simulation.ts';
import type { TlaValue } from '../../../../tla/value/value.ts';
import { edgesOf, type Nodes } from '../../../../tla/graph/edgesOf.ts';
import { missingEdge, RejectionError, type RejectedStep } from '../compare.ts';
import { callText } from '../../../../tla/graph/labelText.ts';
import { EdgeCoverage } from '../../../../tla/graph/coverage.ts';
import type { Driver, DriverOptions, PathResult, PlannedStep } from '../driver.ts';
import { type Probe, traceToGraph } from '../../../../tla/graph/traces/tracePaths.ts';
import { FailureLocator } from '../failureLocator.ts';
import { RowReader } from '../rows.ts';
import { isPromise, RunEnded, type Awaitable } from '../../../../base/userCode/callTimeLimit.ts';
import { choiceKey, choiceText, InstanceFactory, type Call } from './instance.ts';
import { runAsOrigin } from './origins.ts';
import { rejectionOf, Session } from './session.ts';
import { emptyFailure } from '../../../../results/replay/failure.ts';

const restartsMax = 100;
const deviatingRowsMax = 20;

interface Attempt<S> {
  readonly call: Call<S>;
  readonly choice: unknown;
  readonly key: string;
}

type Progress = 'on-path' | 'restart' | 'diverged';

/**
 * Makes the code follow one path, restarting with a new instance whenever it takes another legal
 * step.
 */
class PathRun<S> {
  /**
   * For each step: how often each attempt left the path, and the states that it reached instead.
   */
  readonly #deviationCounts = new Map<number, Map<string, number>>();
  readonly #deviatingRows = new Map<number, Int32Array[]>();
  /** The keys of the probe's choices that the code has already taken with an allowed result. */
  readonly #probedChoices = new Set<string>();
  /**
   * The index of the step before which the code is observed after each refused call, to find the
   * one that changed its state. -1 if there is none.
   */
  #refusalCheckStep = -1;
  /** For a remote instance: whether the disabled actions are called, for each announced step. */
  #checksDisabledAtStep: boolean[] = [];
  readonly #announcedNodes = new Set<number>();
  readonly #driver: RunningDriver<S>;
  readonly #path: Path;
  readonly #probe: Probe | undefined;

  constructor(driver: RunningDriver<S>, path: Path, probe?: Probe) {
    this.#driver = driver;
    this.#path = path;
    this.#probe = probe;
  }

  async run(): Promise<PathResult> {
    const driver = this.#driver;
    const path = this.#path;
    for (let restarts = 0; restarts <= restartsMax && !driver.isStopped; restarts += 1) {
      let progress = 'on-path' as Progress;
      const result = await driver.execute(path.start, async (session) => {
        progress = await this.#runOnce(session);
        if (progress !== 'restart') await session.settle();
      });
      if (result.verdict !== 'ok' || progress === 'on-path') return result;
      if (progress === 'diverged') return { ...result, verdict: progress };
    }
    return { verdict: 'unknown', steps: 0 };
  }

  async #runOnce(session: Session<S>): Promise<Progress> {
    const driver = this.#driver;
    const path = this.#path;
    if (driver.isRemote) {
      this.#checksDisabledAtStep = [];
      this.#announcedNodes.clear();
      const starts = Array.from(driver.graph.initial);
      this.#announce(
        session,
        starts.filter((node) => driver.sameView(node, path.start)),
      );
    }
    await session.checkInitial();
    if (!session.checkRequestedStart()) return 'diverged';
    for (let stepIndex = 0; !driver.isStopped; stepIndex += 1) {
      const isChecked = this.#checkDisabledAt(session, stepIndex);
      if (isChecked !== true && !(await isChecked)) return 'restart';
      if (stepIndex === path.edges.length)
        return (await this.#callProbe(session)) ? 'on-path' : 'restart';
      const progress = await this.#step(session, stepIndex);
      if (progress !== 'on-path') return progress;
    }
    return 'on-path';
  }

  /**
   * Announces the upcoming steps to a remote instance, so that its calls can be sent in advance.
   * This also decides at which steps the disabled actions are called, so that the announcement is
   * exact.
   */
  #announce(session: Session<S>, from: Nodes): void {
    const driver = this.#driver;
    const checksDisabledAtStep = this.#checksDisabledAtStep;
    const announcedNodes = this.#announcedNodes;
    const isNew = (node: number): boolean =>
      driver.offered[node] !== 1 && !announcedNodes.has(node);
    for (let nodes: Nodes | undefined = from; nodes !== undefined;) {
      const edge = this.#path.edges[checksDisabledAtStep.length] ?? -1;
      const checksDisabled: boolean =
        driver.offers && nodes.some(isNew) && !nodes.some((node) => driver.isLeaf(node));
      if (checksDisabled) for (const node of nodes) announcedNodes.add(node);
      checksDisabledAtStep.push(checksDisabled);
      nodes = driver.announce(session, nodes, { offers: checksDisabled, edge });
    }
  }

  /** Calls the disabled actions, once per node. Returns false if the path must be run again. */
  #checkDisabledAt(session: Session<S>, stepIndex: number): Awaitable<boolean> {
    const driver = this.#driver;
    const refusalCheckStep = this.#refusalCheckStep;
    const { nodes } = session;
    if (driver.isRemote && stepIndex === this.#checksDisabledAtStep.length)
      this.#announce(session, nodes);
    const needsCheck =
      this.#checksDisabledAtStep[stepIndex] ??
      (refusalCheckStep === stepIndex || nodes.some((node) => driver.offered[node] !== 1));
    if (!driver.offers || !needsCheck || nodes.some((node) => driver.isLeaf(node))) return true;
    for (const node of nodes) driver.offered[node] = 1;
    return this.#callDisabled(session, stepIndex);
  }

  async #callDisabled(session: Session<S>, stepIndex: number): Promise<boolean> {
    const refusalCheckStep = this.#refusalCheckStep;
    // Observing a remote instance costs nothing, because its state comes with each reply.
    if (await session.checkDisabled(refusalCheckStep === stepIndex || this.#driver.isRemote))
      return true;
    if (refusalCheckStep === stepIndex) await session.rejectChangeAfterRefusals();
    this.#refusalCheckStep = stepIndex;
    return false;
  }

  /** Calls the probe with every choice. Returns false if the remaining ones need a new instance. */
  async #callProbe(session: Session<S>): Promise<boolean> {
    const driver = this.#driver;
    const probe = this.#probe;
    const probedChoices = this.#probedChoices;
    if (probe === undefined) return true;
    const { allowed } = probe;
    const call = driver.instances.call(probe.label);
    const choices = await session.instance.choices(call);
    for (const i of this.#orderOf(choices, this.#path.edges.length)) {
      const choice = choices[i];
      const key = choiceKey(driver.graph.values, choice, i);
      if (probedChoices.has(key)) continue;
      const tookStep = await session.perform(call, choice);
      const observed = await session.observe();
      const { label } = session.performedCall!;
      // A refusal, or another outcome of the same call, is the right response to a disabled action.
      const isOtherOutcome = label.action !== call.label.action;
      if ((!tookStep || (isOtherOutcome && allowed.length === 0)) && session.isUnchanged())
        continue;
      if (!tookStep || !allowed.some((row) => driver.reader.equal(observed, row, 0)))
        session.rejectAsForbidden(
          label,
          choice,
          tookStep,
          driver.isFullGraph || isOtherOutcome ? undefined : allowed,
        );
      probedChoices.add(key);
      return false;
    }
    return true;
  }

  async #step(session: Session<S>, stepIndex: number): Promise<Progress> {
    const driver = this.#driver;
    const edge = this.#path.edges[stepIndex]!;
    const calls = driver.candidateCalls(edge);
    const refused: string[] = [];
    const triesMax = calls.length > 1 || session.mayDecline ? 1 : 2;
    const counts = this.#deviationCounts.get(stepIndex);
    const hasChoices = calls.length !== 1 || calls[0]!.choices !== undefined;
    const attempts = hasChoices
      ? await this.#listAttempts(session, stepIndex, calls)
      : [{ call: calls[0]!, choice: undefined, key: '' }];
    for (const attempt of attempts) {
      const { call, choice, key } = attempt;
      const count = counts?.get(key) ?? 0;
      if (count >= triesMax) continue;
      const result = session.perform(call, choice);
      if (!(typeof result === 'boolean' ? result : await result)) {
        refused.push(callText(driver.graph, call.label));
        continue;
      }
      if (this.#isOnPath(session, stepIndex, attempt, await session.observe())) return 'on-path';
      this.#deviationCounts.set(
        stepIndex,
        (counts ?? new Map<string, number>()).set(key, count + 1),
      );
      return 'restart';
    }
    if (await session.tryStutter(edge)) return 'on-path';
    if (!session.mayDecline && this.#isRequired(session.nodes, edge)) {
      const missing = missingEdge(driver.graph, edge, this.#deviatingRows.get(stepIndex));
      throw new RejectionError({ ...missing, refused: [...new Set(refused)] });
    }
    if (session.mayDecline && refused.length > 0) await session.checkRefusal(calls[0]!.label);
    return 'diverged';
  }

  #isOnPath(
    session: Session<S>,
    stepIndex: number,
    attempt: Attempt<S>,
    observed: Int32Array,
  ): boolean {
    const driver = this.#driver;
    const { choice, key } = attempt;
    const call = session.performedCall!;
    const edge = this.#path.edges[stepIndex]!;
    const edges = session.matchingEdges(
      call === attempt.call ? driver.graph.edgeLabel[edge]! : call.label,
    );
    if (edges.includes(edge)) {
      driver.coverage.cover(edge);
      if (key !== '') driver.choiceKeyByEdge.set(edge, key);
      session.recordStep(edges, call, choice);
      return true;
    }
    if (driver.isFullGraph && edges.length === 0)
      session.rejectAsForbidden(call.label, choice, true);
    if (edges.length === 1) driver.coverage.cover(edges[0]!);
    const rows = this.#deviatingRows.get(stepIndex) ?? [];
    if (rows.length < deviatingRowsMax)
      this.#deviatingRows.set(stepIndex, [...rows, observed.slice()]);
    return false;
  }

  /**
   * Whether the code must be able to take this edge: each of the possible nodes has a step with the
   * same label and the same visible result.
   */
  #isRequired(nodes: Nodes, edge: number): boolean {
    const driver = this.#driver;
    const { edgeLabel, edgeTarget } = driver.graph;
    return nodes.every((node) =>
      edgesOf(driver, [node], edgeLabel[edge]).some((other) =>
        driver.sameView(edgeTarget[other]!, edgeTarget[edge]!),
      ),
    );
  }

  /** The positions of the choices. That of the one which the path names for this step comes first. */
  #orderOf(choices: readonly unknown[], stepIndex: number): number[] {
    const positions = choices.map((_, i) => i);
    const wanted = this.#path.choices?.[stepIndex];
    const { values } = this.#driver.graph;
    const index = wanted
      ? choices.findIndex((each, i) => choiceText(values, each, i) === wanted)
      : -1;
    return index > 0 ? [index, ...positions.toSpliced(index, 1)] : positions;
  }

  /** The calls and choices that may take this edge. An attempt that took it before comes first. */
  async #listAttempts(
    session: Session<S>,
    stepIndex: number,
    calls: readonly Call<S>[],
  ): Promise<readonly Attempt<S>[]> {
    const edge = this.#path.edges[stepIndex]!;
    const { graph, choiceKeyByEdge } = this.#driver;
    const attempts: Attempt<S>[] = [];
    for (const [callIndex, call] of calls.entries()) {
      const listed = session.instance.choices(call);
      const choices = isPromise(listed) ? await listed : listed;
      for (const i of this.#orderOf(choices, stepIndex)) {
        const key = `${callIndex} ${choiceKey(graph.values, choices[i], i)}`;
        attempts.push({ call, choice: choices[i], key });
      }
    }
    const previousKey = choiceKeyByEdge.get(edge);
    const previousChoiceIndex = attempts.findIndex(({ key }) => key === previousKey);
    if (previousChoiceIndex > 0) attempts.unshift(...attempts.splice(previousChoiceIndex, 1));
    return attempts;
  }
}

export class RunningDriver<S> implements Driver {
  readonly isRemote: boolean = false;
  readonly hasImmutableStates = false;
  readonly instances: InstanceFactory<S>;
  readonly coverage: EdgeCoverage;
  readonly reader: RowReader;
  readonly locator: FailureLocator;
  readonly width: number;
  /** Whether the graph has every step that the model allows. False for the graph of a trace. */
  readonly isFullGraph: boolean;
  /** 1 for each node whose disabled actions have been called. */
  readonly offered: Uint8Array;
  /** For each edge, the key of the choice that last took it. */
  readonly choiceKeyByEdge = new Map<number, string>();

  /** A driver for one trace shares the instances of its `parent`. */
  constructor(
    readonly graph: StateGraph,
    readonly binding: RunningBinding<S>,
    readonly options: DriverOptions,
    parent?: RunningDriver<S>,
  ) {
    const { parameterNames } = options;
    const actions = new Set(Object.keys(parameterNames));
    checkBinding(binding, { actions, variables: graph.variables });
    checkSubjects(binding);
    checkKeyAndSettle(binding);
    this.width = graph.variables.length;
    this.isFullGraph = parent === undefined;
    this.instances = parent?.instances ?? new InstanceFactory(binding, options);
    this.coverage = new EdgeCoverage(graph, binding.ignored);
    this.reader = new RowReader(graph.values, graph.variables, binding.hidden);
    this.locator = new FailureLocator(graph, parameterNames, this.reader.columns);
    this.offered = options.offered ?? new Uint8Array(graph.nodeCount);
  }

  get instancesMax(): number {
    return this.binding.subjects ?? 1;
  }

  get offers(): boolean {
    return this.isFullGraph && this.options.offers !== false;
  }

  get isStopped(): boolean {
    return this.options.signal?.aborted === true;
  }

  get isBroken(): boolean {
    return false;
  }

  follow(path: Path, probe?: Probe): Promise<PathResult> {
    return runAsOrigin(() => new PathRun(this, path, probe).run());
  }

  async followTrace(trace: Trace, probe?: Probe): Promise<PathResult> {
    if (trace.length === 0) {
      const failure = emptyFailure('the trace has no states');
      return { verdict: 'violation', steps: 0, failure };
    }
    const graph = traceToGraph(trace);
    const DriverClass = this.constructor as typeof RunningDriver<S>;
    const traceDriver = new DriverClass(graph, this.binding, this.options, this);
    return traceDriver.follow({ start: 0, edges: graph.edgeLabel, choices: trace.choices }, probe);
  }

  async execute(
    start: number,
    steer: (session: Session<S>) => Promise<void>,
    seed?: number,
  ): Promise<PathResult> {
    let session: Session<S> | undefined;
    let rejection: RejectedStep | undefined;
    try {
      session = await Session.start(this, start, seed);
      await steer(session);
    } catch (error) {
      if (!(error instanceof RunEnded)) rejection = rejectionOf(error, session?.lastRequest);
    } finally {
      await session?.instance.stop().catch((error: unknown) => {
        if (error instanceof RunEnded) return;
        // This rethrows an error of the database, which makes an earlier rejection meaningless.
        const ofStop = rejectionOf(error);
        rejection ??= ofStop;
      });
    }
    const result = { steps: session?.stepsBeforeRest ?? 0 };
    if (rejection === undefined) {
      const failure = session?.historyFailure();
      if (failure === undefined) return { ...result, verdict: this.isStopped ? 'unknown' : 'ok' };
      return { ...result, verdict: 'violation', failure };
    }
    const isMismatch = rejection.kind === 'forbidden' || rejection.kind === 'missing';
    if (isMismatch && session?.mayBeBeyondBound) return { ...result, verdict: 'diverged' };
    return { ...result, verdict: 'violation', failure: Session.failure(this, session, rejection) };
  }

  release(): void {
    this.instances.limit.end();
  }

  /**
   * Announces a step from `nodes` to a remote instance, and returns where it must lead. Returns
   * undefined if the code may correctly go elsewhere, so that later steps cannot be announced.
   */
  announce(_session: Session<S>, _nodes: Nodes, _step: PlannedStep): Nodes | undefined {
    return undefined;
  }

  /** The labels that may be called at all of these nodes, whether or not they are enabled. */
  callableLabels(_nodes: Nodes): Iterable<number> {
    return this.graph.labels.keys();
  }

  call(label: number): Call<S> {
    return this.instances.call(this.graph.labels[label]!);
  }

  /** The bound calls that the model allows in none of the nodes, which the code must refuse. */
  disabledCalls(nodes: Nodes): Call<S>[] {
    const enabled = edgesOf(this, nodes).map((edge) => this.graph.edgeLabel[edge]!);
    const isEnabled = new Set(enabled);
    const disabled: Call<S>[] = [];
    for (const label of this.callableLabels(nodes)) {
      if (isEnabled.has(label)) continue;
      if (this.options.detours?.avoids(this.graph, nodes, label, false)) continue;
      const call = this.call(label);
      if (call.action !== undefined && !this.#hasEnabledOutcome(call, enabled)) disabled.push(call);
    }
    return disabled;
  }

  /** Actions that share a function are outcomes of one call, which is legal if any is enabled. */
  #hasEnabledOutcome({ action, label }: Call<S>, enabled: readonly number[]): boolean {
    return enabled.some((labelIndex) => {
      const other = this.call(labelIndex);
      const isOutcome = other.action === action && other.label.action !== label.action;
      return isOutcome && this.#sameArguments(other.label, label);
    });
  }

  /** Returns the call of `action`, the reported outcome, with the same arguments as `call`. */
  outcome(call: Call<S>, action: string): Call<S> {
    const label = this.graph.labels.find(
      (each) => each.action === action && this.#sameArguments(each, call.label),
    );
    if (label !== undefined) return this.instances.call(label);
    if (!this.isFullGraph) return this.instances.call({ action, args: call.label.args });
    throw new BindingError(
      'outcome',
      `${call.label.action} of binding ${this.binding.name} returned the outcome ${action}, which the spec does not have with these arguments`,
      'an outcome must name a spec action with the same parameters',
    );
  }

  #sameArguments({ args }: EdgeLabel, other: EdgeLabel): boolean {
    const { values } = this.graph;
    const isSame = (arg: TlaValue, i: number): boolean =>
      values.intern(arg) === values.intern(other.args[i]!);
    return args.length === other.args.length && args.every(isSame);
  }

  /** The calls that may take an edge. There is only one unless a trace omits part of its label. */
  candidateCalls(edge: number): readonly Call<S>[] {
    const edgeLabel = this.graph.labels[this.graph.edgeLabel[edge]!]!;
    const { parameterNames, labels = [] } = this.options;
    const names = parameterNames[edgeLabel.action];
    if (names?.length === edgeLabel.args.length) return [this.instances.call(edgeLabel)];
    const matching =
      names === undefined ? labels : labels.filter((l) => l.action === edgeLabel.action);
    return matching.map((label) => this.instances.call(label));
  }

  matchesNode(row: Int32Array, node: number): boolean {
    return this.reader.equal(row, this.graph.states, node * this.width);
  }

  sameView(a: number, b: number): boolean {
    const { states } = this.graph;
    const { width } = this;
    return this.reader.columns.every((i) => states[a * width + i] === states[b * width + i]);
  }

  isLeaf(node: number): boolean {
    return isOnBound(this.graph, this.options.boundedLeaves, node);
  }
}
