/**
 * The negative controls of replay. After a replay has passed, it is repeated on corrupted copies of
 * the model. A replay that accepts one of them checks nothing.
 *
 * A variable is "visible" if the code exposes it, and otherwise "hidden". A "guided walk" evaluates
 * the model on demand, without a stored graph.
 *
 * Invariant: correct code fails every case, so the corrupted part must always be executed and
 * visible to the code. A known bug must not be what rejects a case.
 */
import type { BoundedLeaves } from '../../tla/graph/boundedLeaves.ts';
import { model as modelValue } from '../../tla/engine/entry/values.ts';
import { edgeSource, type StateGraph } from '../../tla/graph/graph.ts';
import { type Path, shortestPath } from '../../tla/graph/tour.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import type { ReplayFailure } from '../../results/replay/failure.ts';
import { edgesOf } from './compare.ts';
import { capabilitiesOf, type CodeBinding, type Driver, driverFor, type Probe } from './driver.ts';
import { fingerprintOf, type Visit } from './guided/steppedModel.ts';
import { type Strategy, uniformStrategy } from './guided/strategy.ts';
import { Walker } from './guided/walker.ts';
import { traceOf, tracePrefix } from './pure/behaviours.ts';
import { runToEnd } from './pure/replayGraph.ts';
import { RowReader } from './rows.ts';
import { runPaths } from './runner.ts';
import type { ReplayContext } from './strategies.ts';
import { toursOf } from './tours.ts';

/** A negative control: a deliberately wrong input to a check, which the check must reject. */
export interface NegativeControl {
  readonly check: string;
  readonly rejected: boolean;
  /** A description of the wrong input. */
  readonly what: string;
}

export function negativeControl(
  what: string,
  { verdict }: { readonly verdict: string },
  check = 'replay',
): NegativeControl {
  return { check, what, rejected: verdict === 'violation' };
}

/**
 * Code that refines its spec may choose its steps at random, and so may need several tries to take
 * the corrupted step.
 */
const refiningTries = 20;
const guidedTries = 200;
const corruptedStepsMax = 10;
const corruptedValue = 'bisimCorrupted';

/**
 * Runs the cases that suit the kind of code and the replay's mode. The result is empty if none
 * can be built.
 */
