// Chooses the steps of guided walks (test paths through a model that is evaluated on demand) by
// count-based novelty search. A walk takes the step whose features have been seen least often. It
// ends when a step that some walk left untaken is much more novel, and the next walk resumes there.
//
// In a large model nearly every state is new, so novelty is measured on features: small facts about
// a step, such as its action and the values that it writes. A "lookahead" evaluates a candidate
// step's target state in advance, to learn which guards a visit there would exercise.

import { Fcn, hashOf, mix, SetValue, type Domain } from '../../../../tla/engine/entry/values.ts';
import type { Random } from '../../../../base/runtime/random.ts';
import type { Preview, SteppedModel, Successors, Visit } from '../../../targets/steppedModel.ts';
import { uniformStrategy, type Strategy } from './guidance.ts';

/** Hashes of features that share one weight. */
interface FeatureGroup {
  readonly weight: number;
  readonly features: readonly number[];
}

/**
 * A tag for each kind of feature, which is mixed into its hash so that different kinds do not
 * collide.
 */
const featureKinds = {
  action: 1,
  branch: 2,
  write: 3,
  size: 4,
  process: 5,
  context: 6,
  guard: 7,
  enabled: 8,
  nearMiss: 9,
  arm: 10,
  enabledArm: 11,
};

/** The weight of each feature group in a step's score. Tuned with `npm run bench -- guided`. */
const weights = { action: 4, branch: 1, writes: 1, processes: 1, context: 1, checks: 5 };

/**
 * Scales the weight down by the number of features, so that a step does not win merely by touching
 * many variables.
 */
const weightedGroup = (weight: number, features: readonly number[]): FeatureGroup => ({
  weight: weight / Math.sqrt(features.length || 1),
  features,
});

class FeatureExtractor {
  /** The index of each label's action. */
  readonly #actions: readonly number[];

  constructor({ labels }: SteppedModel) {
    const names = [...new Set(labels.map(({ action }) => action))];
    this.#actions = labels.map(({ action }) => names.indexOf(action));
  }

  /** The features of a step that are known without evaluating the model in its target state. */
  ofStep(step: Visit): FeatureGroup[] {
    const action = this.#actions[step.label] ?? -1;
    const { writes, processes } = changesOf(step);
    const context = step.state.map((value, i) =>
      mix(mix(mix(featureKinds.context, action), i), hashOf(value)),
    );
    return [
      weightedGroup(weights.action, [mix(featureKinds.action, action)]),
      weightedGroup(weights.branch, [mix(mix(featureKinds.branch, action), step.branch)]),
      // An arm of an IF, a CASE or a disjunction is as much a case to test as an action is.
      weightedGroup(
        weights.action,
        step.branches.map((arm) => mix(featureKinds.arm, arm)),
      ),
      weightedGroup(weights.writes, writes),
      weightedGroup(weights.processes, processes),
      weightedGroup(weights.context, context),
    ];
  }

