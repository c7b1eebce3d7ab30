/**
 * Compares data from two runs up to what each run generated. `{ id: 2, at: '…10:00:01Z' }` from a
 * race is like `{ id: 1, at: '…10:00:00Z' }` from a sequential run, if the store issued both ids.
 *
 * A place is a path without indexes, such as `orders[].id`. `compare` finds the places that differ,
 * and renaming.ts then demands that those differences are a one-to-one renaming.
 */
import { cached } from '../../../../base/collections/cached.ts';
import { occurrencesIn, type Leaf, type Occurrence } from './occurrences.ts';
import { isCollection, isList, sorted, type Data } from '../../drivers/running/snapshot.ts';

/** What a run generated. */
export interface Provenance {
  /** The real time at which it began. */
  readonly startedAtMs: number;
  /** The virtual time at which it began. */
  readonly virtualStartMs: number;
  /** How far its timestamps may stray: the time that it took, and for which its calls slept. */
  readonly slackMs: number;
  /** The values that its stores returned as ids, each also as a `namedId`. */
  readonly ids: ReadonlySet<string>;
}

export interface DataSample {
  readonly data: Data;
  readonly run: Provenance;
  /** The data is a single id that the call got from its store. */
  readonly isId?: boolean;
  /** The numbers of rows that the call got from its queries, if none has an ORDER BY. */
  readonly unorderedCounts?: readonly number[];
}

export interface Difference {
  readonly place: string;
  /**
   * `repeats` means that other numbers are equal, in a field that may hold ids of several tables.
   * `reference` means that a number may name another row, or an older one.
   */
  readonly kind: 'value' | 'time' | 'order' | 'repeats' | 'reference';
  /** For the kind `time`: the parts of both values that were matched as times. */
  readonly times?: readonly string[];
}

/** The data of two runs at one place. */
export type Pair = readonly [place: string, a: DataSample, b: DataSample];

const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/;
const timestamp = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d(?::?\d\d)?)?/;
/** A number after `#` is the name that an adapter gave to an id, and must match. */
const token = new RegExp(`(${uuid.source}|${timestamp.source}|#?\\d+)`, 'i');
const generated = new RegExp(`${uuid.source}|${timestamp.source}|\\b1[6-9]\\d{11}\\b`, 'gi');
export const uuids: RegExp = new RegExp(uuid.source, 'gi');
const idPlace = /(?:[._](?:id|ID)|[a-z]I[dD])s?(?:\[\])?$/;
const timePlace = /(?:_at|At|[tT]ime|[tT]imestamp|exp|iat|[uU]ntil)$/;
const clockToleranceMs = 1_000;
/** Further from the clock, a long number is an amount, unless its name says otherwise. */
const timeRangeMs = 3 * 365 * 86_400_000;
const tokenLengthMin = 8;

/** Equal for the column `sale_no` and the place `Buy.saleNo`. */
export const namedId = (place: string, id: string | number): string =>
  valueAt(place.replaceAll(/.*\.|_/g, '').toLowerCase(), String(id));

const cachedNamesMax = 10_000;

/** The name by which a binding and a report know a place, such as `carts.*.items`. */
export const placeName: (place: string) => string = cached(
  (place) =>
    place
      .replaceAll(uuids, '*')
      .replaceAll(/(?<![a-z\d])\d+/gi, '*')
      .replaceAll('[].value', '.*')
      .replace(/^\./, ''),
  cachedNamesMax,
);

export const withoutTimes = (text: string, times: ReadonlySet<string>): string =>
  text
    .split(token)
    .filter((part) => !times.has(part))
    .join('');

const isUuid = (text: string): boolean => text.length === 36 && uuid.test(text);
/** Whether a text could be a random token, rather than a status or an amount. */
const looksRandom = (data: Data): boolean =>
  typeof data === 'string' &&
  data.length >= tokenLengthMin &&
  /[a-z]/i.test(data) &&
  /\d|.[A-Z]/.test(data);

export class Likeness {
  /** The places that hold random values, as repeated runs have shown: long texts, or anything. */
  readonly #randomPlaces = new Map<string, 'tokens' | 'any'>();
  /** By place, the values that did not depend on the seed: in any data, and in the initial state. */
  readonly #constants = new Set<string>();
  readonly #initialValues = new Set<string>();

