// Finds the steps of the spec that fit a list of partly known steps, and detects paths that were
// written for another spec, or for an earlier version of this one.

import { matchTrace, runSync } from '../../../checks/validate/matchTrace.ts';
import { surveyAction } from './actions.ts';
import type { GivenStep, ImportedPath } from './importedPath.ts';
import { tryEvaluate } from '../../../tla/expression/limits.ts';
import {
  isSameValue,
  type PartialState,
  type State,
  type Model,
  type ExplorerStep,
  type NamedValue,
} from './model.ts';
import type { Presenter } from './presenter.ts';
import { resultHash } from './stepKey.ts';
import type { TreeNode } from './tree.ts';

/** A partly known step. An undefined action or variable matches anything. */
export interface Pattern {
  readonly action?: string | undefined;
  readonly args: readonly NamedValue[];
  readonly state: PartialState;
}

export interface MatchedStep extends ExplorerStep {
  /**
   * Whether the step was imported or taken by the code although neither Init nor Next produces it.
   */
  readonly isOutsideSpec?: boolean;
  readonly problem?: string | undefined;
  /** Whether a limit or an error leaves open if the spec produces it. */
  readonly isUndecided?: boolean;
}

interface Matches {
  readonly steps: MatchedStep[];
  /** Why the list may be incomplete, such as a limit or an evaluation error. */
  readonly incompleteReason: string | undefined;
}

const alternativesMax = 1_000;
const deadEndsMax = 20_000;
const tooManyPaths = 'too many paths fit the earlier steps';

export function patternOf(
  presenter: Presenter,
  { action, args = [], state = {} }: GivenStep,
): Pattern {
  return {
    action,
    args: args.map(({ name, value }) => ({ name, value: presenter.parse(value) })),
    state: presenter.parseState(state),
  };
}

const hasValues = (state: State, known: PartialState): boolean =>
  known.every((value, i) => value === undefined || isSameValue(value, state[i]!));

function fits(step: ExplorerStep, pattern: Pattern): boolean {
  if (!hasValues(step.state, pattern.state)) return false;
  if (step.action !== pattern.action) return true;
  return pattern.args.every(({ name, value }) => {
    const actual = [...step.args, ...step.picked].find((each) => each.name === name);
    return actual === undefined || isSameValue(actual.value, value);
  });
}

export function matchingSteps(model: Model, from: State | undefined, pattern: Pattern): Matches {
  const { action, state: known } = pattern;
  const isKnownAction = model.hasAction(action);
  // Other tools may name a step differently, so an unknown action is matched by its state, if it
  // has one.
  if (from && action !== undefined && !isKnownAction && known.every((value) => value === undefined))
    return { steps: [], incompleteReason: undefined };
  const matchesMax = known.includes(undefined) ? alternativesMax : 1;
  const found = new Map<string, ExplorerStep>();
  const { error } = tryEvaluate(() =>
    model.eachStep(from, { actions: isKnownAction ? [action!] : undefined, known }, (step) => {
      if (fits(step, pattern) && !found.has(resultHash(step))) found.set(resultHash(step), step);
      return found.size < matchesMax;
    }),
  );
  const steps: MatchedStep[] = [...found.values()];
  if (from !== undefined && !isKnownAction && hasValues(from, known))
    steps.push({ action: 'Stuttering', args: [], picked: [], state: from, isOutsideSpec: true });
  return {
    steps,
    incompleteReason: error ?? (found.size === alternativesMax ? tooManyPaths : undefined),
  };
}

/**
 * Builds a step that the spec does not produce. Variables that the pattern omits keep their values
 * from `base`.
 */
export function stepOutsideSpec(
  base: PartialState,
  { action, args, state }: Pattern,
  problem: string,
): MatchedStep {
  return {
    action,
    args,
    picked: [],
    state: state.map((value, i) => value ?? base[i]!),
    isOutsideSpec: true,
    problem,
  };
}

/**
 * Returns the steps for the longest prefix that matches. Among several, the spec's first choice is
 * preferred.
 */
