/**
 * The driver of stateful or asynchronous code. Its state cannot be set, so each path gets a new
 * instance, which is observed after every step.
 */
import { BindingError, checkBinding } from '../../binding/binding.ts';
import { checkSubjects } from '../../binding/fields.ts';
import type { RunningBinding } from '../../binding/runningBinding.ts';
import type { EdgeLabel, StateGraph } from '../../graph/graph.ts';
import type { Path } from '../../graph/tour.ts';
import type { Trace } from '../../graph/traces/simulation.ts';
import type { TlaValue } from '../../value/value.ts';
import { edgesOf, type Nodes, type Rejection } from '../compare.ts';
import { EdgeCoverage } from '../coverage.ts';
import type { Driver, DriverOptions, PathResult, PlannedStep, Probe } from '../driver.ts';
import { FailureLocator } from '../failureLocator.ts';
import { emptyFailure } from '../failureText.ts';
import { lineOf } from '../pure/behaviours.ts';
import { RowReader } from '../rows.ts';
import { RunEnded } from './answerLimit.ts';
import { type Call, Instances } from './instance.ts';
import { asOrigin } from './origins.ts';
import { PathRun } from './pathRun.ts';
import { rejectionOf, Session } from './session.ts';

export class RunningDriver<S> implements Driver {
  readonly isRemote: boolean = false;
  readonly instances: Instances<S>;
  readonly coverage: EdgeCoverage;
  readonly reader: RowReader;
  readonly where: FailureLocator;
  readonly width: number;
  /** The graph has everything that the model allows; false for a trace. */
  readonly whole: boolean;
  /** By node: whether its disabled actions were offered. */
  readonly offered: Uint8Array;
  /** By edge: the key of the choice that took it before. */
  readonly choices = new Map<number, string>();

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
    this.width = graph.variables.length;
    this.whole = parent === undefined;
    this.instances = parent?.instances ?? new Instances(binding, options);
    this.coverage = new EdgeCoverage(graph, binding.ignored);
    this.reader = new RowReader(graph.values, graph.variables, binding.hidden);
    this.where = new FailureLocator(graph, parameterNames, this.reader.columns);
    this.offered = options.offered ?? new Uint8Array(graph.nodeCount);
  }

  get instancesMax(): number {
    return this.binding.subjects ?? 1;
  }

  get offers(): boolean {
    return this.whole && this.options.offers !== false;
  }

  get isStopped(): boolean {
    return this.options.signal?.aborted === true;
  }

  get isBroken(): boolean {
    return false;
  }

  follow(path: Path, probe?: Probe): Promise<PathResult> {
    return asOrigin(() => new PathRun(this, path, probe).run());
  }

  async followTrace(trace: Trace, probe?: Probe): Promise<PathResult> {
    if (trace.length === 0) {
      const failure = emptyFailure('the trace has no states');
      return { verdict: 'violation', steps: 0, events: [], failure };
    }
    const graph = lineOf(trace);
    const Same = this.constructor as typeof RunningDriver<S>;
    const onTrace = new Same(graph, this.binding, this.options, this);
    return onTrace.follow({ start: 0, edges: graph.edgeLabel }, probe);
  }

  async execute(
    start: number,
    steer: (session: Session<S>) => Promise<void>,
    seed?: number,
  ): Promise<PathResult> {
    let session: Session<S> | undefined;
    let rejection: Rejection | undefined;
    try {
      session = await Session.start(this, start, seed);
      await steer(session);
    } catch (error) {
      if (!(error instanceof RunEnded)) rejection = rejectionOf(error, session?.asked);
    } finally {
      await session?.instance.stop().catch((error: unknown) => {
        if (!(error instanceof RunEnded)) rejection ??= rejectionOf(error);
      });
    }
    const result = { steps: session?.steps.length ?? 0, events: session?.events ?? [] };
    if (rejection === undefined) return { ...result, verdict: this.isStopped ? 'unknown' : 'ok' };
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

  /** The labels that may be called at all of these nodes, enabled or not. */
  offerable(_nodes: Nodes): Iterable<number> {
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
    for (const label of this.offerable(nodes)) {
      if (isEnabled.has(label)) continue;
      const call = this.call(label);
      if (call.action !== undefined && !this.hasEnabledOutcome(call, enabled)) disabled.push(call);
    }
    return disabled;
  }

  /** Actions that share a function are outcomes of one call, which one enabled outcome permits. */
  private hasEnabledOutcome({ action, label }: Call<S>, enabled: readonly number[]): boolean {
    return enabled.some((number) => {
      const other = this.call(number);
      const isOutcome = other.action === action && other.label.action !== label.action;
      return isOutcome && this.sameArguments(other.label, label);
    });
  }

  /** The call with the same arguments that this one turned out to be. */
  outcome(call: Call<S>, action: string): Call<S> {
    const label = this.graph.labels.find(
      (each) => each.action === action && this.sameArguments(each, call.label),
    );
    if (label !== undefined) return this.instances.call(label);
    if (!this.whole) return this.instances.call({ action, args: call.label.args });
    throw new BindingError(
      'outcome',
      `${call.label.action} of binding ${this.binding.name} returned the outcome ${action}, which the spec does not have with these arguments`,
      'an outcome must name a spec action with the same parameters',
    );
  }

  private sameArguments({ args }: EdgeLabel, other: EdgeLabel): boolean {
    const { values } = this.graph;
    const isSame = (arg: TlaValue, i: number): boolean =>
      values.intern(arg) === values.intern(other.args[i]!);
    return args.length === other.args.length && args.every(isSame);
  }

  /** The calls that may be the step of an edge: one, unless a trace omits part of its label. */
  candidates(edge: number): readonly Call<S>[] {
    const given = this.graph.labels[this.graph.edgeLabel[edge]!]!;
    const { parameterNames, labels = [] } = this.options;
    const names = parameterNames[given.action];
    if (names?.length === given.args.length) return [this.instances.call(given)];
    const some = names === undefined ? labels : labels.filter((l) => l.action === given.action);
    return some.map((label) => this.instances.call(label));
  }

  shows(row: Int32Array, node: number): boolean {
    return this.reader.equal(row, this.graph.states, node * this.width);
  }

  sameView(a: number, b: number): boolean {
    const { states } = this.graph;
    const { width } = this;
    return this.reader.columns.every((i) => states[a * width + i] === states[b * width + i]);
  }

  isLeaf(node: number): boolean {
    const { edgeOffset } = this.graph;
    return this.options.boundedLeaves === true && edgeOffset[node] === edgeOffset[node + 1];
  }
}
