/**
 * What one thread is asked to replay and what it answers: plain data, both cross from one thread to
 * another. The shards of a run together are the whole of it.
 */
import type { TourCoverage } from '../../graph/coverTours.ts';
import type { Failure, FailureCount } from '../failure.ts';
import type { GuidedModel } from '../guided/guidedModel.ts';
import type { GuidedCoverage } from '../../report/schemas/guidedCoverage.ts';
import type { NegativeControl } from '../negativeControls.ts';
import type { ModelFacts } from '../../check/modelGraph.ts';
import type { PackedLabel, PackedTraces } from './packedTraces.ts';

export type ReplayMode = 'edges' | 'tours' | 'simulation' | 'walk' | 'overlap' | 'trace' | 'guided';

export interface Shard {
  /** From 0. */
  readonly index: number;
  readonly count: number;
}

export interface ReplaySettings {
  readonly mode: ReplayMode;
  readonly coverage: TourCoverage;
  /** How many edges in a row tours of paths cover. */
  readonly inRow: number;
  readonly seed: number;
  /** Steps of all walks together; the longest walk. */
  readonly steps: number;
  readonly depth: number;
  /** Also ask subjects that run for what the model does not allow. */
  readonly offers: boolean;
  readonly maxFailures: number;
  /** Run every phase of a running binding, not only that of `mode`. */
  readonly allPhases?: boolean;
  /** The longest that a random phase may take, if the user has not fixed its number of steps. */
  readonly budgetMs?: number;
}

/** The settings for a running binding when the user gives none. */
export const runningDefaults = {
  mode: 'tours',
  coverage: 'edge',
  inRow: 2,
  seed: 1,
  steps: 10_000,
  depth: 200,
  offers: true,
  maxFailures: 10,
  allPhases: true,
  budgetMs: 20_000,
} as const satisfies ReplaySettings;

/** What one phase of a running binding's replay ran. */
export interface PhaseCount {
  readonly name: string;
  readonly paths: number;
  readonly steps: number;
}

/** What a kept trace of a forbidden step asks for at its end. */
export interface PackedProbe {
  readonly label: PackedLabel;
  /** States as TLA+ text by variable. */
  readonly allowed: readonly Readonly<Record<string, string>>[];
}

export interface ShardJob {
  readonly path: string;
  readonly transpiled: string;
  readonly settings: ReplaySettings;
  readonly shard: Shard;
  /** How many of the binding's `subjects` this shard may use. Default: all. */
  readonly subjects?: number;
  readonly facts: ModelFacts;
  /** As `encodeGraph` writes it; absent for traces. */
  readonly graph?: Uint8Array;
  readonly traces?: PackedTraces;
  /** In guided mode, which has neither a graph nor traces. */
  readonly guided?: GuidedModel;
  /** By trace: what is asked for at its end. */
  readonly probes?: readonly (PackedProbe | undefined)[];
}

export interface ShardFailure {
  readonly failure: Failure;
  /** A trace that fails alone, shrunk, as ITF text; absent where no path of its own fails. */
  readonly trace?: string;
  /** Steps of that trace, and of what failed first. */
  readonly steps?: number;
  readonly foundSteps?: number;
}

export interface ShardResult {
  readonly verdict: 'ok' | 'violation' | 'unknown';
  readonly reason?: string;
  /** What the verdict does not cover. */
  readonly warning?: string | readonly string[];
  /** By edge: 1 where the code took it. */
  readonly taken?: Uint8Array;
  /** Tours, walks, or traces; for edges, nodes. */
  readonly paths: number;
  readonly steps: number;
  readonly diverged: number;
  readonly guided?: GuidedCoverage;
  readonly phases?: readonly PhaseCount[];
  /** Steps of traces that were not run: of ignored actions, and all after them. */
  readonly dropped?: number;
  readonly failures: readonly ShardFailure[];
  readonly failureCount: number;
  /** All of them by kind and action, where not all are kept. */
  readonly counts?: readonly FailureCount[];
  readonly knownBad: readonly NegativeControl[];
  readonly seconds: number;
}