function longestMatch(
  model: Model,
  from: State | undefined,
  patterns: readonly Pattern[],
): Matches {
  let incompleteReason: string | undefined;
  const matchesByPattern = new Map(
    patterns.map((pattern) => [pattern, [] as [State, MatchedStep[]][]]),
  );
  const successors = (state: State | undefined, pattern?: Pattern): State[] => {
    const matches = matchingSteps(model, state, pattern!);
    incompleteReason ??= matches.incompleteReason;
    matchesByPattern.get(pattern!)!.push([state ?? [], matches.steps]);
    // The search tries the last successor first.
    return matches.steps.map((step) => step.state).reverse();
  };
  const [first, ...rest] = patterns;
  const events = rest.map((call) => ({ steps: [{ call }], changes: [] }));
  const options = {
    starts: successors(from, first),
    stepsMax: rest.length + deadEndsMax,
    keepsPath: true,
  };
  const result = runSync(
    matchTrace({ variables: model.data.variables, successors }, events, options),
  );
  const states = [...result.pathBack()].reverse().map(({ state }) => state);
  const steps = states.map((state, i) => {
    const [, all] = matchesByPattern
      .get(patterns[i]!)!
      .find(([before]) => hasValues(before, states[i - 1] ?? []))!;
    // No later step depends on the last one, so the spec's first choice is taken for it.
    return i === states.length - 1 ? all[0]! : all.find((step) => hasValues(step.state, state))!;
  });
  return {
    steps,
    incompleteReason: result.verdict === 'unknown' ? tooManyPaths : incompleteReason,
  };
}

function rejectedStep(
  model: Model,
  from: State | undefined,
  pattern: Pattern,
  incompleteReason: string | undefined,
): MatchedStep {
  const outside = (base: PartialState, step: Pattern, problem: string): MatchedStep => {
    if (incompleteReason === undefined) return stepOutsideSpec(base, step, problem);
    const doubt = `Cannot decide whether the spec allows this step: ${incompleteReason}.`;
    return { ...stepOutsideSpec(base, step, doubt), isUndecided: true };
  };
  if (from !== undefined) {
    const named = { ...pattern, action: pattern.action ?? 'Next' };
    return outside(from, named, 'The spec does not allow this step.');
  }
  const base = pattern.state.includes(undefined)
    ? matchingSteps(model, undefined, { args: [], state: [] }).steps[0]?.state
    : [];
  if (base === undefined)
    throw new Error(
      'the first state omits variables, and the spec has no initial state to supply them',
    );
  return outside(base, { args: [], state: pattern.state }, 'This is not an initial state.');
}

/**
 * Returns one step for each pattern. A pattern that no step of the spec matches becomes a step
 * outside the spec, with a `problem`.
 */
export function matchPath(
  model: Model,
  from: State | undefined,
  patterns: readonly Pattern[],
): MatchedStep[] {
  const path: MatchedStep[] = [];
  const lastState = (): State | undefined => path.at(-1)?.state ?? from;
  while (path.length < patterns.length) {
    const { steps, incompleteReason } = longestMatch(
      model,
      lastState(),
      patterns.slice(path.length),
    );
    for (const step of steps) path.push(step);
    const rejected = patterns[path.length];
    if (rejected !== undefined)
      path.push(rejectedStep(model, lastState(), rejected, incompleteReason));
  }
  return path;
}

/**
 * Returns a note on the parts of an imported path that are not checked. Throws if the path seems to
 * use renamed variables, since it would then match any values of the new ones.
 */
export function importNote(
  { steps, lasso, note }: ImportedPath,
  variables: readonly string[],
): string | undefined {
  const pathVariables = [...new Set(steps.flatMap(({ state = {} }) => Object.keys(state)))];
  const unknown = pathVariables.filter((name) => !variables.includes(name));
  const knownCount = pathVariables.length - unknown.length;
  // A saved failure may show the fields of an ALIAS instead of the variables. One known variable
  // suffices there, because a failure cannot be mistaken for a passing path.
  const required = steps.some(({ problem }) => problem) ? 1 : variables.length;
  if (unknown.length > 0 && knownCount < required)
    throw new Error(
      `The path has the variables ${pathVariables.join(', ')}, but the spec has ${variables.join(', ')}.`,
    );
  const notes = [
    note,
    unknown.length > 0 && `Ignored, since the spec has no such variable: ${unknown.join(', ')}.`,
    lasso !== undefined && 'The loop is shown as saved: fairness and liveness are not rechecked.',
  ];
  return notes.filter(Boolean).join(' ') || undefined;
}

/**
 * For a step that the spec rejects: describes its action or argument that no longer exists. Returns
 * undefined if the step is merely disabled.
 */
export function missingPart(
  model: Model,
  presenter: Presenter,
  { parent, step, args }: TreeNode,
): string | undefined {
  if (step.problem === undefined) return undefined;
  if (parent === undefined) return 'its first state is not an initial state';
  const action = model.actions.find(({ name }) => name === step.action);
  if (action === undefined) return `there is no action ${step.action}`;
  const { calls, isPartial } = surveyAction(model, presenter, parent.step.state, action);
  if (isPartial || calls.length === 0) return undefined;
  const possibleArguments = calls.flatMap((call) => call.args);
  const missing = args.find(
    ({ name, value }) =>
      model.data.parameterNames[action.name]?.includes(name) &&
      !possibleArguments.some((each) => each.name === name && each.value === value),
  );
  return missing && `${action.name} is never called with ${missing.name} = ${missing.value}`;
}
