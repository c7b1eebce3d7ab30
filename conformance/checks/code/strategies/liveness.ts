/**
 * Decides a cfg's liveness properties for code that refines its spec. TLC has checked them under the
 * spec's fairness, but such code may refuse a fair action for ever.
 *
 * The properties are checked on the subgraph of the edges that the code took. Fairness then means
 * that the action is called again and again, so it rules out a cycle only if the code accepts the
 * call there. A lasso (a path into a cycle) that violates a property is run on the code before it is
 * reported, because code may accept a call only after several attempts.
 *
 * Invariant: the result has a failure, or a `gap`, or every property holds on a subgraph in whose
 * states every step of the model was requested.
 */
import { dirname } from 'node:path';
import {
  graphStateReader,
  isStackOverflow,
  shouldFallBackToTlc,
} from '../../../tla/engine/entry/values.ts';
import { HostedModel } from '../../../tla/engine/entry/hosted.ts';
import { runYielding, type ModelSource, type Program } from '../../../tla/engine/entry/programs.ts';
import {
  assumesMoreThanFairness,
  TableMemory,
  TemporalCheck,
  type TemporalViolation,
} from '../../../tla/engine/entry/searches.ts';
import { isOnBound } from '../../../tla/graph/boundedLeaves.ts';
import { SpecError } from '../../../tla/spec/specError.ts';
import { edgesOf } from '../../../tla/graph/edgesOf.ts';
import { ignoredLabels } from '../../../tla/graph/coverage.ts';
import { labelText } from '../../../tla/graph/labelText.ts';
import type { Driver, DriverOptions, Execution } from '../drivers/driver.ts';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import { FailureLocator } from '../drivers/failureLocator.ts';
import { RowReader } from '../drivers/rows.ts';
import { runAsOrigin } from '../drivers/running/origins.ts';
import type { PartOfType } from './part.ts';
import { writtenModule } from '../../../tla/modules/extendedCopy.ts';

/** How often a call must be refused, and a cycle be repeated, before that counts as for ever. */
const attemptsMax = 32;
/** What the check adds to the result of the tours. */
type LivenessResult = Partial<
  Pick<PartOfType<'paths'>, 'liveness' | 'failures' | 'unfinished' | 'taken'>
>;

/** How many instances may be started to confirm or refute lassos. */
const runsMax = 200;
const evaluationLimits = { timeoutMs: 60_000, memoryMb: 2_048 };

/** `requested` is 1 for each edge that tours have asked the code to take. */
export async function checkLiveness(
  source: ModelSource,
  driver: Driver,
  options: DriverOptions,
  requested: Uint8Array,
): Promise<LivenessResult> {
  try {
    const model = await HostedModel.load(source, {
      folders: [dirname(writtenModule(source.module))],
      allowWrites: false,
      environment: process.env,
      checkDeadlock: false,
    });
    const program = await model.program();
    if (program.behaviour.temporal.length === 0) return {};
    const result = await new LivenessCheck(program, driver, options, requested).run();
    return { ...result, taken: driver.coverage.taken };
  } catch (error) {
    if (driver.isStopped) return { unfinished: { reason: 'the run was stopped' } };
    if (!shouldFallBackToTlc(error) && !isStackOverflow(error) && !(error instanceof SpecError))
      throw error;
    return undecided(`the engine cannot evaluate the model: ${(error as Error).message}`);
  } finally {
    driver.release();
  }
}

const undecided = (gap: string): LivenessResult => ({ liveness: { gap } });
const failed = (failure: ReplayFailure): LivenessResult => ({ failures: [failure] });

/** A lasso as nodes. The last node of `prefix` is the first of `cycle`. */
interface Lasso {
  readonly property: string;
  readonly prefix: readonly number[];
  readonly cycle: readonly number[];
}

function toLasso({ property, states, lasso }: TemporalViolation): Lasso {
  const loopStart = lasso === 'stuttering' ? states.length : lasso;
  return { property, prefix: states.slice(0, loopStart), cycle: states.slice(loopStart - 1) };
}

class LivenessCheck {
  readonly #isIgnored: Uint8Array;
  /** For each edge, how often the code left it for another. This selects the next choice to try. */
  readonly #deviations = new Map<number, number>();
  readonly #program: Program;
  readonly #driver: Driver;
  readonly #options: DriverOptions;
  readonly #requested: Uint8Array;

