/**
 * Count-based novelty search. A walk takes the step whose features have been seen least often, and
 * ends when a step that some walk passed by is much more novel; the next walk resumes there.
 */
import { mix } from '../../engine/value/hash.ts';
import type { Random } from '../../runtime/random.ts';
import { type FeatureGroup, Features } from './features.ts';
import { Frontier } from './frontier.ts';
import type { SteppedModel, Successors, Visit } from './steppedModel.ts';
import { type Strategy, uniformStrategy } from './strategy.ts';

export interface NoveltyOptions {
  readonly starts: readonly Visit[];
  /**
   * Running code is checked only on the steps that it takes, and must repeat a path to resume it.
   * Pure code is checked on all steps of a state at once, and resumes at no cost.
   */
  readonly isRunning: boolean;
}

interface Candidate {
  readonly visit: Visit;
  readonly key: number;
  readonly groups: readonly FeatureGroup[];
  /** Known after looking ahead. */
  checks?: FeatureGroup;
  /** A factor slightly above 1 that breaks ties, differently for each seed. */
  readonly jitter: number;
  score: number;
}

/** Features are counted in a table of fixed size, where a collision only weakens the guidance. */
const tableBits = 22;
const countMax = 0xffff;
const visitedMax = 4_000_000;
const startsMax = 500;

/** Looking ahead evaluates the model in a state that may never be checked, so it is rationed. */
const lookahead = { initial: 100, perStep: 0.25, perDiscovery: 8 };

/**
 * Novelty never repeats a model state, but bugs in code with more state than its model may need that.
 * After this many guided steps, one walk is uniformly random.
 */
const stepsPerUniformWalk = 1_000;

export class NoveltyStrategy implements Strategy {
  readonly #model: SteppedModel;
  readonly #random: Random;
  readonly #isRunning: boolean;
  readonly #features: Features;
  readonly #counts = new Uint16Array(2 ** tableBits);
  readonly #visited = new Set<number>();
  readonly #frontier = new Frontier<Candidate>((candidate) => this.#score(candidate));
  /** The features that looking ahead has found. */
  readonly #discovered = new Set<number>();
  #lookaheads = lookahead.initial;
  /** Those of the state that was chosen last, if it was previewed. */
  #checks: FeatureGroup | undefined;
  #guidedSteps = 0;
  #isUniform = false;

  constructor(model: SteppedModel, random: Random, { starts, isRunning }: NoveltyOptions) {
    this.#model = model;
    this.#random = random;
    this.#isRunning = isRunning;
    this.#features = new Features(model);
    const inside = random.shuffled(starts.filter(({ isInside }) => isInside));
    for (const start of inside.slice(0, startsMax)) this.#frontier.add(this.#candidate(start));
  }

  resume(): Visit | undefined {
    const best = this.#guidedSteps < stepsPerUniformWalk ? this.#frontier.take() : undefined;
    this.#isUniform = best === undefined;
    if (this.#isUniform) this.#guidedSteps = 0;
    return best && this.#choose(best);
  }

  next(at: Visit, successors: Successors, options: readonly Visit[]): Visit | undefined {
    if (this.#isUniform) return uniformStrategy(this.#random).next(at, successors, options);
    this.#count(this.#checks ?? this.#features.ofChecks({ ...successors, nearMisses: [] }));
    const candidates = options
      .filter((step) => !this.#visited.has(this.#keyOf(step)))
      .map((step) => this.#candidate(step));
    this.#lookaheads += lookahead.perStep;
    for (const candidate of candidates.sort(bestFirst))
      if (this.#lookaheads >= 1) this.#lookAhead(candidate);
    const [best] = candidates.sort(bestFirst);
    const resumeCost = 2 + (this.#isRunning ? at.depth : 0);
    const continues =
      best !== undefined && this.#frontier.peek(best.score * resumeCost) === undefined;
    for (const candidate of candidates.slice(continues ? 1 : 0)) this.#frontier.add(candidate);
    return continues ? this.#choose(best) : undefined;
  }

  #keyOf({ fingerprint, label, parent }: Visit): number {
    if (!this.#isRunning || parent === undefined) return fingerprint;
    return fingerprint - (mix(label, parent.fingerprint | 0) >>> 0);
  }

  #candidate(visit: Visit): Candidate {
    const groups = this.#features.ofStep(visit);
    const jitter = 1 + this.#random.below(1_000) / 10_000;
    const candidate = { visit, key: this.#keyOf(visit), groups, jitter, score: 0 };
    candidate.score = this.#score(candidate);
    return candidate;
  }

  #lookAhead(candidate: Candidate): void {
    const preview = this.#model.preview(candidate.visit);
    if (preview === undefined) return void (this.#lookaheads = -Infinity);
    candidate.checks = this.#features.ofChecks(preview);
    const known = this.#discovered.size;
    for (const feature of candidate.checks.features) this.#discovered.add(feature);
    this.#lookaheads += this.#discovered.size > known ? lookahead.perDiscovery : -1;
    candidate.score = this.#score(candidate);
  }

  #choose({ visit, key, groups, checks }: Candidate): Visit {
    this.#checks = checks;
    if (this.#visited.size >= visitedMax) this.#visited.clear();
    this.#visited.add(key);
    this.#guidedSteps += 1;
    for (const group of groups) this.#count(group);
    return visit;
  }

  #count({ features }: FeatureGroup): void {
    for (const feature of features) {
      const slot = feature >>> (32 - tableBits);
      if (this.#counts[slot]! < countMax) this.#counts[slot]! += 1;
    }
  }

  #score({ key, groups, checks, jitter }: Candidate): number {
    if (this.#visited.has(key)) return 0;
    let score = checks === undefined ? 0 : this.#novelty(checks);
    for (const group of groups) score += this.#novelty(group);
    return score * jitter;
  }

  #novelty({ weight, features }: FeatureGroup): number {
    let sum = 0;
    for (const feature of features) {
      const seen = 1 + this.#counts[feature >>> (32 - tableBits)]!;
      sum += 1 / (seen * seen);
    }
    return weight * sum;
  }
}

const bestFirst = (a: Candidate, b: Candidate): number => b.score - a.score;
