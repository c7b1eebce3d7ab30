// Determines which steps each action allows in one state, enumerating no more successors than
// needed.

import { addIfNew } from '../../../base/collections/addIfNew.ts';
import type { Span } from '../../../tla/spec/syntax.ts';
import type { ActionStatus, FalseGuard } from '../api.ts';
import type { Call, CandidateCall } from './codeUnderTest.ts';
import { Trail, type State, type Model, type ExplorerStep } from './model.ts';
import { type CompiledFormula } from '../../../tla/expression/unit.ts';
import { tryEvaluate } from '../../../tla/expression/limits.ts';
import type { Presenter } from './presenter.ts';
import { resultHash } from './stepKey.ts';

export interface ActionSurvey {
  readonly status: ActionStatus;
  /**
   * The action's calls, one for each list of arguments that was tried, whether it is enabled or
   * not.
   */
  readonly calls: readonly CandidateCall[];
  /** Whether a limit or an error may have truncated `calls`. */
  readonly isPartial: boolean;
}

/** The limit on both the argument lists and the successors that are examined for one action. */
const surveyedMax = 1_000;
const falseGuardsMax = 100;
/**
 * Longer lists of successors keep the engine's order, since sorting them would require enumerating
 * them all.
 */
const sortedMax = 200;

const collator = new Intl.Collator('en', { numeric: true });
const labelOf = (args: Call['args']): string => args.map(({ value }) => value).join(', ');

export function initialStatus(model: Model): ActionStatus {
  const { value, error } = tryEvaluate(() => !model.eachState(undefined, () => false));
  return { name: 'Init', span: model.data.init, isEnabled: value === true, falseGuards: [], error };
}

export function surveyAction(
  model: Model,
  presenter: Presenter,
  from: State,
  { name, span }: CompiledFormula,
): ActionSurvey {
  // The trail records the arguments that are tried, and which conjuncts hold for each.
  const trail = new Trail(surveyedMax);
  const enabledArguments = new Set<string>();
  let successorCount = 0;
  const { error } = tryEvaluate(() =>
    model.eachStep(from, { actions: [name], trail }, ({ args }) => {
      enabledArguments.add(labelOf(presenter.formatNamed(args)));
      return ++successorCount < surveyedMax;
    }),
  );
  const calls = new Map<string, CandidateCall>();
  const guards = new Map<string, FalseGuard>();
  const addFalseGuards = (conjuncts: readonly number[], args: Call['args']): void => {
    for (const each of conjuncts)
      guards.set(`${labelOf(args)} ${each}`, { span: model.data.conjuncts[each]!, args });
  };
  for (const attempt of trail.attempts) {
    const args = presenter.formatNamed(attempt.args);
    const isEnabled = enabledArguments.has(labelOf(args));
    calls.set(labelOf(args), { action: name, args, isEnabled });
    if (!isEnabled) addFalseGuards(attempt.falseConjuncts, args);
  }
  addFalseGuards(trail.enclosing.neverHeld, []);
  // A conjunct that could not be evaluated is not false.
  const falseGuards = (error === undefined ? [...guards] : [])
    .sort(([a], [b]) => collator.compare(a, b))
    .slice(0, falseGuardsMax)
    .map(([, guard]) => guard);
  return {
    status: { name, span, isEnabled: successorCount > 0, falseGuards, error },
    calls: [...calls.values()],
    isPartial:
      error !== undefined || Math.max(successorCount, trail.attempts.length) >= surveyedMax,
  };
}

/** The guards that disable the call in this state. None if it is enabled, or is no action of the spec. */
export function falseGuardsOf(model: Model, presenter: Presenter, from: State, call: Call): Span[] {
  const action = model.actions.find(({ name }) => name === call.action);
  if (action === undefined) return [];
  const { status, calls } = surveyAction(model, presenter, from, action);
  const fitsCall = ({ args }: Pick<Call, 'args'>): boolean =>
    args.every(({ name, value }) =>
      call.args.every((given) => given.name !== name || given.value === value),
    );
  if (calls.some((each) => each.isEnabled && fitsCall(each))) return [];
  return [...new Set(status.falseGuards.filter(fitsCall).map(({ span }) => span))];
}

/** Returns a note that names the actions whose calls were not all tried on the code. */
export function uncheckedCalls(surveys: readonly ActionSurvey[]): string | undefined {
  const names = surveys.filter(({ isPartial }) => isPartial).map(({ status }) => status.name);
  return names.length === 0
    ? undefined
    : `At most ${surveyedMax.toLocaleString('en')} calls of ${names.join(', ')} were checked for forbidden steps. Run bisim replay to check more.`;
}

export function successorPage(
  model: Model,
  presenter: Presenter,
  from: State | undefined,
  { action, offset, limit }: { action: string; offset: number; limit: number },
): { readonly steps: readonly ExplorerStep[]; readonly hasMore: boolean } {
  const end = offset + limit;
  const seen = new Set<string>();
  const [sortableSteps, page]: [ExplorerStep[], ExplorerStep[]] = [[], []];
  const { error } = tryEvaluate(() =>
    model.eachStep(from, { actions: [action] }, (step) => {
      const index = seen.size;
      if (!addIfNew(seen, resultHash(step))) return true;
      if (index < sortedMax) sortableSteps.push(step);
      if (index >= offset && index < end) page.push(step);
      return index < Math.max(end, sortedMax);
    }),
  );
  if (error !== undefined && seen.size <= offset) throw new Error(`${action}: ${error}`);
  // After an error the list is incomplete, and the next page reports why.
  const hasMore = seen.size > end || error !== undefined;
  if (seen.size > sortedMax) return { steps: page, hasMore };
  const steps = sortableSteps
    .map((step) => ({
      step,
      label: labelOf(presenter.formatNamed([...step.args, ...step.picked])),
    }))
    .sort((a, b) => collator.compare(a.label, b.label))
    .map(({ step }) => step);
  return { steps: steps.slice(offset, end), hasMore };
}
