/**
 * Random walks through a model's state graph, which the code follows in lock-step. Planned tours
 * take each edge once; walks find the bugs that depend on how a state was reached. "Refining" code
 * is allowed to refuse steps that the model enables.
 *
 * Invariant: a seed gives the same walks regardless of the code's timing. Concurrent walks run in
 * rounds, and the walks of one round do not see each other's coverage.
 */
import { performance } from 'node:perf_hooks';
import { isOnBound } from '../../../tla/graph/boundedLeaves.ts';
import type { StateGraph } from '../../../tla/graph/graph.ts';
import { Random } from '../../../base/runtime/random.ts';
import { edgesOf, type Nodes } from '../../../tla/graph/edgesOf.ts';
import { ignoredLabels } from '../../../tla/graph/coverage.ts';
import type { Detours } from '../triage/distinct/detours.ts';
import { capabilitiesOf } from '../../../project/binding/capabilities.ts';
import type { Driver, Execution, PlannedStep } from '../drivers/driver.ts';
import { ConcurrentRunner, type RunnerOptions } from './runner.ts';
import { runAsOrigin } from '../drivers/running/origins.ts';
import { gap } from '../../../base/verdict/findings.ts';
import { driverFor } from '../drivers/driverFor.ts';
import { type Liveness, type PartOfType, isClean } from './part.ts';
import { timeBudgetMs } from '../settings/timeBudget.ts';
import type { Strategy } from './strategy.ts';
import { type Shard, singleShard } from '../../../base/collections/shard.ts';

export interface WalkOptions extends RunnerOptions {
  readonly seed: number;
  /** All walks together take at least this many steps. */
  readonly steps: number;
  /** The maximum length of a walk. */
  readonly depth: number;
  /** No further walk starts after this many milliseconds. Default: no limit. */
  readonly budgetMs?: number;
  /** Takes only every `count`th walk, to split the work between machines. */
  readonly shard?: Shard;
  /** Called when refining code refuses the call of an edge. */
  readonly onDeclined?: (edge: number) => void;
}

const walksPerRound = 16;
/** A round that fails before its first step teaches the next one a detour. */
const idleRoundsMax = 32;
/**
 * The disabled actions are retested on one in this many repeat visits to a node, because the code's
 * state may depend on the path.
 */
const retestOneIn = 8;
const searchNodesMax = 512;
const randomChoiceOneIn = 8;

export function runWalks(driver: Driver, options: WalkOptions): Promise<PartOfType<'paths'>> {
  const { graph, binding } = driver;
  const { steps, budgetMs = Infinity, shard = singleShard } = options;
  const sharedChooser = new EdgeChooser(graph, ignoredLabels(graph, binding.ignored));
  const runner = new ConcurrentRunner(driver, options);
  const deadline = performance.now() + budgetMs;
  // Walks of pure (stateless) code run one at a time, so each can use the coverage of the one
  // before.
  const roundSize = capabilitiesOf(binding).hasImmutableStates
    ? 1
    : Math.max(walksPerRound, runner.lanes);
  let walkCount = 0;
  function* round(choosers: EdgeChooser[]): Generator<Walk, void, void> {
    while (choosers.length < roundSize && performance.now() < deadline) {
      choosers.push(roundSize === 1 ? sharedChooser : sharedChooser.copy());
      const random = new Random(options.seed, walkCount++ * shard.count + shard.index);
      yield new Walk(driver, choosers.at(-1)!, random, options);
    }
  }
  return runner.runToResult(async () => {
    for (let idleRounds = 0; runner.steps < steps && !runner.shouldStop;) {
      const stepsBeforeRound = runner.steps;
      const choosers: EdgeChooser[] = [];
      await runner.run(round(choosers), (walk) => runAsOrigin(() => walk.run()));
      if (roundSize > 1) for (const each of choosers) sharedChooser.merge(each);
      idleRounds = runner.steps > stepsBeforeRound ? 0 : idleRounds + 1;
      if (idleRounds > (options.detours?.isEmpty === false ? idleRoundsMax : 0)) break;
    }
  });
}

class Walk {
  /**
   * The steps chosen in advance. `offers` says whether to check first that the code refuses the
   * disabled actions.
   */
  readonly #plannedSteps: (PlannedStep & { readonly isLast?: boolean })[] = [];
  /** The nodes at which this walk has tested that the code refuses the disabled actions. */
  readonly #refusalCheckedNodes = new Set<number>();
  /** Labels that refining code has refused since its last step. */
  readonly #declinedLabels = new Set<number>();
  readonly #driver: Driver;
  readonly #chooser: EdgeChooser;
  readonly #random: Random;
  readonly #options: WalkOptions;

  constructor(driver: Driver, chooser: EdgeChooser, random: Random, options: WalkOptions) {
    this.#driver = driver;
    this.#chooser = chooser;
    this.#random = random;
    this.#options = options;
  }

