// One run of guided walks. After the walks, it shrinks the failure if there is one, and otherwise
// runs the negative controls. Shrinking drops some steps and re-evaluates the remaining ones in the
// model, so every shrunk path is a behaviour of the model, and has failed when run on its own.

import { isRunning } from '../../binding/loadBinding.ts';
import { EvaluationError, LimitReached, UnsupportedError } from '../../engine/refused.ts';
import { hashOf } from '../../engine/value/value.ts';
import { Random } from '../../runtime/random.ts';
import { UsageError } from '../../sources/usageError.ts';
import { edgesOf } from '../compare.ts';
import { caseRunner, savedCase } from '../failingCase.ts';
import type { FailingCase, Failure } from '../failure.ts';
import { FailureLocator } from '../failureLocator.ts';
import { emptyFailure, withText } from '../failureText.ts';
import { runGuidedControls } from '../negativeControls.ts';
import { RowReader } from '../rows.ts';
import type { ShardFailure, ShardResult } from '../shards/shard.ts';
import { notReproduced, Shrinker } from '../shrink.ts';
import type { ReplayContext } from '../strategies.ts';
import { GrowingGraph } from './growingGraph.ts';
import { NoveltyStrategy } from './novelty.ts';
import {
  isSameState,
  loadSteppedModel,
  looksAlike,
  pathOf,
  type SteppedModel,
  type Visit,
} from './steppedModel.ts';
import {
  Walker,
  type Finding,
  type Mismatch,
  type ModelViolation,
  type WalkSetting,
} from './walker.ts';

type Path = readonly Visit[];

/** Runs a path. If it reproduces the original failure, returns the prefix up to that failure. */
type Fails = (path: Path) => Promise<Path | undefined> | Path | undefined;

const likeness = (a: Visit, b: Visit): number =>
  a.state.filter((value, i) => hashOf(value) === hashOf(b.state[i]!)).length;

/**
 * Extends `prefix` with the enabled step most similar to each of `steps`, skipping disabled ones.
 */
function continued(model: SteppedModel, prefix: Path, steps: Path): Path {
  const path = [...prefix];
  for (const like of steps) {
    const from = path.at(-1)!;
    if (!from.isInside) break;
    const options = model.successors(from, like.label).steps;
    const score = (each: Visit): number =>
      likeness(each, like) + (each.branch === like.branch ? like.state.length : 0);
    if (options.length > 0) path.push(options.reduce((a, b) => (score(b) > score(a) ? b : a)));
  }
  return path;
}

async function shortest(o: WalkSetting, found: Path, fails: Fails): Promise<Path> {
  const shrinker = new Shrinker(found, { runsMax: 2_000, signal: o.options.signal }, fails);
  await shrinker.dropSteps(
    (path) => path.length - 1,
    (path, from, count) =>
      continued(o.model, path.slice(0, from + 1), path.slice(from + 1 + count)),
  );
  return shrinker.best;
}

interface PathGraph {
  readonly graph: GrowingGraph;
  readonly failing: FailingCase;
}

/**
 * Builds a graph in which the path can be replayed. Running code may take a different step from the
 * requested one, and with hidden variables it may be in any state that has the same view. `isWide`
 * adds all these alternatives to the graph.
 */
function graphOf(o: WalkSetting, path: Path, isWide: boolean): PathGraph {
  const { model, binding } = o;
  const [first, ...steps] = path as [Visit, ...Visit[]];
  /** `wanted`, followed by the other distinct states that the code might be in. */
  const possible = (wanted: Visit, all: Path): Path =>
    (isWide ? all.filter((each) => looksAlike(model, binding, each, wanted)) : []).reduce<Path>(
      (kept, each) => (kept.some((other) => isSameState(other, each)) ? kept : [...kept, each]),
      [wanted],
    );
  // The report lists the actions that are enabled at the failure, which is either just before or
  // just after the last step.
  const stepsFrom = (visit: Visit, i: number): Path =>
    isWide || i >= steps.length - 1 ? model.successors(visit).steps : [steps[i]!];
  const graph = new GrowingGraph(model, possible(first, o.starts));
  let nodes = graph.starts.map((start, number) => graph.begin(number, stepsFrom(start, 0)));
  const start = nodes[0]!;
  const edges = steps.map((step, i) => {
    const alike = edgesOf({ graph }, nodes, step.label);
    const targets = possible(
      step,
      alike.map((edge) => graph.stepOf(edge)),
    );
    const entering = targets.map((target) =>
      alike.filter((edge) => isSameState(graph.stepOf(edge), target)),
    );
    nodes = entering.map((same, n) => graph.enter(same, stepsFrom(targets[n]!, i + 1)));
    return entering[0]![0]!;
  });
  return { graph, failing: { start, edges } };
}

