/**
 * Guided walks of pure code. In every state that a walk reaches, all of the code's steps are compared
 * with all of the model's, in both directions. Code states are immutable, so a walk can resume from
 * any earlier one at no cost.
 */
import type { AnyBinding } from '../../binding/loadBinding.ts';
import { Expansion } from '../pure/expansion.ts';
import { type ReplayOptions, Subject } from '../pure/subject.ts';
import type { PathEdge } from '../failureLocator.ts';
import { GrowingGraph } from './growingGraph.ts';
import { pathOf, type State, type Successors, type Visit } from './steppedModel.ts';
import { type Finding, mismatchIn, valuesMax, type Walker, type WalkRun } from './walkRun.ts';

/** The comparison, and everything else that depends on one table of values. */
interface Comparison {
  readonly graph: GrowingGraph;
  readonly subject: Subject<unknown>;
  readonly expansion: Expansion<unknown>;
}

export class PureWalker implements Walker {
  readonly #run: WalkRun;
  readonly #binding: AnyBinding;
  readonly #options: ReplayOptions;
  readonly #row: Int32Array;
  #comparison: Comparison;
  /** The number of each of the model's initial states. */
  readonly #startNumbers: ReadonlyMap<State, number>;
  /** The code's initial states. */
  #roots: readonly Visit[] | undefined;
  /** The model's steps that the code matched in the current state, with their edges. */
  #matched = new Map<Visit, number>();
  #path: PathEdge[] = [];

  constructor(run: WalkRun, binding: AnyBinding, options: ReplayOptions) {
    this.#run = run;
    this.#binding = binding;
    this.#options = options;
    this.#row = new Int32Array(run.setting.model.variables.length).fill(-1);
    this.#startNumbers = new Map(run.setting.starts.map(({ state }, i) => [state, i]));
    this.#comparison = this.#newComparison();
  }

  async walk(resume: Visit | undefined): Promise<Finding | undefined> {
    const run = this.#run;
    if (this.#comparison.graph.values.size > valuesMax) this.#comparison = this.#newComparison();
    const { graph, subject } = this.#comparison;
    graph.reset();
    let visit = resume?.taken === undefined ? this.#root(resume) : resume;
    let enter = visit && this.#layPath(visit);
    while (visit !== undefined && subject.log.total === 0) {
      if (visit.parent !== undefined) run.steps += 1;
      const successors = run.expand(visit);
      if ('property' in successors) return successors;
      this.#compare(visit, enter!(successors.steps), successors);
      if (subject.log.total > 0 || run.isOver) break;
      visit = run.next(visit, successors, [...this.#matched.keys()]);
      if (visit !== undefined) enter = this.#follow(this.#matched.get(visit)!, visit);
      await run.pause();
    }
    const [failure] = subject.log.failures;
    return failure && mismatchIn(graph, failure);
  }

  #newComparison(): Comparison {
    const { model, starts } = this.#run.setting;
    const graph = new GrowingGraph(model, starts);
    const subject = new Subject(graph, this.#binding, this.#options);
    const expansion = new Expansion(subject, (edge, code, choice) =>
      this.#match(edge, code, choice),
    );
    return { graph, subject, expansion };
  }

  #compareInitial(): Visit[] {
    const { graph, subject } = this.#comparison;
    return subject
      .compareInitial()
      .map(({ state, node }) => ({ ...graph.starts[node]!, taken: { code: state } }))
      .filter(({ isInside }) => isInside);
  }

  /** One of the code's initial states; one that matches `wanted`, if given. */
  #root(wanted: Visit | undefined): Visit | undefined {
    const all = (this.#roots ??= this.#compareInitial());
    const roots = wanted ? all.filter(({ state }) => state === wanted.state) : all;
    return roots.length === 0 ? undefined : this.#run.setting.random.pick(roots);
  }

  /** Puts the path to `visit` into the graph, for reports. Returns the function that enters `visit`. */
  #layPath(visit: Visit): (steps: readonly Visit[]) => number {
    const { graph } = this.#comparison;
    const [root, ...rest] = pathOf(visit);
    this.#path = [];
    let enter = (steps: readonly Visit[]): number =>
      graph.begin(this.#startNumbers.get(root!.state)!, steps);
    for (const step of rest) enter = this.#follow(graph.edgeOffset[enter([step])]!, step);
    return enter;
  }

  #follow(edge: number, { taken }: Visit): (steps: readonly Visit[]) => number {
    this.#path.push({ edge, choice: taken!.choice });
    return (steps) => this.#comparison.graph.enter(edge, steps);
  }

  #compare({ taken }: Visit, node: number, { isBound }: Successors): void {
    const { subject, expansion } = this.#comparison;
    const place = (): ReturnType<typeof subject.where.of> => subject.where.of(node, this.#path);
    this.#matched = new Map();
    if (!isBound && subject.readRow(taken!.code, this.#row, place, node))
      expansion.expand(taken!.code, node, place);
  }

  #match(edge: number, code: unknown, choice: unknown): void {
    const run = this.#run;
    const { graph, subject } = this.#comparison;
    const step = graph.stepOf(edge);
    // Several code states may have the same view. Any of them can be the one that continues.
    if (step.taken !== undefined && run.setting.random.below(2) === 0) return;
    if (step.taken === undefined) run.coverage.took(step.label);
    step.taken = { code, choice };
    this.#matched.set(step, edge);
    if (run.witness === undefined && !subject.isNode(this.#row, graph.edgeTarget[edge]!))
      run.witness = step;
  }
}
