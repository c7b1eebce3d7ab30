/**
 * Drives one instance of running (stateful) code through a model's state graph. A session requests
 * steps, observes the code after each one, and tracks the set of nodes at which the model can be.
 * There are several such nodes if the code hides some variables. A "rejection" is a mismatch
 * between code and model.
 */
import type { CodeView } from '../../../../project/binding/binding.ts';
import { checkView } from '../../../../project/binding/contract.ts';
import { hasSpec } from '../../../../project/binding/specFreeBinding.ts';
import { type EdgeLabel, edgeSource, stateOf } from '../../../../tla/graph/graph.ts';
import { eventList, type HistoryEvent } from '../../../../project/binding/operation.ts';
import { BindingCallError } from '../actionInvoker.ts';
import { edgesOf, targetNodes, type Nodes } from '../../../../tla/graph/edgesOf.ts';
import {
  forbiddenStep,
  missingEdge,
  RejectionError,
  failureOf,
  type RejectedStep,
} from '../compare.ts';
import { callText } from '../../../../tla/graph/labelText.ts';
import type { ChoiceOrder, Execution, Observation, PlannedStep, StepMatch } from '../driver.ts';
import { AdapterError } from '../../../adapter/adapterError.ts';
import { errorOf } from '../../../../results/errorOf.ts';
import {
  extraInitialState,
  missingInitialState,
  type ReplayFailure,
  type FailingCase,
} from '../../../../results/replay/failure.ts';
import type { PathEdge } from '../../../targets/takenSteps.ts';
import { ViewError } from '../rows.ts';
import { type Awaitable, isPromise, NoAnswer } from '../../../../base/userCode/callTimeLimit.ts';
import { type Call, choiceKey, choiceText, type Instance } from './instance.ts';
import { currentOrigin } from './origins.ts';
import type { RunningDriver } from './runningDriver.ts';
import { settle } from './settle.ts';

type RequestedCall = Pick<RejectedStep, 'label' | 'choice'>;

interface TakenStep {
  /** The edges that are consistent with it. */
  readonly edges: readonly number[];
  readonly choice: unknown;
  /** The place of its choice in the binding's list. */
  readonly position: number;
}

/**
 * Converts an exception or a timeout of the code under test to a rejection. Rethrows other errors.
 */
export function rejectionOf(error: unknown, lastRequest: RequestedCall = {}): RejectedStep {
  if (error instanceof RejectionError) return error.rejection;
  if (error instanceof NoAnswer)
    return { kind: 'no-answer', summary: `the binding's ${error.message}`, ...lastRequest };
  if (!(error instanceof BindingCallError)) throw error;
  if (error.cause instanceof AdapterError) return { ...error.cause.report, ...lastRequest };
  return {
    kind: 'threw',
    summary: error.summary('threw'),
    ...lastRequest,
    error: { ...errorOf(error.cause), during: error.during },
  };
}

export class Session<S> implements Execution {
  readonly steps: TakenStep[] = [];
  /** For each step, what clients saw. */
  readonly eventsByStep: (readonly HistoryEvent[])[] = [];
  /** The state after the last step, as one value ID per variable. Hidden variables stay -1. */
  readonly row: Int32Array;
  nodes: Nodes = [];
  /** The most recent call since the last step, for failure reports. */
  lastRequest: RequestedCall | undefined;
  /** Whether the latest call returned an `outcome`. */
  #hasNamedOutcome = false;
  /**
   * The call that the code last performed. With several outcomes, it may not be the requested one.
   */
  performedCall: Call<S> | undefined;
  /** The number of steps before `settle` was called. */
  #settledFrom: number | undefined;
  /** The latest observation. */
  readonly #observedRow: Int32Array;
  /** The initial node that was requested. */
  readonly #requestedStart: number;

  private constructor(
    readonly driver: RunningDriver<S>,
    readonly instance: Instance<S>,
    requestedStart: number,
  ) {
    this.#requestedStart = requestedStart;
    this.row = new Int32Array(driver.width).fill(-1);
    this.#observedRow = new Int32Array(driver.width).fill(-1);
  }

  static async start<S>(
    driver: RunningDriver<S>,
    initial: number,
    seed?: number,
  ): Promise<Session<S>> {
    const origin = currentOrigin();
    const instance = await driver.instances.start(stateOf(driver.graph, initial), seed);
    const session = new Session(driver, instance, initial);
    if (origin !== undefined) origin.session = session;
    return session;
  }