  constructor(program: Program, driver: Driver, options: DriverOptions, requested: Uint8Array) {
    this.#program = program;
    this.#driver = driver;
    this.#options = options;
    this.#requested = requested;
    this.#isIgnored = ignoredLabels(driver.graph, driver.binding.ignored);
  }

  async run(): Promise<LivenessResult> {
    const driver = this.#driver;
    const { signal = new AbortController().signal } = this.#options;
    const starts: number[] = [];
    for (const node of driver.graph.initial) {
      if (this.#takenEdges(node).length > 0) starts.push(node);
      else {
        const failure = await this.#execute(node, () => Promise.resolve(void starts.push(node)));
        if (failure !== undefined) return failed(failure);
      }
    }
    let lasso: Lasso | undefined;
    for (let run = 0, searchedEdges = -1; run < runsMax; run += 1) {
      signal.throwIfAborted();
      if (searchedEdges !== driver.coverage.replayed) {
        searchedEdges = driver.coverage.replayed;
        lasso = await runYielding(this.#findLasso(starts), { ...evaluationLimits, signal });
      }
      if (lasso === undefined) return this.#resultWithoutLasso(starts);
      const failure = await this.#confirm(lasso);
      if (failure !== undefined) return failed(failure);
    }
    return undecided(`a cycle that would violate ${lasso!.property} could not be confirmed`);
  }

  #takenEdges(node: number): number[] {
    return edgesOf(this.#driver, [node]).filter((edge) => this.#driver.coverage.has(edge));
  }

  /** The edges of the actions that the code implements and has never taken from this node. */
  #refusedEdges(node: number): number[] {
    const { edgeLabel } = this.#driver.graph;
    const takenLabels = new Set(this.#takenEdges(node).map((edge) => edgeLabel[edge]));
    return edgesOf(this.#driver, [node]).filter(
      (edge) => !takenLabels.has(edgeLabel[edge]) && this.#isIgnored[edgeLabel[edge]!] === 0,
    );
  }

  /** The nodes that the code has reached, except those on the bound, whose steps are unknown. */
  #reachedNodes(starts: readonly number[]): number[] {
    const { graph } = this.#driver;
    const nodes = new Set(starts);
    for (const node of nodes)
      for (const edge of this.#takenEdges(node)) nodes.add(graph.edgeTarget[edge]!);
    return [...nodes].filter((node) => !isOnBound(graph, this.#options.boundedLeaves, node));
  }

  *#findLasso(starts: readonly number[]): Generator<void, Lasso | undefined> {
    const program = this.#program;
    const driver = this.#driver;
    const { edgeLabel, edgeTarget } = driver.graph;
    const stateOf = graphStateReader(program, driver.graph);
    const targetState = (edge: number): ReturnType<typeof stateOf> => stateOf(edgeTarget[edge]!);
    const check = new TemporalCheck(program, new TableMemory(evaluationLimits.memoryMb));
    for (const node of this.#reachedNodes(starts).sort((a, b) => a - b)) {
      const edges = edgesOf(driver, [node]);
      const untaken = edges.filter((edge) => !driver.coverage.has(edge));
      const steps = this.#takenEdges(node).map((edge) => ({
        to: edgeTarget[edge]!,
        state: targetState(edge),
        insteadOf: untaken.filter((each) => edgeLabel[each] === edgeLabel[edge]).map(targetState),
      }));
      const ignored = untaken.filter((edge) => this.#isIgnored[edgeLabel[edge]!] === 1);
      check.recordImplementation(node, stateOf(node), steps, ignored.map(targetState));
      yield;
    }
    const { violation } = yield* check.decide(starts);
    return violation && toLasso(violation);
  }

  #resultWithoutLasso(starts: readonly number[]): LivenessResult {
    const isUntried = (edge: number): boolean => this.#requested[edge] === 0;
    if (this.#reachedNodes(starts).some((node) => this.#refusedEdges(node).some(isUntried)))
      return undecided('the paths could not try every step in the states that the code reaches');
    if (assumesMoreThanFairness(this.#program))
      return undecided('the spec assumes more than WF and SF, which the code need not satisfy');
    return { liveness: { edges: this.#driver.coverage.replayed } };
  }

  /** Runs `steer` unless the code starts elsewhere. Returns a mismatch with the model, if any. */
  async #execute(
    start: number,
    steer: (execution: Execution) => Promise<void>,
  ): Promise<ReplayFailure | undefined> {
    const { failure } = await runAsOrigin(() =>
      this.#driver.execute(start, async (execution) => {
        await execution.checkInitial();
        if (execution.checkRequestedStart?.() !== false) await steer(execution);
      }),
    );
    return failure;
  }

  /** Runs the lasso on a new instance. Returns undefined if the code leaves it. */
  async #confirm(lasso: Lasso): Promise<ReplayFailure | undefined> {
    let isConfirmed = false as boolean;
    const mismatch = await this.#execute(lasso.prefix[0]!, async (execution) => {
      isConfirmed = await this.#follow(execution, lasso);
    });
    return mismatch ?? (isConfirmed ? this.#describe(lasso) : undefined);
  }