export async function runNegativeControls(context: ReplayContext): Promise<NegativeControl[]> {
  const { graph, traces, binding, settings } = context;
  const { name, hidden, ignored } = binding;
  // Omits the abort signal, because a case that was stopped early would seem to be accepted.
  const { constants, parameterNames, boundedLeaves, labels = [], startTimes } = context.options;
  const hasKnownBug = context.options.waivers?.hasApplied === true;
  const options = {
    ...(hasKnownBug && { offers: false }),
    constants,
    parameterNames,
    boundedLeaves,
    labels,
    seed: settings.seed,
    startTimes,
  };
  const runCase = async (
    what: string,
    modelGraph: StateGraph,
    follow: (driver: Driver) => ReturnType<Driver['follow']>,
    tries = 1,
  ): Promise<NegativeControl[]> => {
    const driver = driverFor(modelGraph, binding, options);
    const oneEntryPerTry = Array.from({ length: tries }, () => driver);
    // `lanes` is the number of paths that run at once.
    const limits = { ...options, lanes: 1, maxFailures: 1 };
    return [negativeControl(what, await runPaths(driver, limits, oneEntryPerTry, follow))];
  };
  const withCorruptedState = async (noun: string, trace: Trace): Promise<NegativeControl[]> => {
    const prefix = tracePrefix(trace, corruptedStepsMax, ignored);
    const corrupted = corruptStates(prefix, [prefix.length - 1], hidden);
    const what = `a ${noun} of ${name} with a corrupted state`;
    return corrupted ? runCase(what, graph, (driver) => driver.followTrace(corrupted)) : [];
  };
  const ofTrace = async (trace: Trace, probe: Probe | undefined): Promise<NegativeControl[]> => {
    const controls = await withCorruptedState('trace', trace);
    const accepted = controls.find(({ rejected }) => !rejected);
    if (accepted === undefined || trace.length > 1 || !probe?.allowed.length) return controls;
    // Code that starts from the state that it is given adopts a corrupted one too.
    const allowed = probe.allowed.map(
      (states) => corruptStates({ ...trace, states }, [0], hidden)!.states,
    );
    return runCase(accepted.what, graph, (driver) =>
      driver.followTrace(trace, { ...probe, allowed }),
    );
  };
  if (graph.nodeCount === 0) return traces?.[0] ? ofTrace(traces[0].trace, traces[0].probe) : [];
  const { hasImmutableStates, refines } = capabilitiesOf(binding);
  const takenEdge = edgesOf(context, [...graph.initial]).find((each) => context.coverage.has(each));
  if (hasKnownBug && !refines) {
    const start = takenEdge === undefined ? graph.initial[0]! : edgeSource(graph, takenEdge);
    const edges = Int32Array.from(takenEdge === undefined ? [] : [takenEdge]);
    return withCorruptedState('tour', traceOf(graph, { start, edges }));
  }
  if (hasImmutableStates && settings.mode !== 'tours') {
    // `mayStandStill` accepts a graph without edges. A graph that has lost its only edge must be
    // rejected because of the code's step, not for being empty.
    const limits = { stopAfter: 1, mayStandStill: true };
    return corruptedGraphs(graph, binding, boundedLeaves).map(({ what, graph: corrupted }) => {
      const driver = driverFor(corrupted, binding, options);
      return negativeControl(`${name} ${what}`, runToEnd(driver.replayEdges!(limits)));
    });
  }
  if (refines) {
    if (takenEdge === undefined) return [];
    const path = { start: edgeSource(graph, takenEdge), edges: Int32Array.of(takenEdge) };
    // Corrupts every successor, so that the code mismatches whichever step it takes.
    const successors = edgesOf(context, [path.start]).map((each) => graph.edgeTarget[each]!);
    const corrupted = corruptStates(graph, successors, hidden);
    const what = `${name} on a model with corrupted states`;
    return corrupted
      ? runCase(what, corrupted, (driver) => driver.follow(path), refiningTries)
      : [];
  }
  const [tour] = toursOf(graph, ignored, settings);
  if (tour === undefined) return [];
  const cases = await withCorruptedState('tour', traceOf(graph, tour));
  const callsDisabledActions = !hasImmutableStates && settings.offers && hidden === undefined;
  const withoutStep = callsDisabledActions
    ? new VisibleGraph(graph, binding).withDisabledStep()
    : undefined;
  if (withoutStep === undefined) return cases;
  const what = `${name} on a model that lacks a step of ${withoutStep.action}`;
  return [
    ...cases,
    ...(await runCase(what, withoutStep.graph, (driver) => driver.follow(withoutStep.path))),
  ];
}

/**
 * Guided walks have no stored graph, so they are repeated with one of the model's steps corrupted
 * or missing. That step is `witness`, which the code took earlier and which visibly changed its
 * state.
 */
