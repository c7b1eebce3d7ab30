/**
 * Compares data from two runs up to what each run generated. `{ id: 2, at: '…10:00:01Z' }` from a
 * race is like `{ id: 1, at: '…10:00:00Z' }` from a sequential run, if the store issued both ids.
 *
 * A place is a path without indexes, such as `orders[].id`. Every place at which a difference was
 * tolerated is reported.
 */
import { isList, type Data } from './snapshot.ts';

/** What a run generated. */
export interface Provenance {
  /** The real time at which it began. */
  readonly startedAtMs: number;
  /** How far its timestamps may stray: the time that it took, and for which its calls slept. */
  readonly slackMs: number;
  /** The values that its stores returned as ids. */
  readonly ids: ReadonlySet<string>;
}

export interface Sample {
  readonly data: Data;
  readonly run: Provenance;
  /** The data is a single id that the call got from its store. */
  readonly isId?: boolean;
}

const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/;
const timestamp = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d(?::?\d\d)?)?/;
/** A number after `#` is the name that an adapter gave to an id, and must match. */
const token = new RegExp(`(${uuid.source}|${timestamp.source}|#?\\d+)`, 'i');
const generated = new RegExp(`${uuid.source}|${timestamp.source}|\\b1\\d{12}\\b`, 'gi');
const idPlace = /(?:[._](?:id|ID)|[a-z]I[dD])s?(?:\[\])?$/;
const timePlace = /(?:_at|At|[tT]ime|[tT]imestamp|exp|iat|[uU]ntil)$/;
const clockToleranceMs = 1_000;

const isUuid = (text: string): boolean => text.length === 36 && uuid.test(text);
/** Whether a text could be a random token, rather than a status or an amount. */
const looksRandom = (data: Data): boolean =>
  typeof data === 'string' && data.length >= 8 && /[a-z]/i.test(data) && /\d|.[A-Z]/.test(data);

export class Likeness {
  /** The places that hold random values, as repeated runs have shown. */
  private readonly randomPlaces = new Set<string>();

  /** `argumentText` holds the arguments of all calls. A UUID among them is not generated. */
  constructor(private readonly argumentText: string) {}

  /** Returns the places at which differences were tolerated, or undefined if the data differ. */
  compare(place: string, a: Sample, b: Sample): string[] | undefined {
    if (a.data === b.data) return [];
    return a.isId === true && b.isId === true ? [place] : this.match(place, a.data, b.data, a, b);
  }

  /** Equal for data that differ only in timestamps and random values. */
  keyOf(place: string, data: Data): string {
    const leaves = [...leavesOf(place, data)].filter(([at]) => !this.randomPlaces.has(at));
    return JSON.stringify(leaves).replaceAll(generated, (text) =>
      this.argumentText.includes(text) ? text : '*',
    );
  }

  /**
   * Learns from two runs of the same calls where the data are random. With equal seeds, state that
   * `start` failed to reset could be the cause too, so only tokens count.
   */
  learn(place: string, a: Sample, b: Sample, hasOtherSeed: boolean): void {
    const others = leavesOf(place, b.data);
    for (const [at, leaves] of leavesOf(place, a.data)) {
      const other = others.get(at) ?? [];
      if (other.length !== leaves.length) continue;
      const differing = leaves.filter((x) => !other.some((y) => this.match(at, x, y, a, b)));
      if (differing.length > 0 && (hasOtherSeed || differing.some(looksRandom)))
        this.randomPlaces.add(at);
    }
  }

  private match(place: string, x: Data, y: Data, a: Sample, b: Sample): string[] | undefined {
    if (x === y) return [];
    if (x === null || y === null || typeof x !== typeof y) return undefined;
    if (typeof x !== 'object' && typeof y !== 'object')
      return this.areLeavesAlike(place, String(x), String(y), a, b) ? [place] : undefined;
    if (typeof x !== 'object' || typeof y !== 'object') return undefined;
    if (isList(x) || isList(y))
      return isList(x) && isList(y) ? this.matchLists(`${place}[]`, x, y, a, b) : undefined;
    const [keys, otherKeys] = [Object.keys(x), Object.keys(y)];
    if (keys.length !== otherKeys.length) return undefined;
    if (keys.join() !== otherKeys.join())
      return this.matchLists(`${place}[]`, entriesOf(x), entriesOf(y), a, b);
    return all(keys, (key) => this.match(`${place}.${key}`, x[key]!, y[key]!, a, b));
  }

