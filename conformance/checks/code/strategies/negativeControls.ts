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
import { edgeSource, type StateGraph } from '../../../tla/graph/graph.ts';
import type { Trace } from '../../../tla/graph/traces/simulation.ts';
import { edgesOf } from '../../../tla/graph/edgesOf.ts';
import { capabilitiesOf } from '../../../project/binding/capabilities.ts';
import type { Driver } from '../drivers/driver.ts';
import { driverFor } from '../drivers/driverFor.ts';
import { type Probe, traceOf, tracePrefix } from '../../../tla/graph/traces/tracePaths.ts';
import { runToEnd } from './withinLimits.ts';
import { runPaths } from './runner.ts';
import type { ReplayContext } from './strategy.ts';
import { toursOf } from './tours.ts';
import type { NegativeControl } from '../../../results/negativeControl.ts';
import { corruptStates, corruptedGraphs, VisibleGraph } from './corruptedGraphs.ts';
import { type Part, emptyPart, hasFailed } from './part.ts';
import { isRunning } from '../../../project/binding/loadBinding.ts';
import { PureReplayContext } from '../drivers/pure/pureReplayContext.ts';
import { explore } from './edges.ts';

/**
 * Code that refines its spec may choose its steps at random, and so may need several tries to take
 * the corrupted step.
 */
const refiningTries = 20;
const corruptedStepsMax = 10;

export async function runNegativeControls(context: ReplayContext): Promise<Part> {
  return { ...emptyPart, negativeControls: await runCases(context) };
}

/**
 * Runs the cases that suit the kind of code and the replay's mode. The result is empty if none
 * can be built.
 */
async function runCases(context: ReplayContext): Promise<NegativeControl[]> {
  const { graph, traces, binding, settings } = context;
  const { name, hidden, ignored } = binding;
  // Omits the abort signal, because a case that was stopped early would seem to be accepted.
  const {
    constants,
    parameterNames,
    boundedLeaves = false,
    labels = [],
    startTimes,
  } = context.options;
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
    const rejected = hasFailed(await runPaths(driver, limits, oneEntryPerTry, follow));
    return [{ check: 'replay', what, rejected }];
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
    if (accepted === undefined || trace.length > 1 || probe === undefined) return controls;
    // Code that starts from the state that it is given adopts a corrupted one too.
    if (probe.allowed.length === 0) {
      const states = Int32Array.of(...trace.states, ...trace.states);
      const withCall = { ...trace, length: 2, states, labels: [probe.label] };
      const what = `a trace of ${name} that requires a disabled call`;
      return runCase(what, graph, (driver) => driver.followTrace(withCall));
    }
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
  if (!isRunning(binding) && settings.mode !== 'tours') {
    // `mayStandStill` accepts a graph without edges. A graph that has lost its only edge must be
    // rejected because of the code's step, not for being empty.
    const limits = { pairsMax: settings.pairsMax, mayStandStill: true };
    return corruptedGraphs(graph, binding, boundedLeaves).map(({ what, graph: corrupted }) => {
      const code = new PureReplayContext(corrupted, binding, { ...options, stopAfter: 1 });
      runToEnd(explore(code, limits));
      return { check: 'replay', what: `${name} ${what}`, rejected: code.log.total > 0 };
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
