/**
 * Collects the names of the fields in a recording that the reader ignores. Programs log fields of
 * their own, such as a host, which only get a note. A field that resembles a field of the format or
 * a variable is probably misplaced or misspelt, and would silently weaken the check.
 */
import { isObject } from '../../base/collections/isObject.ts';
import { resemblesAny } from '../../base/text/closestName.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

const namesMax = 50;
const nameLengthMax = 60;

const labelOf = (name: string, where: string): string =>
  `\`${JSON.stringify(name.slice(0, nameLengthMax)).slice(1, -1)}\`${where}`;

/** Holds a bounded number of labels. */
class Labels {
  readonly #labels = new Set<string>();
  #hasMore = false;

  has(label: string): boolean {
    return this.#labels.has(label);
  }

  add(label: string): void {
    if (this.#labels.size < namesMax) this.#labels.add(label);
    else this.#hasMore ||= !this.#labels.has(label);
  }

  /** Empty if there are none. */
  get text(): string {
    return `${[...this.#labels].join(', ')}${this.#hasMore ? ' and others' : ''}`;
  }
}

export class UnreadFields {
  readonly #variables: readonly string[];
  readonly #significant = new Labels();
  readonly #extras = new Labels();

  constructor(variables: readonly string[] = []) {
    this.#variables = variables;
  }

  /** `where` is printed after the name, for fields that are not at the top level of an event. */
  add(json: object, known: readonly string[], where = ''): void {
    for (const [name, value] of Object.entries(json)) {
      if (known.includes(name)) continue;
      const label = labelOf(name, where);
      if (this.#significant.has(label)) continue;
      const isSignificant =
        this.#holdsVariable(value) ||
        (!this.#extras.has(label) && resemblesAny(name, [...known, ...this.#variables]));
      (isSignificant ? this.#significant : this.#extras).add(label);
    }
  }

  /** Adds a field that matters to the verdict, whatever its name resembles. */
  addSignificant(name: string, where = ''): void {
    this.#significant.add(labelOf(name, where));
  }

  #holdsVariable(value: unknown): boolean {
    return isObject(value) && this.#variables.some((name) => Object.hasOwn(value, name));
  }

  gaps(file: string): Gap[] {
    const gaps: Gap[] = [];
    if (this.#significant.text !== '') {
      const text = `${file}: fields that were not read: ${this.#significant.text}`;
      const next =
        'Record each value under the name that Bisim reads, or rename the field if it does not matter.';
      gaps.push(gap('ignored-field', text, { next }));
    }
    if (this.#extras.text !== '') {
      const text = `${file}: fields that seem unrelated to the spec were not read: ${this.#extras.text}`;
      const next = 'If one holds an argument or a variable, record it as such.';
      gaps.push(gap('suspect-input', text, { next }));
    }
    return gaps;
  }
}
