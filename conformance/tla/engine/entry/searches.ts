/** Searches and checks that run a compiled model. */
export { exploreYielding, SearchLimitReached } from '../explore.ts';
export type { FlatStep } from '../flat/flatStep.ts';
export type {
  ActionCounts,
  EngineSearchResult,
  ReachedStates,
  SearchCounts,
  StoredSearch,
  StoredStep,
} from '../search/searchTypes.ts';
export type { Permutation } from '../search/symmetry.ts';
export { TableMemory } from '../search/tableMemory.ts';
export { SymmetryTest, type Asymmetry } from '../symmetryTest.ts';
export {
  assumesMoreThanFairness,
  describeTemporalViolation,
  TemporalCheck,
  vacuousLivenessGap,
  type TemporalViolation,
} from '../temporal/temporalCheck.ts';
export type { LabelledGraph } from '../temporal/labelledGraph.ts';
export { profileStates } from '../variableProfile.ts';
export { Variants, type Variant } from '../variants.ts';
