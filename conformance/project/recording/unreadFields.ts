/**
 * Collects the names of the fields in a recording that the reader ignores, to report them to the
 * user. A misplaced or misspelt field would otherwise silently weaken the check.
 */
import { resemblesAny } from '../../base/text/closestName.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

const namesMax = 50;
const nameLengthMax = 60;
const plainName = /^[\w.@-]{1,60}$/;

export class UnreadFields {
  readonly #names = new Set<string>();
  /** By label, the fields that seem to be the program's own, such as a host or a request id. */
  readonly #extras = new Map<string, string>();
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

  /** Like `add`, where programs log their own fields too. An object may hold state, so it is no extra. */
  addAmongExtras(json: object, known: readonly string[], where = ''): void {
    for (const [name, value] of Object.entries(json)) {
      const label = `\`${name}\`${where}`;
      if (known.includes(name) || this.#extras.has(label) || this.#names.has(label)) continue;
      const isPlain = typeof value !== 'object' && plainName.test(name);
      if (isPlain && this.#extras.size < namesMax && !resemblesAny(name, known))
        this.#extras.set(label, name);
      else this.add({ [name]: value }, known, where);
    }
  }

  gaps(file: string): Gap[] {
    const notes = [...this.#extras].map(([label, name]) =>
      gap('ignored-field', `${file}: the field ${label} was not read`, { name, isNote: true }),
    );
    const more = this.#hasMore ? ' and others' : '';
    const text = `${file}: fields that were not read: ${[...this.#names].join(', ')}${more}`;
    return this.#names.size === 0 ? notes : [gap('ignored-field', text), ...notes];
  }
}

/** An extra field that is named like a part of the spec holds a value that was not compared. */
export function withSpecNames(gaps: readonly Gap[], names: readonly string[]): Gap[] {
  const isOfSpec = ({ id, name = '' }: Gap): boolean =>
    id === 'ignored-field' && resemblesAny(name, names);
  return gaps.map((each) => (isOfSpec(each) ? { ...each, isNote: false } : each));
}
