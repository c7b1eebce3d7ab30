/**
 * One subject on its way through a graph: it is asked for steps, observed after each, and held to the
 * nodes where the model can be. Paths and walks are both made of it.
 */
import { type EdgeLabel, edgeSource } from '../../graph/graph.ts';
import type { HistoryEvent } from '../../history/operation.ts';
import { checkView } from '../../binding/binding.ts';
import { callText } from '../coverage.ts';
import { Thrown } from '../actionInvoker.ts';
import { ViewError } from '../rows.ts';
import type { PathEdge } from '../failureLocator.ts';
import { type Awaitable, isPromise } from './answerLimit.ts';
import type { Call } from './calls.ts';
import { LiveSubject } from './liveSubject.ts';
import { currentOrigin } from './origins.ts';
import { disabledCalls, edgesOf, initialNodes, matching, type Nodes, targets } from './possible.ts';
import { Rejected } from './rejected.ts';
import type { RunningContext } from './runningContext.ts';
import { extraInitialState } from '../failure.ts';

export class Session<S> {
  readonly context: RunningContext<S>;
  /** Per step: the edges it can have been, and its choice. */
  readonly steps: { readonly edges: readonly number[]; readonly choice: unknown }[] = [];
  readonly events: HistoryEvent[] = [];
  /** What the subject shows; hidden columns stay -1. */
  readonly row: Int32Array;
  nodes: Nodes = [];
  /** Where the path that is told of begins. */
  first = 0;
  /** What it was asked for last, since it moved. */
  asked: { readonly label: EdgeLabel; readonly choice: unknown } | undefined;
  /** What the last call was: another action than was asked for, where it has several outcomes. */
  done: Call<S> | undefined;
  readonly live: LiveSubject<S>;
  private readonly shown: Int32Array;

  private constructor(context: RunningContext<S>, live: LiveSubject<S>) {
    this.context = context;
    this.live = live;
    this.row = new Int32Array(context.width).fill(-1);
    this.shown = new Int32Array(context.width).fill(-1);
  }

  /** Starts a subject, which must show an initial state; `initial` is the one that is wanted. */
  static async start<S>(
    context: RunningContext<S>,
    initial: number,
    seed?: number,
  ): Promise<Session<S>> {
    const origin = currentOrigin();
    const live = await LiveSubject.start(context.instances, context.state(initial), seed);
    const session = new Session(context, live);
    session.first = initial;
    if (origin !== undefined) origin.session = session;
    return session;
  }

  /** Compares the initial state; to be called once, before any step. */
  async begin(): Promise<void> {
    const { context, live } = this;
    const observed = live.observe();
    const view = isPromise(observed) ? await observed : observed;
    checkView(context.binding, context.graph.variables, view);
    this.read(view);
    this.row.set(this.shown);
    this.nodes = initialNodes(context, this.row);
    if (this.nodes.length > 0) return;
    throw new Rejected({
      kind: 'init',
      summary: extraInitialState,
      rows: [this.row.slice()],
      expected: this.first,
    });
  }

  choices(call: Call<S>): ReturnType<LiveSubject<S>['choices']> {
    return this.live.choices(call);
  }

  /** Whether the subject took a step, which is then `done`; what it shows is not yet read. */
  perform(call: Call<S>, choice: unknown): Awaitable<boolean> {
    this.asked = { label: call.label, choice };
    const answer = this.live.perform(call, choice);
    return isPromise(answer)
      ? answer.then((each) => this.isTaken(call, each))
      : this.isTaken(call, answer);
  }

  private isTaken(call: Call<S>, answer: boolean | string): boolean {
    this.done = typeof answer === 'string' ? this.context.outcome(call, answer) : call;
    return answer !== false;
  }

  /** Observes; what is shown stands in the array returned until the next observation. */
  async look(): Promise<Int32Array> {
    const observed = this.live.observe();
    this.read(isPromise(observed) ? await observed : observed);
    return this.shown;
  }

  /** The step led to what was observed last, by one of these edges. */
  moved(edges: readonly number[], call: Call<S>, choice: unknown): void {
    this.asked = undefined;
    this.row.set(this.shown);
    this.nodes = targets(this.context, edges);
    this.steps.push({ edges, choice });
    this.record(call, choice);
  }