  run(): ReturnType<Driver['execute']> {
    const driver = this.#driver;
    const guide = this.#chooser;
    const random = this.#random;
    const plannedSteps = this.#plannedSteps;
    const { depth } = this.#options;
    this.#options.detours?.beginWalk();
    return driver.execute(random.pick([...driver.graph.initial]), async (execution) => {
      await execution.checkInitial();
      for (let stepIndex = 0; stepIndex < depth && !driver.isStopped; stepIndex += 1) {
        if (plannedSteps.length === 0) this.#plan(execution, depth - stepIndex);
        const { offers: checksDisabled, edge, isLast } = plannedSteps.shift()!;
        if (checksDisabled) await execution.checkDisabled();
        if (edge < 0 || !(await this.#step(execution, edge))) break;
        if (isLast ?? guide.isDone(execution.nodes[0]!, random)) break;
      }
      await execution.settle?.();
    });
  }

  /**
   * Chooses the next step. For code in another process, which receives steps in batches, also
   * chooses all later steps that the model determines.
   */
  #plan(execution: Execution, stepsMax: number): void {
    const guide = this.#chooser;
    const random = this.#random;
    const plannedSteps = this.#plannedSteps;
    for (let { nodes } = execution; plannedSteps.length < stepsMax;) {
      const step = {
        offers: this.#shouldCheckDisabled(nodes),
        edge: guide.next(nodes, random, this.#options.detours),
      };
      const next = execution.announce?.(nodes, step);
      if (next === undefined) return void plannedSteps.push(step);
      guide.markTaken(step.edge);
      const isLast = guide.isDone(next[0]!, random);
      plannedSteps.push({ ...step, isLast });
      if (isLast) return;
      nodes = next;
    }
  }

  #shouldCheckDisabled(nodes: Nodes): boolean {
    const driver = this.#driver;
    const refusalCheckedNodes = this.#refusalCheckedNodes;
    const isRetest = this.#random.below(retestOneIn) === 0;
    const isLeaf = (node: number): boolean =>
      isOnBound(driver.graph, this.#options.boundedLeaves, node);
    if (!driver.offers || nodes.some(isLeaf)) return false;
    if (!isRetest && nodes.every((node) => refusalCheckedNodes.has(node))) return false;
    for (const node of nodes) refusalCheckedNodes.add(node);
    return true;
  }

  /**
   * Asks the code to take the edge. Returns false once refining code has refused everything that
   * the model allows here.
   */
  async #step(execution: Execution, edge: number): Promise<boolean> {
    const driver = this.#driver;
    const random = this.#random;
    const guide = this.#chooser;
    const declinedLabels = this.#declinedLabels;
    const { edgeLabel } = driver.graph;
    const step = await execution.take(edge, ({ length }) => random.permutation(length));
    // The refusal only shows that the code's hidden variables disable this edge.
    if (step === 'ruled-out') return true;
    // Marks the edge even if the code never takes it, so that the walk does not keep requesting it.
    guide.markTaken(edge);
    if (step === 'declined') {
      this.#options.onDeclined?.(edge);
      guide.avoid(edge);
      declinedLabels.add(edgeLabel[edge]!);
      return edgesOf(driver, execution.nodes).some((each) => !declinedLabels.has(edgeLabel[each]!));
    }
    const takenEdge = step.edges.includes(edge) ? edge : step.edges[0]!;
    driver.coverage.cover(takenEdge);
    guide.markTaken(takenEdge);
    if (takenEdge !== edge && execution.mayDecline) guide.avoid(edge);
    declinedLabels.clear();
    return true;
  }
}

/**
 * Chooses a walk's next edge. It prefers labels that no walk has taken, then untaken edges, then a
 * shortest path to an untaken edge. Sometimes it picks any edge, because covering an edge once does
 * not find every bug.
 */
class EdgeChooser {
  readonly #graph: StateGraph;
  readonly #takenEdges: Uint8Array;
  readonly #takenLabels: Uint8Array;
  readonly #isLabelIgnored: Uint8Array;
  /** Indexed by node: 1 if no untaken edge can be reached from it. */
  readonly #exhaustedNodes: Uint8Array;
  readonly #avoidedEdges = new Set<number>();

  /** `isLabelIgnored` is 1 for each label whose edges are never taken. */
  constructor(graph: StateGraph, isLabelIgnored: Uint8Array) {
    this.#graph = graph;
    this.#isLabelIgnored = isLabelIgnored;
    this.#takenEdges = new Uint8Array(graph.edgeCount);
    this.#takenLabels = new Uint8Array(graph.labels.length);
    this.#exhaustedNodes = new Uint8Array(graph.nodeCount);
  }

