/**
 * What the values of each field have done in the course of sequential runs. That is the evidence for
 * what a renaming of ids must keep, which no name of a field or a table gives.
 *
 * A field is a place without the arguments in its path: `users.ann.id` and `users.bob.id` are one.
 */
import { cached } from '../../../../base/collections/cached.ts';
import { placeName, type Likeness } from './likeness.ts';
import { occurrencesIn } from './occurrences.ts';
import type { Data } from '../../drivers/running/snapshot.ts';

/** For each run, the values of a field at the start and after each call, in ascending order. */
type Course = readonly (readonly (readonly string[])[])[];

const { compare } = new Intl.Collator('en', { numeric: true });

export class FieldHistory {
  /** For each run and each moment in it, the values with a digit, by field. */
  readonly #runs: ReadonlyMap<string, readonly string[]>[][] = [];
  readonly #likeness: Likeness;

  constructor(likeness: Likeness) {
    this.#likeness = likeness;
  }

  /** Each moment has its data by place. Every run must be added before the first question. */
  addRun(moments: readonly ReadonlyMap<string, Data>[]): void {
    this.#runs.push(moments.map((moment) => this.#valuesIn(moment)));
  }

  readonly fieldOf: (name: string) => string = cached((name) =>
    name.replaceAll(/[^.[\]]+/g, (key) => (this.#likeness.isArgument(key) ? '*' : key)),
  );

  /**
   * Whether one sequence serves two places: their values lie in the same range, and yet no run has
   * given one to both. Two counters would soon have done that.
   */
  shareSequence(a: string, b: string): boolean {
    return this.#shareSequence(this.fieldOf(a))(this.fieldOf(b));
  }

  readonly #shareSequence = cached((a: string) =>
    cached((b: string) => {
      const ours = this.#courseOf(a).map((run) => new Set(run.flat()));
      const theirs = this.#courseOf(b).map((run) => new Set(run.flat()));
      const areDisjoint = ours.every((run, i) => [...run].every((id) => !theirs[i]!.has(id)));
      return areDisjoint && this.#reaches(a, b) && this.#reaches(b, a);
    }),
  );

  /** Whether a place holds one number, or a few, that calls only replace with higher ones. */
  isRaisedInPlace(name: string): boolean {
    return this.#isRaisedInPlace(this.fieldOf(name));
  }

  readonly #isRaisedInPlace = cached((field: string) => {
    const changes = this.#courseOf(field).flatMap((run) =>
      run.slice(1).map((values, i) => ({
        growth: values.length - run[i]!.length,
        rise: highestOf(values) - highestOf(run[i]!),
      })),
    );
    const neverFalls = changes.every(({ growth, rise }) => growth >= 0 && rise >= 0);
    return neverFalls && changes.some(({ growth, rise }) => growth === 0 && rise > 0);
  });

  /** The fields whose rows this one may refer to. There is none if a counter of its own could fill it. */
  readonly targetsOf: (field: string) => readonly string[] = cached((field) => {
    const course = this.#courseOf(field);
    const mayBeOwnId = isSerial(course) && !this.isRaisedInPlace(field);
    if (new Set(course.flat(2)).size < 2 || mayBeOwnId) return [];
    const fields = new Set(this.#runs.flat().flatMap((moment) => [...moment.keys()]));
    const includes = (target: Course): boolean =>
      course.every((run, i) =>
        run.every((ids, j) => ids.every((id) => target[i]![j]!.includes(id))),
      );
    return [...fields].filter(
      (other) => other !== field && this.mayIdentifyRows(other) && includes(this.#courseOf(other)),
    );
  });

  /** Whether a field never holds a value twice, and is no count. */
  readonly mayIdentifyRows: (field: string) => boolean = cached((field) => {
    const moments = this.#courseOf(field).flat();
    return moments.every((ids) => new Set(ids).size === ids.length) && !this.isRaisedInPlace(field);
  });

  readonly #courseOf = cached((field: string): Course =>
    this.#runs.map((run) => run.map((moment) => moment.get(field) ?? [])),
  );

  /** Whether the highest value of `a` is at least the lowest of `b`. */
  #reaches(a: string, b: string): boolean {
    const highest = this.#courseOf(a).flat(2).sort(compare).at(-1);
    const lowest = this.#courseOf(b).flat(2).sort(compare).at(0);
    return highest !== undefined && lowest !== undefined && compare(highest, lowest) >= 0;
  }

  #valuesIn(moment: ReadonlyMap<string, Data>): Map<string, string[]> {
    const valuesByField = new Map<string, string[]>();
    for (const { place, value } of [...moment].flatMap((each) => occurrencesIn(...each))) {
      if (!/\d/.test(String(value))) continue;
      const field = this.fieldOf(placeName(place));
      if (!valuesByField.has(field)) valuesByField.set(field, []);
      valuesByField.get(field)!.push(String(value));
    }
    for (const values of valuesByField.values()) values.sort(compare);
    return valuesByField;
  }
}

/** NaN unless all values are numbers. */
export const highestOf = (values: readonly string[]): number => Math.max(0, ...values.map(Number));

/** Whether every value that a run adds is higher than the last. */
function isSerial(course: Course): boolean {
  return course.every((run) => {
    const added = run.flatMap((values, i) => withoutEach(values, run[i - 1] ?? []));
    return added.slice(1).every((value, i) => compare(value, added[i]!) > 0);
  });
}

function withoutEach(values: readonly string[], removed: readonly string[]): string[] {
  const rest = [...values];
  for (const value of removed) if (rest.includes(value)) rest.splice(rest.indexOf(value), 1);
  return rest;
}