export async function runGuidedControls(
  { setting, stateChangingStep: witness }: Walker,
  noun = 'guided walks',
): Promise<NegativeControl[]> {
  if (witness === undefined) return [];
  const { model, binding, options, random } = setting;
  const { action } = model.labels[witness.label]!;
  const strategy: Strategy = {
    resume: () => undefined,
    next: (at, successors, steps) =>
      steps.find(({ label }) => label === witness.label) ??
      uniformStrategy(random).next(at, successors, steps),
  };
  const limits = { steps: Infinity, budgetMs: Infinity, depth: witness.depth + 10 };
  const isDueToCase = (failure: ReplayFailure): boolean =>
    options.waivers?.covers(failure) !== true ||
    failure.differences.some((each) => each.model === corruptedValue);
  const runCase = async (
    what: string,
    change: (step: Visit) => Visit[],
  ): Promise<NegativeControl> => {
    const corrupt = (step: Visit): Visit[] =>
      step.label === witness.label ? change(step) : [step];
    const walker = new Walker({ ...setting, strategy, limits, corrupt, onProgress: undefined });
    let rejected = false;
    for (let tries = 0; tries < guidedTries && !rejected && !walker.isFinished; tries++) {
      const found = await walker.walk(witness.parent);
      rejected = found !== undefined && 'failure' in found && isDueToCase(found.failure);
    }
    return { check: 'replay', what: `${noun} of ${binding.name} ${what}`, rejected };
  };
  const visibleColumn = model.variables.findIndex(
    (name) => binding.hidden?.includes(name) !== true,
  );
  const corrupted = await runCase(`with a corrupted result of ${action}`, (step) => {
    const state = step.state.with(visibleColumn, modelValue(corruptedValue));
    return [{ ...step, state, fingerprint: fingerprintOf(state), isWithinConstraints: true }];
  });
  // Several actions may be outcomes of one function. Replay does not test that the code refuses
  // such an action while another of its outcomes is enabled.
  const { actions } = binding;
  const hasSingleOutcome =
    Object.values(actions).filter((each) => each === actions[action]).length === 1;
  const isCalledWhenDisabled = options.offers !== false && hasSingleOutcome;
  if (!isCalledWhenDisabled && !capabilitiesOf(binding).hasImmutableStates) return [corrupted];
  return [corrupted, await runCase(`without a step of ${action}`, () => [])];
}

/**
 * Returns a copy in which one visible variable of these states has a value that no code produces.
 */
function corruptStates<T extends Pick<Trace, 'variables' | 'values' | 'states'>>(
  original: T,
  rows: readonly number[],
  hidden: readonly string[] = [],
): T | undefined {
  const { variables, values } = original;
  const column = variables.findIndex((name) => !hidden.includes(name));
  if (column < 0) return undefined;
  const states = original.states.slice();
  for (const row of rows)
    states[row * variables.length + column] = values.intern('bisim: corrupted');
  return { ...original, states };
}

/**
 * Returns two corrupted graphs. One lacks a step, so that the code does what the model forbids. In
 * the other that step is redirected, so that the model does what the code cannot. Either is omitted
 * if it cannot be built.
 */
export function corruptedGraphs(
  graph: StateGraph,
  binding: CodeBinding,
  boundedLeaves: BoundedLeaves,
): { readonly what: string; readonly title: string; readonly graph: StateGraph }[] {
  const visibleGraph = new VisibleGraph(graph, binding);
  const removableEdge = visibleGraph.findEdge((edge) => visibleGraph.hasOtherSteps(edge));
  const edge = removableEdge ?? visibleGraph.findEdge(() => true);
  if (edge === undefined) return [];
  const action = visibleGraph.actionOf(edge);
  // Under a constraint, a state without edges is not expanded.
  const withoutEdge =
    (removableEdge !== undefined || !boundedLeaves) && visibleGraph.withoutEdge(edge);
  const redirected = visibleGraph.withRedirectedEdge(edge);
  return [
    ...(withoutEdge
      ? [
          {
            what: `without one edge of ${action}`,
            title: `without one step of ${action}`,
            graph: withoutEdge,
          },
        ]
      : []),
    ...(redirected
      ? [
          {
            what: `with one edge of ${action} redirected`,
            title: `with one step of ${action} redirected`,
            graph: redirected,
          },
        ]
      : []),
  ];
}

/** A graph as seen by one binding, which ignores some actions and hides some variables. */
class VisibleGraph {
  readonly #reader: RowReader;
  readonly #width: number;

  constructor(
    readonly graph: StateGraph,
    private readonly binding: CodeBinding,
  ) {
    this.#reader = new RowReader(graph.values, graph.variables, binding.hidden);
    this.#width = graph.variables.length;
  }

  /**
   * Returns the edge nearest to an initial state that satisfies `predicate` and that the code must take.
   */
  findEdge(predicate: (edge: number) => boolean): number | undefined {
    const { initial, edgeTarget } = this.graph;
    const { binding } = this;
    // A binding with `decode` can start in any state, so the states behind ignored steps are
    // replayed too.
    const { decodes } = capabilitiesOf(binding);
    const nodes = new Set(initial);
    for (const node of nodes) {
      for (const edge of edgesOf(this, [node])) {
        const isImplemented = binding.ignored?.includes(this.actionOf(edge)) !== true;
        if (isImplemented || decodes) nodes.add(edgeTarget[edge]!);
        if (
          isImplemented &&
          !this.#changesOnlyProgramCounter(node, edgeTarget[edge]!) &&
          predicate(edge)
        )
          return edge;
      }
    }
    return undefined;
  }