  /**
   * Builds the failure report for a rejection. `session` is undefined if the instance did not
   * start.
   */
  static failure<S>(
    { locator, isFullGraph }: RunningDriver<S>,
    session: Session<S> | undefined,
    rejection: RejectedStep,
  ): ReplayFailure {
    const { nodes = [], row } = session ?? {};
    if (session === undefined || nodes[0] === undefined)
      return failureOf(locator, { location: {}, nodes, row }, rejection);
    const {
      enabled: _,
      failing,
      ...path
    } = locator.describeNode(nodes[0], session.pathTo(nodes[0]));
    // The graph of a single trace cannot list the enabled actions, or rerun the failing case.
    const graphDetails = isFullGraph && {
      enabled: locator.enabledCalls(nodes),
      ...(failing && { failing: { ...failing, ...session.choicesUpTo(rejection.choice) } }),
    };
    const location = { step: session.steps.length + 1, ...path, ...graphDetails };
    return failureOf(locator, { location, nodes, row }, rejection);
  }

  /** Several choices may take the same edge, and differ only in what the spec omits. */
  choicesUpTo(last: unknown): Pick<FailingCase, 'choices'> {
    const final = { choice: last, position: this.instance.lastChoices.indexOf(last) };
    const choices = [...this.steps, final].map(({ choice, position }) =>
      choice === undefined ? null : choiceText(this.driver.graph.values, choice, position),
    );
    return choices.some(Boolean) ? { choices } : {};
  }

  get stepsBeforeRest(): number {
    return this.#settledFrom ?? this.steps.length;
  }

  /**
   * Whether the code may refuse a step that the model allows. A binding with `refines` may, except
   * on a trace, which must be followed exactly.
   */
  get mayDecline(): boolean {
    return this.driver.isFullGraph && this.driver.binding.refines === true;
  }

  /**
   * Whether hidden variables leave it open that an earlier step ended on the model's bound. The
   * graph then lacks the steps that would explain what the code did next.
   */
  get mayBeBeyondBound(): boolean {
    const { driver } = this;
    return this.steps.some(({ edges }) => {
      const isLeaf = edges.map((edge) => driver.isLeaf(driver.graph.edgeTarget[edge]!));
      return isLeaf.includes(true) && isLeaf.includes(false);
    });
  }

