/**
 * Guided walks of running code, one subject per walk. In each state the subject must refuse what the
 * model disables, and the step that it takes must be one of the model's. A subject cannot be copied,
 * so a walk resumes an earlier one by repeating its steps.
 */
import type { AnyRunningBinding } from '../../binding/loadBinding.ts';
import { callText } from '../coverage.ts';
import { RunEnded } from '../running/answerLimit.ts';
import { edgesOf } from '../running/possible.ts';
import { Rejected, rejectionOf, type Rejection } from '../running/rejected.ts';
import { runningFailure } from '../running/runningFailure.ts';
import { Session } from '../running/session.ts';
import { stays } from '../running/stays.ts';
import { type RunningOptions, RunningContext } from '../running/runningContext.ts';
import { GrowingGraph } from './growingGraph.ts';
import { isSameState, pathOf, type Successors, type Visit } from './steppedModel.ts';
import {
  type Finding,
  mismatchIn,
  type ModelViolation,
  valuesMax,
  type Walker,
  type WalkRun,
} from './walkRun.ts';

/** A walk ends where hidden variables leave more states possible than this. */
const possibleStatesMax = 1_000;

export class RunningWalker implements Walker {
  readonly #run: WalkRun;
  readonly #binding: AnyRunningBinding;
  readonly #options: RunningOptions;
  #context: RunningContext<unknown>;

  constructor(run: WalkRun, binding: AnyRunningBinding, options: RunningOptions) {
    this.#run = run;
    this.#binding = binding;
    this.#options = options;
    this.#context = this.#newContext();
  }

  async walk(resume: Visit | undefined): Promise<Finding | undefined> {
    if (this.#context.graph.values.size > valuesMax) this.#context = this.#newContext();
    const context = this.#context;
    const graph = context.graph as GrowingGraph;
    const { random, starts, signal } = this.#run.setting;
    const [first = random.pick(starts), ...script] = resume === undefined ? [] : pathOf(resume);
    const end = (): void => context.instances.limit.end();
    let session: Session<unknown> | undefined;
    let violation: ModelViolation | undefined;
    let rejection: Rejection | undefined;
    graph.reset();
    signal.addEventListener('abort', end);
    try {
      session = await Session.start(context, starts.indexOf(first));
      violation = await new Walk(this.#run, session, script).run();
    } catch (error) {
      if (!(error instanceof RunEnded)) rejection = rejectionOf(error, session?.asked);
    } finally {
      const stopped = await stop(session);
      rejection ??= stopped;
      signal.removeEventListener('abort', end);
    }
    return rejection ? mismatchIn(graph, runningFailure(context, session, rejection)) : violation;
  }

  #newContext(): RunningContext<unknown> {
    const { model, starts } = this.#run.setting;
    return new RunningContext(new GrowingGraph(model, starts), this.#binding, this.#options);
  }
}

async function stop(session: Session<unknown> | undefined): Promise<Rejection | undefined> {
  try {
    await session?.stop();
    return undefined;
  } catch (error) {
    return error instanceof RunEnded ? undefined : rejectionOf(error);
  }
}

class Walk {
  readonly #run: WalkRun;
  readonly #session: Session<unknown>;
  readonly #graph: GrowingGraph;
  /** The steps still to repeat. */
  #script: Visit[];
  /** By node: the states that the subject may be in. There is one unless variables are hidden. */
  #possible = new Map<number, Successors>();

  constructor(run: WalkRun, session: Session<unknown>, script: Visit[]) {
    this.#run = run;
    this.#session = session;
    this.#graph = session.context.graph as GrowingGraph;
    this.#script = script;
  }

  async run(): Promise<ModelViolation | undefined> {
    const [run, session] = [this.#run, this.#session];
    await session.begin();
    let violation = this.#begin();
    while (violation === undefined && this.#isWithinBounds()) {
      if (this.#script.length === 0 && session.context.offers) await session.offer(true);
      if (run.isOver || !(await this.#step())) break;
      run.steps += 1;
      violation = this.#arrive();
      await run.pause();
    }
    return violation;
  }

  #begin(): ModelViolation | undefined {
    const graph = this.#graph;
    const { first, nodes } = this.#session;
    // Graph replay asks for every initial state too.
    if (!nodes.includes(first) && !this.#session.mayDecline) {
      throw new Rejected({
        kind: 'init',
        summary: 'the model has an initial state in which the code does not start',
        rows: [this.#session.row.slice()],
        expected: first,
      });
    }
    return this.#enter(
      nodes.map((start) => [graph.starts[start]!, (steps) => graph.begin(start, steps)]),
    );
  }

  #arrive(): ModelViolation | undefined {
    const graph = this.#graph;
    const groups: number[][] = [];
    for (const edge of this.#session.steps.at(-1)!.edges) {
      const same = groups.find(([other]) => isSameState(graph.stepOf(other!), graph.stepOf(edge)));
      if (same === undefined) groups.push([edge]);
      else same.push(edge);
    }
    return this.#enter(
      groups.map((edges) => [graph.stepOf(edges[0]!), (steps) => graph.enterAll(edges, steps)]),
    );
  }

  #enter(
    states: readonly (readonly [Visit, (steps: readonly Visit[]) => number])[],
  ): ModelViolation | undefined {
    this.#possible = new Map();
    if (states.length > possibleStatesMax || states.some(([{ isInside }]) => !isInside))
      return undefined;
    for (const [visit, enter] of states) {
      const successors = this.#run.expand(visit);
      if ('property' in successors) return successors;
      this.#possible.set(enter(successors.steps), successors);
    }
    this.#session.nodes = [...this.#possible.keys()];
    return undefined;
  }

  #isWithinBounds(): boolean {
    return this.#possible.size > 0 && [...this.#possible.values()].every(({ isBound }) => !isBound);
  }

  /** False where the walk ends. */
  async #step(): Promise<boolean> {
    const { context } = this.#session;
    const refused = new Set<number>();
    for (;;) {
      const edges = edgesOf(context, this.#session.nodes, undefined).filter((edge) => {
        const label = this.#graph.edgeLabel[edge]!;
        return context.call(label).action !== undefined && !refused.has(label);
      });
      const scripted = this.#script.shift();
      const edge = this.#like(scripted, edges) ?? this.#chosen(edges);
      if (edge === undefined) return false;
      if (await this.#take(edge, scripted?.taken?.choiceIndex)) return true;
      refused.add(this.#graph.edgeLabel[edge]!);
    }
  }

  #like(step: Visit | undefined, edges: readonly number[]): number | undefined {
    if (step === undefined) return undefined;
    const graph = this.#graph;
    const alike = edges.filter((edge) => graph.edgeLabel[edge] === step.label);
    if (alike.length === 0) this.#script = [];
    return alike.find((edge) => isSameState(graph.stepOf(edge), step)) ?? alike[0];
  }

