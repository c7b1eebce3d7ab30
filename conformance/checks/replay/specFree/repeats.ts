/**
 * Describes which generated values of a run are equal, in terms that a one-to-one renaming keeps.
 * If Ann's row and Bob's row have one id, that is the repeat `users[].id ann | users[].id bob`.
 *
 * A value is known by its surroundings and not by a partner in the other run, because rows that
 * differ only in generated values can be paired in many ways.
 */
import { isCollection, isList, type Data } from './snapshot.ts';

export type Leaf = null | boolean | number | string;

export interface Occurrence {
  readonly place: string;
  readonly value: Leaf;
  /** The plain fields of the records around it, by place. */
  readonly fields: readonly (readonly [place: string, value: Leaf])[];
  /** Its index in each array around it, by the place of the array. */
  readonly indexes: readonly (readonly [place: string, index: number])[];
}

/** One use of a generated value. Only values with the same `kind` can be the same thing. */
export interface Use {
  readonly kind: string;
  readonly value: string;
  readonly surroundings: string;
  readonly indexes: Occurrence['indexes'];
}

const isLeaf = (data: Data): data is Leaf => typeof data !== 'object' || data === null;

/** The leaves of data. A key with a digit is one too, at the place that a Map would give it. */
export function occurrencesIn(
  place: string,
  data: Data,
  fields: Occurrence['fields'] = [],
  indexes: Occurrence['indexes'] = [],
): Occurrence[] {
  if (isLeaf(data)) return [{ place, value: data, fields, indexes }];
  if (isList(data)) {
    return data.flatMap((part, i) => {
      const within = isCollection(data) ? indexes : [...indexes, [place, i] as const];
      return occurrencesIn(`${place}[]`, part, fields, within);
    });
  }
  const entries = Object.entries(data);
  const own = entries.flatMap(([key, part]) =>
    isLeaf(part) && !/\d/.test(key) ? [[`${place}.${key}`, part] as const] : [],
  );
  const around = [...fields, ...own];
  return entries.flatMap(([key, part]) => [
    ...(/\d/.test(key) ? occurrencesIn(`${place}[].id`, key, around, indexes) : []),
    ...occurrencesIn(`${place}.${key}`, part, around, indexes),
  ]);
}

/** Equal for two runs whose values repeat alike. `isOrdered` selects the arrays whose indexes count. */
export function repeatsOf(uses: readonly Use[], isOrdered: (place: string) => boolean): string {
  const sites = new Map<string, string[]>();
  for (const { kind, value, surroundings, indexes } of uses) {
    const at = indexes.filter(([place]) => isOrdered(place)).map(([, index]) => index);
    const key = `${kind}\0${value}`;
    sites.set(key, [...(sites.get(key) ?? []), `${surroundings} ${at.join()}`]);
  }
  const repeated = [...sites.values()].filter((each) => each.length > 1);
  return repeated
    .map((each) => each.sort().join(' | '))
    .sort()
    .join('\n');
}
