/** Tours: paths from the initial states that together cover a model's state graph. */
import { coverTours, type TourCoverage } from '../../../tla/graph/coverTours.ts';
import { edgeSource, type StateGraph } from '../../../tla/graph/graph.ts';
import { toFullGraphPath, withoutLabels } from '../../../tla/graph/subgraph.ts';
import type { Path } from '../../../tla/graph/tour.ts';
import { ignoredLabels } from '../../../tla/graph/coverage.ts';
import { isDisabledCall } from '../triage/distinct/symptoms.ts';
import type { Driver, PathResult } from '../drivers/driver.ts';
import { type RunnerOptions, runPaths } from './runner.ts';
import { capabilitiesOf } from '../../../project/binding/capabilities.ts';
import { driverFor } from '../drivers/driverFor.ts';
import { shardOf } from '../../../base/collections/shard.ts';
import { hasFailed, isClean, type Part, type PartOfType } from './part.ts';
import type { ReplayContext, Strategy } from './strategy.ts';
import { propertySource } from '../../targets/modelSource.ts';

/**
 * Yields tours that avoid the ignored actions, with the edge numbers of the whole graph. `inRow` is
 * the number of consecutive edges in each sequence that path coverage must cover.
 */
export function* toursOf(
  graph: StateGraph,
  ignored: readonly string[] | undefined,
  options: { readonly coverage: TourCoverage; readonly seed: number; readonly inRow: number },
): Generator<Path, void, void> {
  const { coverage, seed, inRow } = options;
  const subgraph = withoutLabels(graph, ignoredLabels(graph, ignored));
  if (subgraph.graph.edgeCount === 0) return;
  for (const tour of coverTours(subgraph.graph, { coverage, seed, inRow }))
    yield toFullGraphPath(subgraph, tour);
}

/** With detours, a disabled call that fails on the way is reported, and the tour starts again without it. */
export async function followTour(
  driver: Driver,
  { detours, offered, onFailure }: RunnerOptions,
  path: Path,
): Promise<PathResult> {
  for (;;) {
    const result = await driver.follow(path);
    const { failure } = result;
    if (failure?.node === undefined || failure.kind === 'no-answer' || driver.isBroken)
      return result;
    if (!isDisabledCall(failure) || !detours?.add(failure)) return result;
    onFailure?.(failure);
    // The other disabled calls of that state have yet to be made.
    if (offered) offered[failure.node] = 0;
  }
}

/**
 * Runs tours for code that refines its spec, and so may refuse steps that the model allows. Planned
 * tours would mostly lead to states that such code never reaches, so these follow the code instead:
 * every edge is tried once from every state that the code has reached. `requested` receives a 1
 * for each edge that the code was actually asked to take.
 */
export async function runAdaptiveTours(
  driver: Driver,
  options: RunnerOptions,
  requested?: Uint8Array,
): Promise<PartOfType<'paths'>> {
  const planner = new AdaptiveTourPlanner(driver);
  // Runs one tour at a time (`lanes`), because each tour depends on the states that the previous
  // ones reached.
  const run = await runPaths(driver, { ...options, lanes: 1 }, planner.tours(), async (path) => {
    const result = await followTour(driver, options, path);
    const tried = path.edges.subarray(0, result.steps + 1);
    planner.markTried(tried);
    if (requested) for (const edge of tried) requested[edge] = 1;
    return result;
  });
  // Refining code is expected to leave planned paths, so divergence is not reported.
  return { ...run, diverged: 0 };
}

const tourLengthMax = 200;

class AdaptiveTourPlanner {
  readonly #tried: Uint8Array;
  readonly #driver: Driver;

