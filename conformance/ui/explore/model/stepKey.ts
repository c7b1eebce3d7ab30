// Step keys, which identify a step of the explorer in a URL. A key consists of three hashes: of the
// action's name, of its arguments and `\E` choices, and of the result. The first two still find a
// step after an edit of the spec has changed the states.

import {
  Atom,
  elements,
  FcnLike,
  hashOf,
  hashText,
  mix,
  type Composite,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { StepKey } from '../api.ts';
import type { State, Model, ExplorerStep, NamedValue } from './model.ts';

const digests = new WeakMap<Composite, number>();

/**
 * A second, independent hash, because the engine's 32-bit hash collides among a million successors.
 */
function digest(value: Value): number {
  if (typeof value === 'number') return value;
  if (typeof value === 'boolean') return mix(1, Number(value));
  if (value instanceof Atom) return hashText(`${Number(value.isModel)}${value.text}`);
  let hash = digests.get(value);
  if (hash !== undefined) return hash;
  if (value instanceof FcnLike) {
    const { domain, values } = value.materialize();
    hash = combineHashes(values, digest, domain.isSequence ? 2 : digest(domain.set));
  } else hash = combineHashes(elements(value), digest, 3);
  digests.set(value, hash);
  return hash;
}

function combineHashes(
  values: readonly Value[],
  hash: (value: Value) => number,
  seed: number,
): number {
  let result = seed;
  for (const value of values) result = mix(result, hash(value));
  return result;
}

const toBase36 = (hash: number, count: number): string =>
  ((hash >>> 0) % 36 ** count).toString(36).padStart(count, '0');

const valuesOf = (named: readonly NamedValue[]): Value[] => named.map(({ value }) => value);
const actionHash = (action = ''): string => toBase36(hashText(action), 2);
const choiceHash = ({ action = '', args, picked }: ExplorerStep): string =>
  toBase36(combineHashes(valuesOf([...args, ...picked]), hashOf, hashText(action)), 4);

/** Equal for steps with the same action, arguments and state, whatever `\E` chose. */
export function resultHash({ action = '', args, state }: ExplorerStep): string {
  const [values, seed] = [[...valuesOf(args), ...state], hashText(action)];
  return (
    toBase36(combineHashes(values, hashOf, seed), 5) +
    toBase36(combineHashes(values, digest, seed), 5)
  );
}

export const keyOf = (step: ExplorerStep): StepKey =>
  actionHash(step.action) + choiceHash(step) + resultHash(step);

/** The key of a step that the spec does not produce. */
export const outsideSpecKeyOf = (step: ExplorerStep): StepKey => `_${resultHash(step)}`;
export const isOutsideSpecKey = (key: StepKey): boolean => key.startsWith('_');

/**
 * Returns the step with this key, or else the only step with the same action, arguments and
 * choices.
 */
export function findStep(
  model: Model,
  from: State | undefined,
  key: StepKey,
): ExplorerStep | undefined {
  const [, action, choice, result] = /^(\w{2})(\w{4})(\w{10})$/.exec(key) ?? [];
  if (action === undefined) return undefined;
  const actions = model.actions
    .map(({ name }) => name)
    .filter((name) => actionHash(name) === action);
  const similar = new Map<string, ExplorerStep>();
  let exact: ExplorerStep | undefined;
  model.eachStep(from, { actions }, (step) => {
    const hash = resultHash(step);
    if (hash === result) exact = step;
    else if (similar.size < 2 && choiceHash(step) === choice) similar.set(hash, step);
    return exact === undefined;
  });
  return exact ?? (similar.size === 1 ? [...similar.values()][0] : undefined);
}
