// Chooses the groups of calls to overlap. Pairs of edges are classified by their actions and effects, and each round
// takes one pair of every class, so a rare kind of race is tried as early as a common one.
// Most bindings are written for one call at a time, so the default policy avoids the overlaps that would expose a
// race in the binding rather than in the code.

import { createHook, type AsyncHook } from 'node:async_hooks';
import { BindingError } from '../../binding/binding.ts';
import { pathTree } from '../../graph/tour.ts';
import { Random } from '../../runtime/random.ts';
import { edgesOf, type Nodes } from '../compare.ts';
import type { RunningDriver } from '../running/runningDriver.ts';
import { isContested, crossesModelBound, modelOrders } from './orders.ts';

/** Words that mark an action as passing time. Two overlapping sleeps last only as long as one. */
const timeWord = /^(tick|wait|sleep|time|elaps|expir|advanc|clock|delay)/;
/** Actions with these words in their names replace the instance that the other call is using. */
const lifecycleWord = /^(crash|kill|stop|shut|close|re(start|boot|open|load|set|cover|connect))/;

const words = (name: string): string[] =>
  name.split(/_|(?=[A-Z][a-z])/).map((word) => word.toLowerCase());

export const passesTime = (action: string): boolean => words(action).some((w) => timeWord.test(w));

export class OverlapPolicy<S> {
  /**
   * In strict mode every result comes from the code itself, and a caller may overlap with itself.
   */
  readonly strict: boolean;
  /** The actions that are excluded only because of their names. */
  readonly excludedByName: readonly string[];
  private readonly excluded: ReadonlySet<string>;

  constructor(private readonly driver: RunningDriver<S>) {
    const { overlap, deterministic = false, ignored = [], name } = driver.binding;
    const { strict = false, except } = typeof overlap === 'object' ? overlap : {};
    const actions = Object.keys(driver.options.parameterNames);
    const unknown = except?.find((action) => !actions.includes(action));
    if (unknown !== undefined) {
      throw new BindingError(
        'unknown-action',
        `overlap.except of binding ${name} names ${unknown}, which is not an action of the spec`,
        `the actions are ${actions.join(', ')}`,
      );
    }
    const isExcludedByName = (action: string): boolean =>
      words(action).some((word) => lifecycleWord.test(word)) ||
      (deterministic === false && passesTime(action));
    this.strict = strict;
    this.excludedByName =
      except === undefined
        ? actions.filter((action) => isExcludedByName(action) && !ignored.includes(action))
        : [];
    this.excluded = new Set([...ignored, ...(except ?? this.excludedByName)]);
  }

  mayOverlap(label: number): boolean {
    return !this.excluded.has(this.driver.graph.labels[label]!.action);
  }

  /** Whether the labels may be started together when the model is in one of `nodes`. */
  allows(nodes: Nodes, labels: readonly number[]): boolean {
    const { driver } = this;
    const orders = modelOrders(driver, nodes, labels);
    if (crossesModelBound(driver, orders)) return false;
    const timed = labels.filter((label) => passesTime(driver.graph.labels[label]!.action));
    if (timed.length > 1 && !this.strict) return false;
    if (!labels.some((_, call) => isContested(orders, call))) return true;
    // `offers` means that replay calls disabled actions, to check that the code refuses them.
    // Without it, the code must never get a call that may be disabled.
    if (!driver.offers) return false;
    // A binding often checks on a caller's behalf that a call is legal, and then awaits it. Two
    // contested calls of the same caller would race in that check, so only strict mode allows them.
    const callers = labels
      .filter((label) => driver.call(label).choices === undefined)
      .map((label) => this.callerOf(label));
    return this.strict || new Set(callers).size === callers.length;
  }

  /**
   * The caller of an action is, by convention, its first argument. Actions without arguments share
   * one caller.
   */
  callerOf(label: number): number {
    const { labels, values } = this.driver.graph;
    const [first] = labels[label]!.args;
    return first === undefined ? -1 : values.intern(first);
  }
}

const socketResource = /^(TCP|UDP|HTTPCLIENT|HTTP2)/;

/** Detects whether the code opens real sockets, whose timing makes failures hard to reproduce. */
export class SocketWatch {
  hasSeenSocket = false;
  private readonly hook: AsyncHook = createHook({
    init: (_id, type) => {
      this.hasSeenSocket ||= socketResource.test(type);
    },
  });

  start(): void {
    this.hook.enable();
  }

  stop(): void {
    this.hook.disable();
  }
}

/** The delay between the starts of two consecutive calls. */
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
  readonly followUpSteps: number;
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
const followUpSteps = 6;

export class OverlapPlan<S> {
  /** The equivalence classes of pairs. Each lists its pairs in order of depth. */
  private readonly classes: readonly (readonly Pair[])[];
  private readonly random: Random;

  constructor(
    private readonly driver: RunningDriver<S>,
    private readonly policy: OverlapPolicy<S>,
    seed: number,
  ) {
    this.random = new Random(seed, -2);
    const classes = new Map<string, Pair[]>();
    for (const node of this.sampleNodes()) {
      const edges = this.random.shuffled(this.callableEdges(node)).slice(0, edgesPerNode);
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
        const { node, edges } = round % 4 === 3 ? this.withThirdCall(pair) : pair;
        const gap = round === 0 ? noGap : random.pick(gaps);
        const key = `${edges.join()} ${gap.count} ${gap.unit}`;
        if (seen.has(key) && !isSeeded) continue;
        seen.add(key);
        yield { node, edges, gap, seed: random.below(2 ** 31), followUpSteps };
      }
    }
  }

  /** Returns the pairs of the same actions in states closer to the start, closest first. */
  shallowerPairs({ node, edges }: Pair): Pair[] {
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

  private sampleNodes(): number[] {
    const { order } = pathTree(this.driver.graph);
    const all = order.length <= shallowNodes + sampledNodes;
    const randomDeepPosition = (): number =>
      shallowNodes + this.random.below(order.length - shallowNodes);
    const positions = all
      ? [...order.keys()]
      : [
          ...Array(shallowNodes).keys(),
          ...new Set(Array.from({ length: sampledNodes }, randomDeepPosition)),
        ];
    return positions.sort((a, b) => a - b).map((position) => order[position]!);
  }

  /**
   * Returns one edge for each call that can be made. Edges with the same label are distinct calls
   * only if the action has choices.
   */
  private callableEdges(node: number): number[] {
    const { driver } = this;
    const { edgeLabel } = driver.graph;
    return edgesOf(driver, [node]).filter((edge, i, edges) => {
      const label = edgeLabel[edge]!;
      if (!this.policy.mayOverlap(label)) return false;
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

  private withThirdCall(pair: Pair): Pair {
    const third = this.random.pick(this.callableEdges(pair.node));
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
