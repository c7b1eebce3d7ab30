/**
 * The replay strategies that the package exports as individual functions. A pure binding consists
 * of functions from state to state, and a running binding drives stateful code. These functions
 * call the code in the caller's thread, which cannot be terminated, so a `ThreadGuard` enforces
 * their time limit.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { inGuardedRun } from '../../base/userCode/valueRun.ts';
import type { Binding } from '../../project/binding/binding.ts';
import type { RunningBinding } from '../../project/binding/runningBinding.ts';
import type { StateGraph } from '../../tla/graph/graph.ts';
import type { Path } from '../../tla/graph/tour.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import { withDeadline } from '../../base/limits/deadline.ts';
import { TimeLimitError, timerMsMax } from '../../base/userCode/watchdog.ts';
import { conclude, type Conclusion } from '../../base/verdict/conclude.ts';
import { gap, withSubject, type Claim } from '../../base/verdict/findings.ts';
import {
  driverFor,
  type CodeBinding,
  type Driver,
  type PathResult,
  type Probe,
} from '../../checks/replay/driver.ts';
import { bindingGaps } from '../../checks/replay/findings.ts';
import { BehaviourRunner as UnguardedRunner } from '../../checks/replay/pure/behaviours.ts';
import type { BehaviourOptions, BehaviourResult } from '../../checks/replay/pure/behaviours.ts';
import {
  replayEdges,
  runToEnd,
  type ReplayResult as EdgeResult,
  buildReplayResult,
} from '../../checks/replay/pure/replayGraph.ts';
import {
  type ReplayOptions as EdgeOptions,
  PureReplayContext,
} from '../../checks/replay/pure/pureReplayContext.ts';
import {
  ConcurrentRunner,
  type GraphRun,
  type RunnerOptions,
  runPaths,
} from '../../checks/replay/runner.ts';
import { timeoutReason, ThreadGuard } from '../../checks/replay/timeLimit.ts';
import { runWalks, type WalkOptions } from '../../checks/replay/walks.ts';
import type { ReplayFailure } from '../../results/replay/failure.ts';
import { failureText } from '../../report/replay/failureText.ts';
import { pathOf } from './startLibraryProcess.ts';

/** A mismatch between code and model, with a formatted report in `text`. */
export interface Failure extends ReplayFailure {
  readonly text: string;
}

/** Options for {@link replayGraph}. */
// oxlint-disable-next-line typescript/no-empty-object-type -- The API reference lists the fields of an interface.
export interface ReplayOptions extends EdgeOptions<Failure> {}

/** The verdict, coverage and failures of {@link replayGraph}. */
// oxlint-disable-next-line typescript/no-empty-object-type -- The API reference lists the fields of an interface.
export interface ReplayResult extends EdgeResult<Failure> {}

type WithText<Result> = Omit<Result, 'failure'> & { readonly failure?: Failure };

interface Callbacks extends Pick<ReplayOptions, 'onFailure'> {
  /** Called when a path has ended. */
  readonly onPath?: (path: number, result: WithText<PathResult>) => void;
}

type PathOptions<Options> = Omit<Options, keyof Callbacks> & Callbacks & TimeLimit;

function withText(failure: ReplayFailure): Failure {
  return { ...failure, text: failureText(failure) };
}

function resultWithText<Result extends PathResult>({ failure, ...rest }: Result): WithText<Result> {
  return { ...rest, ...(failure && { failure: withText(failure) }) };
}

function callbacksWithText({
  onFailure,
  onPath,
}: Callbacks): Required<Pick<RunnerOptions, keyof Callbacks>> {
  return {
    onFailure: (failure) => onFailure?.(withText(failure)),
    onPath: (path, result) => onPath?.(path, resultWithText(result)),
  };
}

type TimeLimit = Pick<ReplayOptions, 'timeoutMs'>;

/** What a run established about the binding and each action, and what it did not. */
export type ReplayFindings = Pick<Conclusion, 'claims' | 'gaps'>;

