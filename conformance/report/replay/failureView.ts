/**
 * Presents a replay failure as a behaviour for the report: the path to the state where code and
 * model diverge, and the diverging step with the result on each side.
 */
import type { BehaviourView, StepView } from '../views/reportPage.ts';
import type { ReplayReport } from '../../results/schemas/replayReport.ts';
import { toStepViews } from '../views/stepView.ts';
import type { GivenStep } from '../../tla/value/stepText.ts';
import { extraInitialState, type Failure } from '../../results/replay/failure.ts';

/** A failure as replay returns it, or as it appears in the JSON report. */
type FailedReplay = Failure | Omit<ReplayReport['failures'][number], 'repeat'>;

export function failureView(
  failure: FailedReplay,
  { title, repeat: repeatCommand }: { readonly title: string; readonly repeat: string },
): BehaviourView {
  const { initial, path = [], state = initial, after, action, args = [], differences } = failure;
  const precedingSteps = [
    ...(initial === undefined ? [] : [{ state: initial }]),
    ...path.map((step) => ({ action: step.action, args: step.args, state: step.state ?? {} })),
  ];
  const hasFailingStep = action !== undefined || differences.length > 0;
  const { overlap, schedule } = failure;
  const call = overlap?.orders
    ? { action: overlap.calls.map(({ label }) => label).join(' || ') }
    : { ...(action && { action }), args };
  const last = { ...call, state: { ...state, ...after } };
  const steps = toStepViews(hasFailingStep ? [...precedingSteps, last] : precedingSteps);
  const modelSteps = modelPath(precedingSteps, call, failure);
  return {
    title,
    reason: failure.text,
    steps: withDivergence(steps, failure),
    modelSteps,
    ...(schedule && { schedule }),
    repeat: repeatCommand,
  };
}

/**
 * Returns the path that the interactive explorer opens. It ends in the state that only one of code
 * and model reaches, because the explorer then asks the other to reach that state.
 */
function modelPath(
  precedingSteps: readonly GivenStep[],
  call: GivenStep,
  failure: FailedReplay,
): GivenStep[] {
  const { summary: problem, state, after, differences, kind } = failure;
  if (problem === extraInitialState) return [{ state: after, problem }];
  const expected = Object.fromEntries(differences.map(({ variable, model }) => [variable, model]));
  const path = precedingSteps.length > 0 ? precedingSteps : [{ state: state ?? expected }];
  if (call.action === undefined) return path.with(-1, { ...path.at(-1), problem });
  const isForbidden = kind === 'forbidden';
  return [...path, { ...call, state: isForbidden ? after : { ...after, ...expected }, problem }];
}

/**
 * Annotates the last step with the differences between the code's result and the model's, in its
 * field `apart`.
 */
function withDivergence(steps: readonly StepView[], failure: FailedReplay): StepView[] {
  const { differences, comparedWith = 'its state' } = failure;
  const parts = differences.map((each) => each.parts).flat();
  const last = steps.at(-1);
  if (last === undefined || parts.length === 0) return [...steps];
  return steps.with(-1, { ...last, apart: { model: comparedWith, parts } });
}