  async checkInitial(): Promise<void> {
    const { driver } = this;
    if (!hasSpec(driver.binding)) return this.instance.settle();
    const observed = this.instance.observe();
    const view = isPromise(observed) ? await observed : observed;
    checkView(driver.binding, driver.graph.variables, view);
    this.row.set(this.#read(view));
    this.nodes = Array.from(driver.graph.initial).filter((node) =>
      driver.matchesNode(this.row, node),
    );
    if (this.nodes.length === 0) this.#rejectInitial('extra');
  }

  /**
   * Checks that the code began in the requested initial state. If it did not, returns false for
   * code that refines its spec, and throws for any other.
   */
  checkRequestedStart(): boolean {
    const isRequested = this.nodes.includes(this.#requestedStart);
    if (isRequested || this.mayDecline) return isRequested;
    return this.#rejectInitial('missing');
  }

  #rejectInitial(state: 'extra' | 'missing'): never {
    throw new RejectionError({
      kind: 'init',
      summary: state === 'extra' ? extraInitialState : missingInitialState,
      ...(state === 'extra' && { isExtraInitial: true }),
      rows: [this.row.slice()],
      expectedNode: this.#requestedStart,
      refused: [],
    });
  }

  /**
   * Checks that the code refuses every disabled action. Without `observesEach`, the code is
   * observed only once, after all refusals, and the result is false if any of them changed its
   * state.
   */
  async checkDisabled(observesEach = true): Promise<boolean> {
    let hasCalled = false;
    for (const call of this.driver.disabledCalls(this.nodes)) {
      for (const choice of await this.instance.choices(call)) {
        hasCalled = true;
        const tookStep = await this.perform(call, choice);
        if (!tookStep && !observesEach) continue;
        await this.observe();
        // A step that the code reports needs an edge, even if it leaves the state unchanged.
        const lacksEdge = tookStep && this.matchingEdges(this.performedCall!.label).length === 0;
        if (lacksEdge || !this.isUnchanged())
          this.rejectAsForbidden(this.performedCall!.label, choice, tookStep);
      }
    }
    if (hasCalled && !observesEach) await this.observe();
    this.lastRequest = undefined;
    return !hasCalled || this.isUnchanged();
  }

  /** Fails when `checkDisabled` returned false and the call at fault cannot be identified. */
  async rejectChangeAfterRefusals(): Promise<never> {
    const summary = 'the code refused every disabled action here, but its state changed';
    throw new RejectionError({ kind: 'mutated', summary, rows: [(await this.observe()).slice()] });
  }

  async take(edge: number, order: ChoiceOrder): Promise<StepMatch> {
    const { driver } = this;
    const label = driver.graph.edgeLabel[edge]!;
    const call = driver.call(label);
    const choicesResult = this.instance.choices(call);
    const choices = isPromise(choicesResult) ? await choicesResult : choicesResult;
    for (const choiceIndex of order(choices)) {
      const edges = await this.attempt(call, choices[choiceIndex]);
      if (edges !== undefined) return { edges };
    }
    if (await this.tryStutter(edge)) return { edges: this.steps.at(-1)!.edges };
    const nodesWhereDisabled = this.nodes.filter(
      (node) => edgesOf(driver, [node], label).length === 0,
    );
    if (!this.mayDecline && nodesWhereDisabled.length === 0) {
      // The report follows the path to the first node, so the missing edge must start there.
      const firstNodeEdges = edgesOf(driver, this.nodes.slice(0, 1), label);
      const missing = missingEdge(
        driver.graph,
        firstNodeEdges.includes(edge) ? edge : firstNodeEdges[0]!,
      );
      throw new RejectionError({ ...missing, refused: [callText(driver.graph, call.label)] });
    }
    if (!this.mayDecline) this.nodes = nodesWhereDisabled;
    await this.checkRefusal(call.label);
    return this.mayDecline ? 'declined' : 'ruled-out';
  }

  async settle(): Promise<void> {
    const { driver, nodes: nodesBefore } = this;
    if (driver.binding.settle === undefined || driver.options.settles !== true) return;
    const rowBefore = this.row.slice();
    this.#settledFrom = this.steps.length;
    await settle(driver, {
      nodes: () => (driver.isFullGraph ? this.nodes : undefined),
      choices: (call) => this.instance.choices(call),
      attempt: async (call, choice) => {
        if (!driver.isFullGraph) return (await this.perform(call, choice)) ? 'taken' : 'refused';
        if ((await this.attempt(call, choice)) !== undefined) return 'taken';
        await this.checkRefusal(call.label);
        return 'refused';
      },
      rewind: () => {
        this.steps.length = this.stepsBeforeRest;
        this.nodes = nodesBefore;
        this.row.set(rowBefore);
      },
    });
  }

  announce(nodes: Nodes, step: PlannedStep): Nodes | undefined {
    return this.driver.announce(this, nodes, step);
  }

  async initialStates(): Promise<Observation[]> {
    const view = await this.instance.observe();
    checkView(this.driver.binding, this.driver.graph.variables, view);
    this.row.set(this.#read(view));
    return [{ row: this.row.slice() }];
  }

  async choiceKeys(label: EdgeLabel): Promise<string[]> {
    return [...(await this.#choicesByKey(label)).keys()];
  }

  async results(
    _from: Observation,
    { label, choiceKey: key }: { readonly label: EdgeLabel; readonly choiceKey: string },
  ): Promise<Observation[]> {
    const choices = await this.#choicesByKey(label);
    if (!choices.has(key)) return [];
    const result = await this.instance.perform(this.driver.instances.call(label), choices.get(key));
    if (result === false) return this.checkRefusal(label).then(() => []);
    this.row.set(await this.observe());
    return [{ row: this.row.slice(), ...(result !== true && { outcome: result }) }];
  }

  async #choicesByKey(label: EdgeLabel): Promise<Map<string, unknown>> {
    const { graph, instances } = this.driver;
    const choices = await this.instance.choices(instances.call(label));
    return new Map(choices.map((each, i) => [choiceKey(graph.values, each, i), each]));
  }

  /** Makes one call. Returns the edges that match its result, or undefined if it was refused. */
  async attempt(call: Call<S>, choice: unknown): Promise<number[] | undefined> {
    if (!(await this.perform(call, choice))) return undefined;
    await this.observe();
    const edges = this.matchingEdges(this.performedCall!.label);
    if (edges.length === 0) this.rejectAsForbidden(this.performedCall!.label, choice, true);
    this.recordStep(edges, this.performedCall!, choice);
    return edges;
  }

  /**
   * Takes an edge that changes only a hidden program counter (`pc`), and returns whether it did.
   * Code without that counter refuses such a step.
   */
  async tryStutter(edge: number): Promise<boolean> {
    const { graph, reader, width, coverage } = this.driver;
    const [from, to] = [edgeSource(graph, edge), graph.edgeTarget[edge]!];
    if (!reader.isControlOnly(graph.states, from * width, to * width)) return false;
    await this.observe();
    const label = graph.edgeLabel[edge]!;
    const edges = this.matchingEdges(label);
    if (!edges.includes(edge)) return false;
    coverage.cover(edge);
    this.recordStep(edges, this.driver.call(label), undefined);
    return true;
  }

  /**
   * Makes one call without observing the code. Returns whether the code took a step, and records
   * which call it performed.
   */
  perform(call: Call<S>, choice: unknown): Awaitable<boolean> {
    this.lastRequest = { label: call.label, choice };
    const result = this.instance.perform(call, choice);
    return isPromise(result)
      ? result.then((each) => this.#recordResult(call, each))
      : this.#recordResult(call, result);
  }

  #recordResult(call: Call<S>, result: boolean | string): boolean {
    this.performedCall = typeof result === 'string' ? this.driver.outcome(call, result) : call;
    this.#hasNamedOutcome = typeof result === 'string';
    return result !== false;
  }

  /** Observes the code. The next observation overwrites the returned array. */
  async observe(): Promise<Int32Array> {
    const observed = this.instance.observe();
    return this.#read(isPromise(observed) ? await observed : observed);
  }

  /** Records that one of these edges led to the latest observation. */
  recordStep(edges: readonly number[], call: Call<S>, choice: unknown): void {
    this.lastRequest = undefined;
    this.row.set(this.#observedRow);
    this.nodes = targetNodes(this.driver, edges);
    this.steps.push({ edges, choice, position: this.instance.lastChoices.indexOf(choice) });
    try {
      const { binding } = this.driver;
      const events = binding.history?.(call.label.action, call.args, choice, this.instance.subject);
      this.eventsByStep.push(eventList(events));
    } catch (error) {
      throw new BindingCallError('history', error, choice);
    }
  }

  /** The failure of the path so far, if its history is not linearizable. */
  historyFailure(): ReplayFailure | undefined {
    const { options, locator, isFullGraph } = this.driver;
    if (options.histories === undefined || this.nodes[0] === undefined) return undefined;
    const steps = this.pathTo(this.nodes[0]).map((step, index) => ({
      ...step,
      events: this.eventsByStep[index]!,
      selector: step.choice === undefined ? null : choiceText(locator.graph.values, step.choice, 0),
    }));
    const failure = options.histories.judge(locator, steps);
    if (failure === undefined || isFullGraph) return failure;
    const { failing: _, ...onTrace } = failure;
    return onTrace;
  }

  /** A path of the model that agrees with all observations and ends in `node`. */
  pathTo(node: number): PathEdge[] {
    const { graph } = this.driver;
    const path: PathEdge[] = [];
    let at = node;
    for (const { edges, choice } of this.steps.toReversed()) {
      const edge = edges.find((each) => graph.edgeTarget[each] === at);
      if (edge === undefined) break;
      path.push({ edge, choice });
      at = edgeSource(graph, edge);
    }
    return path.reverse();
  }

  /** The edges with this label that lead to the latest observation. */
  matchingEdges(label: number | EdgeLabel): number[] {
    const { driver } = this;
    const observedRow = this.#observedRow;
    const { labels, edgeLabel, edgeOffset, edgeTarget } = driver.graph;
    const edges: number[] = [];
    for (const node of this.nodes) {
      for (let edge = edgeOffset[node]!; edge < edgeOffset[node + 1]!; edge += 1) {
        const labelIndex = edgeLabel[edge]!;
        if (typeof label === 'number' ? labelIndex !== label : labels[labelIndex] !== label)
          continue;
        if (driver.matchesNode(observedRow, edgeTarget[edge]!)) edges.push(edge);
      }
    }
    return edges;
  }

  isUnchanged(): boolean {
    return this.driver.reader.equal(this.#observedRow, this.row, 0);
  }

  /** Checks that refusing `label` has left the state unchanged. */
  async checkRefusal(label: EdgeLabel): Promise<void> {
    await this.observe();
    if (!this.isUnchanged()) this.rejectAsForbidden(label, undefined, false);
    this.lastRequest = undefined;
  }

  /**
   * Rejects the latest observation as forbidden. A trace lacks the model's other successors, so the
   * caller can supply them in `allowed`.
   */
  rejectAsForbidden(
    label: EdgeLabel,
    choice: unknown,
    tookStep: boolean,
    allowed?: readonly Int32Array[],
  ): never {
    const { graph } = this.driver;
    const successors = allowed ?? edgesOf(this.driver, this.nodes, graph.labels.indexOf(label));
    const step = { choice, row: this.#observedRow, isEnabled: successors.length > 0 };
    const forbidden = forbiddenStep(graph, label, {
      ...step,
      isStateUnchanged: this.isUnchanged(),
      isOutcome: this.#hasNamedOutcome,
      checksAtRest: this.driver.binding.settle !== undefined,
    });
    const summary = `the code refused ${callText(graph, label)} here, but its state changed`;
    throw new RejectionError({
      ...forbidden,
      allowed,
      ...(!tookStep && { kind: 'mutated', summary }),
    });
  }

  #read(view: CodeView): Int32Array {
    try {
      this.driver.reader.read(view, this.#observedRow);
      return this.#observedRow;
    } catch (error) {
      if (!(error instanceof ViewError)) throw error;
      const summary = `the observed state is not a TLA+ value: ${error.message}`;
      throw new RejectionError({ kind: 'view', summary });
    }
  }
}
