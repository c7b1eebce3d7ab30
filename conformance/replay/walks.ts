/**
 * Random walks of code and model in lock-step. Tours take each edge once; walks find the bugs that
 * depend on how a state was reached.
 *
 * Invariant: a seed gives the same walks regardless of the code's timing, because the walks of one
 * round do not see each other's coverage.
 */
import { performance } from 'node:perf_hooks';
import type { StateGraph } from '../graph/graph.ts';
import { Random } from '../runtime/random.ts';
import { edgesOf, type Nodes } from './compare.ts';
import { ignoredLabels } from './coverage.ts';
import { capabilitiesOf, type Driver, type Execution, type PlannedStep } from './driver.ts';
import { ConcurrentRunner, type GraphRun, type RunnerOptions } from './runner.ts';
import { asOrigin } from './running/origins.ts';

export interface WalkOptions extends RunnerOptions {
  readonly seed: number;
  /** All walks together take at least this many steps. Default: 10,000. */
  readonly steps?: number;
  /** The maximum length of a walk. Default: 200. */
  readonly depth?: number;
  /** No further walk starts after this many milliseconds. Default: no limit. */
  readonly budgetMs?: number;
  /** Takes only every `count`th walk, to split the work between machines. */
  readonly shard?: { readonly index: number; readonly count: number };
}

const defaultSteps = 10_000;
const defaultDepth = 200;
const walksPerRound = 16;
/**
 * The disabled actions are retested on one in this many repeat visits to a node, because the code's
 * state may depend on the path.
 */
const retestOneIn = 8;
const searchNodesMax = 512;
const randomChoiceOneIn = 8;

export function runWalks(driver: Driver, options: WalkOptions): Promise<GraphRun> {
  const { graph, binding } = driver;
  const { steps = defaultSteps, budgetMs = Infinity, shard = { index: 0, count: 1 } } = options;
  const guide = new Guide(graph, ignoredLabels(graph, binding.ignored));
  const runner = new ConcurrentRunner(driver, options);
  const deadline = performance.now() + budgetMs;
  // Pure walks run one at a time, so each can learn from the one before.
  const roundSize = capabilitiesOf(binding).hasImmutableStates
    ? 1
    : Math.max(walksPerRound, runner.lanes);
  let walks = 0;
  function* round(guides: Guide[]): Generator<Walk, void, void> {
    while (guides.length < roundSize && performance.now() < deadline) {
      guides.push(roundSize === 1 ? guide : guide.copy());
      const random = new Random(options.seed, walks++ * shard.count + shard.index);
      yield new Walk(driver, guides.at(-1)!, random, options);
    }
  }
  return runner.result(async () => {
    for (let before = -1; before < runner.steps && runner.steps < steps && !runner.isOver;) {
      before = runner.steps;
      const guides: Guide[] = [];
      await runner.run(round(guides), (walk) => asOrigin(() => walk.run()));
      if (roundSize > 1) for (const each of guides) guide.merge(each);
    }
  });
}

class Walk {
  private readonly planned: (PlannedStep & { readonly isLast?: boolean })[] = [];
  /** The nodes at which this walk has tested that the code refuses the disabled actions. */
  private readonly refusalCheckedNodes = new Set<number>();
  /** Labels that refining code has refused since its last step. */
  private readonly declinedLabels = new Set<number>();

  constructor(
    private readonly driver: Driver,
    private readonly guide: Guide,
    private readonly random: Random,
    private readonly options: WalkOptions,
  ) {}

  run(): ReturnType<Driver['execute']> {
    const { driver, guide, random, planned } = this;
    const { depth = defaultDepth } = this.options;
    return driver.execute(random.pick([...driver.graph.initial]), async (execution) => {
      await execution.checkInitial();
      for (let at = 0; at < depth && !driver.isStopped; at += 1) {
        if (planned.length === 0) this.plan(execution, depth - at);
        const { offers, edge, isLast } = planned.shift()!;
        if (offers) await execution.checkDisabled();
        if (edge < 0 || !(await this.step(execution, edge))) break;
        if (isLast ?? guide.isDone(execution.nodes[0]!, random)) break;
      }
    });
  }

  /** Chooses the next step, and for a remote instance all later ones that the model determines. */
  private plan(execution: Execution, stepsMax: number): void {
    const { guide, random, planned } = this;
    for (let { nodes } = execution; planned.length < stepsMax;) {
      const step = { offers: this.shouldCheckDisabled(nodes), edge: guide.next(nodes, random) };
      const next = execution.announce?.(nodes, step);
      if (next === undefined) return void planned.push(step);
      guide.take(step.edge);
      const isLast = guide.isDone(next[0]!, random);
      planned.push({ ...step, isLast });
      if (isLast) return;
      nodes = next;
    }
  }

  private shouldCheckDisabled(nodes: Nodes): boolean {
    const { driver, random, refusalCheckedNodes } = this;
    const isRetest = random.below(retestOneIn) === 0;
    const isLeaf = (node: number): boolean => edgesOf(driver, [node]).length === 0;
    if (!driver.offers || (this.options.boundedLeaves === true && nodes.some(isLeaf))) return false;
    if (!isRetest && nodes.every((node) => refusalCheckedNodes.has(node))) return false;
    for (const node of nodes) refusalCheckedNodes.add(node);
    return true;
  }

