/**
 * Random walks of subjects and model in lock-step, guided to what was not taken yet. In each state
 * what the model forbids there is asked for too. What must hold: a seed gives the same walks, however
 * the answers come: walks of one round do not see each other.
 */
import { performance } from 'node:perf_hooks';
import type { StateGraph } from '../../graph/graph.ts';
import { callText } from '../coverage.ts';
import { Guide } from '../guide.ts';
import { Random } from '../../runtime/random.ts';
import type { RunningBinding } from '../../binding/runningBinding.ts';
import { announceStep, type PlannedStep } from './announcer.ts';
import { RunEnded } from './answerLimit.ts';
import { asOrigin } from './origins.ts';
import type { PathResult } from './pathRun.ts';
import { edgesOf, type Nodes } from './possible.ts';
import { Rejected, rejectionOf, type Rejection } from './rejected.ts';
import { type GraphRun, ConcurrentRunner, type ReplayRunningOptions } from './replayRunning.ts';
import { runningFailure } from './runningFailure.ts';
import { stays } from './stays.ts';
import { Session } from './session.ts';
import { RunningContext } from './runningContext.ts';

interface WalkOptions extends ReplayRunningOptions {
  readonly seed: number;
  /** All walks together take at least so many steps. Default 10,000. */
  readonly steps?: number;
  /** The longest walk. Default 200. */
  readonly depth?: number;
  /** No further walk starts after this many milliseconds. Default: no limit. */
  readonly budgetMs?: number;
  /** Of several machines this one walks each `count`th walk. */
  readonly shard?: { readonly index: number; readonly count: number };
}

const walkSteps = 10_000;
const walkDepth = 200;
const walksPerRound = 16;
/** What was refused once at a node is asked for again in one visit of so many: paths differ. */
const againEvery = 8;

/** Tests a running binding on seeded random walks that favour edges not yet covered. */
export async function walkRunning<S>(
  graph: StateGraph,
  binding: RunningBinding<S>,
  options: WalkOptions,
): Promise<GraphRun> {
  const context = new RunningContext(graph, binding, options);
  const ignored = new Set(binding.ignored);
  const left = Uint8Array.from(graph.labels, ({ action }) => Number(ignored.has(action)));
  const guide = new Guide(graph, left);
  const { steps = walkSteps, budgetMs = Infinity, shard = { index: 0, count: 1 } } = options;
  const run = new ConcurrentRunner(context, options);
  const until = performance.now() + budgetMs;
  const isSkipped = (): boolean => performance.now() >= until;
  const size = Math.max(walksPerRound, run.lanes);
  let before = -1;
  const result = await run.rounds((round) => {
    if (run.stepsTaken >= steps || run.stepsTaken === before) return undefined;
    before = run.stepsTaken;
    return Array.from({ length: size }, (_, turn) => {
      const number = (round * size + turn) * shard.count + shard.index;
      const walk = new Walk(context, guide.copy(), { ...options, number });
      return { run: () => walk.run(), isSkipped, ended: () => guide.merge(walk.guide) };
    });
  });
  const { coverage } = context;
  const perAction = coverage.actions(Object.keys(options.parameterNames));
  return { ...result, coverage, perAction };
}

/** Chooses the steps of a walk. */
export interface WalkGuide extends Pick<Guide, 'next' | 'take' | 'isDone'> {
  /** Called before each step; may expand or narrow the nodes where the subject can be. */
  arrive?(nodes: Nodes): Nodes;
  /** Refining code did not take this edge when asked, so routes should not rely on it. */
  avoid?(edge: number): void;
}

export class Walk<S, G extends WalkGuide = Guide> {
  readonly guide: G;
  private readonly context: RunningContext<S>;
  private readonly random: Random;
  private readonly depth: number;

  constructor(
    context: RunningContext<S>,
    guide: G,
    o: Pick<WalkOptions, 'seed' | 'depth'> & { readonly number: number },
  ) {
    this.context = context;
    this.guide = guide;
    this.random = new Random(o.seed, o.number);
    this.depth = o.depth ?? walkDepth;
  }

  run(): Promise<PathResult> {
    return asOrigin(() => this.walk());
  }