  constructor(driver: Driver) {
    this.#driver = driver;
    const { graph, binding } = driver;
    const ignored = ignoredLabels(graph, binding.ignored);
    this.#tried = Uint8Array.from(
      graph.edgeLabel,
      (label, edge) => ignored[label]! | driver.coverage.taken[edge]!,
    );
  }

  markTried(edges: Int32Array): void {
    for (const edge of edges) this.#tried[edge] = 1;
  }

  /** Repeats a breadth-first search along the edges taken, until nothing is left to try. */
  *tours(): Generator<Path, void, void> {
    const { graph, coverage } = this.#driver;
    const visited = new Set<number>();
    for (let foundUntriedEdge = true; foundUntriedEdge;) {
      foundUntriedEdge = false;
      const reachedBy = new Map(Array.from(graph.initial, (node) => [node, -1]));
      for (const node of reachedBy.keys()) {
        const [first, end] = [graph.edgeOffset[node]!, graph.edgeOffset[node + 1]!];
        // Disabled actions are tested only in states that a tour visits, so final states need a
        // tour too.
        if (first === end && !visited.has(node)) yield this.#pathTo(node, reachedBy);
        visited.add(node);
        for (let edge = first; edge < end; edge += 1) {
          if (this.#tried[edge] === 0) {
            foundUntriedEdge = true;
            yield this.#extendPath(this.#pathTo(node, reachedBy), edge);
          }
          const target = graph.edgeTarget[edge]!;
          if (coverage.has(edge) && !reachedBy.has(target)) reachedBy.set(target, edge);
        }
      }
    }
  }

  #pathTo(node: number, reachedBy: ReadonlyMap<number, number>): Path {
    const edges: number[] = [];
    let start = node;
    for (let edge = reachedBy.get(start)!; edge >= 0; edge = reachedBy.get(start)!) {
      edges.push(edge);
      start = edgeSource(this.#driver.graph, edge);
    }
    return { start, edges: Int32Array.from(edges.reverse()) };
  }

  /**
   * Extends the path with `edge`, and then with more untried edges in case the code follows them.
   */
  #extendPath({ start, edges }: Path, edge: number): Path {
    const { edgeOffset, edgeTarget } = this.#driver.graph;
    this.#tried[edge] = 1;
    const extension = new Set([edge]);
    for (const last of extension) {
      const node = edgeTarget[last]!;
      let next = edgeOffset[node]!;
      while (next < edgeOffset[node + 1]! && (this.#tried[next] === 1 || extension.has(next)))
        next += 1;
      if (next < edgeOffset[node + 1]! && extension.size < tourLengthMax) extension.add(next);
    }
    return { start, edges: Int32Array.from([...edges, ...extension]) };
  }
}

export const tourStrategy: Strategy = {
  name: 'tour',
  modes: ['default', 'tours'],
  title: 'planned paths through the model conform',
  async run(context) {
    const { graph, binding, options, settings, shard, deadline } = context;
    const driver = driverFor(graph, binding, options);
    // Code that refines its spec may refuse steps, so its tours adapt to the states that it
    // reaches. Each shard runs all of these tours, because a shard cannot know which states the
    // others reach.
    if (capabilitiesOf(binding).refines) return runRefiningTours(driver, context);
    const tours = shardOf(toursOf(graph, binding.ignored, settings), shard);
    const planned = await runPaths(driver, options, tours, (path) => {
      deadline.beginPart();
      return followTour(driver, options, path);
    });
    const mayDetour = options.detours?.hungActions.size === 0 && !driver.isBroken;
    if (!mayDetour || !hasFailed(planned)) return planned;
    // A failure has cut tours short, but other paths may lead to the rest of their edges.
    const newDriver = driverFor(graph, binding, options);
    newDriver.coverage.merge(driver.coverage.taken);
    const rest = await runAdaptiveTours(newDriver, options);
    return {
      ...planned,
      ...rest,
      failures: [...planned.failures, ...rest.failures],
      paths: planned.paths + rest.paths,
      steps: planned.steps + rest.steps,
    };
  },
};

/** Also decides liveness, which does not carry over from the model to code that refuses steps. */
async function runRefiningTours(driver: Driver, context: ReplayContext): Promise<Part> {
  const { graph, binding, options, spec } = context;
  const requested = new Uint8Array(graph.edgeCount);
  const tours = await runAdaptiveTours(driver, options, requested);
  const source = isClean(tours) ? await propertySource(spec) : undefined;
  if (source === undefined) return tours;
  const { checkLiveness } = await import('../strategies/liveness.ts');
  // The tours have released their driver.
  const newDriver = driverFor(graph, binding, options);
  newDriver.coverage.merge(driver.coverage.taken);
  const liveness = await checkLiveness(source, newDriver, options, requested);
  return { ...tours, ...liveness };
}
