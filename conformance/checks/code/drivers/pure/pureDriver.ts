/**
 * The replay driver for pure code, which consists of functions from state to state. It runs the
 * code along paths of the model's graph and compares the two. It carries the code's state along the
 * path, instead of decoding it from the model's state.
 */
import type { ModelState } from '../../../../project/binding/binding.ts';
import type { AnyBinding } from '../../../../project/binding/loadBinding.ts';
import type { EdgeLabel, StateGraph } from '../../../../tla/graph/graph.ts';
import type { Path } from '../../../../tla/graph/tour.ts';
import type { Trace } from '../../../../tla/graph/traces/simulation.ts';
import { callBinding, BindingCallError } from '../actionInvoker.ts';
import type { Nodes } from '../../../../tla/graph/edgesOf.ts';
import { EdgeCoverage } from '../../../../tla/graph/coverage.ts';
import type { Branch, ClientStep } from '../../../targets/takenSteps.ts';
import type {
  ChoiceOrder,
  Driver,
  DriverOptions,
  Execution,
  Observation,
  PathResult,
  StepMatch,
  PathJudge,
} from '../driver.ts';
import { type Probe, traceOf } from '../../../../tla/graph/traces/tracePaths.ts';
import { FailureLog } from '../failureLog.ts';
import { FailureLocator } from '../failureLocator.ts';
import { BehaviourRunner } from './behaviours.ts';
import { Expansion } from './expansion.ts';
import { seal } from './seal.ts';
import { PureReplayContext } from './pureReplayContext.ts';

export class PureDriver implements Driver {
  readonly instancesMax = 1;
  /**
   * Pure code is always called with the actions that the model disables too, and must refuse them.
   */
  readonly offers = true;
  readonly hasImmutableStates = true;
  readonly isBroken = false;
  readonly coverage: EdgeCoverage;
  readonly #runner: BehaviourRunner<unknown>;
  #execution: PureExecution | undefined;
  readonly #options: DriverOptions;

  constructor(
    readonly graph: StateGraph,
    readonly binding: AnyBinding,
    options: DriverOptions,
  ) {
    this.#options = options;
    this.coverage = new EdgeCoverage(graph, binding.ignored);
    this.#runner = new BehaviourRunner(graph, binding, options);
  }

  get isStopped(): boolean {
    return this.#options.signal?.aborted === true;
  }