  /** One path of the model that agrees with all that was seen and ends in `node`. */
  pathTo(node: number): PathEdge[] {
    const { graph } = this.context;
    const path: PathEdge[] = [];
    let at = node;
    for (const { edges, choice } of this.steps.toReversed()) {
      const edge = edges.find((each) => graph.edgeTarget[each] === at);
      if (edge === undefined) break;
      path.push({ edge, ...(choice !== undefined && { choice }) });
      at = edgeSource(graph, edge);
    }
    return path.reverse();
  }

  /** Where one step in `label` (any, where undefined) can have led, by what was observed last. */
  reached(label: number | undefined): number[] {
    return matching(this.context, edgesOf(this.context, this.nodes, label), this.shown);
  }

  isUnchanged(): boolean {
    return this.context.reader.equal(this.shown, this.row, 0);
  }

  /** Asks for all that the model allows in none of the nodes; `each` observes after every refusal. */
  async offer(each: boolean): Promise<boolean> {
    const { context } = this;
    const { graph } = context;
    let asked = false;
    for (const call of disabledCalls(context, this.nodes)) {
      for (const choice of await this.choices(call)) {
        asked = true;
        const taken = await this.perform(call, choice);
        if (!taken && !each) continue;
        await this.look();
        const done = (this.done ?? call).label;
        // A step that the code reports needs an edge, even if it leaves the state unchanged.
        const lacksEdge = taken && this.reached(graph.labels.indexOf(done)).length === 0;
        if (lacksEdge || !this.isUnchanged()) this.forbid(done, choice, taken);
      }
    }
    if (asked && !each) await this.look();
    this.asked = undefined;
    return !asked || this.isUnchanged();
  }

  /** Whether the code may decline what the model allows. A trace must be followed exactly. */
  get mayDecline(): boolean {
    return this.context.whole && this.context.binding.refines === true;
  }

  /** Checks that refusing `label` has left the subject unchanged. */
  async declined(label: EdgeLabel): Promise<void> {
    await this.look();
    if (!this.isUnchanged()) this.forbid(label, undefined, false);
    this.asked = undefined;
  }

  async stop(): Promise<void> {
    await this.live.stop();
  }

  /** A result of an action that no edge has; `taken` is false where it was refused. */
  forbid(label: EdgeLabel, choice: unknown, taken: boolean): never {
    const { graph } = this.context;
    const name = callText(graph, label);
    const same = edgesOf(this.context, this.nodes, graph.labels.indexOf(label)).length > 0;
    const hint = this.isUnchanged()
      ? ' (the state is unchanged, but a disabled action must return false)'
      : '';
    throw new Rejected({
      kind: taken ? 'forbidden' : 'mutated',
      summary: !taken
        ? `the code refused ${name} here, but its state changed`
        : same
          ? this.isUnchanged()
            ? `the code's ${name} has no effect, but the model's does (if the effect is only late, make the action or observe wait for it)`
            : `the code's ${name} reaches a state that the model's does not`
          : `the code can do ${name} here, the model cannot${hint}`,
      label,
      ...(choice !== undefined && { choice }),
      rows: [this.shown.slice()],
    });
  }

  private read(view: Parameters<RunningContext<S>['reader']['read']>[0]): void {
    try {
      this.context.reader.read(view, this.shown);
    } catch (error) {
      if (!(error instanceof ViewError)) throw error;
      throw new Rejected({
        kind: 'view',
        summary: `the observed state is not a TLA+ value: ${error.message}`,
      });
    }
  }

  private record(call: Call<S>, choice: unknown): void {
    const { history } = this.context.binding;
    if (history === undefined) return;
    let seen: ReturnType<typeof history>;
    try {
      seen = this.context.binding.history?.(call.label.action, call.args, choice);
    } catch (error) {
      throw new Thrown('history', error, choice);
    }
    if (seen === undefined) return;
    if (Array.isArray(seen)) this.events.push(...(seen as readonly HistoryEvent[]));
    else this.events.push(seen as HistoryEvent);
  }
}
