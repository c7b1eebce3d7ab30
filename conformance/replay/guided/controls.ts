/**
 * The negative controls of guided walks: the same walks, on a model in which a step that the code took
 * is corrupted or missing. If they accept that model, their verdict means nothing.
 */
import { type AnyBinding, type AnyRunningBinding, isRunning } from '../../binding/loadBinding.ts';
import { model as modelValue } from '../../engine/value/value.ts';
import type { NegativeControl } from '../negativeControls.ts';
import { fingerprintOf, type StepSource, type Visit } from './steppedModel.ts';
import { type Strategy, uniformStrategy } from './strategy.ts';
import { type Walker, WalkRun } from './walkRun.ts';

/** Nondeterministic code may need several attempts to take the step again. */
const attemptsMax = 200;

export async function negativeControls(
  { setting, witness }: WalkRun,
  binding: AnyBinding | AnyRunningBinding,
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