/** `evidence` counts the run's comparisons. The subject is the binding, since a graph has no name. */
function withFindings<Run extends ReplayResult | GraphRun>(
  run: Run,
  binding: CodeBinding,
  {
    evidence,
    scope,
    failure,
  }: Pick<Claim, 'evidence' | 'scope'> & { failure: ReplayFailure | undefined },
): Run & ReplayFindings {
  const common = { subject: binding.name, scope };
  const violation = run.verdict === 'violation' && { violation: failure?.summary ?? 'it failed' };
  const actionClaims = run.perAction
    .filter(({ ignored }) => ignored !== true)
    .map(({ action: name, replayed }): Claim => ({
      ...common,
      kind: 'action',
      name,
      evidence: replayed,
    }));
  const { verdict, claims, gaps } = conclude(
    withSubject(
      {
        claims: [
          { ...common, kind: 'binding', name: binding.name, evidence, ...violation },
          ...actionClaims,
        ],
        gaps:
          run.verdict === 'unknown'
            ? [gap('unfinished', run.reason ?? 'the run was stopped')]
            : bindingGaps(binding),
      },
      binding.name,
    ),
  );
  const isVacuous = run.verdict === 'ok' && verdict !== 'ok';
  return { ...run, ...(isVacuous && { verdict: 'unknown', reason: gaps[0]!.text }), claims, gaps };
}

/**
 * Checks a pure binding against a whole state graph: in each state, the code must be able to take
 * every transition of the model, and no others.
 */
export function replayGraph<S>(
  graph: StateGraph,
  binding: Binding<S>,
  options: ReplayOptions,
): ReplayResult & ReplayFindings {
  const result = replayGraphGuarded(graph, binding, { ...options, ...callbacksWithText(options) });
  const { replayed, pairs } = result;
  const failures = result.failures.map(withText);
  // Only a shard, or a model that may stand still, passes without an edge. Its states were compared.
  const evidence = replayed || pairs;
  return withFindings({ ...result, failures }, binding, {
    evidence,
    scope: 'exhaustive',
    failure: failures[0],
  });
}

function replayGraphGuarded<S>(
  graph: StateGraph,
  binding: Binding<S>,
  options: EdgeOptions,
): EdgeResult {
  const { timeoutMs = Infinity } = options;
  const stopReason = () => (context.elapsedMs > timeoutMs ? timeoutReason(timeoutMs) : undefined);
  const guard = new ThreadGuard(binding, timeoutMs);
  const context = new PureReplayContext(graph, guard.binding, options);
  try {
    return guard.runSync(() => runToEnd(replayEdges(context), stopReason));
  } catch (error) {
    if (!(error instanceof TimeLimitError)) throw error;
    return buildReplayResult(context, { pairs: 0, reason: error.message });
  }
}

/**
 * Replays traces of one model against a pure binding, reusing its setup between traces. A trace that
 * exceeds `timeoutMs` throws a `TimeLimitError`.
 */
export class BehaviourRunner<S> extends UnguardedRunner<S> {
  readonly #guard: ThreadGuard<Binding<S>>;

  /** Every trace must have the same variables and value table as `template`. */
  constructor(
    template: Pick<Trace, 'variables' | 'values'>,
    binding: Binding<S>,
    options: BehaviourOptions & TimeLimit,
  ) {
    const guard = new ThreadGuard(binding, options.timeoutMs);
    super(template, guard.binding, options);
    this.#guard = guard;
  }

