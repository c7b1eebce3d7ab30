/**
 * Drives one instance of running code through a state graph. A session requests steps, observes the
 * code after each one, and tracks the set of nodes at which the model can be.
 */
import { checkView, type CodeView } from '../../binding/binding.ts';
import { type EdgeLabel, edgeSource, stateOf } from '../../graph/graph.ts';
import type { HistoryEvent } from '../../history/operation.ts';
import { Thrown } from '../actionInvoker.ts';
import { edgesOf, forbiddenStep, missingEdge, Rejected, reportOf, targets } from '../compare.ts';
import type { Nodes, Rejection } from '../compare.ts';
import { callText } from '../coverage.ts';
import type { Execution, Observation, OpenCall, PlannedStep, Step } from '../driver.ts';
import { AdapterError } from '../exec/adapterError.ts';
import { errorOf, extraInitialState, type Failure, missingInitialState } from '../failure.ts';
import type { PathEdge } from '../failureLocator.ts';
import { withText } from '../failureText.ts';
import { ViewError } from '../rows.ts';
import { type Awaitable, isPromise, NoAnswer } from './answerLimit.ts';
import { type Call, choiceKey, type Instance } from './instance.ts';
import { currentOrigin } from './origins.ts';
import type { RunningDriver } from './runningDriver.ts';

type Asked = Pick<Rejection, 'label' | 'choice'>;

/**
 * Converts an exception or a timeout of the code under test to a rejection. Rethrows other errors.
 */
export function rejectionOf(error: unknown, asked: Asked = {}): Rejection {
  if (error instanceof Rejected) return error.rejection;
  if (error instanceof NoAnswer)
    return { kind: 'no-answer', summary: `the binding's ${error.message}`, ...asked };
  if (!(error instanceof Thrown)) throw error;
  if (error.cause instanceof AdapterError) return { ...error.cause.report, ...asked };
  return { kind: 'threw', summary: error.summary('threw'), ...asked, error: errorOf(error.cause) };
}

export class Session<S> implements Execution {
  /** For each step taken: the edges that are consistent with it, and its choice. */
  readonly steps: { readonly edges: readonly number[]; readonly choice: unknown }[] = [];
  readonly events: HistoryEvent[] = [];
  /** The state after the last step. Hidden columns stay -1. */
  readonly row: Int32Array;
  nodes: Nodes = [];
  /** The most recent call since the last step, for failure reports. */
  asked: Asked | undefined;
  /**
   * The call that the code last performed. With several outcomes, it may not be the requested one.
   */
  done: Call<S> | undefined;
  /** The latest observation. */
  private readonly shown: Int32Array;

