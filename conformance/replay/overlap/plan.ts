/**
 * Chooses the groups of calls to overlap. Pairs of edges are classified by their actions and effects,
 * and each round takes one pair of every class, so a rare kind of race is tried as early as a common one.
 */
import { pathTree } from '../../graph/tour.ts';
import { Random } from '../../runtime/random.ts';
import { edgesOf } from '../compare.ts';
import type { RunningDriver } from '../running/runningDriver.ts';
import { isContested, modelOrders } from './orders.ts';
import type { Policy } from './policy.ts';

/** How long a call starts after the previous one. */
export interface Gap {
  readonly unit: 'microtask' | 'event-loop turn';
  readonly count: number;
}

export interface Pair {
  readonly node: number;
  readonly edges: readonly number[];
}

/** Everything that determines one run: the shortest path to `node`, the group, and later steps. */
export interface OverlapCase extends Pair {
  readonly gap: Gap;
  readonly seed: number;
  /** How many sequential steps follow, to expose damage that the state does not show. */
  readonly followUp: number;
}

export const noGap: Gap = { unit: 'microtask', count: 0 };
const gaps: readonly Gap[] = [
  ...[0, 0, 0, 0, 1, 2, 3, 4, 6, 9, 14].map((count): Gap => ({ unit: 'microtask', count })),
  ...[1, 2, 3, 5].map((count): Gap => ({ unit: 'event-loop turn', count })),
];
const shallowNodes = 200;
const sampledNodes = 400;
const edgesPerNode = 16;
const roundsMax = 64;
const followUp = 6;

export class Plan<S> {
  /** Each class lists its pairs by depth. */
  private readonly classes: readonly (readonly Pair[])[];
  private readonly random: Random;

  constructor(
    private readonly driver: RunningDriver<S>,
    private readonly policy: Policy<S>,
    seed: number,
  ) {
    this.random = new Random(seed, -2);
    const classes = new Map<string, Pair[]>();
    for (const node of this.nodes()) {
      const edges = this.random.shuffled(this.startable(node)).slice(0, edgesPerNode);
      for (const pair of edges.flatMap((a) => edges.map((b) => ({ node, edges: [a, b] })))) {
        if (!this.allows(pair)) continue;
        const key = this.classOf(pair);
        if (!classes.has(key)) classes.set(key, []);
        classes.get(key)!.push(pair);
      }
    }
    this.classes = [...classes.values()];
  }

  *cases(): Generator<OverlapCase, void, void> {
    const { random } = this;
    const isSeeded = (this.driver.binding.deterministic ?? false) !== false;
    const seen = new Set<string>();
    for (let round = 0; round < roundsMax; round += 1) {
      for (const pairs of random.shuffled(this.classes)) {
        const pair = round === 0 ? pairs[0]! : random.pick(pairs);
        const { node, edges } = round % 4 === 3 ? this.withThird(pair) : pair;
        const gap = round === 0 ? noGap : random.pick(gaps);
        const key = `${edges.join()} ${gap.count} ${gap.unit}`;
        if (seen.has(key) && !isSeeded) continue;
        seen.add(key);
        yield { node, edges, gap, seed: random.below(2 ** 31), followUp };
      }
    }
  }

  /** Pairs of the same actions in states nearer to the start, nearest first. */
  shallower({ node, edges }: Pair): Pair[] {
    const { depth } = pathTree(this.driver.graph);
    const wanted = this.actionsOf(edges);
    return this.classes
      .filter(([first]) => this.actionsOf(first!.edges) === wanted)
      .flatMap((pairs) => pairs.filter((pair) => depth[pair.node]! < depth[node]!))
      .sort((a, b) => depth[a.node]! - depth[b.node]!);
  }

  /** Whether one of the calls can disable another. */
  isContested({ node, edges }: Pair): boolean {
    const labels = edges.map((edge) => this.driver.graph.edgeLabel[edge]!);
    const orders = modelOrders(this.driver, [node], labels);
    return labels.some((_, call) => isContested(orders, call));
  }

  actionsOf(edges: readonly number[]): string {
    const { labels, edgeLabel } = this.driver.graph;
    return edges.map((edge) => labels[edgeLabel[edge]!]!.action).join();
  }

  private nodes(): number[] {
    const { order } = pathTree(this.driver.graph);
    const all = order.length <= shallowNodes + sampledNodes;
    const deep = (): number => shallowNodes + this.random.below(order.length - shallowNodes);
    const places = all
      ? [...order.keys()]
      : [...Array(shallowNodes).keys(), ...new Set(Array.from({ length: sampledNodes }, deep))];
    return places.sort((a, b) => a - b).map((place) => order[place]!);
  }

  /** One edge for each call that can be made: edges of one label differ only by their choice. */
  private startable(node: number): number[] {
    const { driver } = this;
    const { edgeLabel } = driver.graph;
    return edgesOf(driver, [node]).filter((edge, i, edges) => {
      const label = edgeLabel[edge]!;
      if (!this.policy.admits(label)) return false;
      const isFirst = edges.findIndex((other) => edgeLabel[other] === label) === i;
      return isFirst || driver.call(label).choices !== undefined;
    });
  }

  private allows({ node, edges }: Pair): boolean {
    const { driver } = this;
    const labels = edges.map((edge) => driver.graph.edgeLabel[edge]!);
    const repeatsChoice = edges.some(
      (edge, i) => edges.indexOf(edge) < i && driver.call(labels[i]!).choices !== undefined,
    );
    return !repeatsChoice && this.policy.allows([node], labels);
  }

  private withThird(pair: Pair): Pair {
    const third = this.random.pick(this.startable(pair.node));
    const triple = { node: pair.node, edges: [...pair.edges, third] };
    return this.allows(triple) ? triple : pair;
  }

  private classOf({ node, edges }: Pair): string {
    const { driver, policy } = this;
    const { edgeLabel, edgeTarget, labels, values, states } = driver.graph;
    const [a, b] = edges.map((edge) => edgeLabel[edge]!) as [number, number];
    const others = new Set(labels[b]!.args.map((arg) => values.intern(arg)));
    const shared = labels[a]!.args.map((arg) => others.has(values.intern(arg)));
    const changed = edges.map((edge) =>
      driver.graph.variables.map(
        (_, i) => states[node * driver.width + i] !== states[edgeTarget[edge]! * driver.width + i],
      ),
    );
    const disables = edgesOf(driver, [edgeTarget[edges[0]!]!], b).length === 0;
    const sameCaller = policy.callerOf(a) === policy.callerOf(b);
    return [this.actionsOf(edges), shared, changed, disables, sameCaller].join(';');
  }
}
