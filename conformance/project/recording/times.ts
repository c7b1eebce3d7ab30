// Compares the begin and end times of events exactly. A double rounds nanoseconds since 1970 to
// multiples of 256, which would hide the order of nearby events.

import { isObject } from '../../base/collections/isObject.ts';

export interface Span {
  readonly begin: number;
  readonly end: number;
  /** The decimal text of both times, if a double may have rounded one of them. */
  readonly exact?: { readonly begin: string; readonly end: string };
}

type Side = 'begin' | 'end';

const decimalPattern = /^(-?\d{1,40})(?:\.(\d{1,40}))?(?:[eE]([+-]?\d{1,3}))?$/;

/** Returns a finite number, or the text of one that `withExactValues` has marked. */
function parseTime(json: unknown): number | string | undefined {
  const time = isObject(json) ? (json['#bigint'] ?? json['#decimal']) : json;
  if (typeof json === 'number') return Number.isFinite(json) ? json : undefined;
  const isDecimal = isObject(json) && typeof time === 'string' && decimalPattern.test(time);
  return isDecimal && Number.isFinite(Number(time)) ? time : undefined;
}

/** Undefined unless both times are numbers with begin <= end. */
export function parseSpan(beginJson: unknown, endJson: unknown): Span | undefined {
  const [begin, end] = [parseTime(beginJson), parseTime(endJson)];
  if (begin === undefined || end === undefined) return undefined;
  const span =
    typeof begin === 'number' && typeof end === 'number'
      ? { begin, end }
      : { begin: Number(begin), end: Number(end), exact: { begin: `${begin}`, end: `${end}` } };
  return compareTimes(span, 'begin', span, 'end') <= 0 ? span : undefined;
}

/** Negative if the first time is the earlier one, and 0 if they are equal. */
export function compareTimes(a: Span, aSide: Side, b: Span, bSide: Side): number {
  // Rounding never reverses an order, so only a tie needs the exact values.
  const difference = a[aSide] - b[bSide];
  if (difference !== 0 || (a.exact === undefined && b.exact === undefined)) return difference;
  const [x, y] = [decimalOf(a, aSide), decimalOf(b, bSide)];
  const exponent = Math.min(x.exponent, y.exponent);
  const scaled = (each: typeof x): bigint => each.digits * 10n ** BigInt(each.exponent - exponent);
  return Math.sign(Number(scaled(x) - scaled(y)));
}

export const endsBefore = (a: Span, b: Span): boolean => compareTimes(a, 'end', b, 'begin') < 0;

/** The span from the beginning of one span to the end of another. */
export function spanBetween(first: Span, last: Span): Span {
  const [begin, end] = [first.exact?.begin ?? `${first.begin}`, last.exact?.end ?? `${last.end}`];
  const isExact = first.exact !== undefined || last.exact !== undefined;
  return { begin: first.begin, end: last.end, ...(isExact && { exact: { begin, end } }) };
}

/** Allows for the rounding of fractions, as in `t - 0.005`. */
export function haveEqualDurations(a: Span, b: Span): boolean {
  const [x, y] = [durationOf(a), durationOf(b)];
  return x.length > 4 * x.error && Math.abs(x.length - y.length) <= x.error + y.error;
}

function durationOf(span: Span): { readonly length: number; readonly error: number } {
  const [begin, end] = [decimalOf(span, 'begin'), decimalOf(span, 'end')];
  if (begin.exponent === 0 && end.exponent === 0)
    return { length: Number(end.digits - begin.digits), error: 0 };
  const magnitude = Math.max(Math.abs(span.begin), Math.abs(span.end));
  return { length: span.end - span.begin, error: 2 * Number.EPSILON * magnitude };
}

function decimalOf(span: Span, side: Side): { readonly digits: bigint; readonly exponent: number } {
  const text = span.exact?.[side] ?? String(span[side]);
  const [, whole, fraction = '', exponent = '0'] = decimalPattern.exec(text)!;
  return { digits: BigInt(whole! + fraction), exponent: Number(exponent) - fraction.length };
}