  /** The names of the arrays whose order a query leaves open, or two sequential runs gave differently. */
  readonly #shuffledPlaces = new Set<string>();
  /** The names of the places at which one result or state of a sequential run repeats a value. */
  readonly #repeatingPlaces = new Set<string>();
  /** By the name of a place: whether each value that a call put there was one of its arguments. */
  readonly #holdsArguments = new Map<string, boolean>();
  readonly #argumentNumbers: ReadonlySet<string>;
  readonly #argumentText: string;

  /** `argumentText` holds the arguments of all calls. A UUID among them is not generated. */
  constructor(argumentText: string) {
    this.#argumentText = argumentText;
    this.#argumentNumbers = new Set(argumentText.match(/\d+/g));
  }

  /** Returns undefined unless the data differ only in generated values and in the order of lists. */
  compare(place: string, a: DataSample, b: DataSample): Difference[] | undefined {
    if (a.data === b.data) return [];
    if (a.isId === true && b.isId === true) return [{ place, kind: 'value' }];
    return this.#match(place, a.data, b.data, a, b);
  }

  /** Equal for data that differ only in timestamps and random values. */
  keyOf(place: string, data: Data): string {
    const leaves = [...leavesOf(place, data)].map(([at, values]) => [
      at,
      values.map((value) => (value !== null && this.isRandom(at, String(value)) ? '*' : value)),
    ]);
    return JSON.stringify(leaves).replaceAll(generated, (text) =>
      this.#argumentText.includes(text) ? text : '*',
    );
  }