  /** Whether the edge's source still has an outgoing edge once this step is removed. */
  hasOtherSteps(edge: number): boolean {
    return (
      this.#equivalentEdges(edge).length < edgesOf(this, [edgeSource(this.graph, edge)]).length
    );
  }

  withoutEdge(edge: number): StateGraph {
    const { graph } = this;
    const source = edgeSource(graph, edge);
    const equivalent = this.#equivalentEdges(edge);
    const { length } = equivalent;
    const [first, end] = [graph.edgeOffset[source]!, graph.edgeOffset[source + 1]!];
    const without = (edges: Int32Array): Int32Array => {
      const retained = new Int32Array(edges.length - length);
      retained.set(edges.subarray(0, first));
      retained.set(
        edges.subarray(first, end).filter((_, i) => !equivalent.includes(first + i)),
        first,
      );
      retained.set(edges.subarray(end), end - length);
      return retained;
    };
    return {
      ...graph,
      edgeOffset: graph.edgeOffset.map((offset, node) =>
        node > source ? offset - length : offset,
      ),
      edgeTarget: without(graph.edgeTarget),
      edgeLabel: without(graph.edgeLabel),
      edgeCount: graph.edgeCount - length,
      rawEdgeCount: graph.rawEdgeCount - length,
    };
  }

  /**
   * Disables one call in one state. Running code is tested for refusal only on calls that have no
   * edge at all.
   */
  withDisabledStep(): { graph: StateGraph; path: Path; action: string } | undefined {
    const isLoop = (edge: number): boolean =>
      this.graph.edgeTarget[edge] === edgeSource(this.graph, edge);
    const edge = this.findEdge(
      (each) =>
        this.hasOtherSteps(each) && this.#edgesOfSameCall(each).length === 1 && !isLoop(each),
    );
    if (edge === undefined) return undefined;
    const graph = this.withoutEdge(edge);
    const path = shortestPath(graph, edgeSource(this.graph, edge));
    return { graph, path, action: this.actionOf(edge) };
  }

  /**
   * Redirects the edge to a node whose visible state differs from every result of the same call.
   * Returns undefined if there is no such node.
   */
  withRedirectedEdge(edge: number): StateGraph | undefined {
    const { graph } = this;
    const source = edgeSource(graph, edge);
    const targets = this.#edgesOfSameCall(edge).map((other) => graph.edgeTarget[other]!);
    for (let node = 0; node < graph.nodeCount; node += 1) {
      if (targets.some((target) => this.#hasSameView(target, node))) continue;
      if (this.#changesOnlyProgramCounter(source, node)) continue;
      return { ...graph, edgeTarget: graph.edgeTarget.with(edge, node) };
    }
    return undefined;
  }

  actionOf(edge: number): string {
    return this.graph.labels[this.graph.edgeLabel[edge]!]!.action;
  }

  /**
   * Returns the edges that the code cannot tell from this one, because they differ only in hidden
   * variables.
   */
  #equivalentEdges(edge: number): number[] {
    const { edgeTarget } = this.graph;
    return this.#edgesOfSameCall(edge).filter((other) =>
      this.#hasSameView(edgeTarget[other]!, edgeTarget[edge]!),
    );
  }

  #edgesOfSameCall(edge: number): number[] {
    return edgesOf(this, [edgeSource(this.graph, edge)], this.graph.edgeLabel[edge]);
  }

  #hasSameView(a: number, b: number): boolean {
    const { states } = this.graph;
    return this.#reader.equal(states.subarray(a * this.#width), states, b * this.#width);
  }

  #changesOnlyProgramCounter(from: number, to: number): boolean {
    return this.#reader.isControlOnly(this.graph.states, from * this.#width, to * this.#width);
  }
}