  override run(trace: Trace, probe?: Probe): WithText<BehaviourResult> {
    return resultWithText(this.#guard.runSync(() => super.run(trace, probe)));
  }

  override runTour(graph: StateGraph, path: Path): WithText<BehaviourResult> {
    return resultWithText(this.#guard.runSync(() => super.runTour(graph, path)));
  }
}

/** Replays one trace against a pure binding. For many traces, {@link BehaviourRunner} is faster. */
export function runBehaviour<S>(
  trace: Trace,
  binding: Binding<S>,
  options: BehaviourOptions & TimeLimit,
): WithText<BehaviourResult> {
  return new BehaviourRunner(trace, binding, options).run(trace);
}

/**
 * Replays paths against a running binding. If `offers` is set, it also checks that the code refuses
 * the actions that the model disables.
 */
export function replayRunning<S>(
  graph: StateGraph,
  binding: RunningBinding<S>,
  options: PathOptions<RunnerOptions> & { readonly paths: Iterable<Path> },
): Promise<GraphRun<Failure> & ReplayFindings> {
  // A path without edges asks only for the comparison of its initial state.
  let emptyPaths = 0;
  return runGuarded(
    graph,
    binding,
    { ...options, ...callbacksWithText(options) },
    (driver, guarded) =>
      runPaths(driver, guarded, options.paths, (path) => {
        if (path.edges.length === 0) emptyPaths += 1;
        return driver.follow(path);
      }),
  ).then((run) => withPathFindings(run, binding, run.steps || emptyPaths));
}

/** Tests a running binding on seeded random walks that favour edges not yet covered. */
export function walkRunning<S>(
  graph: StateGraph,
  binding: RunningBinding<S>,
  options: PathOptions<WalkOptions>,
): Promise<GraphRun<Failure> & ReplayFindings> {
  return runGuarded(graph, binding, { ...options, ...callbacksWithText(options) }, runWalks).then(
    (run) => withPathFindings(run, binding),
  );
}

function withPathFindings(
  run: GraphRun,
  binding: CodeBinding,
  evidence = run.steps,
): GraphRun<Failure> & ReplayFindings {
  const failed = run.failed.map(({ number, failure }) => ({ number, failure: withText(failure) }));
  const failure = failed[0]?.failure;
  return withFindings({ ...run, failed }, binding, { evidence, scope: 'sampled', failure });
}

async function runGuarded<Options extends RunnerOptions & TimeLimit>(
  ...[graph, binding, options, strategy]: Parameters<typeof runWithinLimit<Options>>
): Promise<GraphRun> {
  if (pathOf(binding) !== undefined)
    throw new UsageError(
      'no-binding',
      'this function shares its graph and its results with the binding, and so needs its value',
      "For a path, call replayBinding with the mode 'tours' or 'walk'.",
    );
  return inGuardedRun(binding, () => runWithinLimit(graph, binding, options, strategy));
}

async function runWithinLimit<Options extends RunnerOptions & TimeLimit>(
  graph: StateGraph,
  binding: CodeBinding,
  options: Options,
  strategy: (driver: Driver, options: Options) => Promise<GraphRun>,
): Promise<GraphRun> {
  const { timeoutMs = Infinity, signal: callerSignal = new AbortController().signal } = options;
  if (timeoutMs > timerMsMax) return strategy(driverFor(graph, binding, options), options);
  const guard = new ThreadGuard(binding, timeoutMs);
  return withDeadline(callerSignal, timeoutMs, async (signal) => {
    const driver = driverFor(graph, guard.binding, { ...options, signal });
    // This runner runs nothing. It provides an empty result with the elapsed time if the strategy
    // has to be abandoned.
    const emptyRunner = new ConcurrentRunner(driver, options);
    const failed: GraphRun['failed'][number][] = [];
    const onPath: RunnerOptions['onPath'] = (number, result) => {
      if (result.failure && !signal.aborted) failed.push({ number, failure: result.failure });
      options.onPath?.(number, result);
    };
    try {
      const run = await guard.run(() => strategy(driver, { ...options, onPath }));
      const timedOut = run.reason !== undefined && signal.aborted && !callerSignal.aborted;
      return timedOut ? { ...run, reason: timeoutReason(timeoutMs) } : run;
    } catch (error) {
      if (!(error instanceof TimeLimitError)) throw error;
      const emptyRun = await emptyRunner.runToResult(() => Promise.resolve());
      const verdict = failed.length > 0 ? 'violation' : 'unknown';
      return { ...emptyRun, verdict, failed, reason: error.message };
    }
  });
}
