/** Keeps one failure for each set of symptoms that a shard meets, and counts the repetitions. */
import { withoutRepeats } from '../../../../results/replay/causes.ts';
import type { ReplayFailure } from '../../../../results/replay/failure.ts';
import type { Waivers } from '../waivers/waivers.ts';
import { stepSymptoms } from './symptoms.ts';
import { formatInteger } from '../../../../base/text/quantities.ts';
import { gap, type Gap } from '../../../../base/verdict/findings.ts';

interface Entry {
  failure: ReplayFailure;
  readonly symptoms: readonly string[];
  occurrences: number;
  isShrunk: boolean;
}

/** Bounds the time for shrinking, if symptoms contain values that are not recognized as such. */
const distinctFailuresMax = 100;

export class DistinctFailures {
  /** The number of failures so far, with repetitions and known bugs. */
  total = 0;
  /** The failures that were not told apart, because a limit was reached. */
  unsorted = 0;
  readonly #entries = new Map<string, Entry>();
  readonly #falseGuardOf: (failure: ReplayFailure) => string;
  readonly #onChange: () => void;

  /** `names` are the words in the model's constants and arguments. */
  constructor(
    readonly names: Set<string>,
    falseGuardOf: (failure: ReplayFailure) => string,
    onChange: () => void,
    readonly waivers?: Waivers,
  ) {
    this.#falseGuardOf = falseGuardOf;
    this.#onChange = onChange;
  }

  /** Whether there has been a failure that is no known bug. */
  get hasFailed(): boolean {
    return this.#entries.size > 0;
  }

  get failures(): ReplayFailure[] {
    return withoutRepeats(
      Array.from(this.#entries.values(), ({ failure, symptoms, occurrences }) => ({
        ...failure,
        symptoms,
        occurrences,
      })),
    );
  }

  get isFull(): boolean {
    return this.#entries.size >= distinctFailuresMax;
  }

  symptomsOf(failure: ReplayFailure): readonly string[] {
    return failure.symptoms ?? stepSymptoms(failure, this.names, this.#falseGuardOf);
  }

  areAlike(a: ReplayFailure, b: ReplayFailure): boolean {
    // Otherwise a new bug could shrink to a known one.
    if (this.waivers?.covers(a) !== this.waivers?.covers(b)) return false;
    return this.symptomsOf(a).join() === this.symptomsOf(b).join();
  }

  has(failure: ReplayFailure): boolean {
    if (this.waivers?.covers(failure) === true) return true;
    return this.#entries.has(this.symptomsOf(failure).join());
  }

  add(failure: ReplayFailure): void {
    this.total += 1;
    if (this.waivers?.excuse(failure) === true) return;
    const symptoms = this.symptomsOf(failure);
    const known = this.#entries.get(symptoms.join());
    if (known !== undefined) {
      known.occurrences += 1;
      const isShorter = (failure.path?.length ?? 0) < (known.failure.path?.length ?? 0);
      if (isShorter && !known.isShrunk) known.failure = failure;
      return;
    }
    if (this.isFull) {
      this.unsorted += 1;
      return;
    }
    this.#entries.set(symptoms.join(), { failure, symptoms, occurrences: 1, isShrunk: false });
    this.#onChange();
  }

  /** Replaces each failure that was added since the last call. */
  async shrinkNew(shrink: (failure: ReplayFailure) => Promise<ReplayFailure>): Promise<void> {
    for (const entry of this.#entries.values()) {
      if (entry.isShrunk) continue;
      entry.failure = await shrink(entry.failure);
      entry.isShrunk = true;
      this.#onChange();
    }
  }
}

export function behindFailure(text: string, name?: string): Gap {
  return gap('behind-failure', text, name === undefined ? {} : { name });
}

export function unsortedGap(count: number): Gap {
  return behindFailure(
    `there were too many different failures, so ${formatInteger(count)} more were not examined`,
  );
}
