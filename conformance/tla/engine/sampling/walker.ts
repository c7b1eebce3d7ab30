// The rounds of the search. A round picks a stored path, perhaps trims and edits it, and walks on from
// its end. Each method yields every step that it takes, so that the search can pause after any.

import type { Random } from '../../../base/runtime/random.ts';
import { hashOf, tuple, type Value } from '../value/value.ts';
import type { Archive, Cell } from './archive.ts';
import { Coverage } from './coverage.ts';
import { Scheduler } from './scheduler.ts';
import { pathTo, type Stepper } from './stepper.ts';
import type { Label, Step } from './types.ts';

/** The start of a round yields too, so that a model without steps still uses up its budget. */
export type Steps<Result = void> = Generator<Step | undefined, Result>;

const storedDepthMax = 300;
/** The share of steps that calm walks take. */
const calmShare = 0.12;
const prologueMax = 100;
const roundsPerRefinement = 200;
const lookaheadMax = 3;
const examplesMax = 200;
/** The share of steps that count as surprising. */
const surprisingShare = 0.08;

export class Walker {
  readonly #scheduler: Scheduler;
  readonly #coverage: Coverage;
  /** Recently trimmed paths, which show how the protocol gets something done. */
  readonly #examples: Label[][] = [];
  #initial: Step;
  #hasSeveralInitial = false;
  #initialWork = 0;
  #recordedSteps = 0;
  #trimmingSteps = 0;
  #calmSteps = 0;
  #surpriseThreshold = 0.01;
  readonly #stepper: Stepper;
  readonly #archive: Archive;
  readonly #random: Random;
  /** Whether trimmed paths teach the weights of moves, and edited paths take detours. */
  readonly #learns: boolean;

  constructor(stepper: Stepper, archive: Archive, random: Random, initial: Step, learns: boolean) {
    this.#stepper = stepper;
    this.#archive = archive;
    this.#random = random;
    this.#learns = learns;
    this.#initial = initial;
    this.#scheduler = new Scheduler(stepper, random);
    this.#coverage = new Coverage(stepper, archive, random, initial.state);
    stepper.actorOf = (before, after) => this.#coverage.actorOf(before, after);
  }

  *run(): Steps {
    const archive = this.#archive;
    this.#scheduler.markSpontaneous(yield* this.#openingSteps());
    for (let sizeBefore = 0; ;) {
      const stepCount = this.#recordedSteps + this.#trimmingSteps;
      archive.limitMemory(stepCount);
      if (++archive.round % roundsPerRefinement === 0) {
        if (archive.size < 1.02 * sizeBefore) this.#coverage.refine();
        sizeBefore = archive.size;
      }
      yield undefined;
      yield* this.#calmSteps < calmShare * stepCount ? this.#walkCalmly() : this.#round();
    }
  }

