/**
 * Guided walks of running code, one subject per walk. In each state the subject must refuse what the
 * model disables, and the step that it takes must be one of the model's. A subject cannot be copied,
 * so a walk resumes an earlier one by repeating its steps.
 */
import type { AnyRunningBinding } from '../../binding/loadBinding.ts';
import { edgesOf } from '../compare.ts';
import type { DriverOptions } from '../driver.ts';
import { RunningDriver } from '../running/runningDriver.ts';
import type { Session } from '../running/session.ts';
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
  #driver: RunningDriver<unknown> | undefined;

  constructor(
    private readonly run: WalkRun,
    private readonly binding: AnyRunningBinding,
    private readonly options: DriverOptions,
  ) {}

  async walk(resume: Visit | undefined): Promise<Finding | undefined> {
    const { model, random, starts } = this.run.setting;
    if (this.#driver === undefined || this.#driver.graph.values.size > valuesMax)
      this.#driver = new RunningDriver(new GrowingGraph(model, starts), this.binding, this.options);
    const graph = this.#driver.graph as GrowingGraph;
    const [first = random.pick(starts), ...script] = resume === undefined ? [] : pathOf(resume);
    let violation: ModelViolation | undefined;
    graph.reset();
    const { failure } = await this.#driver.execute(starts.indexOf(first), async (session) => {
      violation = await new Walk(this.run, session, script).run();
    });
    return failure ? mismatchIn(graph, failure) : violation;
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
    this.#graph = session.driver.graph as GrowingGraph;
    this.#script = script;
  }

  async run(): Promise<ModelViolation | undefined> {
    const [run, session] = [this.#run, this.#session];
    await session.checkInitial();
    session.checkRequestedStart();
    let violation = this.#begin();
    while (violation === undefined && this.#isWithinBounds()) {
      if (this.#script.length === 0 && session.driver.offers) await session.checkDisabled();
      if (run.isOver || !(await this.#step())) break;
      run.steps += 1;
      violation = this.#arrive();
      await run.pause();
    }
    return violation;
  }

  #begin(): ModelViolation | undefined {
    const graph = this.#graph;
    const { nodes } = this.#session;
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
    const { driver } = this.#session;
    const refused = new Set<number>();
    for (;;) {
      const edges = edgesOf(driver, this.#session.nodes).filter((edge) => {
        const label = this.#graph.edgeLabel[edge]!;
        return driver.call(label).action !== undefined && !refused.has(label);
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
    const [run, session, graph] = [this.#run, this.#session, this.#graph];
    const from = session.nodes[0]!;
    const isFirst = (index: number): number => Number(index === firstChoice);
    const step = await session.take(edge, (count) =>
      run.setting.random.permutation(count).sort((a, b) => isFirst(b) - isFirst(a)),
    );
    if (typeof step === 'string') return false;
    const { edges, choiceIndex } = step;
    if (!session.driver.shows(session.row, from)) run.witness ??= graph.stepOf(edges[0]!);
    if (choiceIndex !== undefined)
      for (const each of edges) graph.stepOf(each).taken = { choiceIndex };
    run.coverage.took(graph.edgeLabel[edges[0]!]!);
    return true;
  }
}
