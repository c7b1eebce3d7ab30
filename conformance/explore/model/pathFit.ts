// Detects given paths that were written for another spec, or for an earlier version of this one.

import { survey } from './actions.ts';
import type { GivenPath } from './givenPath.ts';
import type { Model } from './model.ts';
import type { Presenter } from './presenter.ts';
import type { TreeNode } from './tree.ts';

/** What is not checked about a path. Throws if the spec would invent values for renamed variables. */
export function importNote(
  { steps, lasso, note }: GivenPath,
  variables: readonly string[],
): string | undefined {
  const given = [...new Set(steps.flatMap(({ state = {} }) => Object.keys(state)))];
  const unknown = given.filter((name) => !variables.includes(name));
  const knownCount = given.length - unknown.length;
  // A saved failure may show an ALIAS, and never looks like a clean path.
  const required = steps.some(({ problem }) => problem) ? 1 : variables.length;
  if (unknown.length > 0 && knownCount < required)
    throw new Error(
      `The path has the variables ${given.join(', ')}, but the spec has ${variables.join(', ')}.`,
    );
  const notes = [
    note,
    unknown.length > 0 && `Ignored, since the spec has no such variable: ${unknown.join(', ')}.`,
    lasso !== undefined && 'The loop is shown as saved: fairness and liveness are not rechecked.',
  ];
  return notes.filter(Boolean).join(' ') || undefined;
}

/** What a step refers to that no longer exists, as opposed to being disabled. */
export function missingPart(
  model: Model,
  presenter: Presenter,
  { parent, step, args }: TreeNode,
): string | undefined {
  if (step.problem === undefined) return undefined;
  if (parent === undefined) return 'its first state is not an initial state';
  const action = model.actions.find(({ name }) => name === step.action);
  if (action === undefined) return `there is no action ${step.action}`;
  const { calls, isPartial } = survey(model, presenter, parent.step.state, action);
  if (isPartial || calls.length === 0) return undefined;
  const offered = calls.flatMap((call) => call.args);
  const missing = args.find(
    ({ name, value }) =>
      model.data.parameterNames[action.name]?.includes(name) &&
      !offered.some((each) => each.name === name && each.value === value),
  );
  return missing && `${action.name} is never called with ${missing.name} = ${missing.value}`;
}
