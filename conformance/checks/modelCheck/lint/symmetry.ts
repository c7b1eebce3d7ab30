/**
 * Tests a cfg's SYMMETRY after a pass, and locates the cause if it is false.
 *
 * Comparing every state with all its images costs as much as a search without the SYMMETRY, so only
 * a small model is tested completely. Of a larger one, a sample is tested, and so are its
 * constants. One that a permutation changes may matter only in a few states, or in none, as in
 * `IF x = p THEN q ELSE p`. It therefore calls for the complete test, or else for a search without
 * the SYMMETRY.
 *
 * Invariant: a SYMMETRY is called false only with a state or a violation that shows it.
 */
import { addIfNew } from '../../../base/collections/addIfNew.ts';
import type { Subformula, Term } from '../../../tla/engine/entry/terms.ts';
import {
  EvaluationError,
  isStackOverflow,
  SetLike,
  SetValue,
  textOf,
  UnsupportedError,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import {
  SymmetryTest,
  type Asymmetry,
  type Permutation,
  type ReachedStates,
} from '../../../tla/engine/entry/searches.ts';
import type { Program } from '../../../tla/engine/entry/programs.ts';
import { formatInteger } from '../../../base/text/quantities.ts';
import type { SymmetryResult } from '../../../results/schemas/symmetry.ts';
import { shorten } from '../../../base/text/shorten.ts';
import type { VisitedStates, Lint } from '../checkTypes.ts';
import {
  descendants,
  isBuiltin,
  spanKey,
  subterms,
  withinInstances,
  type ModelTerms,
} from './modelTerms.ts';
import { spreadIndexes } from './scanOrder.ts';
import type { SearchResult } from '../searchResult.ts';

export interface SymmetryOutcome {
  readonly symmetry: SymmetryResult;
  /** Set if the SYMMETRY is false. */
  readonly lint?: Lint;
  /** With `dropped`: the outcome if the search without the SYMMETRY finds a violation. */
  readonly ifViolated?: SymmetryOutcome;
  /** With `dropped`: the complete test, if it is feasible. Its outcome replaces this one. */
  readonly completeTest?: Generator<void, SymmetryOutcome>;
}

/** A sample generates this many states, or this fraction of the search's if that is more. */
const sampleWorkMin = 10_000;
const sampleWorkFraction = 0.01;
/** A model is tested completely if that takes at most this many times the work of a sample. */
const completeWorkFactor = 4;
/** Beyond this, a search without the SYMMETRY is much faster than the complete test. */
const completeWorkMax = 5_000_000;
/** With symmetric constants, only a CHOOSE is likely to break the symmetry, so it gets more work. */
const chooseWorkFactor = 5;
/** In a sample, more states find more than further permutations of one state do. */
const sampledPermutationsMax = 5;
/**
 * A step costs the test about ten times what it costs a search with the memo. If nobody waits for
 * TLC's search, a sample beyond `sampleWorkMin` therefore ends after this share of the search's time.
 */
const sampleTimeShare = 0.1;
/** Up to this many steps, the sample does not depend on time, so that a result can be repeated. */
const untimedStepsMax = 200_000;
/** Two permutations of each state find the most in a given time. */
const timedPermutationsMax = 2;
/** The size of the test's own search, for a model that only TLC could search. */
const ownStatesMax = 2_000;
const nameLengthMax = 60;

export interface SearchCost extends Pick<SearchResult, 'distinct' | 'generated'> {
  /** The time of the search. If it is undefined, the sample has no limit on time. */
  readonly seconds: number | undefined;
}

/** How much of a model is tested. */
interface Extent {
  /** The number of images with which each state is compared. */
  readonly perState: number;
  readonly workMax?: number;
  readonly timeMs?: number;
}

interface Comparison {
  /** The number of states that passed. */
  readonly count: number;
  readonly asymmetry?: Asymmetry;
  readonly isOutOfTime?: boolean;
}

const fix = 'Remove SYMMETRY from the cfg, or treat all permuted values alike';

/** The test may have found its own states, which need not be those of the search, however many they are. */
const sampleText = (count: number, distinct: number): string =>
  count < distinct
    ? `${formatInteger(count)} of ${formatInteger(distinct)} states`
    : `a sample of ${formatInteger(count)} states`;

export function* testSymmetry(
  model: ModelTerms,
  program: Program,
  visited: VisitedStates | undefined,
  { distinct, generated, seconds }: SearchCost,
): Generator<void, SymmetryOutcome> {
  const name = model.cfg.symmetry!;
  const test = new SymmetryTest(program);
  const permutationCount = test.group.length - 1;
  if (permutationCount === 0)
    return { symmetry: { name, status: 'holds', detail: 'it merged no states' } };
  const falsified = (lint: Lint): SymmetryOutcome => ({
    symmetry: { name, status: 'false', detail: 'the model was searched again without it' },
    lint: { ...lint, message: `SYMMETRY ${name} is false: ${lint.message}` },
  });
  const initial = test.initialStates();
  const states = visited?.states.size
    ? visited.states
    : yield* test.searchFrom(initial ?? [], ownStatesMax);
  const sampleWork =
    Math.max(sampleWorkMin, generated * sampleWorkFraction) *
    (choicesIn(model, symmetricFormulas(model)).length > 0 ? chooseWorkFactor : 1);
  const isSmall = generated * test.group.length <= sampleWork * completeWorkFactor;
  function* testStates(extent: Extent): Generator<void, SymmetryOutcome> {
    const { perState } = extent;
    const { count, asymmetry, isOutOfTime } = yield* compareStates(test, states, extent);
    const found =
      asymmetry ?? initial?.map((each) => test.checkInitialProperties(each)).find(Boolean);
    if (found) return falsified(yield* explain(model, test, found));
    const isComplete =
      visited?.isComplete && count === states.size && perState === permutationCount;
    const stateText = isComplete
      ? `all ${formatInteger(count)} states`
      : sampleText(count, distinct);
    const groupText = perState === permutationCount ? 'all' : `${perState + 1} of`;
    const tested = `tested on ${stateText}, each with ${groupText} ${formatInteger(test.group.length)} permutations`;
    const caveats = [
      ...(isComplete ? [] : ['a difference elsewhere could hide a violation']),
      ...(isOutOfTime ? ['--checker both takes the time to test more states'] : []),
      ...(initial === undefined ? ['the initial states were too many to test'] : []),
      ...(initial === undefined || (yield* test.isClosed(initial))
        ? []
        : ['the initial states are not symmetric, which by itself hides no violation']),
    ];
    const status = caveats.length === 0 ? 'holds' : 'partial';
    const symmetry = { name, status, detail: [tested, ...caveats].join('; ') } as const;
    const constant = isComplete
      ? undefined
      : yield* findConstant(model, test, symmetricFormulas(model));
    if (constant === undefined) return { symmetry };
    const isFeasible = visited?.isComplete && generated * test.group.length <= completeWorkMax;
    return {
      symmetry: { name, status: 'dropped', detail: constant.message },
      ifViolated: falsified(constant),
      ...(isFeasible && { completeTest: testStates({ perState: permutationCount }) }),
    };
  }
  if (isSmall) return yield* testStates({ perState: permutationCount });
  const isTimed = seconds !== undefined && generated > untimedStepsMax;
  return yield* testStates({
    perState: Math.min(permutationCount, isTimed ? timedPermutationsMax : sampledPermutationsMax),
    workMax: sampleWork,
    ...(isTimed && { timeMs: seconds * 1_000 * sampleTimeShare }),
  });
}

/** Compares states with their images, until the work or the time is used up. */
function* compareStates(
  test: SymmetryTest,
  states: ReachedStates,
  { perState, workMax = Infinity, timeMs = Infinity }: Extent,
): Generator<void, Comparison> {
  const deadline = performance.now() + timeMs;
  const permutations = [...spreadIndexes(test.group.length - 1)].map((index) => index + 1);
  let count = 0;
  for (const index of spreadIndexes(states.size)) {
    if (test.work > workMax) break;
    if (test.work > sampleWorkMin && performance.now() > deadline)
      return { count, isOutOfTime: true };
    const state: Value[] = [];
    states.read(index, state);
    const chosen = Array.from(
      { length: perState },
      (_, i) => permutations[(count * perState + i) % permutations.length]!,
    );
    const asymmetry = test.compare(state, chosen);
    if (asymmetry) return { count, asymmetry };
    count++;
    yield;
  }
  return { count };
}

function symmetricFormulas({ behaviour }: ModelTerms): Subformula[] {
  const { next, invariants, constraints, stepConstraints, temporal } = behaviour;
  const properties = [...invariants, ...behaviour.steps, ...temporal];
  return [...(next ? [next] : []), ...properties, ...constraints, ...stepConstraints];
}

const choicesIn = (model: ModelTerms, roots: readonly Subformula[]): Term[] =>
  model
    .bodiesFrom(roots.map(withinInstances))
    .flatMap((body) => descendants(body))
    .filter((term) => isBuiltin(term, '$BoundedChoose') && model.text(term.span) !== '');

const permutationText = (permutation: Permutation): string =>
  Array.from(permutation, ([from, to]) => `${textOf(from)} to ${textOf(to)}`).join(', ');

/** Points at a constant or a CHOOSE within the formula, or else at the formula itself. */
function* explain(
  model: ModelTerms,
  test: SymmetryTest,
  { formula, state, permutation }: Asymmetry,
): Generator<void, Lint> {
  const difference = permutation
    ? `${formula.name} treats a state differently after renaming ${permutationText(permutation)}`
    : `${formula.name} is false in only some of the symmetric initial states`;
  const values = model.variables.map((name, i) => ({ name, value: textOf(state[i]!) }));
  const operator = model.reader.named(formula.name);
  const roots = operator ? [{ term: operator.body, instances: [] }] : [];
  const constant = yield* findConstant(model, test, roots);
  if (constant)
    return { ...constant, message: difference, values: [...(constant.values ?? []), ...values] };
  const choices = choicesIn(model, roots);
  const choice = choices.find((term) => isBuiltin(subterms(term).at(-1), 'TRUE')) ?? choices[0];
  return {
    span: choice?.span ?? formula.span,
    message: difference,
    values,
    fix: `${fix}${choice ? ': a CHOOSE with several candidates prefers one of them, unlike \\E' : ''}.`,
  };
}

/** Finds a constant expression that a permutation changes, such as one of the permuted values. */
function* findConstant(
  model: ModelTerms,
  test: SymmetryTest,
  roots: readonly Subformula[],
): Generator<void, Lint | undefined> {
  const queue = [...roots];
  const visited = new Set<string>();
  for (const { term, instances } of queue) {
    const callee = model.callee(term);
    const isName = 'args' in term && term.args.length === 0 && term.kind !== 'binding';
    const identity = isName && 'id' in term ? term.id : spanKey(term.span);
    const key = [term.kind, identity, ...instances.map(({ span }) => spanKey(span))].join();
    if (!addIfNew(visited, key)) continue;
    const result = testConstant(model, test, withinInstances({ term, instances }));
    if (result === 'symmetric') continue;
    if (result === 'unknown') {
      if (term.kind === 'instance')
        queue.push({ term: term.body, instances: [...instances, term] });
      else queue.push(...subterms(term).map((each) => ({ term: each, instances })));
      if (callee) queue.push({ term: callee.body, instances });
      yield;
      continue;
    }
    const name = shorten(model.text(term.span), nameLengthMax);
    return {
      span: term.span,
      message: `the constant ${name} changes by renaming ${permutationText(result.permutation)}`,
      values: [{ name, value: textOf(result.value) }],
      fix: `${fix}: ${name} tells them apart.`,
    };
  }
  return undefined;
}

/** The result is unknown for a term that is not constant, or whose value is not an explicit one. */
function testConstant(
  model: ModelTerms,
  test: SymmetryTest,
  term: Term,
): 'symmetric' | 'unknown' | { readonly value: Value; readonly permutation: Permutation } {
  if (term.kind === 'number' || term.kind === 'string') return 'symmetric';
  if (!model.isConstant(term)) return 'unknown';
  try {
    const value = model.compile(term)([], []);
    if (value instanceof SetLike && !(value instanceof SetValue)) return 'unknown';
    const permutation = test.findMoving(value);
    return permutation ? { value, permutation } : 'symmetric';
  } catch (error) {
    const hasNoValue = error instanceof EvaluationError || error instanceof UnsupportedError;
    if (hasNoValue || isStackOverflow(error)) return 'unknown';
    throw error;
  }
}
