/**
 * Computes combinatorial coverage: the pairs and triples of alternatives that no model listed in
 * models.json combines, and the narrowest model that combines each. A covering array would need
 * fewer models, but it packs many alternatives into each, and a breadth-first search of such a
 * model stays shallow.
 *
 * A dimension is one setting that varies, and its alternatives are the values that it may take.
 * Both are indexes here. Alternative 0 is the narrowest, meaning that it should give the fewest
 * states; choosing any other one widens the dimension.
 */

export type DimensionChoice = readonly [dimension: number, alternative: number];
/** Choices in different dimensions, in the order of the dimensions. */
export type Tuple = readonly DimensionChoice[];
/** The chosen alternative of each dimension. */
export type Assignment = readonly number[];
/** Excludes every assignment that has one of the given alternatives in each of the given dimensions. */
export type Exclusion = ReadonlyMap<number, readonly number[]>;
/** For each dimension, the alternatives that a listed model matches: usually one or none. */
export type Matches = readonly (readonly number[])[];

export interface Space {
  /** The number of alternatives in each dimension. */
  readonly sizes: readonly number[];
  readonly exclusions: readonly Exclusion[];
}

export interface Coverage {
  /** The number of tuples that the exclusions allow. */
  readonly total: number;
  readonly uncovered: readonly Tuple[];
}

export function* tuplesOf(
  sizes: readonly number[],
  length: number,
  firstDimension = 0,
): Generator<Tuple> {
  if (length === 0) {
    yield [];
    return;
  }
  for (let dimension = firstDimension; dimension < sizes.length; dimension++) {
    for (const rest of tuplesOf(sizes, length - 1, dimension + 1)) {
      for (let alternative = 0; alternative < sizes[dimension]!; alternative++)
        yield [[dimension, alternative], ...rest];
    }
  }
}

/** The number of tuples, without enumerating them. */
export function tupleCount(sizes: readonly number[], length: number): number {
  const counts = [1, ...Array<number>(length).fill(0)];
  for (const size of sizes) for (let k = length; k > 0; k--) counts[k]! += counts[k - 1]! * size;
  return counts[length]!;
}

/**
 * Returns the assignment that contains the tuple and has the narrowest allowed alternative in every
 * other dimension. Returns undefined if the exclusions rule out the tuple.
 */
export function narrowestWith({ sizes, exclusions }: Space, tuple: Tuple): Assignment | undefined {
  const chosen = new Map(tuple);
  const isExcludedBy = (exclusion: Exclusion, defaultAlternative: number): boolean =>
    [...exclusion].every(([dimension, excluded]) =>
      excluded.includes(chosen.get(dimension) ?? defaultAlternative),
    );
  // Backtracking search that branches only on the dimensions of a violated exclusion. With the
  // default -1, which no exclusion lists, only the chosen alternatives can violate one.
  const completeAssignment = (): boolean => {
    if (exclusions.some((exclusion) => isExcludedBy(exclusion, -1))) return false;
    const conflict = exclusions.find((exclusion) => isExcludedBy(exclusion, 0));
    if (conflict === undefined) return true;
    const dimension = [...conflict.keys()].find((each) => !chosen.has(each))!;
    for (let alternative = 0; alternative < sizes[dimension]!; alternative++) {
      chosen.set(dimension, alternative);
      if (completeAssignment()) return true;
    }
    chosen.delete(dimension);
    return false;
  };
  return completeAssignment() ? sizes.map((_, dimension) => chosen.get(dimension) ?? 0) : undefined;
}

export function coverageOf(
  space: Space,
  listedModels: readonly Matches[],
  length: number,
): Coverage {
  const allowed = [...tuplesOf(space.sizes, length)].filter((tuple) => narrowestWith(space, tuple));
  const uncovered = allowed.filter(
    (tuple) =>
      !listedModels.some((matches) =>
        tuple.every(([dimension, alternative]) => matches[dimension]!.includes(alternative)),
      ),
  );
  return { total: allowed.length, uncovered };
}

export const hasTuple = (assignment: Assignment, tuple: Tuple): boolean =>
  tuple.every(([dimension, alternative]) => assignment[dimension] === alternative);

/** The distinct narrowest models of the tuples. Those that widen fewer dimensions come first. */
export function coveringModels(space: Space, tuples: readonly Tuple[]): Assignment[] {
  const models = new Map<string, Assignment>();
  for (const tuple of tuples) {
    const assignment = narrowestWith(space, tuple);
    if (assignment !== undefined) models.set(assignment.join(), assignment);
  }
  const widenedCount = (assignment: Assignment): number =>
    assignment.filter((each) => each > 0).length;
  const sum = (assignment: Assignment): number => assignment.reduce((a, b) => a + b, 0);
  return [...models.values()].sort((a, b) => widenedCount(a) - widenedCount(b) || sum(a) - sum(b));
}
