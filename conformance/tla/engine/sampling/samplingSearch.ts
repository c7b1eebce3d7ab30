// Searches a model that is too large to enumerate.
//
//   const model = await compileSamplingModel(source, await loadSyntax(source));
//   const search = new SamplingSearch(model, { seed: 1, checkDeadlock: true });
//   while (!search.isFinished && hasTimeLeft()) search.advance(1000);
//   report(search.violation, search.statistics(), search.rarePaths(100));
//
// walker.ts has the algorithm, and docs/internals/sampling.md explains it.
//
// Invariant: the results depend only on the model, the options and the total number of steps.

import { Random } from '../../../base/runtime/random.ts';
import { readExceptUpdates } from '../program.ts';
import { Archive } from './archive.ts';
import { shrink } from './shrink.ts';
import { Counterexample, Stepper } from './stepper.ts';
import type {
  SampledStep,
  SampledViolation,
  SamplingModel,
  SamplingOptions,
  SamplingStatistics,
  Step,
} from './types.ts';
import { Walker, type Steps } from './walker.ts';

const firstAttemptSteps = 120_000;
const attemptGrowth = 1.3;

export class SamplingSearch {
  violation: SampledViolation | undefined;
  /** Set after a violation, after `advance` has thrown, and if the model has no initial state. */
  isFinished = false;
  readonly #stepper: Stepper;
  /** Those of the present attempt and of the one before, which may have more to report. */
  #archives: Archive[] = [];
  readonly #steps: Steps;
  readonly #stepsByMove: number[];
  readonly #onStep: SamplingOptions['onStep'];
  #stepCount = 0;
  #depth = 0;

  constructor(model: SamplingModel, options: SamplingOptions) {
    const { seed, stream, onStep, checkDeadlock, archiveMb = 64 } = options;
    const random = new Random(seed, stream);
    this.#stepper = new Stepper(model, random, checkDeadlock);
    this.#onStep = onStep;
    this.#steps = this.#run(random, archiveMb * 2 ** 20);
    this.#stepsByMove = this.#stepper.compiled.moves.map(() => 0);
  }

  /**
   * Takes exactly this many steps, unless the search finishes. Throws `UnsupportedError`
   * at a limit of the engine, and `LimitReached` if an enclosing `withinBudget` ends.
   * The results can still be read then, and may include a violation that is not shrunk.
   */
  advance(steps: number): void {
    try {
      for (let left = steps; left > 0 && !this.isFinished; left--) {
        this.#stepCount++;
        const next = this.#steps.next();
        if (next.done) this.isFinished = true;
        else this.#count(next.value);
      }
    } catch (thrown) {
      this.isFinished = true;
      if (!(thrown instanceof Counterexample)) throw thrown;
      if (thrown.failure.property !== undefined) this.#count(thrown.last);
      const originalLength = thrown.last?.depth ?? 0;
      const report = ({ failure, last }: Counterexample): void => {
        this.violation = { ...failure, trace: this.#stepper.labelled(last), originalLength };
      };
      report(thrown);
      report(shrink(this.#stepper, thrown));
    }
  }

  statistics(): SamplingStatistics {
    const { compiled, checker, functions, idleSteps } = this.#stepper;
    const byName = new Map<string, number>();
    for (const [move, { name }] of compiled.moves.entries())
      byName.set(name, (byName.get(name) ?? 0) + (this.#stepsByMove[move] || idleSteps[move] || 0));
    return {
      steps: this.#stepCount,
      depth: this.#depth,
      cells: this.#largestArchive()?.size ?? 0,
      actions: Array.from(byName, ([name, steps]) => ({ name, steps })),
      properties: Array.from(checker.evaluations, ([name, evaluations]) => ({ name, evaluations })),
      skipped: checker.skipped,
      exceptUpdates: readExceptUpdates(compiled.exceptSpans, functions),
    };
  }

  /** Returns up to `count` stored paths, the rarest first. All are within the constraints. */
  rarePaths(count: number): SampledStep[][] {
    return (this.#largestArchive()?.rarest(count) ?? []).map((last) =>
      this.#stepper.labelled(last),
    );
  }

  #largestArchive(): Archive | undefined {
    return this.#archives.toSorted((a, b) => b.size - a.size)[0];
  }

  /** Early luck shapes an archive for good, so the search makes ever longer attempts from scratch. */
  *#run(random: Random, bytesMax: number): Steps {
    let initial: Step | undefined;
    while ((initial = this.#stepper.take()) === undefined) {
      if (!this.#stepper.chooser.hasDrawn) return;
      yield undefined;
    }
    yield initial;
    for (let length = firstAttemptSteps; ; length *= attemptGrowth) {
      const archive = new Archive(random, bytesMax);
      this.#archives = [...this.#archives.slice(-1), archive];
      const end = this.#stepCount + length;
      // Learning delays the easier bugs, so it starts only when a first attempt has found nothing.
      const learns = length > firstAttemptSteps;
      for (const step of new Walker(this.#stepper, archive, random, initial, learns).run()) {
        yield step;
        if (this.#stepCount >= end) break;
      }
    }
  }

  #count(step: Step | undefined): void {
    this.#depth = Math.max(this.#depth, step?.depth ?? 0);
    if (step && !this.isFinished) this.#onStep?.(step.parent?.state, step.state);
    if (step?.parent) this.#stepsByMove[step.move]!++;
  }
}
