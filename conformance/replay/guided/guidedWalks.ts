/** One run of guided walks, from a model and a binding to an answer: walk, then shrink a failure or run the negative controls. */
import { isRunning } from '../../binding/loadBinding.ts';
import { model as modelValue } from '../../engine/value/value.ts';
import { LimitReached, EvaluationError, UnsupportedError } from '../../engine/refused.ts';
import { UsageError } from '../../sources/usageError.ts';
import { ValueTable } from '../../value/table.ts';
import type { ReplayOptions } from '../pure/subject.ts';
import { Random } from '../../runtime/random.ts';
import { type CodeBinding, modelOptions } from '../driver.ts';
import { emptyFailure } from '../failureText.ts';
import type { ShardResult, ShardFailure } from '../shards/shard.ts';
import type { NegativeControl } from '../negativeControls.ts';
import { type Strategy, uniformStrategy } from './strategy.ts';
import type { GuidedModel } from './guidedModel.ts';
import { NoveltyStrategy } from './novelty.ts';
import { PureWalker } from './pureWalker.ts';
import { RunningWalker } from './runningWalker.ts';
import { shrinkMismatch, shrinkViolation } from './shrinkWalk.ts';
import { fingerprintOf, loadSteppedModel } from './steppedModel.ts';
import type { SteppedModel, StepSource, Visit } from './steppedModel.ts';
import type { WalkLimits } from './walkLimits.ts';
import { type Finding, type Walker, WalkRun } from './walkRun.ts';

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
    failures,
    knownBad: isStopped ? [] : knownBad,
    guided: { ...run.coverage.report(binding.ignored), endedBy },
  };
}

/** Nondeterministic code may need several attempts to take the step again. */
const attemptsMax = 200;

/** Repeats walks on a model in which a step that the code took is corrupted or missing. */
async function negativeControls(
  { setting, witness }: WalkRun,
  binding: CodeBinding,
  o: { readonly offers: boolean; readonly walkerFor: (run: WalkRun) => Walker },
): Promise<NegativeControl[]> {
  if (witness === undefined) return [];
  const { model, random } = setting;
  const { action } = model.labels[witness.label]!;
  const rejects = async (
    what: string,
    change: (step: Visit) => Visit[],
  ): Promise<NegativeControl> => {
    const source: StepSource = (from) => {
      const successors = model.successors(from);
      const steps = successors.steps.flatMap((step) =>
        step.label === witness.label ? change(step) : [step],
      );
      return { ...successors, steps };
    };
    const strategy: Strategy = {
      resume: () => undefined,
      next: (at, successors, options) =>
        options.find(({ label }) => label === witness.label) ??
        uniformStrategy(random).next(at, successors, options),
    };
    const limits = { steps: Infinity, budgetMs: Infinity, depth: witness.depth + 10 };
    const { starts, signal } = setting;
    const walker = o.walkerFor(
      new WalkRun({ model, starts, random, signal, strategy, limits, source }),
    );
    let rejected = false;
    for (let attempt = 0; attempt < attemptsMax && !rejected && !signal.aborted; attempt++)
      rejected = 'failure' in ((await walker.walk(witness.parent)) ?? {});
    return { check: 'replay', what: `guided walks of ${binding.name} ${what}`, rejected };
  };
  const visible = model.variables.findIndex((name) => binding.hidden?.includes(name) !== true);
  const corrupted = (step: Visit): Visit[] => {
    const state = step.state.with(visible, modelValue('bisimCorrupted'));
    return [{ ...step, state, fingerprint: fingerprintOf(state), isInside: true }];
  };
  const cases = [await rejects(`with a corrupted result of ${action}`, corrupted)];
  // A call with several outcomes is not asked for one of them while another is enabled.
  const { actions } = binding;
  const isOwnCall = Object.values(actions).filter((each) => each === actions[action]).length === 1;
  if (!isRunning(binding) || (o.offers && isOwnCall))
    cases.push(await rejects(`without a step of ${action}`, () => []));
  return cases;
}