  /** Rows and messages may be in another order. Numbers may be a tuple, and keep theirs. */
  private matchLists(
    place: string,
    xs: readonly Data[],
    ys: readonly Data[],
    a: Sample,
    b: Sample,
  ): string[] | undefined {
    if (xs.length !== ys.length) return undefined;
    const inOrder = all([...xs.keys()], (i) => this.match(place, xs[i]!, ys[i]!, a, b));
    const isTuple = xs.every((x) => typeof x !== 'object' && !/[a-z]/i.test(String(Object(x))));
    if (inOrder !== undefined || isTuple || typeof xs[0] === 'boolean') return inOrder;
    const unmatched = [...ys];
    const tolerated = all(xs, (x) => {
      const matches = unmatched.map((y) => this.match(place, x, y, a, b));
      const fewest = Math.min(...matches.map((places) => places?.length ?? Infinity));
      const at = matches.findIndex((places) => places?.length === fewest);
      if (at >= 0) unmatched.splice(at, 1);
      return matches[at];
    });
    return tolerated && [...tolerated, `the order of ${place}`];
  }

  private areLeavesAlike(place: string, x: string, y: string, a: Sample, b: Sample): boolean {
    if (this.randomPlaces.has(place)) return true;
    const [xs, ys] = [x.split(token), y.split(token)];
    const isText = xs.length > 3 || xs[0] !== '' || xs[2] !== '';
    const areTokensAlike = (p: string, q: string): boolean => {
      if (isUuid(p) && isUuid(q)) return ![p, q].some((id) => this.argumentText.includes(id));
      const areIds = place.endsWith('.id') && !isText && /^\d+$/.test(p + q);
      if (areIds || ((isText || idPlace.test(place)) && a.run.ids.has(p) && b.run.ids.has(q)))
        return true;
      const differenceMs = timeOf(place, p) - timeOf(place, q);
      const slackMs = clockToleranceMs + a.run.slackMs + b.run.slackMs;
      return [0, a.run.startedAtMs - b.run.startedAtMs].some(
        (shiftMs) => Math.abs(differenceMs - shiftMs) <= slackMs,
      );
    };
    return (
      xs.length === ys.length &&
      xs.every((part, i) => part === ys[i] || (i % 2 === 1 && areTokensAlike(part, ys[i]!)))
    );
  }
}

/** NaN unless the token is a timestamp, as text or as milliseconds or seconds since 1970. */
function timeOf(place: string, text: string): number {
  if (timestamp.test(text)) return Date.parse(text);
  if (/^\d{13}$/.test(text)) return Number(text);
  return /^\d{10}$/.test(text) && timePlace.test(place) ? Number(text) * 1000 : Number.NaN;
}

const entriesOf = (record: Readonly<Record<string, Data>>): Data[] =>
  Object.entries(record).map(([id, value]) => ({ id, value }));

/** Joins the tolerated places of all items, unless one of them differs. */
export function all<T>(
  items: readonly T[],
  compare: (item: T) => string[] | undefined,
): string[] | undefined {
  const tolerated: string[] = [];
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
  leaves: Map<string, Data[]> = new Map(),
): Map<string, Data[]> {
  if (isList(data)) for (const part of data) leavesOf(`${place}[]`, part, leaves);
  else if (typeof data === 'object' && data !== null)
    for (const [key, part] of Object.entries(data)) leavesOf(`${place}.${key}`, part, leaves);
  else if (leaves.has(place)) leaves.get(place)!.push(data);
  else leaves.set(place, [data]);
  return leaves;
}