  #chosen(edges: readonly number[]): number | undefined {
    const node = this.#session.nodes[0]!;
    const steps = edges.map((edge) => this.#graph.stepOf(edge));
    const chosen = this.#run.next(this.#graph.visitAt(node), this.#possible.get(node)!, steps);
    return chosen && edges[steps.indexOf(chosen)];
  }

  /** Asks for the action of `edge`. False if the subject refuses it, and is allowed to. */
  async #take(edge: number, firstChoice: number | undefined): Promise<boolean> {
    const [session, graph] = [this.#session, this.#graph];
    const label = graph.edgeLabel[edge]!;
    const call = session.context.call(label);
    const choices = await session.choices(call);
    const order = this.#run.setting.random.shuffled([...choices.keys()]);
    order.sort((a, b) => Number(b === firstChoice) - Number(a === firstChoice));
    for (const choiceIndex of order) {
      const choice = choices[choiceIndex];
      if (!(await session.perform(call, choice))) continue;
      await session.look();
      const done = session.done ?? call;
      const doneLabel = done === call ? label : graph.labels.indexOf(done.label);
      const edges = session.reached(doneLabel);
      if (edges.length === 0) session.forbid(done.label, choice, true);
      if (!session.isUnchanged()) this.#run.witness ??= graph.stepOf(edges[0]!);
      for (const each of edges) graph.stepOf(each).taken = { choiceIndex };
      this.#run.coverage.took(doneLabel);
      session.moved(edges, done, choice);
      return true;
    }
    if (await stays(session, edge)) {
      this.#run.coverage.took(label);
      return true;
    }
    if (!session.mayDecline) this.#refused(edge);
    await session.declined(call.label);
    return false;
  }

  /** Throws unless the refusal only shows that hidden variables have other values. */
  #refused(edge: number): void {
    const [session, graph] = [this.#session, this.#graph];
    const { context } = session;
    const label = graph.edgeLabel[edge]!;
    const unable = session.nodes.filter((node) => edgesOf(context, [node], label).length === 0);
    if (unable.length > 0) {
      session.nodes = unable;
      return;
    }
    const name = callText(graph, graph.labels[label]!);
    // The report follows the path to the first node, which the edge must continue.
    const [own = edge] = edgesOf(context, session.nodes.slice(0, 1), label);
    throw new Rejected({
      kind: 'missing',
      summary: `the model can do ${name} here, but it is not enabled in the code`,
      label: graph.labels[label]!,
      edge: own,
      expected: graph.edgeTarget[own]!,
      refused: [name],
    });
  }
}
