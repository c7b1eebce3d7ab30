// Profiles the variables of an unfinished search, to show why the model is large or infinite: how
// many values each variable takes, and whether its values keep growing with the depth.

import { addIfNew } from '../../base/collections/addIfNew.ts';
import type { VariableProfile, VariableGrowth, StateProfile } from '../tlc/result.ts';
import { isStackOverflow } from './errors.ts';
import { asFunction } from './value/functions.ts';
import { mix } from './value/hash.ts';
import { elements } from './value/sets.ts';
import { Atom, FcnLike, SetLike, type Value } from './value/value.ts';

/** The states that a breadth-first search has found, numbered in that order. */
export interface FoundStates {
  readonly size: number;
  /** Negative for an initial state. */
  parentOf(state: number): number;
  /** For each variable, a number that identifies its value. The array may be reused. */
  valueIds(state: number): ArrayLike<number>;
  valueOf(id: number): Value;
}

/** The depth is divided into this many ranges, whose values are compared. */
const rangeCount = 4;
// These limits keep the profile to a fraction of a second, since it also follows Ctrl-C.
const statesPerRangeMax = 25_000;
const measuredValuesMax = 200;
const measuredPartsMax = 100_000;

interface Magnitude {
  /** The number of elements and entries, at all levels. */
  size: number;
  /** The largest absolute value of an integer. */
  integer: number;
}

export function profileStates(variables: readonly string[], states: FoundStates): StateProfile {
  const seen = variables.map(() => new Set<number>());
  const magnitudes = variables.map((): Magnitude[] => []);
  let [start, sampled] = [0, 0];
  const ends = rangeEnds(states);
  for (const end of ends) {
    const fresh = variables.map((): number[] => []);
    const count = Math.min(end - start, statesPerRangeMax);
    for (const state of sample(start, end, count)) {
      const ids = states.valueIds(state);
      for (const [i, known] of seen.entries())
        if (addIfNew(known, ids[i]!)) fresh[i]!.push(ids[i]!);
    }
    for (const [i, ids] of fresh.entries())
      magnitudes[i]!.push(largestOf(ids, states, magnitudes[i]!.at(-1)));
    [start, sampled] = [end, sampled + count];
  }
  const profiles = variables.map((name, i): VariableProfile => {
    const growth = ends.length === rangeCount ? growthOf(magnitudes[i]!) : undefined;
    return { name, values: seen[i]!.size, ...(growth && { growth }) };
  });
  return { sampled, variables: profiles.toSorted((a, b) => b.values - a.values) };
}

/** Divides the states at equal intervals along the path to the last one. */
function rangeEnds(states: FoundStates): number[] {
  const path: number[] = [];
  for (let state = states.size - 1; state >= 0; state = states.parentOf(state)) path.push(state);
  if (path.length <= rangeCount) return [states.size];
  return Array.from(
    { length: rangeCount },
    (_, i) => path[Math.floor((path.length * (rangeCount - 1 - i)) / rangeCount)]! + 1,
  );
}

/** One state from each of `count` equal parts of a range. A fixed stride could match a cycle. */
function* sample(start: number, end: number, count: number): Generator<number> {
  const stride = (end - start) / count;
  const offsetMax = Math.floor(stride);
  for (let i = 0; i < count; i++)
    yield end - 1 - Math.floor(i * stride) - ((i === 0 ? 0 : mix(i, 0) >>> 0) % offsetMax);
}

function largestOf(
  ids: readonly number[],
  states: FoundStates,
  before: Magnitude = { size: 0, integer: 0 },
): Magnitude {
  const largest = { ...before };
  const step = Math.ceil(ids.length / measuredValuesMax);
  for (let i = 0, parts = 0; i < ids.length && parts < measuredPartsMax; i += step) {
    const { size, integer } = magnitudeOf(states, ids[i]!);
    largest.size = Math.max(largest.size, size);
    largest.integer = Math.max(largest.integer, integer);
    parts += size;
  }
  return largest;
}

/** Iterates instead of recursing, because a growing value may be nested very deeply. */
function magnitudeOf(states: FoundStates, id: number): Magnitude {
  const magnitude = { size: 0, integer: 0 };
  const pending: Value[] = [];
  try {
    pending.push(states.valueOf(id));
  } catch (error) {
    if (!isStackOverflow(error)) throw error;
    return { size: measuredPartsMax, integer: 0 };
  }
  while (pending.length > 0 && magnitude.size < measuredPartsMax) {
    const value = pending.pop()!;
    if (typeof value === 'number') magnitude.integer = Math.max(magnitude.integer, Math.abs(value));
    if (typeof value !== 'object' || value instanceof Atom) continue;
    if (value instanceof SetLike && !value.isFinite()) continue;
    const parts = value instanceof FcnLike ? asFunction(value).values : elements(value);
    magnitude.size += parts.length;
    for (const part of parts) pending.push(part);
  }
  return magnitude;
}

function growthOf(magnitudes: readonly Magnitude[]): VariableGrowth | undefined {
  return (['size', 'integer'] as const)
    .map((measure) => ({ measure, largest: magnitudes.map((each) => each[measure]) }))
    .find(({ largest }) => largest.every((each, i) => i === 0 || each > largest[i - 1]!));
}
