/**
 * Reads and compares the times of logs and histories, exactly: a double rounds nanoseconds since 1970
 * to multiples of 256, which would hide the order of nearby events. A date also has a precision:
 * `10:00:12` stands for any instant of that second, so it need not precede `10:00:12.345`.
 */
import { isObject } from '../../base/collections/isObject.ts';

/** The step of one source's clock. It shrinks as finer times of that source are read. */
export type Precision = { tickNs: number; readonly isDeclared?: boolean };

export interface Span {
  readonly begin: number;
  readonly end: number;
  /** The decimal text of both times, if a double may have rounded one of them. */
  readonly exact?: { readonly begin: string; readonly end: string };
  /** If set, the times are nanoseconds, and may be early by less than one tick. */
  readonly precision?: Precision;
}

export type Side = 'begin' | 'end';

const decimalPattern = /^(-?\d{1,40})(?:\.(\d{1,40}))?(?:[eE]([+-]?\d{1,3}))?$/;
const datePattern = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d+))?\s*(Z|[+-]\d\d:?\d\d)?$/i;
const historyFields = ['invoke', 'return', 'time'] as const;
const exactDigitsMax = 15;
export const mixedZonesText = 'only some dates have a time zone, and the others are read as UTC';

/** Parses the times of one file. A source is a writer with its own clock, usually a process. */
export class TimestampParser {
  /** What `normalize` subtracts from all times. Undefined as long as doubles hold them exactly. */
  origin: bigint | undefined;
  readonly precisions: Map<unknown, Precision> = new Map();
  /** For each date, whether it has a zone. */
  readonly #zoneUses = new Set<boolean>();

  get hasDates(): boolean {
    return this.#zoneUses.size > 0;
  }

  get hasMixedZones(): boolean {
    return this.#zoneUses.size > 1;
  }

