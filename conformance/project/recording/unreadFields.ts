/**
 * Collects the names of the fields in a recording that the reader ignores, to report them to the
 * user. A misplaced or misspelt field would otherwise silently weaken the check.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';

const namesMax = 50;
const nameLengthMax = 60;

export class UnreadFields {
  readonly #names = new Set<string>();
  #hasMore = false;

  /** `where` is printed after the name, for fields that are not at the top level of an event. */
  add(json: object, known: readonly string[], where = ''): void {
    for (const name of Object.keys(json)) {
      if (known.includes(name)) continue;
      const escaped = JSON.stringify(name.slice(0, nameLengthMax)).slice(1, -1);
      const label = `\`${escaped}\`${where}`;
      if (this.#names.size < namesMax) this.#names.add(label);
      else this.#hasMore ||= !this.#names.has(label);
    }
  }

  gaps(file: string): Gap[] {
    if (this.#names.size === 0) return [];
    const more = this.#hasMore ? ' and others' : '';
    return [
      gap(
        'ignored-field',
        `${file}: fields that were not read: ${[...this.#names].join(', ')}${more}`,
      ),
    ];
  }
}
