/**
 * Replay: every edge of a state graph runs on the real code and must land in the model's successor;
 * every step the code offers in a reached state must be an edge.
 *
 * Where the binding can decode, each node's code state is made from the model's; else pairs of a
 * node and a code state are explored (`PairReplay`). A graph with nothing in it is never a pass.
 */
import type { StateGraph } from '../../graph/graph.ts';
import type { Binding, ModelState } from '../../binding/binding.ts';
import type { ActionCoverage, LabelCoverage, UncoveredEdge } from '../coverage.ts';
import { Expansion } from './expansion.ts';
import { type Failure, type FailureCount } from '../failure.ts';
import { Thrown } from '../actionInvoker.ts';
import { type Explored, exploreOfPairs } from './pairs.ts';
import { type ReplayOptions, Subject } from './subject.ts';
import { pathTree } from '../../graph/tour.ts';
import { emptyFailure } from '../failureText.ts';

export type { ReplayOptions } from './subject.ts';
export type { Failure, FailureKind } from '../failure.ts';

/** The verdict, coverage and failures of {@link replayGraph}. */
export interface ReplayResult {
  /** `unknown`: a limit was reached before everything was compared, and no failure was found. */
  readonly verdict: 'ok' | 'violation' | 'unknown';
  readonly reason?: string;
  /** A limitation of the verdict. */
  readonly warning?: string;
  readonly binding: string;
  /** Number of distinct edges in the graph. */
  readonly edges: number;
  /** Number of edges that the code took. */
  readonly replayed: number;
  /** Edges of actions that the binding ignores: not run, and not covered. */
  readonly ignored: number;
  readonly nodes: number;
  /** Number of nodes at the model's bound, which are compared as successors but not expanded. */
  readonly leaves: number;
  /** Number of pairs of model and code states explored; equal to `nodes` with `decode`. */
  readonly pairs: number;
  /** Number of calls to the binding's actions. */
  readonly calls: number;
  readonly perAction: readonly ActionCoverage[];
  readonly perLabel: readonly LabelCoverage[];
  readonly uncovered: readonly UncoveredEdge[];
  readonly failures: readonly Failure[];
  readonly failureCount: number;
  readonly failureCounts: readonly FailureCount[];
  readonly seconds: number;
}

export const onlyIgnored =
  'every edge belongs to an ignored action, or is reachable only through one';
const uncoveredMax = 100;
const progressEvery = 4096;

/**
 * Checks a pure binding against a whole state graph: in each state, the code must be able to take
 * every transition of the model, and no others.
 */
export function replayGraph<S>(
  graph: StateGraph,
  binding: Binding<S>,
  options: ReplayOptions,
): ReplayResult {
  const start = performance.now();
  const subject = new Subject(graph, binding, options);
  const explored = isEmpty(subject) ? { pairs: 0 } : explore(subject);
  return resultOf(subject, { ...explored, seconds: (performance.now() - start) / 1000 });
}

function explore<S>(subject: Subject<S>): Explored {
  const { binding, options, coverage, log } = subject;
  const byPairs = binding.decode === undefined || options.pairs === true;
  const explored: Explored = byPairs ? exploreOfPairs(subject) : { pairs: replayNodes(subject) };
  // One shard may have no edge: `mergeResults` checks the whole run.
  const needsEdge = options.shard === undefined && options.mayStandStill !== true;
  if (needsEdge && coverage.replayed === 0 && log.total === 0 && explored.reason === undefined)
    noteEmpty(subject, onlyIgnored);
  return explored;
}

function isEmpty<S>(subject: Subject<S>): boolean {
  const { graph, options } = subject;
  const lacks =
    graph.nodeCount === 0
      ? 'no states'
      : graph.initial.length === 0
        ? 'no initial states'
        : graph.edgeCount === 0 && options.mayStandStill !== true
          ? 'no edges'
          : undefined;
  if (lacks !== undefined) noteEmpty(subject, `the graph has ${lacks}`);
  return lacks !== undefined;
}

function noteEmpty<S>({ log }: Subject<S>, why: string): void {
  log.add('empty', undefined, () => emptyFailure(why));
}

/** All nodes in breadth-first order, so that the first failure has a shortest path. */
function nearestFirst(graph: StateGraph): Int32Array {
  const { order, depth } = pathTree(graph);
  if (order.length === graph.nodeCount) return order;
  return Int32Array.from([...order, ...[...depth.keys()].filter((node) => depth[node] === -1)]);
}

function replayNodes<S>(subject: Subject<S>): number {
  const { graph, options, where } = subject;
  const { shard } = options;
  subject.compareInitial();
  const expansion = new Expansion(subject);
  const row = new Int32Array(subject.width).fill(-1);
  const order = nearestFirst(graph);
  let mine = 0;
  let done = 0;
  for (; done < order.length && !subject.stopped; done += 1) {
    if (shard !== undefined && done % shard.count !== shard.index) continue;
    mine += 1;
    const node = order[done]!;
    const place = () => where.of(node);
    const state = decoded(subject, node);
    if (done % progressEvery === 0) options.onProgress?.(done, order.length);
    if (state === undefined || !subject.readRow(state, row, place, node)) continue;
    if (!subject.isNode(row, node)) viewDiffers(subject, node, row);
    else if (subject.isLeaf(node)) subject.leaves += 1;
    else expansion.expand(state, node, place);
  }
  options.onProgress?.(done, graph.nodeCount);
  return mine;
}

function decoded<S>(subject: Subject<S>, node: number): S | undefined {
  const { graph, binding, options } = subject;
  const { variables, values, states } = graph;
  const model: Record<string, ModelState[string]> = {};
  const offset = node * subject.width;
  for (let i = 0; i < variables.length; i += 1)
    model[variables[i]!] = values.value(states[offset + i]!);
  try {
    const state = binding.decode?.(model, options.constants);
    if (state === undefined) throw new TypeError('it returned undefined');
    return state;
  } catch (error) {
    subject.threw(new Thrown('decode', error), undefined, () => subject.where.of(node));
    return undefined;
  }
}

function viewDiffers<S>({ log, where }: Subject<S>, node: number, row: Int32Array): void {
  const copy = row.slice();
  log.add('view', undefined, () => ({
    kind: 'view',
    summary: 'view(decode(state)) differs from the original state',
    differences: where.differences(copy, where.row(node)),
    comparedWith: 'the state that was decoded',
    ...where.of(node),
  }));
}

function resultOf<S>(
  subject: Subject<S>,
  o: Explored & { readonly seconds: number },
): ReplayResult {
  const { graph, log, coverage, options, offers } = subject;
  return {
    verdict: log.total > 0 ? 'violation' : o.reason === undefined ? 'ok' : 'unknown',
    ...(o.reason !== undefined && { reason: o.reason }),
    ...(o.warning !== undefined && { warning: o.warning }),
    binding: subject.binding.name,
    edges: graph.edgeCount,
    replayed: coverage.replayed,
    ignored: coverage.ignoredEdges,
    nodes: graph.nodeCount,
    leaves: subject.leaves,
    pairs: o.pairs,
    calls: offers.count,
    perAction: coverage.actions(Object.keys(options.parameterNames)),
    perLabel: coverage.labels(),
    uncovered: coverage.uncovered(uncoveredMax),
    failures: log.failures,
    failureCount: log.total,
    failureCounts: log.counts(),
    seconds: o.seconds,
  };
}
