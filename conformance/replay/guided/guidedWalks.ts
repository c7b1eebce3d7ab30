/** One run of guided walks, from a model and a binding to an answer: walk, then shrink a failure or run the negative controls. */
import { performance } from 'node:perf_hooks';
import { type AnyBinding, type AnyRunningBinding, isRunning } from '../../binding/loadBinding.ts';
import { LimitReached, NoValue, Refused } from '../../engine/refused.ts';
import type { GuidedCoverage } from '../../report/schemas/guidedCoverage.ts';
import { UsageError } from '../../sources/usageError.ts';
import { ValueTable } from '../../value/table.ts';
import type { ReplayOptions } from '../pure/subject.ts';
import { Random } from '../../runtime/random.ts';
import { constantsOf } from '../replayModel.ts';
import { emptyFailure } from '../running/replayRunning.ts';
import type { ShardResult, ShardFailure } from '../shards/shard.ts';
import { negativeControls } from './controls.ts';
import type { GuidedModel } from './guidedModel.ts';
import { NoveltyStrategy } from './novelty.ts';
import { PureWalker } from './pureWalker.ts';
import { RunningWalker } from './runningWalker.ts';
import { shrinkMismatch, shrinkViolation } from './shrinkWalk.ts';
import { loadSteppedModel, type SteppedModel, type Visit } from './steppedModel.ts';
import type { WalkLimits } from './walkLimits.ts';
import { type Finding, type Walker, WalkRun } from './walkRun.ts';

type CodeBinding = AnyBinding | AnyRunningBinding;

export interface GuidedOptions extends WalkLimits {
  readonly seed: number;
  /** Runs with the same seed and different streams take different walks. */
  readonly stream: number;
  /** Whether running code is asked for the actions that the model disables. */
  readonly offers: boolean;
  readonly signal: AbortSignal;
  readonly onProgress?: (steps: number) => void;
}

export type GuidedAnswer = ShardResult & { readonly guided: GuidedCoverage };

export async function guidedWalks(
  given: GuidedModel,
  binding: CodeBinding,
  o: GuidedOptions,
): Promise<GuidedAnswer> {
  try {
    return await walkModel(await loadSteppedModel(given), given, binding, o);
  } catch (error) {
    throw explained(error);
  }
}

function explained(error: unknown): unknown {
  if (error instanceof Refused) {
    const next = 'Use --mode simulation, in which TLC generates the behaviours.';
    return new UsageError('engine', `guided walks are not possible: ${error.message}`, next, error);
  }
  if (error instanceof NoValue) {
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

/** The initial states of a model whose assumptions hold. */
export function startsOf(model: SteppedModel): Visit[] {
  const assumption = model.falseAssumption();
  if (assumption === undefined) return model.initialStates();
  const what = `the cfg violates the ASSUME at ${assumption.module}.tla:${assumption.line}`;
  throw new UsageError('model-fails', what, 'Correct the constants in the cfg.');
}

export function replayOptionsOf({ facts }: GuidedModel): ReplayOptions {
  const { parameterNames, boundedLeaves } = facts;
  return {
    constants: constantsOf({ values: new ValueTable() }, facts),
    parameterNames,
    boundedLeaves,
  };
}

async function walkModel(
  model: SteppedModel,
  given: GuidedModel,
  binding: CodeBinding,
  o: GuidedOptions,
): Promise<GuidedAnswer> {
  const begun = performance.now();
  const { offers, signal, onProgress } = o;
  const options = { ...replayOptionsOf(given), seed: o.seed };
  const starts = startsOf(model);
  const random = new Random(o.seed, o.stream);
  const strategy = new NoveltyStrategy(model, random, { starts, isRunning: isRunning(binding) });
  const walkerFor = (on: WalkRun): Walker =>
    isRunning(binding)
      ? new RunningWalker(on, binding, { ...options, offers, signal })
      : new PureWalker(on, binding, options);
  const run = new WalkRun({
    model,
    starts,
    strategy,
    random,
    limits: o,
    signal,
    ...(onProgress && { onProgress }),
  });
  const finding = starts.length === 0 ? undefined : await run.run(walkerFor(run));
  const shrunk = (found: Finding): Promise<ShardFailure> => {
    const setting = { model, starts, binding, options, signal };
    return 'failure' in found ? shrinkMismatch(setting, found) : shrinkViolation(setting, found);
  };
  const failures = finding === undefined ? [] : [await shrunk(finding)];
  if (finding === undefined && run.steps === 0 && !signal.aborted)
    failures.push({ failure: emptyFailure('no walk took a step') });
  const failed = failures.length > 0;
  const knownBad =
    failed || signal.aborted ? [] : await negativeControls(run, binding, { offers, walkerFor });
  const isStopped = !failed && signal.aborted;
  const endedBy = failed
    ? 'failure'
    : isStopped
      ? 'interruption'
      : run.steps >= o.steps
        ? 'steps'
        : 'time';
  return {
    verdict: failed ? 'violation' : isStopped ? 'unknown' : 'ok',
    ...(isStopped && { reason: 'the walks were stopped before their budget was spent' }),
    paths: run.walks,
    steps: run.steps,
    diverged: 0,
    failures,
    failureCount: failures.length,
    knownBad: isStopped ? [] : knownBad,
    seconds: (performance.now() - begun) / 1000,
    guided: { ...run.coverage.report(binding.ignored), endedBy },
  };
}