  /** Returns false once refining code has refused everything that the model allows here. */
  private async step(execution: Execution, edge: number): Promise<boolean> {
    const { driver, random, guide, declinedLabels } = this;
    const { edgeLabel } = driver.graph;
    const step = await execution.take(edge, (count) => random.permutation(count));
    if (step === 'ruled-out') return true;
    // Marks the edge even if the code never takes it, so that the walk does not keep requesting it.
    guide.take(edge);
    if (step === 'declined') {
      guide.avoid(edge);
      declinedLabels.add(edgeLabel[edge]!);
      return edgesOf(driver, execution.nodes).some((each) => !declinedLabels.has(edgeLabel[each]!));
    }
    const taken = step.edges.includes(edge) ? edge : step.edges[0]!;
    driver.coverage.cover(taken);
    guide.take(taken);
    if (taken !== edge && execution.mayDecline) guide.avoid(edge);
    declinedLabels.clear();
    return true;
  }
}

/**
 * Chooses a walk's next edge. It prefers labels that no walk has taken, then untaken edges, then a
 * shortest path to an untaken edge. Sometimes it picks any edge, because covering an edge once does
 * not find every bug.
 */
class Guide {
  private readonly graph: StateGraph;
  private readonly taken: Uint8Array;
  private readonly takenLabels: Uint8Array;
  private readonly ignored: Uint8Array;
  /** Indexed by node: 1 if no untaken edge can be reached from it. */
  private readonly exhaustedNodes: Uint8Array;
  private readonly avoidedEdges = new Set<number>();

  /** `ignored` is 1 for each label whose edges are never taken. */
  constructor(graph: StateGraph, ignored: Uint8Array) {
    this.graph = graph;
    this.ignored = ignored;
    this.taken = new Uint8Array(graph.edgeCount);
    this.takenLabels = new Uint8Array(graph.labels.length);
    this.exhaustedNodes = new Uint8Array(graph.nodeCount);
  }

  copy(): Guide {
    const copy = new Guide(this.graph, this.ignored);
    copy.taken.set(this.taken);
    copy.takenLabels.set(this.takenLabels);
    copy.exhaustedNodes.set(this.exhaustedNodes);
    for (const edge of this.avoidedEdges) copy.avoidedEdges.add(edge);
    return copy;
  }

  merge(other: Guide): void {
    for (let i = 0; i < this.taken.length; i += 1) if (other.taken[i] === 1) this.taken[i] = 1;
    for (let i = 0; i < this.takenLabels.length; i += 1)
      if (other.takenLabels[i] === 1) this.takenLabels[i] = 1;
    for (const edge of other.avoidedEdges) this.avoidedEdges.add(edge);
  }

  /** Plans no route through this edge, because the code does not take it. */
  avoid(edge: number): void {
    this.avoidedEdges.add(edge);
  }

  take(edge: number): void {
    this.taken[edge] = 1;
    this.takenLabels[this.graph.edgeLabel[edge]!] = 1;
  }

  /** Whether the walk should end, because nothing new can be reached from the node. */
  isDone(node: number, random: Random): boolean {
    return this.exhaustedNodes[node] === 1 && random.below(randomChoiceOneIn) === 0;
  }

  /** The edge to try from one of `nodes`; -1 if none leaves them. */
  next(nodes: readonly number[], random: Random): number {
    const edges = nodes.flatMap((node) => this.edgesOf(node));
    if (edges.length === 0) return -1;
    const { graph, takenLabels, taken } = this;
    const unseen = edges.filter((edge) => takenLabels[graph.edgeLabel[edge]!] === 0);
    if (unseen.length > 0) return random.pick(unseen);
    const untaken = edges.filter((edge) => taken[edge] === 0);
    if (untaken.length > 0) return random.pick(untaken);
    if (random.below(randomChoiceOneIn) === 0) return random.pick(edges);
    const route = this.routeFrom(nodes[0]!);
    return route >= 0 ? route : random.pick(edges);
  }

  private edgesOf(node: number): number[] {
    const { edgeOffset, edgeLabel } = this.graph;
    const edges: number[] = [];
    for (let edge = edgeOffset[node]!; edge < edgeOffset[node + 1]!; edge += 1)
      if (this.ignored[edgeLabel[edge]!] !== 1) edges.push(edge);
    return edges;
  }

  /**
   * Returns the first edge of a shortest path to an untaken edge, or -1 if there is none nearby.
   */
  private routeFrom(from: number): number {
    if (this.exhaustedNodes[from] === 1) return -1;
    const first = new Map<number, number>([[from, -1]]);
    const queue = [from];
    for (let i = 0; i < queue.length && queue.length < searchNodesMax; i += 1) {
      const node = queue[i]!;
      for (const edge of this.edgesOf(node)) {
        const firstEdge = first.get(node)!;
        if (this.taken[edge] === 0) return firstEdge < 0 ? edge : firstEdge;
        const target = this.graph.edgeTarget[edge]!;
        if (first.has(target) || this.avoidedEdges.has(edge)) continue;
        first.set(target, firstEdge < 0 ? edge : firstEdge);
        queue.push(target);
      }
    }
    if (queue.length < searchNodesMax) for (const node of queue) this.exhaustedNodes[node] = 1;
    return -1;
  }
}