  private constructor(
    readonly driver: RunningDriver<S>,
    readonly instance: Instance<S>,
    /** The initial node that was requested. */
    private readonly first: number,
  ) {
    this.row = new Int32Array(driver.width).fill(-1);
    this.shown = new Int32Array(driver.width).fill(-1);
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

  /** `session` is undefined if the instance did not start. */
  static failure<S>(
    { where, whole }: RunningDriver<S>,
    session: Session<S> | undefined,
    rejection: Rejection,
  ): Failure {
    const { nodes = [], row } = session ?? {};
    if (session === undefined || nodes[0] === undefined)
      return withText(reportOf(where, { place: {}, nodes, row }, rejection));
    const { enabled: _, failing, ...path } = where.of(nodes[0], session.pathTo(nodes[0]));
    // The graph of a single trace cannot list the enabled actions, or rerun the failing case.
    const ofGraph = whole && { enabled: where.enabled(nodes), ...(failing && { failing }) };
    const place = { step: session.steps.length + 1, ...path, ...ofGraph };
    return withText(reportOf(where, { place, nodes, row }, rejection));
  }

  /** A trace must be followed exactly, even by refining code. */
  get mayDecline(): boolean {
    return this.driver.whole && this.driver.binding.refines === true;
  }

  async checkInitial(): Promise<void> {
    const { driver } = this;
    const observed = this.instance.observe();
    const view = isPromise(observed) ? await observed : observed;
    checkView(driver.binding, driver.graph.variables, view);
    this.row.set(this.read(view));
    this.nodes = Array.from(driver.graph.initial).filter((node) => driver.shows(this.row, node));
    if (this.nodes.length === 0) this.rejectInitial(extraInitialState);
  }

  /** Returns false if refining code started in an initial state other than the requested one. */
  checkRequestedStart(): boolean {
    const isRequested = this.nodes.includes(this.first);
    if (isRequested || this.mayDecline) return isRequested;
    return this.rejectInitial(missingInitialState);
  }

  private rejectInitial(summary: string): never {
    throw new Rejected({ kind: 'init', summary, rows: [this.row.slice()], expected: this.first });
  }

  /**
   * Checks that the code refuses every disabled action. Without `observesEach`, the code is
   * observed only once, after all refusals, and the result is false if any of them changed its
   * state.
   */
  async checkDisabled(observesEach = true): Promise<boolean> {
    let hasAsked = false;
    for (const call of this.driver.disabledCalls(this.nodes)) {
      for (const choice of await this.instance.choices(call)) {
        hasAsked = true;
        const taken = await this.perform(call, choice);
        if (!taken && !observesEach) continue;
        await this.look();
        // A step that the code reports needs an edge, even if it leaves the state unchanged.
        const lacksEdge = taken && this.reached(this.done!.label).length === 0;
        if (lacksEdge || !this.isUnchanged()) this.forbid(this.done!.label, choice, taken);
      }
    }
    if (hasAsked && !observesEach) await this.look();
    this.asked = undefined;
    return !hasAsked || this.isUnchanged();
  }

  /** Fails when `checkDisabled` returned false and the call at fault cannot be identified. */
  async rejectRefusals(): Promise<never> {
    const summary = 'the code refused every disabled action here, but its state changed';
    throw new Rejected({ kind: 'mutated', summary, rows: [(await this.look()).slice()] });
  }

  async take(edge: number, order: (count: number) => readonly number[]): Promise<Step> {
    const { driver } = this;
    const label = driver.graph.edgeLabel[edge]!;
    const call = driver.call(label);
    const offered = this.instance.choices(call);
    const choices = isPromise(offered) ? await offered : offered;
    for (const choiceIndex of order(choices.length)) {
      const edges = await this.attempt(call, choices[choiceIndex]);
      if (edges !== undefined) return { edges, choiceIndex };
    }
    if (await this.stutters(edge)) return { edges: this.steps.at(-1)!.edges };
    const unable = this.nodes.filter((node) => edgesOf(driver, [node], label).length === 0);
    if (!this.mayDecline && unable.length === 0) {
      // The report follows the path to the first node, so the missing edge must start there.
      const own = edgesOf(driver, this.nodes.slice(0, 1), label);
      const missing = missingEdge(driver.graph, own.includes(edge) ? edge : own[0]!);
      throw new Rejected({ ...missing, refused: [callText(driver.graph, call.label)] });
    }
    if (!this.mayDecline) this.nodes = unable;
    await this.checkRefusal(call.label);
    return this.mayDecline ? 'declined' : 'ruled-out';
  }

  announce(nodes: Nodes, step: PlannedStep): Nodes | undefined {
    return this.driver.announce(this, nodes, step);
  }

  begin(label: number, choice: unknown): OpenCall {
    return this.instance.begin(this.driver.call(label), choice);
  }

  async initialStates(): Promise<Observation[]> {
    const view = await this.instance.observe();
    checkView(this.driver.binding, this.driver.graph.variables, view);
    this.row.set(this.read(view));
    return [{ row: this.row.slice() }];
  }

  async choiceKeys(label: EdgeLabel): Promise<string[]> {
    return [...(await this.choicesByKey(label)).keys()];
  }

  async results(
    _from: Observation,
    { label, choiceKey: key }: { readonly label: EdgeLabel; readonly choiceKey: string },
  ): Promise<Observation[]> {
    const choices = await this.choicesByKey(label);
    if (!choices.has(key)) return [];
    const answer = await this.instance.perform(this.driver.instances.call(label), choices.get(key));
    if (answer === false) return this.checkRefusal(label).then(() => []);
    this.row.set(await this.look());
    return [{ row: this.row.slice(), ...(answer !== true && { outcome: answer }) }];
  }

  private async choicesByKey(label: EdgeLabel): Promise<Map<string, unknown>> {
    const { graph, instances } = this.driver;
    const choices = await this.instance.choices(instances.call(label));
    return new Map(choices.map((each, i) => [choiceKey(graph.values, each, i), each]));
  }

  /** Makes one call. Returns the edges that match its result, or undefined if it was refused. */
  async attempt(call: Call<S>, choice: unknown): Promise<number[] | undefined> {
    if (!(await this.perform(call, choice))) return undefined;
    await this.look();
    const edges = this.reached(this.done!.label);
    if (edges.length === 0) this.forbid(this.done!.label, choice, true);
    this.moved(edges, this.done!, choice);
    return edges;
  }

  /** Takes an edge that changes only a hidden `pc`. Code without that counter refuses such a step. */
  async stutters(edge: number): Promise<boolean> {
    const { graph, reader, width, coverage } = this.driver;
    const [from, to] = [edgeSource(graph, edge), graph.edgeTarget[edge]!];
    if (!reader.isControlOnly(graph.states, from * width, to * width)) return false;
    await this.look();
    const label = graph.edgeLabel[edge]!;
    const edges = this.reached(label);
    if (!edges.includes(edge)) return false;
    coverage.cover(edge);
    this.moved(edges, this.driver.call(label), undefined);
    return true;
  }

  /**
   * Makes one call without observing the code. Returns whether the code took a step, and records
   * which call it performed.
   */
  perform(call: Call<S>, choice: unknown): Awaitable<boolean> {
    this.asked = { label: call.label, choice };
    const answer = this.instance.perform(call, choice);
    return isPromise(answer)
      ? answer.then((each) => this.isTaken(call, each))
      : this.isTaken(call, answer);
  }

  private isTaken(call: Call<S>, answer: boolean | string): boolean {
    this.done = typeof answer === 'string' ? this.driver.outcome(call, answer) : call;
    return answer !== false;
  }

  /** Observes the code. The next observation overwrites the returned array. */
  async look(): Promise<Int32Array> {
    const observed = this.instance.observe();
    return this.read(isPromise(observed) ? await observed : observed);
  }

  /** Records that one of these edges led to the latest observation. */
  moved(edges: readonly number[], call: Call<S>, choice: unknown): void {
    this.asked = undefined;
    this.row.set(this.shown);
    this.nodes = targets(this.driver, edges);
    this.steps.push({ edges, choice });
    try {
      const seen = this.driver.binding.history?.(call.label.action, call.args, choice);
      if (seen !== undefined) this.events.push(...[seen].flat());
    } catch (error) {
      throw new Thrown('history', error, choice);
    }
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
  reached(label: number | EdgeLabel): number[] {
    const { driver, shown } = this;
    const { labels, edgeLabel, edgeOffset, edgeTarget } = driver.graph;
    const edges: number[] = [];
    for (const node of this.nodes) {
      for (let edge = edgeOffset[node]!; edge < edgeOffset[node + 1]!; edge += 1) {
        const number = edgeLabel[edge]!;
        if (typeof label === 'number' ? number !== label : labels[number] !== label) continue;
        if (driver.shows(shown, edgeTarget[edge]!)) edges.push(edge);
      }
    }
    return edges;
  }

  isUnchanged(): boolean {
    return this.driver.reader.equal(this.shown, this.row, 0);
  }

  /** Checks that refusing `label` has left the state unchanged. */
  async checkRefusal(label: EdgeLabel): Promise<void> {
    await this.look();
    if (!this.isUnchanged()) this.forbid(label, undefined, false);
    this.asked = undefined;
  }

  /**
   * Rejects the latest observation as forbidden. A trace lacks the model's other successors, so the
   * caller can supply them in `allowed`.
   */
  forbid(
    label: EdgeLabel,
    choice: unknown,
    taken: boolean,
    allowed?: readonly Int32Array[],
  ): never {
    const { graph } = this.driver;
    const successors = allowed ?? edgesOf(this.driver, this.nodes, graph.labels.indexOf(label));
    const step = { choice, row: this.shown, isEnabled: successors.length > 0 };
    const forbidden = forbiddenStep(graph, label, { ...step, isIdle: this.isUnchanged() });
    const summary = `the code refused ${callText(graph, label)} here, but its state changed`;
    throw new Rejected({ ...forbidden, allowed, ...(!taken && { kind: 'mutated', summary }) });
  }

  private read(view: CodeView): Int32Array {
    try {
      this.driver.reader.read(view, this.shown);
      return this.shown;
    } catch (error) {
      if (!(error instanceof ViewError)) throw error;
      const summary = `the observed state is not a TLA+ value: ${error.message}`;
      throw new Rejected({ kind: 'view', summary });
    }
  }
}