  /** Returns a step of each move that is enabled at first, after any prologue such as a setup action. */
  *#openingSteps(): Steps<Step[]> {
    const stepper = this.#stepper;
    for (let at = this.#initial; ;) {
      const steps = stepper.compiled.moves.flatMap((_, move) => stepper.take(at, move) ?? []);
      yield* steps;
      // A move that stays enabled beside the moves that it has enabled was no prologue.
      if (steps.length !== 1 || at.depth > prologueMax)
        return steps.some(({ move }) => move === at.move) ? [at] : steps;
      at = steps[0]!;
    }
  }

  /** Reaches what needs long undisturbed progress, such as a third epoch or an overflowing counter. */
  *#walkCalmly(): Steps {
    const random = this.#random;
    const { weights } = this.#scheduler.calmPhase();
    let at =
      (random.below(2) === 0 ? this.#archive.pick()?.step : undefined) ?? this.#drawInitial();
    for (let left = random.below(20) === 0 ? 2_000 : 400; left > 0; left--) {
      this.#calmSteps++;
      const step = this.#scheduler.step(at, { weights: weights.slice() });
      if (step === undefined) return this.#stepper.expand(at);
      yield* this.#visit((at = step), 0);
    }
  }

  *#round(): Steps<Step> {
    const random = this.#random;
    const isFresh = random.below(this.#hasSeveralInitial ? 5 : 30) === 0;
    const cell = isFresh ? undefined : this.#archive.pick();
    const mayTrim = 2 * this.#trimmingSteps < this.#recordedSteps;
    if (mayTrim && cell && cell.picks > 1 && cell.step.depth !== cell.trimmedDepth)
      yield* this.#trim(cell);
    let at = cell?.step ?? this.#drawInitial();
    if (cell && random.below(2) === 0) at = yield* this.#edit(at);
    const imitates = this.#examples.length > 0 && random.below(4) === 0;
    if (imitates) {
      const example = random.pick(this.#examples);
      const start = random.pick([0, random.below(example.length)]);
      at = yield* this.#imitate(at, example.slice(start, start + 25));
    }
    return yield* this.#walk(at, 1 + random.below(imitates ? 8 : random.pick([8, 30])));
  }

  /** An initial predicate that rejects most candidates is given only a part of the time. */
  #drawInitial(): Step {
    const { chooser } = this.#stepper;
    const workBefore = chooser.work;
    if (4 * this.#initialWork > workBefore + this.#archive.round) return this.#initial;
    const drawn = this.#stepper.take() ?? this.#initial;
    this.#initialWork += chooser.work - workBefore;
    this.#hasSeveralInitial ||= hashOf(tuple(drawn.state)) !== hashOf(tuple(this.#initial.state));
    return (this.#initial = drawn);
  }

  /**
   * Records a step, and returns whether it is surprising. After such a step, its process tries each of
   * its moves, because a bug often needs a fault at exactly that moment.
   */
  *#visit(step: Step, lookahead = lookaheadMax): Steps<boolean> {
    this.#archive.surprise = 0;
    this.#recordedSteps++;
    if (step.depth <= storedDepthMax) this.#coverage.record(step);
    const isSurprising = this.#archive.surprise > this.#surpriseThreshold;
    if (isSurprising) this.#surpriseThreshold *= 1.01;
    else
      this.#surpriseThreshold = Math.max(
        1e-9,
        this.#surpriseThreshold * (1 - 0.01 * surprisingShare),
      );
    yield step;
    if (!isSurprising || lookahead === 0 || step.actor === undefined) return isSurprising;
    for (const move of this.#stepper.compiled.moves.keys()) {
      const next = this.#scheduler.stepOf(step, move, step.actor);
      if (next) yield* this.#visit(next, lookahead - 1);
    }
    return true;
  }

  *#walk(from: Step, length: number): Steps<Step> {
    const scheduler = this.#scheduler;
    let at = from;
    let phase = scheduler.swarmPhase();
    for (let left = length; left > 0; left--) {
      if (this.#random.below(25) === 0) phase = scheduler.swarmPhase();
      const step =
        scheduler.step(at, phase) ??
        scheduler.step(at, (phase = scheduler.swarmPhase())) ??
        scheduler.step(at, scheduler.openPhase());
      if (step === undefined) {
        if (this.#stepper.checkDeadlock) this.#stepper.expand(at);
        break;
      }
      if (yield* this.#visit((at = step))) left = Math.max(left, Math.min(length, 8));
    }
    return at;
  }

  /** Changes a path at a random step, and repeats the rest of it. */
  *#edit(last: Step): Steps<Step> {
    const random = this.#random;
    const path = pathTo(last).slice(1);
    const rest = path.slice(random.below(path.length));
    const chosen = rest[0]!;
    const from = chosen.parent!;
    const without = (key: 'move' | 'actor'): Step[] =>
      rest.filter((each) => each[key] !== chosen[key]);
    switch (
      random.pick([
        'drop',
        'drop',
        'delay',
        'rename',
        'insert',
        'insert',
        'insert',
        'splice',
        'splice',
        'splice',
      ] as const)
    ) {
      case 'drop':
        return yield* this.#repeat(from, without(random.pick(['move', 'actor'] as const)));
      case 'delay':
        return yield* this.#repeat(
          from,
          rest.slice(1).toSpliced(random.below(rest.length), 0, chosen),
        );
      case 'rename':
        return yield* this.#imitate(from, rest);
      case 'insert':
        return yield* this.#repeatLoosely(yield* this.#walk(from, 1 + random.below(8)), rest);
      case 'splice':
        return yield* this.#repeatLoosely(this.#archive.pick()!.step, path);
    }
  }

  /** Skips the steps that are no longer enabled. */
  *#repeat(from: Step, labels: readonly Label[]): Steps<Step> {
    let at = from;
    for (const label of labels) {
      const step = this.#stepper.repeat(at, label);
      if (step) yield* this.#visit((at = step), 0);
    }
    return at;
  }

  /**
   * Replaces a disabled step by another of the same move and process, or tries to enable it by a
   * detour. After an inserted write, a commit may need one more fsync.
   */
  *#repeatLoosely(from: Step, labels: readonly Label[]): Steps<Step> {
    const scheduler = this.#scheduler;
    const again = (at: Step, label: Label): Step | undefined =>
      this.#stepper.repeat(at, label) ?? scheduler.stepOf(at, label.move, label.actor);
    const phase = scheduler.urgentPhase();
    let at = from;
    let failuresLeft = this.#learns ? 2 : 0;
    for (const label of labels) {
      let step = again(at, label);
      for (let detour = at; !step && failuresLeft > 0 && detour.depth < at.depth + 5;) {
        const next = scheduler.step(detour, phase);
        if (next === undefined) break;
        yield* this.#visit((detour = next));
        step = again(detour, label);
      }
      if (step) yield* this.#visit((at = step));
      else failuresLeft--;
    }
    return at;
  }

  /** Takes the same moves with other choices, consistently: one election shows how to hold the next. */
  *#imitate(from: Step, labels: readonly Label[]): Steps<Step> {
    const renamed = new Map<Value | undefined, Value | undefined>();
    let at = from;
    for (const { move, choices, actor } of labels) {
      const wanted = choices.map((each) => renamed.get(each));
      const accepts = (step: Step): boolean => step.actor === (renamed.get(actor) ?? step.actor);
      const step =
        this.#stepper.take(at, move, { wanted, accepts }) ?? this.#stepper.take(at, move);
      if (step === undefined) continue;
      choices.forEach((each, i) => renamed.set(each, step.choices[i]));
      renamed.set(actor, step.actor);
      yield* this.#visit((at = step));
    }
    return at;
  }

  /** Deletes the steps that a cell does not need, which restores the bounds that they used up. */
  *#trim(cell: Cell): Steps {
    const before = cell.step;
    for (const move of new Set(
      pathTo(before)
        .reverse()
        .map((step) => step.move),
    ))
      yield* this.#tryWithout(cell.step, (step) => step.move === move);
    for (let depth = cell.step.depth - 1; depth > 1; depth--)
      yield* this.#tryWithout(cell.step, (step) => step.depth === depth);
    const [initial, ...path] = pathTo(cell.step);
    if (cell.step !== before) yield* this.#repeat(initial!, path);
    cell.trimmedDepth = cell.step.depth;
    if (this.#learns) this.#scheduler.learn(path);
    this.#examples.push(path.map(({ move, choices, actor }) => ({ move, choices, actor })));
    if (this.#examples.length > examplesMax) this.#examples.shift();
  }

  /** The archive keeps the shorter path if its last step still reaches the cell. */
  *#tryWithout(last: Step, isDropped: (step: Step) => boolean): Steps {
    const path = pathTo(last);
    const start = path.findIndex((step) => step.parent && step !== last && isDropped(step));
    if (start < 0) return;
    let at = path[start - 1]!;
    let failures = 0;
    for (const old of path.slice(start).filter((step) => step === last || !isDropped(step))) {
      this.#trimmingSteps++;
      const step = this.#stepper.repeat(at, old);
      if (step && old === last) yield* this.#visit(step, 0);
      else if (step) yield (at = step);
      else if (++failures === 3) return;
    }
  }
}