  follow(path: Path, probe?: Probe): PathResult {
    const { graph } = this;
    const { start, edges } = path;
    const result = this.#runner.run({ ...traceOf(graph, path), choices: path.choices }, probe);
    const { steps, failure } = result;
    for (let i = 0; i < steps; i += 1) this.coverage.cover(edges[i]!);
    if (failure === undefined) return result;
    // A trace cannot list the actions that are enabled at the failure, so take them from the graph.
    const node = steps === 0 ? start : graph.edgeTarget[edges[steps - 1]!]!;
    const locator = new FailureLocator(graph, this.#options.parameterNames, new Int32Array(0));
    const isMismatch = failure.step !== 0 && failure.kind !== 'history';
    const enabled = isMismatch ? { enabled: locator.enabledCalls([node]) } : {};
    const choices = path.choices && { choices: path.choices };
    const failing = { start, edges: [...edges.subarray(0, steps + 1)], ...choices };
    return { ...result, failure: { ...failure, ...enabled, failing } };
  }

  followTrace(trace: Trace, probe?: Probe): PathResult {
    return this.#runner.run(trace, probe);
  }

  execute(start: number, steer: (execution: Execution) => Promise<void>): Promise<PathResult> {
    if (this.#execution === undefined) {
      const { graph, binding, coverage } = this;
      const context = new PureReplayContext(
        graph,
        binding,
        { ...this.#options, stopAfter: 1 },
        coverage,
      );
      this.#execution = new PureExecution(context, this.#options.histories);
    }
    return this.#execution.run(start, steer);
  }

  release(): void {}
}

/** Thrown to end an execution whose failure is already in the failure log. */
class FailureLogged extends Error {}

/**
 * Compares all of the code's steps with all of the model's in every state of a path. This finds
 * bugs that depend on the path, which a single code state per node would hide.
 */
class PureExecution implements Execution {
  readonly mayDecline = false;
  nodes: Nodes = [0];
  readonly #expansion: Expansion<unknown>;
  readonly #row: Int32Array;
  #starts: readonly { readonly state: unknown; readonly node: number }[] | undefined;
  #runCount = 0;
  #state: unknown;
  #path: ClientStep[] = [];
  /**
   * The code's steps from the current state, each with the edge that it matches. Undefined until
   * that state is expanded.
   */
  #matchedBranches: Branch[] | undefined;
  readonly #context: PureReplayContext<unknown>;
  readonly #histories: PathJudge | undefined;

  constructor(context: PureReplayContext<unknown>, histories: PathJudge | undefined) {
    this.#context = context;
    this.#histories = histories;
    this.#row = new Int32Array(context.width).fill(-1);
    this.#expansion = new Expansion(context, (step, state) =>
      this.#matchedBranches!.push({ ...step, state }),
    );
  }

  async run(start: number, steer: (execution: Execution) => Promise<void>): Promise<PathResult> {
    const log = (this.#context.log = new FailureLog(1));
    [this.nodes, this.#path, this.#matchedBranches] = [[start], [], undefined];
    try {
      await steer(this);
    } catch (error) {
      if (error instanceof BindingCallError)
        this.#context.reportException(error, undefined, () => ({}));
      else if (!(error instanceof FailureLogged)) throw error;
    }
    const failure = log.failures[0] ?? this.#histories?.judge(this.#context.locator, this.#path);
    const steps = this.#path.length;
    return failure ? { steps, verdict: 'violation', failure } : { steps, verdict: 'ok' };
  }

  checkInitial(): void {
    const starts = this.#starts ?? this.#context.compareInitial();
    if (this.#context.log.total > 0) throw new FailureLogged();
    this.#starts = starts;
    // Several initial states of the code may match the same node, so use them in rotation.
    const matching = starts.filter(({ node }) => node === this.nodes[0]);
    this.#state = matching[this.#runCount++ % matching.length]!.state;
  }

  checkDisabled(): void {
    this.branches();
  }

  branches(): readonly Branch[] {
    if (this.#matchedBranches !== undefined) return this.#matchedBranches;
    const context = this.#context;
    const node = this.nodes[0]!;
    const location = (): ReturnType<FailureLocator['describeNode']> =>
      context.locator.describeNode(node, this.#path);
    this.#matchedBranches = [];
    if (context.readRow(this.#state, this.#row, location, node))
      this.#expansion.expand(this.#state, node, location);
    if (context.log.total > 0) throw new FailureLogged();
    return this.#matchedBranches;
  }

  take(edge: number, order: ChoiceOrder): StepMatch {
    const matches = this.branches().filter((match) => match.edge === edge);
    const [index] = order(matches);
    this.continueWith(matches[index!]!);
    return { edges: [edge] };
  }

  continueWith({ state, ...step }: Branch): void {
    this.#path.push(step);
    this.nodes = [this.#context.graph.edgeTarget[step.edge]!];
    [this.#state, this.#matchedBranches] = [state, undefined];
  }

  initialStates(): Observation[] {
    const states = this.#context.initialStates();
    if (this.#context.log.total > 0) throw new FailureLogged();
    return states.map((state) => this.#observe(state));
  }

  /** A single key suffices, because one call of `results` tries every choice. */
  choiceKeys(): string[] {
    return [''];
  }

  results(from: Observation, { label }: { label: EdgeLabel }, wanted?: Int32Array): Observation[] {
    const { invoker, reader } = this.#context;
    const results: Observation[] = [];
    const isSealed = seal(from.state);
    reader.prepareStepsFrom(from.state);
    invoker.visitResults(from.state, invoker.labelIndexOf(label), (state) => {
      results.push(this.#observe(state));
      return wanted !== undefined && reader.equal(results.at(-1)!.row, wanted, 0);
    });
    if (isSealed || reader.equal(this.#observe(from.state).row, from.row, 0)) return results;
    this.#expansion.reportMutation();
    throw new FailureLogged();
  }

  decode(state: ModelState): Observation | undefined {
    const { binding, options } = this.#context;
    if (binding.decode === undefined) return undefined;
    return this.#observe(callBinding('decode', () => binding.decode!(state, options.constants)));
  }

  #observe(state: unknown): Observation {
    const row = new Int32Array(this.#context.width).fill(-1);
    if (!this.#context.readRow(state, row, () => ({}))) throw new FailureLogged();
    return { row, state };
  }
}
