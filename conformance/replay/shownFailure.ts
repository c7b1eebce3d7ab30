/**
 * A failing replay as a behaviour for the report: the way to the state where code and model part, and
 * the step at which they do, with what each of them has after it.
 */
import type { ModelStep, ShownBehaviour, ShownStep } from '../report/reportPage.ts';
import { shownSteps, type PlainStep } from '../report/shownSteps.ts';
import { overlapLabel } from './overlap/overlapReport.ts';
import { extraInitialState } from './failure.ts';

type State = Readonly<Record<string, string>>;
type Arguments = readonly { readonly name: string; readonly value: string }[];

/** A failure as replay has it, or as its report in JSON. */
interface FailedReplay {
  readonly kind: string;
  readonly summary: string;
  readonly text: string;
  readonly action?: string | undefined;
  readonly args?: Arguments | undefined;
  readonly initial?: State | undefined;
  readonly path?:
    | readonly {
        readonly action: string;
        readonly args: Arguments;
        readonly state?: State | undefined;
      }[]
    | undefined;
  readonly state?: State | undefined;
  readonly after?: State | undefined;
  readonly differences: readonly {
    readonly variable: string;
    readonly code: string;
    readonly model: string;
    readonly parts: readonly {
      readonly at: string;
      readonly code?: string | undefined;
      readonly model?: string | undefined;
    }[];
  }[];
  readonly comparedWith?: string | undefined;
  readonly overlap?:
    | {
        readonly calls: readonly { readonly label: string }[];
        readonly orders?: readonly string[] | undefined;
      }
    | undefined;
}

export function shownFailure(
  failure: FailedReplay,
  { title, repeat }: { readonly title: string; readonly repeat: string },
): ShownBehaviour {
  const { initial, path = [], state = initial, after, action, args = [], differences } = failure;
  const before: PlainStep[] = [
    ...(initial === undefined ? [] : [{ state: initial }]),
    ...path.map((step) => ({ action: step.action, args: step.args, state: step.state ?? {} })),
  ];
  const isPlaced = action !== undefined || differences.length > 0;
  const { overlap } = failure;
  const call = overlap?.orders
    ? { action: overlapLabel(overlap.calls) }
    : { ...(action && { action }), args };
  const last = { ...call, state: { ...state, ...after } };
  const steps = shownSteps(isPlaced ? [...before, last] : before);
  const modelSteps = modelPath(before, call, failure);
  return { title, reason: failure.text, steps: parted(steps, failure), modelSteps, repeat };
}

/** Ends in the state that only one side reaches, since the explorer asks the other side for it. */
function modelPath(
  before: readonly ModelStep[],
  call: ModelStep,
  failure: FailedReplay,
): ModelStep[] {
  const { summary: problem, state, after, differences, kind } = failure;
  if (problem === extraInitialState) return [{ state: after, problem }];
  const expected = Object.fromEntries(differences.map(({ variable, model }) => [variable, model]));
  const path = before.length > 0 ? before : [{ state: state ?? expected }];
  if (call.action === undefined) return path.with(-1, { ...path.at(-1), problem });
  const isForbidden = kind === 'forbidden';
  return [...path, { ...call, state: isForbidden ? after : { ...after, ...expected }, problem }];
}

/** The last step says what the model has in place of what the code did. */
function parted(steps: readonly ShownStep[], failure: FailedReplay): ShownStep[] {
  const { differences, comparedWith = 'its state' } = failure;
  const parts = differences.flatMap((each) => each.parts);
  const last = steps.at(-1);
  if (last === undefined || parts.length === 0) return [...steps];
  const apart = {
    model: comparedWith,
    parts: parts.map(({ at, code, model }) => ({
      at,
      ...(code !== undefined && { code }),
      ...(model !== undefined && { model }),
    })),
  };
  return [...steps.slice(0, -1), { ...last, apart }];
}
