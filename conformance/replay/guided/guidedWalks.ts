/** One run of guided walks, from a model and a binding to an answer: walk, then shrink a failure or run the negative controls. */
import { isRunning } from '../../binding/loadBinding.ts';
import { LimitReached, EvaluationError, UnsupportedError } from '../../engine/refused.ts';
import { UsageError } from '../../sources/usageError.ts';
import { Random } from '../../runtime/random.ts';
import { emptyFailure } from '../failureText.ts';
import type { ShardResult, ShardFailure } from '../shards/shard.ts';
import { runGuidedControls } from '../negativeControls.ts';
import type { ReplayContext } from '../strategies.ts';
import { NoveltyStrategy } from './novelty.ts';
import { shrinkMismatch, shrinkViolation } from './shrinkWalk.ts';
import { loadSteppedModel, type SteppedModel, type Visit } from './steppedModel.ts';
import { type Finding, Walker } from './walker.ts';

/** Each shard takes walks of its own, and its part of the steps. */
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

/** The initial states of a model whose assumptions hold. */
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
