/** One run of guided walks, from a model and a binding to an answer: walk, then shrink a failure or run the negative controls. */
import { isRunning } from '../../binding/loadBinding.ts';
import { LimitReached, EvaluationError, UnsupportedError } from '../../engine/refused.ts';
import { UsageError } from '../../sources/usageError.ts';
import { ValueTable } from '../../value/table.ts';
import type { ReplayOptions } from '../pure/subject.ts';
import { Random } from '../../runtime/random.ts';
import { type CodeBinding, modelOptions } from '../driver.ts';
import { emptyFailure } from '../failureText.ts';
import type { ShardResult, ShardFailure } from '../shards/shard.ts';
import { runGuidedControls } from '../negativeControls.ts';
import type { GuidedModel } from './guidedModel.ts';
import { NoveltyStrategy } from './novelty.ts';
import { shrinkMismatch, shrinkViolation } from './shrinkWalk.ts';
import { loadSteppedModel, type SteppedModel, type Visit } from './steppedModel.ts';
import type { WalkLimits } from './walkLimits.ts';
import { type Finding, Walker } from './walker.ts';

interface GuidedOptions extends WalkLimits {
  readonly seed: number;
  /** Runs with the same seed and different streams take different walks. */
  readonly stream: number;
  /** Whether running code is asked for the actions that the model disables. */
  readonly offers: boolean;
  readonly signal: AbortSignal;
  readonly onProgress?: (steps: number) => void;
}

export async function guidedWalks(
  given: GuidedModel,
  binding: CodeBinding,
  o: GuidedOptions,
): Promise<ShardResult> {
  try {
    return await walkModel(await loadSteppedModel(given), given, binding, o);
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

export const replayOptionsOf = ({ facts }: GuidedModel): ReplayOptions =>
  modelOptions({ values: new ValueTable() }, facts);

async function walkModel(
  model: SteppedModel,
  given: GuidedModel,
  binding: CodeBinding,
  o: GuidedOptions,
): Promise<ShardResult> {
  const { offers, signal, onProgress } = o;
  const options = { ...replayOptionsOf(given), seed: o.seed, offers, signal };
  const starts = startsOf(model);
  const random = new Random(o.seed, o.stream);
  const strategy = new NoveltyStrategy(model, random, { starts, isRunning: isRunning(binding) });
  const setting = { model, starts, binding, options, strategy, random, limits: o, onProgress };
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
      : run.steps >= o.steps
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
