/**
 * Runs the engine's search of a model's safety properties, and returns the result in TLC's format.
 * It does not check temporal properties, and stops at operators that need a host (hostedCheck.ts).
 */
import {
  formatState,
  isStackOverflow,
  shouldFallBackToTlc,
  textOf,
  UnsupportedError,
} from '../../tla/engine/entry/values.ts';
import {
  exploreYielding,
  profileStates,
  SearchLimitReached,
  type ActionCounts,
  type EngineSearchResult,
  type ReachedStates,
  type SearchCounts,
} from '../../tla/engine/entry/searches.ts';
import {
  loadProgram,
  type Limits,
  type ModelSource,
  type Program,
  type State,
} from '../../tla/engine/entry/programs.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import {
  resultWithoutTlc,
  zeroCounts,
  type StateProfile,
  type TlcCoverage,
  type TlcOutput,
  type TlcProgress,
  type TlcResult,
  type TlcTraceStep,
} from '../../tla/tlc/result.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import type { CheckContext, SearchOutcome } from './checkTypes.ts';

export type Counts = Pick<TlcOutput, keyof ReturnType<typeof zeroCounts> | 'coverage' | 'profile'>;

/** A search that reached a verdict on safety. */
export interface FinishedRun {
  readonly error?: undefined;
  readonly outcome: SearchOutcome;
  /** The counterexample's states. Empty if there is none. */
  readonly trace: readonly State[];
}

/** A search that could not start, met an expression that it cannot evaluate, or reached a limit. */
export interface StoppedRun {
  readonly error: Error;
  readonly counts: Counts;
}

export type EngineRun = FinishedRun | StoppedRun;

export interface LoadedSearch {
  /** The temporal properties, which the search ignores. */
  readonly temporal: readonly string[];
  /** Whether a pass has the requested graph, with its nodes numbered as TLC would. */
  readonly hasTlcGraph: boolean;
  run(limits: Limits): Promise<EngineRun>;
}

export class StateLimitReached extends Error {}

const noCounts: Counts = { ...zeroCounts(), coverage: [] };

/** The progress is reported this often at first, and less often in a long search. */
const progressIntervalMs = 1_000;
const progressIntervalFraction = 0.1;

/** Whether the error is due to the model or a limit, and not to a fault in the toolkit. */
export const isModelProblem = (error: unknown): error is Error =>
  shouldFallBackToTlc(error) ||
  isStackOverflow(error) ||
  [SpecError, ValueError, GraphError].some((each) => error instanceof each);

export const modelSource = ({ options, model, jar }: CheckContext): ModelSource => ({
  ...options.files,
  cfgText: model.cfgText,
  jar: { ...options.jar, jar: jar.path },
  ...(options.signal && { signal: options.signal }),
});

/**
 * Compiles the model. With `inTlcOrder`, the search finds states in TLC's order if it can, and so
 * reports the counterexample and the counts that TLC would. If the engine cannot run the model, the
 * search stops at once with the reason.
 */
export async function loadEngineSearch(
  context: CheckContext,
  inTlcOrder: boolean,
): Promise<LoadedSearch> {
  try {
    const { program, graph } = await compile(context, inTlcOrder);
    return {
      temporal: [...new Set(program.behaviour.temporal)],
      hasTlcGraph: graph !== undefined && inTlcOrder,
      run: (limits) => search({ program, graph }, context, limits),
    };
  } catch (error) {
    if (!isModelProblem(error)) throw error;
    if (inTlcOrder && error instanceof UnsupportedError) return loadEngineSearch(context, false);
    const stopped = { error, counts: noCounts };
    return { temporal: [], hasTlcGraph: false, run: () => Promise.resolve(stopped) };
  }
}

interface CompiledModel {
  readonly program: Program;
  /** Returns the graph and the model's metadata, after a complete search of `program`. */
  readonly graph?: (() => Omit<SearchOutcome, 'tlc'>) | undefined;
}

async function compile(context: CheckContext, inTlcOrder: boolean): Promise<CompiledModel> {
  const isSingleUse = context.options.statesMax !== undefined;
  const source = { ...modelSource(context), inTlcOrder, isSingleUse };
  const compiled =
    context.options.output === 'graph' && (await compileWithRecorder(source, context));
  return compiled || { program: await loadProgram(source) };
}

/** Returns undefined for a graph that only TLC builds, such as one that merges states. */
async function compileWithRecorder(
  source: ModelSource,
  context: CheckContext,
): Promise<CompiledModel | undefined> {
  const { crossesBound, finishGraph, prepareModel } = await import('../../tla/spec/graphOf.ts');
  const { findReplayObstacle } = await import('../../tla/spec/declarations.ts');
  const { disjunctActions, GraphRecorder } = await import('./engineGraph.ts');
  const options = (await import('./tlcSearch.ts')).tlcOptions(context);
  const { forReplay = false } = context.options;
  const { model } = await prepareModel(options, forReplay ? 'replay' : 'simulate');
  if (!model || findReplayObstacle(model.spec.declarations, model.cfg)) return undefined;
  const program = await loadProgram({ ...source, actions: await disjunctActions(model, options) });
  const hasLeaves = forReplay && crossesBound(model.cfg);
  const recorder = new GraphRecorder(program, model, hasLeaves);
  return {
    program: recorder.program,
    graph: () => finishGraph(model, recorder.finish(options.mayStandStill), hasLeaves),
  };
}

