/**
 * Collects the names of the fields in a recording that the reader ignores. Programs log fields of
 * their own, such as a host, which only get a note. These would silently weaken the check:
 *
 * - A misspelling of a field that is absent, such as `Begin`.
 * - A field that resembles a variable or an absent argument, such as `new_balance`.
 * - A field that may be an absent `begin` or `end`, such as `end_ms`.
 * - A field that holds such a variable or argument, at any depth.
 */
import { isObject } from '../../base/collections/isObject.ts';
import { isSpeltLike, resemblesAny, spellingOf } from '../../base/text/closestName.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

/** The parameters of one of the spec's actions; undefined for any other name. */
export type ParametersOf = (action: string) => readonly string[] | undefined;

const namesMax = 50;
const nameLengthMax = 60;
const comparisonsMax = 1_000;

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

  delete(label: string): void {
    this.#labels.delete(label);
  }

  /** Empty if there are none. */
  get text(): string {
    return `${[...this.#labels].join(', ')}${this.#hasMore ? ' and others' : ''}`;
  }
}

/** The parameters that an event's `args` omit. It has one object for all actions, or one for each. */
export function lackingParameters(
  actions: readonly string[],
  args: unknown,
  parametersOf: ParametersOf | undefined,
): string[] {
  return actions.flatMap((action, i) => {
    const given: unknown = Array.isArray(args) ? args[i] : args;
    const isLacking = (name: string): boolean => !isObject(given) || !Object.hasOwn(given, name);
    return parametersOf?.(action)?.filter(isLacking) ?? [];
  });
}

function holdsAny(value: unknown, names: readonly string[]): boolean {
  if (typeof value !== 'object') return false;
  const spellings = names.map(spellingOf);
  const pending: unknown[] = [value];
  for (const each of pending) {
    if (typeof each !== 'object' || each === null) continue;
    for (const [key, inner] of Object.entries(each)) {
      if (spellings.includes(spellingOf(key))) return true;
      pending.push(inner);
    }
  }
  return false;
}

/** `begin` or `end`, if a word of the name starts with it. */
const sideOf = (name: string): string | undefined =>
  (/(?<![a-z])(?:begin|end)/i.exec(name) ?? /Begin|End/.exec(name))?.[0].toLowerCase();

/** Whether two unread fields make a pair, which shows times whatever their values are. */
function hasBothSides(json: object, known: readonly string[]): boolean {
  const sides = Object.keys(json)
    .filter((name) => !known.includes(name))
    .map(sideOf);
  return sides.includes('begin') && sides.includes('end');
}

/** A number with or without a unit, a text with a date or a time of day, or a record of these. */
function mayBeTime(value: unknown): boolean {
  const parts: unknown[] = typeof value === 'object' ? Object.values(value ?? {}) : [value];
  const time =
    /^-?\d+(?:[.,]\d+)?(?:e[-+]?\d+| ?\p{L}*)$|\d{4}-\d\d-\d\d|(?<![\w.-])\d\d?:[0-5]\d(?!\d)/u;
  const isTime = (part: unknown): boolean => typeof part !== 'object' && time.test(String(part));
  return parts.length > 0 && parts.every(isTime);
}

export class UnreadFields {
  readonly #variables: readonly string[];
  readonly #significant = new Labels();
  readonly #extras = new Labels();
  /** The comparisons of names that found nothing, since most events repeat them. */
  readonly #unrelated = new Set<string>();

  constructor(variables: readonly string[] = []) {
    this.#variables = variables;
  }

  /**
   * `known` are the fields that are read, and `lacking` the parameters that have no argument.
   * `where` is printed after the name, for fields that are not at the top level of an event.
   */
  add(json: object, known: readonly string[], where = '', lacking: readonly string[] = []): void {
    const absent = known.filter((name) => !Object.hasOwn(json, name));
    const ofSpec = [...this.#variables, ...lacking];
    for (const [name, value] of Object.entries(json)) {
      if (known.includes(name)) continue;
      const label = labelOf(name, where);
      if (this.#significant.has(label)) continue;
      const isTime =
        absent.includes(sideOf(name) ?? '') && (mayBeTime(value) || hasBothSides(json, known));
      if (isTime || holdsAny(value, ofSpec) || this.#isRelated(name, absent, ofSpec))
        this.addSignificant(name, where);
      else this.#extras.add(label);
    }
  }

  /** Adds a field that matters to the verdict, whatever its name resembles. */
  addSignificant(name: string, where = ''): void {
    const label = labelOf(name, where);
    this.#significant.add(label);
    this.#extras.delete(label);
  }

  #isRelated(name: string, absent: readonly string[], ofSpec: readonly string[]): boolean {
    const comparison = `${name} ${absent.join()} ${ofSpec.join()}`;
    if (this.#unrelated.has(comparison)) return false;
    if (isSpeltLike(name, absent) || resemblesAny(name, ofSpec)) return true;
    if (this.#unrelated.size < comparisonsMax) this.#unrelated.add(comparison);
    return false;
  }

  gaps(file: string): Gap[] {
    const gaps: Gap[] = [];
    if (this.#significant.text !== '') {
      const text = `${file}: fields that were not read: ${this.#significant.text}`;
      const next =
        'Record each value where Bisim reads it, such as an argument in "args", or rename the field if it does not matter.';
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