  copy(): EdgeChooser {
    const copy = new EdgeChooser(this.#graph, this.#isLabelIgnored);
    copy.#takenEdges.set(this.#takenEdges);
    copy.#takenLabels.set(this.#takenLabels);
    copy.#exhaustedNodes.set(this.#exhaustedNodes);
    for (const edge of this.#avoidedEdges) copy.#avoidedEdges.add(edge);
    return copy;
  }

  merge(other: EdgeChooser): void {
    for (let i = 0; i < this.#takenEdges.length; i += 1)
      if (other.#takenEdges[i] === 1) this.#takenEdges[i] = 1;
    for (let i = 0; i < this.#takenLabels.length; i += 1)
      if (other.#takenLabels[i] === 1) this.#takenLabels[i] = 1;
    for (const edge of other.#avoidedEdges) this.#avoidedEdges.add(edge);
  }

  /** Plans no route through this edge, because the code does not take it. */
  avoid(edge: number): void {
    this.#avoidedEdges.add(edge);
  }

  markTaken(edge: number): void {
    this.#takenEdges[edge] = 1;
    this.#takenLabels[this.#graph.edgeLabel[edge]!] = 1;
  }

  /** Whether the walk should end, because nothing new can be reached from the node. */
  isDone(node: number, random: Random): boolean {
    return this.#exhaustedNodes[node] === 1 && random.below(randomChoiceOneIn) === 0;
  }

  /** The edge to try from one of `nodes`; -1 if none leaves them. */
  next(nodes: readonly number[], random: Random, detours?: Detours): number {
    const graph = this.#graph;
    const takenLabels = this.#takenLabels;
    const takenEdges = this.#takenEdges;
    const edges = nodes
      .flatMap((node) => this.#edgesOf(node))
      .filter((edge) => !detours?.avoids(graph, nodes, graph.edgeLabel[edge]!, true));
    if (edges.length === 0) return -1;
    const withNewLabel = edges.filter((edge) => takenLabels[graph.edgeLabel[edge]!] === 0);
    if (withNewLabel.length > 0) return random.pick(withNewLabel);
    const untaken = edges.filter((edge) => takenEdges[edge] === 0);
    if (untaken.length > 0) return random.pick(untaken);
    if (random.below(randomChoiceOneIn) === 0) return random.pick(edges);
    const route = this.#routeFrom(nodes[0]!);
    return edges.includes(route) ? route : random.pick(edges);
  }

  #edgesOf(node: number): number[] {
    const { edgeOffset, edgeLabel } = this.#graph;
    const edges: number[] = [];
    for (let edge = edgeOffset[node]!; edge < edgeOffset[node + 1]!; edge += 1)
      if (this.#isLabelIgnored[edgeLabel[edge]!] !== 1) edges.push(edge);
    return edges;
  }

  /**
   * Returns the first edge of a shortest path to an untaken edge, or -1 if there is none nearby.
   */
  #routeFrom(from: number): number {
    if (this.#exhaustedNodes[from] === 1) return -1;
    const firstEdgeByNode = new Map<number, number>([[from, -1]]);
    const queue = [from];
    for (let i = 0; i < queue.length && queue.length < searchNodesMax; i += 1) {
      const node = queue[i]!;
      for (const edge of this.#edgesOf(node)) {
        const firstEdge = firstEdgeByNode.get(node)!;
        if (this.#takenEdges[edge] === 0) return firstEdge < 0 ? edge : firstEdge;
        const target = this.#graph.edgeTarget[edge]!;
        if (firstEdgeByNode.has(target) || this.#avoidedEdges.has(edge)) continue;
        firstEdgeByNode.set(target, firstEdge < 0 ? edge : firstEdge);
        queue.push(target);
      }
    }
    if (queue.length < searchNodesMax) for (const node of queue) this.#exhaustedNodes[node] = 1;
    return -1;
  }
}

export const walkStrategy: Strategy = {
  name: 'walk',
  modes: ['default', 'walk'],
  title: 'random paths conform',
  async run(context) {
    const { graph, binding, options, settings, shard, coverage } = context;
    const { seed, depth } = settings;
    const budgetMs = timeBudgetMs(context);
    const endsAtMs = performance.now() + budgetMs;
    const steps = Math.ceil(settings.steps / shard.count);
    let liveness: Liveness | undefined;
    const onDeclined = (edge: number): void => {
      if (coverage.has(edge))
        liveness = { gap: 'the code both takes and refuses a step in one state' };
    };
    const walkOptions = { ...options, budgetMs, seed, depth, steps, shard, onDeclined };
    const run = await runWalks(driverFor(graph, binding, walkOptions), walkOptions);
    const ranOutOfTime = isClean(run) && run.steps < steps && performance.now() >= endsAtMs;
    const text = `the random paths stopped at their time budget of ${Math.ceil(budgetMs / 1000)} s`;
    return {
      ...run,
      liveness,
      gaps: ranOutOfTime ? [gap('replay-time-budget', text)] : [],
    };
  },
};