async function shrinkMismatch(o: WalkSetting, found: Mismatch): Promise<ShardFailure> {
  const { failure: original, path, probe } = found;
  const { binding, options } = o;
  const isStopped = (): boolean => options.signal?.aborted === true;
  if (path === undefined || isStopped()) return { failure: original };
  let last: (PathGraph & { readonly failure: Failure }) | undefined;
  const fails: Fails = async (candidate) => {
    const end = candidate.at(-1)!;
    if (probe !== undefined && (!end.isInside || o.model.successors(end).isBound)) return undefined;
    const made = graphOf(o, candidate, isRunning(binding));
    const failing = { ...made.failing, ...(probe !== undefined && { probe }) };
    const failure = await caseRunner({ graph: made.graph, binding, options })(failing);
    if (failure?.kind !== original.kind || failure.action !== original.action) return undefined;
    const { step = Infinity } = failure;
    if (probe !== undefined && step < candidate.length) return undefined;
    if (step < failing.edges.length) return fails(candidate.slice(0, step + 1));
    last = { graph: made.graph, failing, failure };
    return candidate;
  };
  const confirmed = await fails(path);
  if (confirmed === undefined) return { failure: isStopped() ? original : notReproduced(original) };
  await shortest(o, confirmed, fails);
  return savedCase({ graph: last!.graph, binding, options }, last!, path.length - 1);
}

/**
 * Shrinks a violation of the model itself. No code is involved, so hidden variables are shown too.
 */
async function shrinkViolation(o: WalkSetting, found: ModelViolation): Promise<ShardFailure> {
  const { model } = o;
  const { property, visit } = found;
  const fails: Fails = (path) => {
    const end = path.at(-1)!;
    if (property === undefined)
      return end.isInside && model.successors(end).isDeadlock ? path : undefined;
    const at = path.findIndex((each) => model.violation(each) !== undefined);
    return at >= 0 && model.violation(path[at]!) === property ? path.slice(0, at + 1) : undefined;
  };
  const [first, ...steps] = await shortest(o, pathOf(visit), fails);
  const graph = new GrowingGraph(model, [first!]);
  const edges = graph.addPath(0, steps).map((edge) => ({ edge }));
  const node = edges.length === 0 ? 0 : graph.edgeTarget[edges.at(-1)!.edge]!;
  const { columns } = new RowReader(graph.values, graph.variables);
  const where = new FailureLocator(graph, o.options.parameterNames, columns);
  const { enabled: _, failing: __, ...place } = where.of(node, edges);
  const summary =
    property === undefined
      ? 'the model deadlocks; add CHECK_DEADLOCK FALSE to the cfg if it is meant to stop there'
      : `the model violates ${property}`;
  const report = { kind: 'model' as const, summary, differences: [], ...place };
  return {
    failure: withText(report),
    steps: steps.length,
    foundSteps: visit.depth,
  };
}

/** Runs one shard's walks. Each shard has its own random stream and an equal part of the steps. */
export async function guidedWalks(context: ReplayContext): Promise<ShardResult> {
  try {
    return await walkModel(await loadSteppedModel(context.guided!), context);
  } catch (error) {
    throw explained(error);
  }
}

function explained(error: unknown): unknown {
  if (error instanceof UnsupportedError) {
    const next = 'Use --mode simulate, in which TLC generates the behaviours.';
    return new UsageError('engine', `guided walks are not possible: ${error.message}`, next, error);
  }
  if (error instanceof EvaluationError) {
    const what = `the spec cannot be evaluated: ${error.message}`;
    return new UsageError('model-fails', what, 'Correct the spec.', error);
  }
  if (!(error instanceof LimitReached)) return error;
  const what = `one state of the model is too costly to evaluate: ${error.message}`;
  return new UsageError(
    'engine-limit',
    what,
    'Use smaller constants, or raise the memory limit.',
    error,
  );
}

/** Returns the initial states. Throws a `UsageError` if the cfg violates an ASSUME. */
export function startsOf(model: SteppedModel): Visit[] {
  const assumption = model.falseAssumption();
  if (assumption === undefined) return model.initialStates();
  const what = `the cfg violates the ASSUME at ${assumption.module}.tla:${assumption.line}`;
  throw new UsageError('model-fails', what, 'Correct the constants in the cfg.');
}

async function walkModel(model: SteppedModel, context: ReplayContext): Promise<ShardResult> {
  const { binding, options, settings, shard, onProgress } = context;
  const { signal = new AbortController().signal } = options;
  const { seed, depth, budgetMs = Infinity } = settings;
  const limits = { steps: Math.ceil(settings.steps / shard.count), budgetMs, depth };
  const starts = startsOf(model);
  const random = new Random(seed, shard.index);
  const strategy = new NoveltyStrategy(model, random, { starts, isRunning: isRunning(binding) });
  const setting = { model, starts, binding, options, strategy, random, limits, onProgress };
  const run = new Walker(setting);
  const finding = starts.length === 0 ? undefined : await run.run();
  const shrunk = (found: Finding): Promise<ShardFailure> =>
    'failure' in found ? shrinkMismatch(setting, found) : shrinkViolation(setting, found);
  const failures = finding === undefined ? [] : [await shrunk(finding)];
  if (finding === undefined && run.steps === 0 && !signal.aborted)
    failures.push({ failure: emptyFailure('no walk took a step') });
  const failed = failures.length > 0;
  const knownBad = failed || signal.aborted ? [] : await runGuidedControls(run);
  const isStopped = !failed && signal.aborted;
  const endedBy = failed
    ? 'failure'
    : isStopped
      ? 'interruption'
      : run.steps >= limits.steps
        ? 'steps'
        : 'time';
  return {
    verdict: failed ? 'violation' : isStopped ? 'unknown' : 'ok',
    ...(isStopped && { reason: 'the walks were stopped before their budget was spent' }),
    paths: run.walks,
    steps: run.steps,
    failures,
    knownBad: isStopped ? [] : knownBad,
    guided: { ...run.coverage.report(binding.ignored), endedBy },
  };
}
