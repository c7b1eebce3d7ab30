/**
 * Describes a step by small facts about it, such as its action and the values that it writes. In a
 * large model nearly every state is new, so novelty is measured on these features instead.
 */
import { mix } from '../../engine/value/hash.ts';
import { type Domain, Fcn, hashOf, SetValue } from '../../engine/value/value.ts';
import type { Preview, SteppedModel, Visit } from './steppedModel.ts';

/** Hashes of features that share one weight. */
export interface FeatureGroup {
  readonly weight: number;
  readonly features: readonly number[];
}

/** Keeps the hashes of different kinds of features apart. */
const kinds = {
  action: 1,
  branch: 2,
  write: 3,
  size: 4,
  process: 5,
  context: 6,
  guard: 7,
  enabled: 8,
  nearMiss: 9,
};

/** Chosen with `npm run bench -- guided`. */
const weights = { action: 4, branch: 1, writes: 1, processes: 1, context: 1, checks: 5 };

/** Scaled so that a step does not win merely by touching many variables. */
const group = (weight: number, features: readonly number[]): FeatureGroup => ({
  weight: weight / Math.sqrt(features.length || 1),
  features,
});

export class Features {
  /** By label: the number of its action. */
  readonly #actions: readonly number[];

  constructor({ labels }: SteppedModel) {
    const names = [...new Set(labels.map(({ action }) => action))];
    this.#actions = labels.map(({ action }) => names.indexOf(action));
  }

  /** What is known about a step before the model is evaluated in its target state. */
  ofStep(step: Visit): FeatureGroup[] {
    const action = this.#actions[step.label] ?? -1;
    const { writes, processes } = changesOf(step);
    const context = step.state.map((value, i) =>
      mix(mix(mix(kinds.context, action), i), hashOf(value)),
    );
    return [
      group(weights.action, [mix(kinds.action, action)]),
      group(weights.branch, [mix(mix(kinds.branch, action), step.branch)]),
      group(weights.writes, writes),
      group(weights.processes, processes),
      group(weights.context, context),
    ];
  }

  /** What checking a state would exercise: guard outcomes, enabled branches and nearly enabled actions. */
  ofChecks({ outcomes, steps, nearMisses }: Preview): FeatureGroup {
    const features = new Set(outcomes.map((outcome) => mix(kinds.guard, outcome)));
    for (const { label, branch } of steps)
      features.add(mix(mix(kinds.enabled, this.#actions[label]!), branch));
    for (const { label, guard } of nearMisses)
      features.add(mix(mix(kinds.nearMiss, this.#actions[label]!), guard));
    return { weight: weights.checks, features: [...features] };
  }
}

/**
 * Variables that are functions over the same set usually hold the state of processes. Features leave
 * out which process changed, so that symmetric states do not count as new.
 */
function changesOf({ state, parent }: Visit): { writes: number[]; processes: number[] } {
  const writes: number[] = [];
  const changed = new Map<number, Domain>();
  state.forEach((value, i) => {
    const old = parent?.state[i];
    if (old !== undefined && hashOf(old) === hashOf(value)) return;
    const variable = mix(kinds.write, i);
    if (value instanceof Fcn && old instanceof Fcn && value.domain === old.domain) {
      value.values.forEach((part, key) => {
        if (hashOf(part) === hashOf(old.values[key]!)) return;
        writes.push(mix(variable, hashOf(part)));
        changed.set(key, value.domain);
      });
    } else if (value instanceof SetValue && old instanceof SetValue) {
      for (const element of value.items)
        if (old.find(element) < 0) writes.push(mix(variable, hashOf(element)));
      writes.push(mix(mix(kinds.size, i), value.items.length));
    } else writes.push(mix(variable, hashOf(value)));
  });
  const processes = Array.from(changed, ([key, domain]) => {
    let hash = kinds.process;
    for (const value of state)
      if (value instanceof Fcn && value.domain === domain)
        hash = mix(hash, hashOf(value.values[key]!));
    return hash;
  });
  return { writes, processes };
}