  /**
   * Learns from two runs of the same calls where the data are random. With equal seeds, state that
   * `start` failed to reset could be the cause too, so only tokens count.
   */
  learn(place: string, a: DataSample, b: DataSample, hasOtherSeed: boolean): void {
    const others = leavesOf(place, b.data);
    for (const [at, leaves] of leavesOf(place, a.data)) {
      const other = others.get(at) ?? [];
      if (other.length !== leaves.length) continue;
      const differing = leaves.filter((x) => !other.some((y) => this.#match(at, x, y, a, b)));
      if (differing.length === 0 || !(hasOtherSeed || differing.some(looksRandom))) continue;
      // A value that two seeds have both given is one of a few, such as the name of a shard.
      const isOneOfFew = [...differing, ...other.filter((y) => !leaves.includes(y))].some((x) =>
        this.#constants.has(valueAt(at, String(x))),
      );
      const areTokens = !isOneOfFew && differing.some(looksRandom);
      if (this.#randomPlaces.get(at) !== 'any')
        this.#randomPlaces.set(at, areTokens ? 'tokens' : 'any');
    }
  }

  /** Learns from two runs of the same calls with different seeds which values are not generated. */
  learnConstants(place: string, a: DataSample, b: DataSample, isInitial: boolean): void {
    const others = leavesOf(place, b.data);
    for (const [at, leaves] of leavesOf(place, a.data)) {
      const other = new Set(others.get(at));
      for (const value of leaves.filter((x) => other.has(x))) {
        this.#constants.add(valueAt(at, String(value)));
        if (isInitial) this.#initialValues.add(valueAt(at, String(value)));
      }
    }
  }

  /** Learns from two runs of the same calls which arrays have no fixed order, and which values repeat. */
  learnStructure(place: string, a: DataSample, differences: readonly Difference[] = []): void {
    for (const each of differences)
      if (each.kind === 'order') this.#shuffledPlaces.add(placeName(each.place));
    const seen = new Set<string>();
    for (const each of occurrencesIn(place, a.data)) {
      const name = placeName(each.place);
      const key = valueAt(name, String(each.value));
      if (each.value !== null && seen.has(key)) this.#repeatingPlaces.add(name);
      seen.add(key);
    }
  }

  /** Learns where a call, whose arguments are in `callText`, has put numbers that are not its own. */
  learnSources(callText: string, place: string, before: Data, after: Data): void {
    const keyOf = (each: Occurrence): string => valueAt(placeName(each.place), String(each.value));
    const known = new Set(occurrencesIn(place, before).map(keyOf));
    const given = new Set(callText.match(/\d+/g));
    for (const each of occurrencesIn(place, after)) {
      if (each.value === null || known.has(keyOf(each))) continue;
      const name = placeName(each.place);
      if (this.#holdsArguments.get(name) !== false)
        this.#holdsArguments.set(name, given.has(String(each.value)));
    }
  }

  /** Whether the order of the array with this name is known to be arbitrary. */
  isShuffled(name: string): boolean {
    return this.#shuffledPlaces.has(name);
  }

  /** Whether sequential runs have equal values at the place with this name. */
  isRepeating(name: string): boolean {
    return this.#repeatingPlaces.has(name);
  }

  /** Whether sequential runs have put only their arguments at the place with this name. */
  holdsOnlyArguments(name: string): boolean {
    return this.#holdsArguments.get(name) === true;
  }

  /** Whether the numbers at the place with this name could be renamed as ids. */
  mayHoldIds(name: string): boolean {
    return idPlace.test(name) && !this.holdsOnlyArguments(name);
  }

  isArgument(text: string): boolean {
    return this.#argumentText.includes(JSON.stringify(text));
  }

  randomnessAt(place: string): 'tokens' | 'any' | undefined {
    return this.#randomPlaces.get(place);
  }

  /** A call that returns a token or "sold out" has only one random result. */
  isRandom(place: string, text: string): boolean {
    const kind = this.#randomPlaces.get(place);
    if (kind !== 'tokens') return kind === 'any';
    // A token whose length varies may be shorter than those that were seen.
    return text.length >= tokenLengthMin / 2 && !this.#constants.has(valueAt(place, text));
  }

  #match(place: string, x: Data, y: Data, a: DataSample, b: DataSample): Difference[] | undefined {
    if (x === y) return [];
    if (x === null || y === null || typeof x !== typeof y) return undefined;
    if (typeof x !== 'object' && typeof y !== 'object')
      return this.#matchLeaves(place, String(x), String(y), a, b);
    if (typeof x !== 'object' || typeof y !== 'object') return undefined;
    if (isList(x) || isList(y))
      return isList(x) && isList(y) ? this.#matchLists(place, x, y, a, b) : undefined;
    const [keys, otherKeys] = [Object.keys(x), Object.keys(y)];
    if (keys.length !== otherKeys.length) return undefined;
    if (keys.join() !== otherKeys.join())
      return this.#matchLists(place, entriesOf(x), entriesOf(y), a, b);
    return all(keys, (key) => this.#match(`${place}.${key}`, x[key]!, y[key]!, a, b));
  }

  /** Rows and messages may be in another order. Numbers may be a tuple, and keep theirs. */
  #matchLists(
    listPlace: string,
    xs: readonly Data[],
    ys: readonly Data[],
    a: DataSample,
    b: DataSample,
  ): Difference[] | undefined {
    if (xs.length !== ys.length) return undefined;
    const place = `${listPlace}[]`;
    if (xs.length > 1 && a.unorderedCounts?.includes(xs.length))
      this.#shuffledPlaces.add(placeName(listPlace));
    const inOrder = all([...xs.keys()], (i) => this.#match(place, xs[i]!, ys[i]!, a, b));
    const isTuple = xs.every((x) => typeof x !== 'object' && !/[a-z]/i.test(String(Object(x))));
    const order: Difference = { place: listPlace, kind: 'order' };
    if (inOrder?.length && this.#hasIdsOutOfOrder(listPlace, xs, ys)) return [...inOrder, order];
    if (inOrder !== undefined || isTuple || typeof xs[0] === 'boolean') return inOrder;
    const unmatched = [...ys];
    const tolerated = all(xs, (x) => {
      const matches = unmatched.map((y) => this.#match(place, x, y, a, b));
      const fewest = Math.min(...matches.map((places) => places?.length ?? Infinity));
      const at = matches.findIndex((places) => places?.length === fewest);
      if (at >= 0) unmatched.splice(at, 1);
      return matches[at];
    });
    return tolerated === undefined || isCollection(xs) ? tolerated : [...tolerated, order];
  }

  /** Whether the numbers of some field rise or fall along the sequential array `ys`, but not along `xs`. */
  #hasIdsOutOfOrder(place: string, xs: readonly Data[], ys: readonly Data[]): boolean {
    if (isCollection(xs)) return false;
    const ours = leavesOf(place, xs);
    return [...leavesOf(place, ys)].some(([at, theirs]) => {
      const direction = theirs.length === ys.length ? directionOf(theirs) : 0;
      return (
        direction !== 0 &&
        !this.#randomPlaces.has(at) &&
        directionOf(ours.get(at) ?? []) !== direction
      );
    });
  }

  #matchLeaves(
    place: string,
    x: string,
    y: string,
    a: DataSample,
    b: DataSample,
  ): Difference[] | undefined {
    const renamed: Difference[] = [{ place, kind: 'value' }];
    if (this.isRandom(place, x) && this.isRandom(place, y)) return renamed;
    const isSeeded = [x, y].some((text) => this.#initialValues.has(valueAt(place, text)));
    const [xs, ys] = [x.split(token), y.split(token)];
    const isText = xs.length > 3 || xs[0] !== '' || xs[2] !== '';
    const isId = (text: string, part: string, { run: { ids } }: DataSample): boolean =>
      (!isSeeded && !place.endsWith('.id') && ids.has(namedId(place, text))) ||
      ((isText || idPlace.test(place)) && (ids.has(part) || ids.has(part.replace(/^0+/, ''))));
    const matchTokens = (p: string, q: string): Difference[] | undefined => {
      if (isUuid(p) && isUuid(q))
        return isSeeded || [p, q].some((id) => this.#argumentText.includes(id))
          ? undefined
          : renamed;
      const areIds = place.endsWith('.id') && !isText && /^\d+$/.test(p + q);
      const areGiven = [p, q].every((id) => this.#argumentNumbers.has(id));
      if (areGiven && this.holdsOnlyArguments(placeName(place))) return undefined;
      if (areIds || (isId(x, p, a) && isId(y, q, b)))
        return isSeeded && areIds ? undefined : renamed;
      const differenceMs = timeOf(place, p, a.run) - timeOf(place, q, b.run);
      const slackMs = clockToleranceMs + a.run.slackMs + b.run.slackMs;
      const areClose = [0, a.run.startedAtMs - b.run.startedAtMs].some(
        (shiftMs) => Math.abs(differenceMs - shiftMs) <= slackMs,
      );
      return areClose ? [{ place, kind: 'time', times: [p, q] }] : undefined;
    };
    if (xs.length !== ys.length) return undefined;
    const differing = [...xs.keys()].filter((i) => xs[i] !== ys[i]);
    return all(differing, (i) => (i % 2 === 1 ? matchTokens(xs[i]!, ys[i]!) : undefined));
  }
}

/** NaN unless the token is a timestamp, as text or as milliseconds or seconds since 1970. */
function timeOf(place: string, text: string, run: Provenance): number {
  if (timestamp.test(text)) return Date.parse(text);
  if (!/^\d{10}(\d{3})?$/.test(text)) return Number.NaN;
  const ms = Number(text.padEnd(13, '0'));
  const clocks = text.length === 13 ? [run.startedAtMs, run.virtualStartMs] : [run.virtualStartMs];
  const isNear = clocks.some((clockMs) => Math.abs(ms - clockMs) <= timeRangeMs);
  return isNear || timePlace.test(place) ? ms : Number.NaN;
}

/** 1 if these are rising serial numbers, -1 if they are falling ones, and otherwise 0. */
export function directionOf(values: readonly unknown[]): number {
  // Longer numbers may be times, which need not follow the order of a list.
  if (!values.every((value) => /^\d{1,9}$/.test(String(value)))) return 0;
  const signs = values.slice(1).map((value, i) => Math.sign(Number(value) - Number(values[i])));
  return signs.every((sign) => sign === signs[0]) ? (signs[0] ?? 0) : 0;
}

const valueAt = (place: string, text: string): string => `${place}\0${text}`;

const entriesOf = (record: Readonly<Record<string, Data>>): Data[] =>
  sorted(Object.entries(record).map(([id, value]) => ({ id, value })));

/** Joins the differences of all items, unless one of them is not alike. */
export function all<T>(
  items: readonly T[],
  compare: (item: T) => Difference[] | undefined,
): Difference[] | undefined {
  const tolerated: Difference[] = [];
  for (const item of items) {
    const places = compare(item);
    if (places === undefined) return undefined;
    tolerated.push(...places);
  }
  return tolerated;
}

function leavesOf(
  place: string,
  data: Data,
  leaves: Map<string, Leaf[]> = new Map(),
): Map<string, Leaf[]> {
  if (isList(data)) for (const part of data) leavesOf(`${place}[]`, part, leaves);
  else if (typeof data === 'object' && data !== null)
    for (const [key, part] of Object.entries(data)) leavesOf(`${place}.${key}`, part, leaves);
  else if (leaves.has(place)) leaves.get(place)!.push(data);
  else leaves.set(place, [data]);
  return leaves;
}