  async #follow(execution: Execution, { prefix, cycle }: Lasso): Promise<boolean> {
    for (const edge of this.#edgesAlong(prefix))
      if (!(await this.#take(execution, edge))) return false;
    for (let round = 0; round < attemptsMax; round += 1) {
      for (const [i, node] of cycle.entries()) {
        // With hidden variables, a refusal may be due to another node that looks the same.
        if (execution.nodes.length > 1 || this.#driver.isStopped) return false;
        for (const edge of this.#refusedEdges(node))
          if ((await this.#call(execution, edge)) !== undefined) return false;
        const next = cycle[(i + 1) % cycle.length]!;
        const onward = next === node ? [] : this.#edgesBetween(node, next);
        const edges = this.#edgesBetween(node, node);
        if (onward.length > 0) edges.push(onward[round % onward.length]!);
        for (const edge of edges) if (!(await this.#take(execution, edge))) return false;
      }
    }
    return true;
  }

  #edgesBetween(from: number, to: number): number[] {
    return this.#takenEdges(from).filter((edge) => this.#driver.graph.edgeTarget[edge] === to);
  }

  #edgesAlong(nodes: readonly number[]): number[] {
    return nodes.slice(1).map((node, i) => this.#edgesBetween(nodes[i]!, node)[0]!);
  }

  /** Repeats the edge's call until the code accepts it. Returns whether it took that edge. */
  async #take(execution: Execution, edge: number): Promise<boolean> {
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const edges = await this.#call(execution, edge);
      if (edges === undefined) continue;
      if (edges.includes(edge)) return true;
      this.#deviations.set(edge, (this.#deviations.get(edge) ?? 0) + 1);
      break;
    }
    return false;
  }

  /** Makes the edge's call. Returns the edges that match its result, or undefined on a refusal. */
  async #call(execution: Execution, edge: number): Promise<readonly number[] | undefined> {
    const firstChoice = this.#deviations.get(edge) ?? 0;
    this.#requested[edge] = 1;
    const step = await execution.take(edge, (choices) =>
      choices.map((_, i) => (firstChoice + i) % choices.length),
    );
    if (typeof step === 'string') return undefined;
    this.#driver.coverage.cover(step.edges.includes(edge) ? edge : step.edges[0]!);
    return step.edges;
  }

  #describe({ property, prefix, cycle }: Lasso): ReplayFailure {
    const { graph, binding } = this.#driver;
    const { columns } = new RowReader(graph.values, graph.variables, binding.hidden);
    const locator = new FailureLocator(graph, this.#options.parameterNames, columns);
    const loop = cycle.length === 1 ? [] : this.#edgesAlong([...cycle, cycle[0]!]);
    const path = [...this.#edgesAlong(prefix), ...loop].map((edge) => ({ edge }));
    // Without `failing`, the path is not shrunk or saved as a trace, on which the code would pass.
    const { failing: _, ...location } = locator.describeNode(cycle[0]!, path);
    const refused = this.#refusedEdges(cycle[0]!).map((e) => labelText(graph, graph.edgeLabel[e]!));
    const refusedInCycle = new Set(
      cycle.flatMap((node) => this.#refusedEdges(node).map((edge) => graph.edgeLabel[edge]!)),
    );
    const behaviour =
      loop.length === 0
        ? 'stay in the last state of this path'
        : `repeat steps ${prefix.length + 1} to ${path.length + 1} of this path`;
    const refusals = [...refusedInCycle].map((label) => labelText(graph, label)).join(', ');
    const cause = refusals === '' ? '' : `, refusing ${refusals}`;
    const summary = `the code violates ${property}: it can ${behaviour} for ever${cause}`;
    return {
      ...location,
      kind: 'liveness',
      summary,
      differences: [],
      refused: [...new Set(refused)],
    };
  }
}