  /**
   * The features that checking a state would exercise: guard outcomes, enabled branches and nearly
   * enabled actions.
   */
  ofChecks({ outcomes, steps, nearMisses }: Preview): FeatureGroup {
    const features = new Set(outcomes.map((outcome) => mix(featureKinds.guard, outcome)));
    for (const { label, branch, branches } of steps) {
      features.add(mix(mix(featureKinds.enabled, this.#actions[label]!), branch));
      for (const arm of branches) features.add(mix(featureKinds.enabledArm, arm));
    }
    for (const { label, guard } of nearMisses)
      features.add(mix(mix(featureKinds.nearMiss, this.#actions[label]!), guard));
    return { weight: weights.checks, features: [...features] };
  }
}

/**
 * Returns the features for the values that a step writes, and for the local state of each process
 * that it changes. Variables that are functions over the same set usually hold the state of
 * processes. Features leave out which process changed, so that symmetric states do not count as
 * new.
 */
function changesOf({ state, parent }: Visit): { writes: number[]; processes: number[] } {
  const writes: number[] = [];
  const changed = new Map<number, Domain>();
  state.forEach((value, i) => {
    const previous = parent?.state[i];
    if (previous !== undefined && hashOf(previous) === hashOf(value)) return;
    const variable = mix(featureKinds.write, i);
    if (value instanceof Fcn && previous instanceof Fcn && value.domain === previous.domain) {
      value.values.forEach((part, key) => {
        if (hashOf(part) === hashOf(previous.values[key]!)) return;
        writes.push(mix(variable, hashOf(part)));
        changed.set(key, value.domain);
      });
    } else if (value instanceof SetValue && previous instanceof SetValue) {
      for (const element of value.items)
        if (previous.find(element) < 0) writes.push(mix(variable, hashOf(element)));
      writes.push(mix(mix(featureKinds.size, i), value.items.length));
    } else writes.push(mix(variable, hashOf(value)));
  });
  const processes = Array.from(changed, ([key, domain]) => {
    let hash = featureKinds.process;
    for (const value of state)
      if (value instanceof Fcn && value.domain === domain)
        hash = mix(hash, hashOf(value.values[key]!));
    return hash;
  });
  return { writes, processes };
}

export interface Scored {
  score: number;
}

const frontierSizeMax = 20_000;
/**
 * Scores in the heap go stale. If the top entry's current score is at least this fraction of its
 * stored score, it stays on top, which saves most rescoring.
 */
const staleScoreTolerance = 0.9;

/** The best steps that no walk has taken yet: a bounded priority queue whose scores never rise. */
class Frontier<T extends Scored> {
  /** A binary max-heap. */
  #heap: T[] = [];
  readonly #rescore: (entry: T) => number;

  /** `rescore` returns an entry's current score, or 0 to drop it. */
  constructor(rescore: (entry: T) => number) {
    this.#rescore = rescore;
  }

  add(entry: T): void {
    // When the queue is full, keep its better half. A sorted array is a heap too.
    if (this.#heap.length >= frontierSizeMax)
      this.#heap = this.#heap.sort((a, b) => b.score - a.score).slice(0, frontierSizeMax / 2);
    const heap = this.#heap;
    let at = heap.length;
    for (; at > 0 && heap[(at - 1) >> 1]!.score < entry.score; at = (at - 1) >> 1)
      heap[at] = heap[(at - 1) >> 1]!;
    heap[at] = entry;
  }

  /** The best entry, if its score is above `min`. */
  peek(min = 0): T | undefined {
    for (let top = this.#heap[0]; top !== undefined && top.score > min; top = this.#heap[0]) {
      const score = this.#rescore(top);
      if (score >= staleScoreTolerance * top.score) return top;
      this.#removeTop();
      top.score = score;
      if (score > 0) this.add(top);
    }
    return undefined;
  }

  take(): T | undefined {
    const top = this.peek();
    if (top !== undefined) this.#removeTop();
    return top;
  }

  #removeTop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    let at = 0;
    for (let child = 1; child < heap.length; at = child, child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]!.score > heap[child]!.score) child += 1;
      if (heap[child]!.score <= last.score) break;
      heap[at] = heap[child]!;
    }
    if (at < heap.length) heap[at] = last;
  }
}

export interface NoveltyOptions {
  readonly starts: readonly Visit[];
  /**
   * Whether the code is stateful. Stateful code is checked only on the steps that it takes, and
   * must repeat a path to resume it. Pure code is checked on all steps of a state at once, and
   * resumes at no cost.
   */
  readonly isRunning: boolean;
}

interface Candidate {
  readonly visit: Visit;
  readonly key: number;
  readonly groups: readonly FeatureGroup[];
  /**
   * The features that checking the target state would exercise. Set by the lookahead, which
   * previews that state.
   */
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

/**
 * A lookahead evaluates the model in a state that may never be checked, so lookaheads have a
 * budget. It starts at `initial` and grows by `perStep`. A lookahead that finds a new feature earns
 * `perDiscovery`, and any other costs 1.
 */
const lookaheadCredits = { initial: 100, perStep: 0.25, perDiscovery: 8 };

/**
 * Novelty search never revisits a model state, but code with more state than its model may fail
 * only on a revisit. So after this many guided steps, one walk is uniformly random.
 */
const stepsPerUniformWalk = 1_000;

export class NoveltyStrategy implements Strategy {
  readonly #model: SteppedModel;
  readonly #random: Random;
  readonly #isRunning: boolean;
  readonly #features: FeatureExtractor;
  readonly #featureCounts = new Uint16Array(2 ** tableBits);
  readonly #visited = new Set<number>();
  readonly #frontier = new Frontier<Candidate>((candidate) => this.#score(candidate));
  /** The features that lookaheads have found. */
  readonly #discovered = new Set<number>();
  #lookaheadBudget = lookaheadCredits.initial;
  /** The check features of the most recently chosen state, if a lookahead has computed them. */
  #chosenChecks: FeatureGroup | undefined;
  #guidedSteps = 0;
  #isUniform = false;

  constructor(model: SteppedModel, random: Random, { starts, isRunning }: NoveltyOptions) {
    this.#model = model;
    this.#random = random;
    this.#isRunning = isRunning;
    this.#features = new FeatureExtractor(model);
    const startsWithinConstraints = random.shuffled(
      starts.filter(({ isWithinConstraints }) => isWithinConstraints),
    );
    for (const start of startsWithinConstraints.slice(0, startsMax))
      this.#frontier.add(this.#createCandidate(start));
  }

  resume(): Visit | undefined {
    const best = this.#guidedSteps < stepsPerUniformWalk ? this.#frontier.take() : undefined;
    this.#isUniform = best === undefined;
    if (this.#isUniform) this.#guidedSteps = 0;
    return best && this.#choose(best);
  }

  next(
    current: Visit,
    successors: Successors,
    availableSteps: readonly Visit[],
  ): Visit | undefined {
    if (this.#isUniform)
      return uniformStrategy(this.#random).next(current, successors, availableSteps);
    this.#countFeatures(
      this.#chosenChecks ?? this.#features.ofChecks({ ...successors, nearMisses: [] }),
    );
    const candidates = availableSteps
      .filter((step) => !this.#visited.has(this.#keyOf(step)))
      .map((step) => this.#createCandidate(step));
    this.#lookaheadBudget += lookaheadCredits.perStep;
    for (const candidate of candidates.sort(bestFirst))
      if (this.#lookaheadBudget >= 1) this.#lookAhead(candidate);
    const [best] = candidates.sort(bestFirst);
    const resumeCost = 2 + (this.#isRunning ? current.depth : 0);
    const continues =
      best !== undefined && this.#frontier.peek(best.score * resumeCost) === undefined;
    for (const candidate of candidates.slice(continues ? 1 : 0)) this.#frontier.add(candidate);
    return continues ? this.#choose(best) : undefined;
  }

  /** Identifies what a visit checks: its state or, for stateful code, its last step. */
  #keyOf({ fingerprint, label, picked = [], parent }: Visit): number {
    if (!this.#isRunning || parent === undefined) return fingerprint;
    const call = picked.reduce<number>((hash, value) => mix(hash, hashOf(value)), label);
    return fingerprint - (mix(call, parent.fingerprint | 0) >>> 0);
  }

  #createCandidate(visit: Visit): Candidate {
    const groups = this.#features.ofStep(visit);
    const jitter = 1 + this.#random.below(1_000) / 10_000;
    const candidate = { visit, key: this.#keyOf(visit), groups, jitter, score: 0 };
    candidate.score = this.#score(candidate);
    return candidate;
  }

  #lookAhead(candidate: Candidate): void {
    const preview = this.#model.preview(candidate.visit);
    if (preview === undefined) return void (this.#lookaheadBudget = -Infinity);
    candidate.checks = this.#features.ofChecks(preview);
    const discoveredBefore = this.#discovered.size;
    for (const feature of candidate.checks.features) this.#discovered.add(feature);
    this.#lookaheadBudget +=
      this.#discovered.size > discoveredBefore ? lookaheadCredits.perDiscovery : -1;
    candidate.score = this.#score(candidate);
  }

  #choose({ visit, key, groups, checks }: Candidate): Visit {
    this.#chosenChecks = checks;
    if (this.#visited.size >= visitedMax) this.#visited.clear();
    this.#visited.add(key);
    this.#guidedSteps += 1;
    for (const featureGroup of groups) this.#countFeatures(featureGroup);
    return visit;
  }

  #countFeatures({ features }: FeatureGroup): void {
    for (const feature of features) {
      const slot = feature >>> (32 - tableBits);
      if (this.#featureCounts[slot]! < countMax) this.#featureCounts[slot]! += 1;
    }
  }

  #score({ key, groups, checks, jitter }: Candidate): number {
    if (this.#visited.has(key)) return 0;
    let score = checks === undefined ? 0 : this.#novelty(checks);
    for (const featureGroup of groups) score += this.#novelty(featureGroup);
    return score * jitter;
  }

  #novelty({ weight, features }: FeatureGroup): number {
    let sum = 0;
    for (const feature of features) {
      const seen = 1 + this.#featureCounts[feature >>> (32 - tableBits)]!;
      sum += 1 / (seen * seen);
    }
    return weight * sum;
  }
}

const bestFirst = (a: Candidate, b: Candidate): number => b.score - a.score;