  private async walk(): Promise<PathResult> {
    const { context, random } = this;
    let session: Session<S> | undefined;
    let rejection: Rejection | undefined;
    try {
      session = await Session.start(context, random.pick([...context.graph.initial]));
      await session.begin();
      for (let at = 0; at < this.depth && !context.ended; at += 1) {
        session.nodes = this.guide.arrive?.(session.nodes) ?? session.nodes;
        if (this.planned.length === 0) this.plan(session, this.depth - at);
        const { offers, edge, isLast } = this.planned.shift()!;
        if (offers) await session.offer(true);
        if (!(await this.step(session, edge))) break;
        if (isLast ?? this.guide.isDone(session.nodes[0]!, random)) break;
      }
    } catch (error) {
      if (!(error instanceof RunEnded)) rejection = rejectionOf(error, session?.asked);
    }
    try {
      await session?.stop();
    } catch (error) {
      if (!(error instanceof RunEnded)) rejection ??= rejectionOf(error);
    }
    const { steps = [], events = [] } = session ?? {};
    if (rejection === undefined) {
      return { verdict: context.ended ? 'unknown' : 'ok', steps: steps.length, events };
    }
    const failure = runningFailure(context, session, rejection);
    return { verdict: 'violation', steps: steps.length, events, failure };
  }

  /** Chooses the next step, and for a remote subject all those after it that the model determines. */
  private plan(session: Session<S>, stepsMax: number): void {
    const { guide, random, planned } = this;
    for (let nodes = session.nodes; planned.length < stepsMax;) {
      const step = { offers: this.isOfferDue(nodes), edge: guide.next(nodes, random) };
      const next = announceStep(session, nodes, step);
      if (next === undefined) return void planned.push(step);
      guide.take(step.edge);
      const isLast = guide.isDone(next[0]!, random);
      planned.push({ ...step, isLast });
      if (isLast) return;
      nodes = next;
    }
  }

  /** What is forbidden here is asked for where that was not done, and now and then again. */
  private isOfferDue(nodes: Nodes): boolean {
    const { context, random } = this;
    const again = random.below(againEvery) === 0;
    if (!context.offers || nodes.some((node) => context.isLeaf(node))) return false;
    // Marks of this walk alone: what other walks asked for must not change this one.
    if (!again && nodes.every((node) => this.asked.has(node))) return false;
    for (const node of nodes) this.asked.add(node);
    return true;
  }

  private readonly planned: (PlannedStep & { readonly isLast?: boolean })[] = [];
  private readonly asked = new Set<number>();

  /** Labels that refining code has refused since its last step. */
  private readonly declined = new Set<number>();

  /** False once the code has refused everything that the model allows here. */
  private async decline(session: Session<S>, edge: number): Promise<boolean> {
    const { context, guide, declined } = this;
    const { edgeLabel } = context.graph;
    await session.declined(context.call(edgeLabel[edge]!).label);
    guide.take(edge);
    guide.avoid?.(edge);
    declined.add(edgeLabel[edge]!);
    return edgesOf(context, session.nodes, undefined).some(
      (each) => !declined.has(edgeLabel[each]!),
    );
  }

  /** One step; false where the walk is at an end. */
  private async step(session: Session<S>, edge: number): Promise<boolean> {
    const { context, random, guide } = this;
    const { graph } = context;
    if (edge < 0) return false;
    const label = graph.edgeLabel[edge]!;
    const call = context.call(label);
    for (const choice of random.shuffled(await session.choices(call))) {
      if (!(await session.perform(call, choice))) continue;
      await session.look();
      const done = session.done ?? call;
      const edges = session.reached(done === call ? label : graph.labels.indexOf(done.label));
      if (edges.length === 0) session.forbid(done.label, choice, true);
      const taken = edges.includes(edge) ? edge : edges[0]!;
      context.coverage.cover(taken);
      guide.take(taken);
      // What another choice leads to may never come: the walk must not ask for it for ever.
      guide.take(edge);
      if (taken !== edge && session.mayDecline) guide.avoid?.(edge);
      this.declined.clear();
      session.moved(edges, done, choice);
      return true;
    }
    if (await stays(session, edge)) {
      guide.take(edge);
      return true;
    }
    if (session.mayDecline) return this.decline(session, edge);
    const able = session.nodes.filter((node) => edgesOf(context, [node], label).length > 0);
    if (able.length < session.nodes.length) {
      session.nodes = session.nodes.filter((node) => !able.includes(node));
      return true;
    }
    const name = callText(graph, call.label);
    throw new Rejected({
      kind: 'missing',
      summary: `the model can do ${name} here, but it is not enabled in the code`,
      label: call.label,
      edge,
      expected: graph.edgeTarget[edge]!,
      refused: [name],
    });
  }
}