async function search(
  { program, graph }: CompiledModel,
  context: CheckContext,
  limits: Limits,
): Promise<EngineRun> {
  const { options, model, jar } = context;
  const startedAt = performance.now();
  const report = progressReporter(options.onProgress);
  const hasCoverage = options.coverage !== false && graph === undefined;
  const convert = (counts: SearchCounts): Counts => {
    const { distinct, generated, initial, initialGenerated, queue, depth, actions } = counts;
    const coverage = hasCoverage ? toCoverage(actions) : [];
    return { distinct, generated, initial, initialGenerated, queue, depth, coverage };
  };
  const { statesMax } = options;
  const visit = (states: ReachedStates, isComplete: boolean): void =>
    context.onVisited?.({ states, isComplete, ...(statesMax !== undefined && { program }) });
  let profile: StateProfile | undefined;
  let latestCounts: (() => SearchCounts) | undefined;
  try {
    const result = await exploreYielding(program, {
      ...limits,
      checkDeadlock: model.cfg.checkDeadlock ?? true,
      workers: options.workers ?? 1,
      onStart: (states) => visit(states, false),
      onComplete: (states) => visit(states, true),
      onProgress: (distinct, _depth, counts) => {
        report((latestCounts = counts));
        if (distinct >= (statesMax ?? Infinity))
          throw new StateLimitReached(`The search stopped at its limit of ${statesMax} states.`);
      },
      onStop: (states) => (profile = profileStates(program.variables, states)),
      // A search with `onStep` expands every state on this thread, as the recorder requires.
      ...(graph && { onStep: () => undefined }),
    });
    const { distinct, depth, trace, workers } = result;
    const tlc = resultWithoutTlc(jar, {
      ...toFinding(program, result),
      ...convert(result),
      depth: trace.length || depth,
      seconds: (performance.now() - startedAt) / 1_000,
      workers: workers.count,
      warnings: workers.note === undefined ? [] : [workers.note],
    });
    const outcome =
      tlc.verdict === 'ok'
        ? {
            ...(distinct > 0 && graph?.()),
            ...(!graph && { actionCounts: toCoverage(result.actions) }),
            tlc,
          }
        : { tlc: { ...tlc, trace: await nameSteps(trace, program, modelSource(context)) } };
    return { outcome: { ...outcome, decidedBy: 'engine' }, trace };
  } catch (error) {
    const isStopped = limits.signal.aborted || error instanceof StateLimitReached;
    if (!isStopped && !isModelProblem(error)) throw error;
    const counts = error instanceof SearchLimitReached ? error.counts : latestCounts?.();
    return {
      error: error as Error,
      counts: counts ? { ...convert(counts), ...(profile && { profile }) } : noCounts,
    };
  }
}

const byLocation = ({ span: a }: ActionCounts, { span: b }: ActionCounts): number =>
  Number(a.module > b.module) - Number(a.module < b.module) ||
  a.line - b.line ||
  a.column - b.column;

/** Like TLC, lists the actions of a module in the order of their definitions. */
export const toCoverage = (actions: readonly ActionCounts[]): TlcCoverage[] =>
  actions
    .toSorted(byLocation)
    .map(({ name, span: { module, line, column }, distinct, generated }) => ({
      action: name,
      module,
      location: { file: `${module}.tla`, line, column },
      distinct,
      generated,
    }));

export function progressReporter(
  onProgress: ((progress: TlcProgress) => void) | undefined,
  phase: TlcProgress['phase'] = 'search',
): (getCounts: () => Omit<TlcProgress, 'phase'>) => void {
  const startedAt = performance.now();
  let nextReportAt = startedAt + progressIntervalMs;
  return (getCounts) => {
    const now = performance.now();
    if (now < nextReportAt) return;
    nextReportAt = now + Math.max(progressIntervalMs, (now - startedAt) * progressIntervalFraction);
    const { distinct, generated, depth, queue } = getCounts();
    onProgress?.({ checker: 'engine', phase, distinct, generated, depth, queue });
  };
}

export type Finding = Pick<TlcResult, 'verdict' | 'kind' | 'property' | 'message' | 'trace'>;

/** Converts a search's verdict to TLC's format. The steps are named if `program` has a step check. */
export function toFinding(
  program: Program,
  { verdict, property = '', trace: states }: EngineSearchResult,
): Finding {
  if (verdict === 'ok') return { verdict };
  const violation = { verdict: 'violation', trace: toSteps(states, program) } as const;
  if (verdict === 'deadlock')
    return { ...violation, kind: 'deadlock', message: 'Deadlock reached.' };
  const isInvariant = program.invariants.some(({ name }) => name === property);
  const [kind, label] =
    states.length === 0
      ? (['assume', 'Assumption'] as const)
      : isInvariant
        ? (['invariant', 'Invariant'] as const)
        : (['action-property', 'Action property'] as const);
  return { ...violation, kind, property, message: `${label} ${property} is violated.` };
}

function toSteps(states: readonly State[], program: Program): TlcTraceStep[] {
  return states.map((values, i) => {
    const state = formatState(program.variables, values);
    const step = i === 0 ? undefined : program.judge(states[i - 1]!, values);
    return step ? { action: step.action, args: step.args.map(textOf), state } : { state };
  });
}

/** The step check is compiled only now, so that a search that passes does not pay for it. */
async function nameSteps(
  states: readonly State[],
  program: Program,
  source: ModelSource,
): Promise<TlcTraceStep[]> {
  if (states.length < 2) return toSteps(states, program);
  try {
    return toSteps(states, await loadProgram({ ...source, withStepCheck: true }));
  } catch (error) {
    if (!isModelProblem(error)) throw error;
    return toSteps(states, program);
  }
}
