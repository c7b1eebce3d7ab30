/** Lists the runs that a harness makes in a tier, with their seeds. */
import type { Tier, TierSelection } from '../../base/limits/tiers.ts';
import type { DeclaredHarness, Model, Mutant } from '../../project/config/project.ts';
import type { HarnessDescription } from './worker.ts';

export interface HarnessRequest {
  readonly harness: DeclaredHarness;
  /** All spec directories of the project, under any of which a run may count. */
  readonly directories: readonly string[];
  readonly tier: TierSelection;
  /** Whether the spec directory has a model in the first tier. */
  readonly hasFirstTier: boolean;
  /**
   * The models in the harness's spec directory that the long tier replays or, for any other value
   * of `tier`, the fast tier.
   */
  readonly models: readonly Model[];
  /** The spec mutants of the harness's spec directory, in the same tier as `models`. */
  readonly mutants: readonly Mutant[];
}

/** A run before its behaviour is computed. It has the same seed in `fast` as in `first` or `rest`. */
export type RunSlot = { readonly tier: Tier; readonly seed: number } & (
  | { readonly kind: 'seeds'; readonly index: number }
  | { readonly kind: 'counterexamples'; readonly mutant: Mutant }
  | { readonly kind: 'tours'; readonly model: Model; readonly index: number }
);

export interface CounterexampleSource {
  readonly kind: 'counterexamples';
  readonly slots: readonly Extract<RunSlot, { kind: 'counterexamples' }>[];
}

export interface TourSource {
  readonly kind: 'tours';
  readonly model: Model;
  /** The number of tours in the whole budget, of which `slots` may be a part. */
  readonly tours: number;
  readonly slots: readonly Extract<RunSlot, { kind: 'tours' }>[];
}

/** Runs whose behaviours are computed together. */
export type BehaviourSource = CounterexampleSource | TourSource;

/**
 * Lists the runs of the fast or the long budget, each with its tier. The runs from random seeds come
 * first, so that adding a model or a mutant does not change their seeds.
 */
export function runSlots(
  { tier, hasFirstTier, models, mutants }: Omit<HarnessRequest, 'harness' | 'directories'>,
  description: Pick<HarnessDescription, 'first' | 'fast' | 'long' | 'follows'>,
  projectSeed: number,
): RunSlot[] {
  const { tours, seeds } = description[tier === 'long' ? 'long' : 'fast'];
  const { first } = description;
  const slots: RunSlot[] = [];
  // Each value of the project's seed gets its own range of seeds for the runs.
  const next = (isFirst: boolean): Pick<RunSlot, 'tier' | 'seed'> => ({
    tier: isFirst ? 'first' : 'fast',
    seed: projectSeed * 1_000_000 + slots.length + 1,
  });
  for (let index = 0; index < seeds; index += 1)
    slots.push({ kind: 'seeds', index, ...next(hasFirstTier && index < first.seeds) });
  // A harness without a `follow` function cannot be steered along a behaviour.
  if (!description.follows) return slots;
  for (const mutant of mutants) slots.push({ kind: 'counterexamples', mutant, ...next(false) });
  for (const model of models) {
    for (let index = 0; index < tours; index += 1) {
      const isFirst = model.row.tier === 'first' && index < first.tours;
      slots.push({ kind: 'tours', model, index, ...next(isFirst) });
    }
  }
  return slots;
}

/** Groups the slots that need a behaviour, and keeps their order. */
export function behaviourSources(slots: readonly RunSlot[], tours: number): BehaviourSource[] {
  const sources: BehaviourSource[] = [];
  const mutantSlots = slots.filter((slot) => slot.kind === 'counterexamples');
  if (mutantSlots.length > 0) sources.push({ kind: 'counterexamples', slots: mutantSlots });
  const tourSlots = slots.filter((slot) => slot.kind === 'tours');
  for (const model of new Set(tourSlots.map((slot) => slot.model))) {
    const own = tourSlots.filter((slot) => slot.model === model);
    sources.push({ kind: 'tours', model, tours, slots: own });
  }
  return sources;
}