  /** A source is as precise as its finest time, because the others may be round by chance. */
  #observe(source: unknown, tickNs: number): Precision {
    const precision = this.precisions.get(source) ?? { tickNs };
    precision.tickNs = Math.min(precision.tickNs, tickNs);
    this.precisions.set(source, precision);
    return precision;
  }

  /** Undefined unless both are numbers or both dates, with begin <= end. */
  span(beginJson: unknown, endJson: unknown, source: string): Span | undefined {
    const [begin, end] = [this.#parse(beginJson, source), this.#parse(endJson, source)];
    if (!begin || !end || begin.precision !== end.precision) return undefined;
    const areDoubles = typeof beginJson === 'number' && typeof endJson === 'number';
    const span = areDoubles ? { begin: beginJson, end: endJson } : exactSpan(begin.text, end.text);
    if (compareTimes(span, 'begin', span, 'end') > 0) return undefined;
    return end.precision ? { ...span, precision: end.precision } : span;
  }

  /**
   * Converts the times of a history's line to doubles, in place. Long numbers and dates (in seconds)
   * count from `first`, the file's first time, so that they stay distinct and reports stay short.
   * Returns the name of a field whose time cannot be represented, if any.
   */
  normalize(line: Record<string, unknown>, first: number | undefined): string | undefined {
    const times = historyFields.map((field) => this.#parse(line[field], line['process']));
    const needsOrigin = historyFields.some((field, at) => times[at] && isLong(line[field]));
    for (const [at, field] of historyFields.entries()) {
      if (times[at] === undefined) continue;
      const { digits, places } = decimalOf(times[at].text);
      const allPlaces = places + (times[at].precision ? 9 : 0);
      const unit = 10n ** BigInt(allPlaces);
      if (needsOrigin)
        this.origin ??= first === undefined ? digits / unit : BigInt(Math.floor(first));
      const offset = Number(`${digits - (this.origin ?? 0n) * unit}e-${allPlaces}`);
      if (Math.abs(offset) > Number.MAX_SAFE_INTEGER) return field;
      line[field] = offset;
    }
    return undefined;
  }

  /** Returns a time as decimal text. A date becomes nanoseconds since 1970, as in OTLP. */
  #parse(json: unknown, source: unknown): { text: string; precision?: Precision } | undefined {
    const written = isObject(json) ? (json['#bigint'] ?? json['#decimal']) : json;
    const text = typeof written === 'object' ? '' : String(written).trim();
    if (decimalPattern.test(text) && Number.isFinite(Number(text))) return { text };
    const [, day, clock, fraction = '', zone] = datePattern.exec(text.toUpperCase()) ?? [];
    const ms = Date.parse(`${day}T${clock}${zone?.replace(/(\d\d)(\d\d)/, '$1:$2') ?? 'Z'}`);
    if (Number.isNaN(ms)) return undefined;
    this.#zoneUses.add(zone !== undefined);
    const ns = BigInt(ms) * 1_000_000n + BigInt(fraction.slice(0, 9).padEnd(9, '0'));
    // Many writers omit trailing zeros, so `.5` counts as `.500`.
    const tickNs = [1e9, 1e6, 1e3][Math.ceil(fraction.length / 3)] ?? 1;
    return { text: `${ns}`, precision: this.#observe(source, tickNs) };
  }
}

const isLong = (time: unknown): boolean =>
  typeof time === 'string' ? time.length > exactDigitsMax : typeof time !== 'number';

const textOf = (span: Span, side: Side): string => span.exact?.[side] ?? String(span[side]);

function exactSpan(begin: string, end: string): Span {
  return { begin: Number(begin), end: Number(end), exact: { begin, end } };
}

/** Extends a span to the latest instant at which it may really have ended. */
export function widened(span: Span): Span {
  if (span.precision === undefined) return span;
  const end = BigInt(textOf(span, 'end')) + BigInt(span.precision.tickNs - 1);
  return exactSpan(textOf(span, 'begin'), `${end}`);
}

export const precisionText = (tickNs: number): string =>
  `some times seem rounded down to ${tickNs / 1e6} ms, so their events may have ended up to that much later`;

/** Negative if the first time is the earlier one, and 0 if they are equal. */
export function compareTimes(a: Span, aSide: Side, b: Span, bSide: Side): number {
  // Rounding never reverses an order, so only a tie needs the exact values.
  const difference = a[aSide] - b[bSide];
  if (difference !== 0 || (a.exact === undefined && b.exact === undefined)) return difference;
  const [x, y] = [decimalOf(textOf(a, aSide)), decimalOf(textOf(b, bSide))];
  return Math.sign(Number(x.digits * 10n ** BigInt(y.places) - y.digits * 10n ** BigInt(x.places)));
}

export const endsBefore = (a: Span, b: Span): boolean => compareTimes(a, 'end', b, 'begin') < 0;

/** The span from the beginning of one span to the end of another. */
export function spanBetween(first: Span, last: Span): Span {
  if (!first.exact && !last.exact) return { begin: first.begin, end: last.end };
  return exactSpan(textOf(first, 'begin'), textOf(last, 'end'));
}

/** Allows for the rounding of fractions, as in `t - 0.005`. */
export function haveEqualDurations(a: Span, b: Span): boolean {
  const [x, y] = [durationOf(a), durationOf(b)];
  return x.length > 4 * x.error && Math.abs(x.length - y.length) <= x.error + y.error;
}

function durationOf(span: Span): { readonly length: number; readonly error: number } {
  const [begin, end] = [textOf(span, 'begin'), textOf(span, 'end')];
  if (!/[.e]/i.test(begin + end)) return { length: Number(BigInt(end) - BigInt(begin)), error: 0 };
  const magnitude = Math.max(Math.abs(span.begin), Math.abs(span.end));
  return { length: span.end - span.begin, error: 2 * Number.EPSILON * magnitude };
}

/** The number is `digits / 10 ** places`, where `places` is not negative. */
function decimalOf(text: string): { readonly digits: bigint; readonly places: number } {
  const [, whole, fraction = '', exponent = '0'] = decimalPattern.exec(text)!;
  const padded = fraction.padEnd(Number(exponent), '0');
  return { digits: BigInt(whole! + padded), places: padded.length - Number(exponent) };
}
