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

function decimalOf(span: Span, side: Side): { readonly digits: bigint; readonly exponent: number } {
  const text = span.exact?.[side] ?? String(span[side]);
  const [, whole, fraction = '', exponent = '0'] = decimalPattern.exec(text)!;
  return { digits: BigInt(whole! + fraction), exponent: Number(exponent) - fraction.length };
}
